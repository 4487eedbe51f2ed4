import { checkedRows } from '../../data/preprocessing/read-columns.ts'
import { requireNumbers } from '../../data/require-numbers.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { CheckpointError, ConfigError } from '../../base/errors.ts'
import { streamModelKind } from '../../nn/inference/is-estimator.ts'
import type { Prediction, PredictOptions, RowsToPredict } from '../../nn/inference/prediction.ts'
import { kinds, requireKind } from '../../base/option-checks.ts'
import type { TableRows } from '../../data/preprocessing/table.ts'
import { readSaved } from '../../base/files/read-saved.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { systems } from '../../systems/index.ts'
import { isStreamSystem, type StreamSystem } from '../../systems/streams/parts/define-stream.ts'
import { PreparedBlock } from '../../systems/streams/parts/prepared-block.ts'
import { buildFromSafetensors, decodeSafetensors, encodeSafetensors } from '../../base/files/safetensors.ts'
import type { State } from '../../engine/roles/role.ts'
import { predictionAt, type RowPrediction, type Predicted } from './predictions.ts'
import { derive } from './rows/derived-features.ts'
import { categoriesOf, sharedCode, type StreamTable, valueColumns } from './rows/stream-table.ts'
import { type Answerer, answerer, columnInputs } from '../../nn/inference/answerer.ts'
import { predictRowsOf } from '../../nn/inference/predict-rows.ts'
import { type ColumnBlock, matchedTable, rawColumns, type TrainedColumns } from '../../data/preprocessing/column-block.ts'
import { remembered } from '../../data/preprocessing/remembered.ts'
import { metadataHeadOf, upgraded } from '../../stored/format.ts'
import { streamModelFormat } from '../../stored/stream.ts'
import { withoutHashes } from './rows/hidden-words.ts'

/** The name of the model in a run folder. */
export const modelFile = 'model.safetensors'

const mostBlockRows = 256

/** The model that a stream has learned, with its columns, categories and preprocessing. It predicts without learning. */
export class StreamModel {
  readonly system: StreamSystem
  /** The learned arrays by name. They refer to the preprocessed features. */
  readonly state: State
  /** @internal */
  readonly table: StreamTable
  readonly #options: Readonly<Record<string, unknown>>
  #answerer: Answerer | undefined

  /** @internal */
  constructor(system: StreamSystem, options: Readonly<Record<string, unknown>>, table: StreamTable, state: State) {
    this.system = system
    this.#options = options
    this.table = table
    this.state = state
  }

  /** @internal The model has no text of a single row or person, and only the rounded ranges of the columns. */
  static ofStream(system: StreamSystem, options: Readonly<Record<string, unknown>>, table: StreamTable, state: State): StreamModel {
    const { preparation } = new PreparedBlock({ task: table.task, categories: categoriesOf(table) }, system.stream.takes, options, 1)
    const saved = state['stream:preparation']!
    preparation.state.set(saved.values as Float64Array)
    preparation.forgetRows()
    const blurred = { ...saved, shape: [preparation.state.length], values: preparation.state } as typeof saved
    return new StreamModel(system, options, withoutHashes(table), { ...state, 'stream:preparation': blurred })
  }

  /**
   * @param path - The file, or the folder of the run
   * @param options - `system` is needed only for a custom system
   * @throws {CheckpointError} if the file contains another kind of model
   */
  static load(path: string, { system }: { readonly system?: StreamSystem } = {}): StreamModel {
    const bytes = readSaved(path)
    return buildFromSafetensors(bytes, path, () => StreamModel.#decode(bytes, path, system))
  }

  static #decode(bytes: Uint8Array, path: string, system: StreamSystem | undefined): StreamModel {
    const { tensors, metadata } = decodeSafetensors(bytes, path)
    const { estimator } = metadata
    if (estimator !== streamModelKind)
      throw new CheckpointError(
        `load: ${path} contains ${estimator ?? 'no model'} — expected the model of a stream (open other models with load)`,
      )
    const { system: id = '', options = '{}', table = '{}' } = upgraded<typeof metadata>(streamModelFormat, metadata, path)
    const found = system ?? systems[id]
    if (found?.id !== id || !isStreamSystem(found))
      throw new ConfigError(`load: the custom system ${id} learned ${path} — expected it as the option system`)
    return new StreamModel(found, JSON.parse(options) as Record<string, unknown>, JSON.parse(table) as StreamTable, tensors)
  }

  /** The classes, in the order in which they first appeared. It is empty for other tasks. */
  get classes(): readonly string[] {
    return this.table.task === 'classification' ? (this.table.target?.words ?? []) : []
  }

  /** Predicts a dataset or a list of rows. Columns are matched by name, or else by position. @throws {DataError} for a bad row */
  predict(rows: TableRows): RowPrediction[] {
    if (Array.isArray(rows) && rows.length === 0) return []
    const predicted = this.#predicted(checkedRows(rows, columnsOf(this.table)))
    return Array.from(predicted.predictions, (_, row) => predictionAt(this.table, predicted, row))
  }

  #predicted(rows: TableRows | ColumnBlock): Predicted {
    const { table, state } = this
    const { stream } = this.system
    const given = matchedTable(rows, columnsOf(table))
    const width = categoriesOf(table).length
    const blockRows = Math.max(1, Math.min(mostBlockRows, given.rows))
    const names = valueColumns(table).map(({ name }) => name)
    const block = new PreparedBlock({ task: table.task, categories: categoriesOf(table) }, stream.takes, this.#options, blockRows)
    block.preparation.state.set(state['stream:preparation']!.values as Float64Array)
    block.classes = state['stream:classes']!.values[0]!
    const raw = { rows: blockRows, features: new Float64Array(blockRows * width), targets: new Float64Array(blockRows) }
    const found = { predictions: new Float64Array(given.rows), details: new Float64Array(given.rows) }
    for (const { start, end } of cutRange({ start: 0, end: given.rows }, blockRows)) {
      const columns = table.features.map((_, j) => given.read(j, start, end))
      for (const [j, column] of table.features.entries())
        for (const [row, value] of columns[j]!.entries())
          raw.features[row * width + j] =
            column.words && value >= column.words.length ? sharedCode(table, column, given.columns[j]!.words![value]!) : value
      for (let row = 0; table.derived && row < end - start; row++)
        derive(table.derived, raw.features.subarray(row * width), columns.length, (j) => given.columns[j]!.words![columns[j]![row]!]!)
      block.fill(raw, 0, end - start, false)
      // Large numbers are valid if the stream had such numbers too.
      const values = raw.features.subarray(0, block.rows * width)
      const checked = values.map((value, at) => (block.preparation.extremes.isNear(at % width, value) ? 0 : value))
      requireNumbers('predict: the rows cannot be used', checked, width, { missing: true, names }, { row: start })
      stream.predict(state, block, block.shape)
      block.restoreUnits()
      found.predictions.set(block.predictions.subarray(0, block.rows), start)
      found.details.set(block.details.subarray(0, block.rows), start)
    }
    return found
  }

  /** Predicts one object for each row, as every model does. For anomalies, the prediction is the score. */
  predictRows(rows: RowsToPredict, options: PredictOptions = {}): Promise<Prediction[]> {
    return predictRowsOf(this, rows, options)
  }

  /** @internal */
  [answerer](): Answerer {
    const { features, task, target, isNamed, maxCategories } = this.table
    const classes = task === 'classification' ? this.classes : undefined
    const partlyListed = features.flatMap(({ words, codes = maxCategories }, at) => (words?.length === codes - 1 ? [at] : []))
    this.#answerer ??= {
      name: this.system.id,
      inputs: { ...columnInputs(columnsOf(this.table), 'float64'), partlyListed },
      task: classes ? 'classes' : task === 'regression' ? 'values' : 'other',
      classes,
      givesOnlyBest: true,
      target: isNamed ? target?.name : undefined,
      answer: async (block) => {
        const { predictions: values, details } = this.#predicted(('given' in block ? block.given : block) as TableRows | ColumnBlock)
        const answers = { rows: values.length, values, mayAbstain: true }
        return classes ? { ...answers, classes, probability: details } : task === 'anomalies' ? { ...answers, anomaly: values } : answers
      },
    }
    return this.#answerer
  }

  /** Does nothing, because the model has no native memory. So all models can be closed alike. */
  async close(): Promise<void> {}

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Writes a safetensors file, which {@link StreamModel.load} and `tutti predict` read. */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    if (/\.onnx$/i.test(path))
      throw new ConfigError('save: the model of a stream cannot be written as ONNX — expected a path that ends in .safetensors')
    const notes = {
      ...metadataHeadOf(streamModelFormat),
      estimator: streamModelKind,
      system: this.system.id,
      options: JSON.stringify(this.#options),
      table: JSON.stringify(this.table),
    }
    replaceFile(path, encodeSafetensors(this.state, notes))
  }
}

/** A list of values may have all fields of a row of the stream. */
const columnsOf = remembered(
  ({ features, names, isNamed }: StreamTable): TrainedColumns => ({
    ...rawColumns(features, isNamed),
    fields: { length: names.length, places: features.map(({ field }) => field) },
  }),
)
