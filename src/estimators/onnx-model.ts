import { readFileSync } from 'node:fs'
import type { InferenceSession, Tensor } from 'onnxruntime-node'
import { whileDecoding } from '../base/files/while-decoding.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { isDataset } from '../data/dataset.ts'
import { checkedRows } from '../data/preprocessing/read-columns.ts'
import { requireNumbers } from '../data/require-numbers.ts'
import { widthOf } from '../data/sparse.ts'
import { BackendError, DataError, ShapeError } from '../base/errors.ts'
import { objectIn } from '../base/files/object-in.ts'
import type { Decision } from '../nn/inference/prediction.ts'
import { type ColumnJSON, metadataOf } from '../nn/onnx/metadata.ts'
import { matchedTable, rawColumns, type TrainedColumns } from '../data/preprocessing/column-block.ts'
import type { ColumnInfo, TableRows } from '../data/preprocessing/table.ts'
import type { messages } from '../base/files/onnx-proto.ts'
import type { Prediction, PredictOptions, RowsToPredict } from '../nn/inference/prediction.ts'
import { classNames, decisionKey, estimatorAnswers } from './estimator-answers.ts'
import { blocksOf, isEmptyList, isPlainRows, type Rows, rowsAsDataset } from './matrix.ts'
import { classesOf, givesPositions, handlesMissing, hasDecisionValues } from './onnx-abilities.ts'
import { checksOf, type OnnxCheck, requireAccepted } from './onnx-checks.ts'
import { type OnnxFile, readOnnx } from './onnx-file.ts'
import { loadOnnxruntime } from '../nn/runtime/ort-package.ts'
import { type Answerer, answerer, columnInputs, type Inputs } from '../nn/inference/answerer.ts'
import { predictRowsOf } from '../nn/inference/predict-rows.ts'

type Values = Float32Array | Float64Array | Int32Array | BigInt64Array | readonly string[]
type Feeds = Record<string, { type: Tensor.Type; values: Values; shape: readonly number[] }>

/** For each ONNX element type: its name, and the conversion from float64. */
const kinds: Readonly<Record<number, readonly [Tensor.Type, (values: Float64Array) => Values]>> = {
  1: ['float32', (values) => Float32Array.from(values)],
  6: ['int32', (values) => Int32Array.from(values)],
  7: ['int64', (values) => BigInt64Array.from(values, (value) => BigInt(Math.round(value)))],
  11: ['float64', (values) => values],
}
const [floatKind, integerKind, textKind] = [1, 7, 8]

/** An input of the model: the whole row or one column. It includes the column's file format, if the model records that. */
export interface OnnxInput extends Omit<ColumnInfo, 'words'> {
  readonly width: number
  readonly holdsWords: boolean
}

/**
 * A model from another library, which runs in ONNX Runtime. It can be any ONNX file whose inputs are rows or columns, such as those of
 * skl2onnx. It can predict, but cannot be trained further.
 * @example
 * ```ts
 * const forest = OnnxModel.read('forest.onnx')
 * const classes = await forest.predictNames(rows)
 * ```
 */
export class OnnxModel {
  readonly name: string
  readonly inputs: readonly OnnxInput[]
  /** The classes, ordered by class number. Empty for a regression model, or if the file does not name them. */
  readonly classes_: readonly (number | string)[]
  /** The threshold that chooses between two classes, if the model has one. */
  readonly decision_: Decision | undefined
  /** Whether the model outputs class probabilities in addition to the predicted class. */
  readonly hasProbabilities: boolean
  /** Whether the model has a rule for missing values, as the trees of LightGBM and XGBoost do. */
  readonly acceptsMissing: boolean
  /** The dtype of the predicted values. */
  readonly dtype: 'float32' | 'float64'
  /** Whether the model has one input per column, instead of one input for the whole row. */
  readonly takesColumns: boolean
  /** The file, and its changed form for ONNX Runtime. */
  readonly #file: Uint8Array
  readonly #bytes: Uint8Array
  /** The names of the inputs in the graph. */
  readonly #names: readonly string[]
  readonly #elements: readonly number[]
  readonly #givesPositions: boolean
  readonly #outputs: readonly string[]
  readonly #checks: readonly OnnxCheck[]
  /** The columns with the categories that the graph knows. */
  readonly #known: TrainedColumns
  #answerer: Answerer | undefined
  #columns: readonly ColumnInfo[] | undefined
  #session: Promise<InferenceSession> | undefined

  private constructor(name: string, { model, toBytes }: OnnxFile, file: Uint8Array) {
    this.name = name
    this.#file = file
    const graph = model.graph!
    const initialised = new Set(graph.initializer?.map((each) => each.name))
    const inputs = (graph.input ?? []).filter((input) => !initialised.has(input.name))
    this.#names = inputs.map(({ name: input }) => input!)
    this.#elements = inputs.map(({ type }) => type?.tensorType?.elemType ?? 0)
    const { columns = [] } = metadataOf(model.metadataProps, name).table ?? {}
    this.inputs = inputs.map(({ name: input, type }, at) => {
      const [, width] = type?.tensorType?.shape?.dim ?? []
      const { input: _, isRequired: _required, ...known } = columns.find((column) => inputOf(column) === input) ?? { name: input! }
      return { ...known, width: Number(width?.dimValue ?? 1) || 1, holdsWords: this.#elements[at] === textKind }
    })
    const categories = model.producerName === 'tutti' ? categoriesOf(graph) : undefined
    const withWords = this.columns.map((column, at) =>
      column.words ? { ...column, words: categories?.get(this.#names[at]) ?? [] } : column,
    )
    const required = new Set(columns.filter(({ isRequired }) => isRequired).map((column) => column.name))
    const gaps = withWords.flatMap((column, at) => (required.has(column.name) ? [] : [at]))
    this.#known = { ...rawColumns(withWords, true), gaps }
    this.takesColumns =
      inputs.length > 1 ||
      inputs.every(({ name: input }) => columns.some((column) => inputOf(column) === input)) ||
      this.inputs.some(({ holdsWords }) => holdsWords)
    this.classes_ = classesOf(graph)
    this.decision_ = objectIn(model.metadataProps?.find(({ key }) => key === decisionKey)?.value ?? '') as Decision | undefined
    this.#givesPositions = givesPositions(graph)
    // If the classes have names, skl2onnx wrongly declares the class indices as text, which ONNX Runtime rejects.
    const answer = this.#givesPositions ? graph.output![0].type?.tensorType : undefined
    if (answer?.elemType === textKind) answer.elemType = integerKind
    withoutMaps(graph)
    const [first, second] = graph.output ?? []
    this.dtype = first?.type?.tensorType?.elemType === floatKind ? 'float32' : 'float64'
    const isScores = (output: string): boolean =>
      /^scores_*$/.test(output) || (model.producerName !== 'tutti' && hasDecisionValues(graph, output))
    this.hasProbabilities = this.classes_.length > 0 && second !== undefined && !isScores(second.name!)
    this.#outputs = (graph.output ?? []).map((output) => output.name!)
    this.#checks = checksOf(model)
    this.acceptsMissing = this.#checks.length > 0 ? this.#checks.every((check) => check.allowsMissing) : handlesMissing(graph, this.#names)
    for (const { tensor } of this.#checks) if (!this.#names.includes(tensor)) graph.output!.push({ name: tensor })
    this.#bytes = toBytes()
  }

  /** @throws {DataError} if the file cannot be read or is not an ONNX file */
  static read(path: string): OnnxModel {
    let bytes: Uint8Array
    try {
      bytes = readFileSync(path)
    } catch (cause) {
      throw unreadable(path, 'none', cause)
    }
    return OnnxModel.fromBytes(bytes, path)
  }

  /** Reads the content of an ONNX file. @param path - The origin of the bytes, for the name of the model and for error messages */
  static fromBytes(bytes: Uint8Array, path: string): OnnxModel {
    const damaged = (cause: Error): Error => unreadable(path, 'a damaged one', cause)
    return whileDecoding(() => OnnxModel.#decode(bytes, path), damaged)
  }

  static #decode(bytes: Uint8Array, path: string): OnnxModel {
    let file: OnnxFile
    try {
      file = readOnnx(bytes)
    } catch (cause) {
      throw unreadable(path, cause instanceof DataError ? 'one whose checksum shows that bytes have changed' : 'a different format', cause)
    }
    const { model } = file
    if (!model.graph?.node?.length) throw unreadable(path, 'one without a graph')
    const larger = model.graph.input?.find(({ type }) => (type?.tensorType?.shape?.dim?.length ?? 0) > 2)
    if (larger) throw unreadable(path, `one whose input ${larger.name} has more than two dimensions (read networks with load)`)
    return new OnnxModel(path.replace(/^.*[\\/]|\.onnx$/gi, ''), file, bytes)
  }

  /** The content of the ONNX file. */
  toBytes(): Uint8Array {
    return this.#file
  }

  /** The inputs, described as the columns of a table. */
  get columns(): readonly ColumnInfo[] {
    this.#columns ??= this.inputs.map(({ width: _, holdsWords, ...column }) => (holdsWords ? { ...column, words: [] } : column))
    return this.#columns
  }

  /** Number of features in a row. */
  get nFeaturesIn_(): number {
    return this.inputs.reduce((sum, { width }) => sum + width, 0)
  }

  /**
   * Predicts every row. The result contains values, numeric classes, or indices into {@link classes_} for text classes. A
   * `OneVsOneClassifier` that was converted without `zipmap` does not name its classes, so its predictions are indices.
   */
  async predict(rows: Rows | TableRows): Promise<Float64Array> {
    if (isEmptyList(rows)) return new Float64Array(0)
    const [first, scores] = await this.#run(rows)
    // The class of such a row would be arbitrary.
    if (this.classes_.length > 0 && (scores?.data as Float32Array | undefined)?.some(Number.isNaN))
      throw new DataError(`onnx: ${this.name} cannot answer a row — expected scores, got NaN (fill its missing values)`)
    const answers = Array.from(first.data as ArrayLike<number | bigint | string>)
    return Float64Array.from(answers, (answer) => {
      if (typeof answer === 'string') return this.classes_.indexOf(answer)
      const label = this.#givesPositions ? this.classes_[Number(answer)] : undefined
      return typeof label === 'number' ? label : Number(answer)
    })
  }

  /** Predicts one object for each row, as every model does. Columns are matched by name, if the model has one input for each. */
  predictRows(rows: RowsToPredict, options: PredictOptions = {}): Promise<Prediction[]> {
    return predictRowsOf(this, rows, options)
  }

  /** @internal */
  [answerer](): Answerer {
    this.#answerer ??= {
      name: this.name,
      inputs: this.#describeInputs(),
      task: this.classes_.length > 0 ? 'classes' : 'values',
      classes: this.classes_.length > 0 ? this.classes_ : undefined,
      answer: (block, options) => estimatorAnswers(this, 'given' in block ? block.given : block, options),
    }
    return this.#answerer
  }

  #describeInputs(): Inputs {
    const { inputs, nFeaturesIn_: width, acceptsMissing } = this
    if (!this.takesColumns) return { kind: 'numbers', name: inputs[0].name, width, dtype: 'float64', acceptsMissing }
    const partlyListed = this.#known.columns.flatMap(({ words }, at) => (words?.length === 0 ? [at] : []))
    return { ...columnInputs(this.#known, 'float64'), partlyListed }
  }

  /** Does nothing, because ONNX Runtime frees a session that is no longer used. So all models can be closed alike. */
  async close(): Promise<void> {}

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** The name of each predicted class. @throws {ConfigError} if the file names no classes */
  async predictNames(rows: Rows | TableRows): Promise<string[]> {
    return classNames(`onnx: ${this.name}`, this.classes_, () => this.predict(rows))
  }

  /** The probability or score of every class, `[rows, classes]`. @throws {DataError} if the model has no such output */
  async predictProba(rows: Rows | TableRows): Promise<Float64Array> {
    if (isEmptyList(rows)) return new Float64Array(0)
    const [, ...given] = await this.#run(rows)
    if (given.length === 0) throw new DataError(`onnx: ${this.name} gives no probabilities — expected a second output`)
    const all = given.map(({ data }) => data as Float32Array)
    const [first] = all as [Float32Array]
    // Some files have an output for each class.
    if (all.length === 1 || all.length !== this.classes_.length) return Float64Array.from(first)
    return Float64Array.from({ length: all.length * first.length }, (_, at) => all[at % all.length][Math.floor(at / all.length)])
  }

  async #run(rows: Rows | TableRows): Promise<readonly Tensor[]> {
    const { InferenceSession, Tensor } = loadOnnxruntime()
    this.#session ??= InferenceSession.create(this.#bytes, { logSeverityLevel: 4 })
    const session = await this.#session.catch((cause: Error) => {
      throw new DataError(
        `onnx: ${this.name} cannot be run — expected standard ONNX operators, got ${cause.message.split('\n')[0]}`,
        {},
        cause,
      )
    })
    const given = this.#feeds(rows)
    const feeds = Object.entries(given).map(([name, { type, values, shape }]) => [name, new Tensor(type, values as never, shape)])
    const found = await session.run(Object.fromEntries(feeds) as Record<string, Tensor>).catch((cause: Error) => {
      throw new BackendError(`onnxruntime: ${this.name} failed — ${cause.message.replace(/\s+/g, ' ').trim()}`, {}, cause)
    })
    for (const check of this.#checks) {
      const values = (given[check.tensor]?.values ?? found[check.tensor].data) as Float32Array | Float64Array
      requireAccepted(this.name, check, { values, rows: given[this.#names[0]].shape[0] }, (row) => this.#notFinite(given, row))
    }
    return this.#outputs.map((name) => found[name])
  }

  /** Names or numbers of the columns that are NaN or infinite in a row. */
  #notFinite(feeds: Feeds, row: number): string[] {
    return this.inputs.flatMap(({ name, width, holdsWords }, at) => {
      if (holdsWords) return []
      const values = [...feeds[this.#names[at]].values.slice(row * width, (row + 1) * width)]
      return values.flatMap((value, column) => (Number.isFinite(Number(value)) ? [] : [this.takesColumns ? name : String(column)]))
    })
  }

  #feeds(given: Rows | TableRows): Feeds {
    const [only] = this.inputs
    const what = `onnx: ${this.name} cannot predict`
    if (!this.takesColumns) {
      if (isPlainRows(given))
        throw new ShapeError(`onnx: ${this.name} has no names of columns — expected rows as lists of numbers, got objects`)
      const data = rowsAsDataset(given as Rows, this.#elements[0] !== floatKind)
      if (data.rows > 0 && widthOf(data) !== only.width)
        throw new ShapeError(`onnx: rows have ${widthOf(data)} columns — expected ${only.width}, as the input of ${this.name} has`)
      const values = new Float64Array(data.rows * only.width)
      for (const { first, values: some } of blocksOf(data)) values.set(some, first * only.width)
      requireNumbers(what, values, only.width, { missing: true, large: this.#elements[0] !== floatKind })
      return { [this.#names[0]]: this.#numbers(0, values, [data.rows, only.width]) }
    }
    // The columns of a dataset without names are matched by position.
    const like = this.#known
    const rows = isDataset(given) ? changeDataset(given, { test: undefined }) : checkedRows(given as TableRows, like)
    const matched = matchedTable(rows, like)
    const shape = [matched.rows, 1]
    const names = this.inputs.map(({ name }) => name)
    return Object.fromEntries(
      this.inputs.map(({ holdsWords }, at) => {
        const name = this.#names[at]
        const values = matched.read(at, 0, matched.rows)
        const { words = [] } = matched.columns[at]
        if (holdsWords) return [name, { type: 'string', values: Array.from(values, (code) => words[code] ?? ''), shape }]
        requireNumbers(what, values, 1, { missing: true, large: this.#elements[at] !== floatKind, names }, { column: at })
        return [name, this.#numbers(at, values, shape)]
      }),
    )
  }

  /** Converts values to the type of the input `at`. @throws {DataError} if that is an integer type, and a value is missing or infinite */
  #numbers(at: number, values: Float64Array, shape: readonly number[]): Feeds[string] {
    const [type, convert] = kinds[this.#elements[at]] ?? kinds[1]
    const wrong = type.startsWith('int') ? values.find((value) => !Number.isFinite(value)) : undefined
    if (wrong !== undefined)
      throw new DataError(`onnx: ${this.inputs[at].name} of ${this.name} — expected integers, got ${wrong} (fill the missing values)`)
    return { type, values: convert(values), shape }
  }
}

const unreadable = (path: string, got: string, cause?: unknown): DataError =>
  new DataError(`onnx: cannot read ${path} — expected an ONNX file, got ${got}`, { path }, cause)

const inputOf = ({ name, input = name }: ColumnJSON): string => input

/** The categories of each input, as `lowerPreparation` writes them. Texts with the code NaN mark missing values. */
function categoriesOf(graph: messages.IGraphProto): ReadonlyMap<string, readonly string[]> {
  const categories = new Map<string, readonly string[]>()
  for (const { opType, input, attribute } of graph.node ?? []) {
    if (opType !== 'LabelEncoder') continue
    const [keys, codes] = ['keys_strings', 'values_floats'].map((key) => attribute?.find(({ name }) => name === key))
    const words = (keys?.strings ?? []).filter((_, at) => !Number.isNaN(codes?.floats?.[at])).map((bytes) => Buffer.from(bytes).toString())
    categories.set(input![0], words)
  }
  return categories
}

/** Removes `ZipMap` nodes, so that the probabilities are a tensor. A map output cannot be read as numbers. */
function withoutMaps(graph: messages.IGraphProto): void {
  for (const { opType, input, output } of graph.node ?? []) {
    if (opType !== 'ZipMap') continue
    const at = graph.output!.findIndex(({ name }) => name === output![0])
    if (at >= 0) graph.output![at] = { name: input![0], type: { tensorType: { elemType: 1, shape: { dim: [{}, {}] } } } }
  }
  graph.node = graph.node!.filter(({ opType }) => opType !== 'ZipMap')
}
