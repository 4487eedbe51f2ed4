/** Converts new rows to the form of a model's training rows. Columns, categories and classes are matched by name. */
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { flatten, isListOfRows, narrowed } from '../../data/numbers.ts'
import { requireNumbers } from '../../data/require-numbers.ts'
import { widthOf } from '../../data/sparse.ts'
import { standardise } from '../../data/standardise.ts'
import { ConfigError, ShapeError } from '../../base/errors.ts'
import { elementCount } from '../graph/graph.ts'
import { inputType, type Model } from '../model.ts'
import type { ExportOptions } from '../onnx/write.ts'
import type { InputRows, Predictions, RowForm } from '../predictor.ts'
import { labelProbabilities, probabilitiesOf, type Scores, scoresClasses, scoresOf } from '../scores.ts'
import { predictsTokens, stepsOf } from '../shorten.ts'
import { imageBatchSize } from '../pretrained/image-rows.ts'
import { areTokens, inputTexts, paddedRows, tokensOf } from '../pretrained/text-rows.ts'
import { kinds } from '../../base/option-checks.ts'
import { alignColumns, alignedValues } from '../../data/preprocessing/align-columns.ts'
import { checkedRows } from '../../data/preprocessing/read-columns.ts'
import { type TableRows, tableOf } from '../../data/preprocessing/table.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import { joinedInputs } from '../join-inputs.ts'
import { type ColumnBlock, isColumnBlock, namedColumns } from '../../data/preprocessing/column-block.ts'
import { checkedCells } from '../../data/preprocessing/checked-rows.ts'
import { mediaBatches, mediaOf } from '../media/media-of.ts'
import type { RowKind } from './gpu-batch-size.ts'

/** The columns, preprocessing and classes of the training rows, if they had any. */
export type ModelTable = ExportOptions

/** Extracts the facts about a dataset that a model needs to read new rows. */
export function tableOfRows(data: Dataset): ModelTable {
  const { classes, featureNames, scaled } = data
  const isTable = featureNames?.length === widthOf(data)
  return { ...(classes ? { classes } : {}), ...(isTable ? { columns: tableOf(data).columns } : {}), ...(scaled ? { scaled } : {}) }
}

export const rowKindOf = (table: ModelTable): RowKind => (table.text ? 'texts' : mediaOf(table) ? 'files' : 'numbers')

/** The conversions of input rows and of predictions for a model with this table. */
export function rowForm(model: Model, table: ModelTable): RowForm {
  const { classes, labels, columns, preparation, scaled, origin, text } = table
  const media = mediaOf(table)
  const names = classes && scoresClasses(model, classes.length) ? classes : undefined
  const scores = scoresOf(model)
  const columnNames = columns?.map(({ name }) => name)
  const like = preparation?.fitted ?? (columns && namedColumns(columns))
  const elementsOf = (given: InputRows | TableRows): InputRows => {
    if (like) refuseOneRow(given)
    // Without preprocessing, a list of numbers is the input of the network.
    const isInput = !preparation && isListOfRows(given)
    if (like && isInput) checkedCells(given, like)
    const rows = like && !isInput && preparation?.takesBlocks !== false ? checkedRows(given, like) : given
    if (preparation) return preparedRows(rows, preparation)
    if (isColumnBlock(rows)) return featuresFor(model, asScaled(datasetOf(rows, columns!), scaled))
    if (isDataset(rows)) return featuresFor(model, asScaled(columns ? alignColumns(rows, columns) : rows, scaled))
    if (!isList(rows)) return joinRows(model, rows as InputRows)
    if (isListOfRows(rows) && rows[0]!.length === 0) throw new ShapeError('predict: row 0 is empty — expected numbers, got none')
    if (isListOfRows(rows)) return flatten(rows, 'the rows')
    return rows as unknown as InputRows
  }
  return {
    isPretrained: origin !== undefined,
    kind: rowKindOf(table),
    ...(text && !predictsTokens(model) && { padding: text.padding }),
    ...(media && { choosesBackend: true, batchSize: imageBatchSize, batches: (rows, batchSize) => mediaBatches(rows, media, batchSize) }),
    read(rows) {
      if (text && !areTokens(rows)) return paddedRows(tokensOf(inputTexts(rows, text), text, stepsOf(model)), stepsOf(model), text.padding)
      const elements = elementsOf(rows)
      // Preprocessing handles missing values itself.
      if (!preparation) refuseMissing(model, elements, columnNames)
      return elements
    },
    answer(predictions) {
      if (labels) return { ...predictions, probabilities: labelProbabilities(model, predictions.values) }
      return names ? named(predictions, names, scores) : predictions
    },
  }
}

/** @throws {DataError} for the first missing value, because its prediction would be NaN */
function refuseMissing({ inputs }: Model, rows: InputRows, names: readonly string[] | undefined): void {
  // The predictor itself rejects values that are not rows.
  if (typeof rows !== 'object' || rows === null) return
  const [first = ''] = Object.keys(inputs)
  for (const [name, given] of Object.entries('length' in rows ? { [first]: rows } : rows)) {
    const input = inputs[name]
    if (!input || typeof given !== 'object' || given === null) continue
    const values = (isListOfRows(given) ? flatten(given, name) : given) as ArrayLike<number | null | undefined>
    requireNumbers(`predict: ${name} cannot be used`, values, elementCount(inputType(input).shape), { names })
  }
}

/** Rejects a single row that is not in a list. Such a row is an object of scalars, whereas named inputs are an object of arrays. */
function refuseOneRow(rows: InputRows | TableRows): void {
  if (!kinds.object.fits(rows) || ArrayBuffer.isView(rows) || isDataset(rows)) return
  const cells = Object.entries(rows)
  if (cells.length === 0 || cells.some(([, cell]) => typeof cell === 'object' && cell !== null && !(cell instanceof Date))) return
  const names = listed(cells.map(([name]) => name))
  throw new ConfigError(faultText('predict: the rows cannot be read', 'a list of rows', `one row with ${names}`, 'write [{ … }]'))
}

/** Whether the rows are a list of objects or a list of lists. */
function isList(rows: InputRows | TableRows): rows is Exclude<TableRows, Dataset> {
  return Array.isArray(rows) && typeof rows[0] === 'object' && rows[0] !== null
}

function preparedRows(rows: InputRows | TableRows | ColumnBlock, preparation: Transformer): InputRows {
  if (isDataset(rows) || isColumnBlock(rows) || isList(rows)) return preparation.transformBlock(rows).features.values
  const { columns } = preparation.fitted
  const words = columns.find((column) => column.words)
  if (typeof (rows as ArrayLike<number>)?.length !== 'number' || typeof (rows as ArrayLike<number>)[0] !== 'number')
    return rows as InputRows
  if (words)
    throw new ConfigError(
      `predict: column ${words.name} contains text — expected a dataset, or a list of rows such as { ${words.name}: '${words.words![0]}' }, got numbers`,
    )
  const values = rows as ArrayLike<number>
  if (values.length % columns.length !== 0)
    throw new ShapeError(`predict: wrong number of values — expected a multiple of ${columns.length}, got ${values.length}`)
  const features = values instanceof Float32Array ? values : narrowed(Float64Array.from(values))
  return preparation.transform(fromArrays({ features, shape: [values.length / columns.length, columns.length] })).features.values
}

function datasetOf(rows: ColumnBlock, columns: NonNullable<ModelTable['columns']>): Dataset {
  const values = alignedValues(rows, columns)
  return fromArrays({ features: values, shape: [values.length / columns.length, columns.length] })
}

/** Scales raw rows in the same way as the training rows. Rows that are already scaled are returned unchanged. */
export function asScaled(rows: Dataset, scaled: ModelTable['scaled']): Dataset {
  if (!scaled || rows.scaled) return rows
  return standardise(rows, { mean: Float64Array.from(scaled.mean), std: Float64Array.from(scaled.std) })
}

/** Converts features to the input of the model: ids stay unchanged, and other values become value·scale + shift. */
export function featuresFor({ inputs }: Model, { features: { values }, normalize: { scale, shift } }: Dataset): ArrayLike<number> {
  const [input] = Object.values(inputs)
  if ((input && inputType(input).dtype === 'int32') || (values instanceof Float32Array && scale === 1 && shift === 0)) return values
  return Float32Array.from(values, (value) => value * scale + shift)
}

function named({ values, shape }: Predictions, classes: readonly string[], scores: Scores): Predictions {
  const [rows = 0] = shape
  const probabilities = new Float32Array(values.length)
  const labels = Array.from({ length: rows }, (_, row) => {
    const own = values.subarray(row * classes.length, (row + 1) * classes.length)
    probabilities.set(probabilitiesOf(own, scores), row * classes.length)
    return classes[own.reduce((best, score, at) => (score > own[best]! ? at : best), 0)]!
  })
  return { shape, values, labels, probabilities }
}

/**
 * Training joins the inputs of a model into one, `x`. This joins rows that are given by the names of the original inputs. All other rows
 * are returned unchanged.
 * @throws {ShapeError} if the inputs have different numbers of rows
 */
function joinRows(model: Model, rows: InputRows): InputRows {
  if (typeof rows !== 'object' || rows === null || 'length' in rows) return rows
  const parts = joinedInputs(model)
  if (parts.length === 0 || !parts.every(({ name }) => typeof rows[name] === 'object' && rows[name] !== null)) return rows
  const width = inputType(model.inputs['x']!).shape[0]!
  const given = parts.map(({ name, start, end }) => {
    const own = rows[name]!
    return { name, start, columns: end - start, values: (isListOfRows(own) ? flatten(own, name) : own) as ArrayLike<number> }
  })
  const count = Math.ceil(given[0]!.values.length / given[0]!.columns)
  const joined = new Array<number>(count * width).fill(0)
  for (const { name, start, columns, values } of given) {
    if (values.length !== count * columns)
      throw new ShapeError(
        faultText(
          `predict: ${name} has the wrong length`,
          `${count} rows of ${columns} values`,
          values.length,
          'give every input the same rows',
        ),
      )
    for (let i = 0; i < values.length; i++) joined[Math.floor(i / columns) * width + start + (i % columns)] = values[i]!
  }
  return joined
}
