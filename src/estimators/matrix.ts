import type { Dataset } from '../data/dataset.ts'
import { copiedRows, denseValues } from '../data/disk/blocks.ts'
import { lazyOf } from '../data/disk/lazy-tensor.ts'
import { fromArrays } from '../data/convert/from-arrays.ts'
import { changeDataset, makeDataset } from '../data/make-dataset.ts'
import { flatten, isListOfRows, type Numbers, storedNumbers } from '../data/numbers.ts'
import { widthOf } from '../data/sparse.ts'
import { hasUnlabelled, requireLabels } from '../data/rows/unlabelled.ts'
import { DataError, ShapeError } from '../base/errors.ts'
import type { F64, NumericArray } from '../base/memory/dtype.ts'
import { type Cell, tableOf, type TableRows } from '../data/preprocessing/table.ts'
import { kinds, shown } from '../base/option-checks.ts'
import type { NamedTensor } from '../base/files/safetensors.ts'
import type { RawRows } from './pipeline.ts'
import { columnFields, valuesIn } from './seen.ts'

/** Rows as one flat array in row-major order. */
export interface Matrix {
  readonly values: Numbers
  readonly rows: number
}

/** The input of an estimator: a dataset, a flat array with its number of rows, or a list of rows. */
export type Rows = Dataset | Matrix | readonly Numbers[]

/** The target, with one value per row: integers or texts for classification, and numbers for regression. */
export type Target = Numbers | readonly string[]

/** Classes for estimators that also learn from unlabelled rows. −1 or null marks a row without a label. */
export type PartialTarget = Target | readonly (number | null)[] | readonly (string | null)[]

/** The kind of target that an estimator predicts. */
export type Task = 'classes' | 'values' | 'nothing'

/** A dataset for an estimator. If the classes were given as numbers, `labels` contains the original number of each class. */
export interface Labelled {
  readonly data: Dataset
  readonly labels?: readonly number[]
}

/**
 * Converts rows to a dataset, without copying arrays if possible.
 * @param isExact - Always convert lists to float64
 * @throws {DataError} for a dataset of word ids
 * @throws {ShapeError} if the value is not a form of rows
 */
export function rowsAsDataset(x: Rows, isExact = false): Dataset {
  if ('features' in x) {
    if (x.vocabulary) throw new DataError(`matrix: ${x.name} contains word ids — expected numbers`)
    return x
  }
  if (isListOfRows(x) && x[0].length === 0) throw new ShapeError('matrix: row 0 is empty — expected numbers, got none')
  if (isListOfRows(x)) return rowsAsDataset({ values: flatten(x, 'matrix', isExact), rows: x.length })
  if (!('values' in x) || !Number.isInteger(x.rows))
    throw new ShapeError(`matrix: the rows cannot be read — expected a dataset, a list of rows or { values, rows }, got ${shown(x)}`)
  const values = storedNumbers(x.values, 'the values of matrix')
  const width = values.length / x.rows
  if (!Number.isInteger(width))
    throw new ShapeError(`matrix: wrong number of values — expected a multiple of ${x.rows} rows, got ${values.length}`)
  return fromArrays({ features: values, shape: [x.rows, width] })
}

/** Converts a table to a dataset, and keeps numeric rows. Texts become categories, and the keys of plain objects become the names of the columns. */
export function numericRows(x: RawRows): Rows {
  const isNumeric = (row: unknown): boolean =>
    ArrayBuffer.isView(row) || typeof row === 'number' || (Array.isArray(row) && row.every((cell) => typeof cell === 'number'))
  if (!Array.isArray(x) || x.every(isNumeric)) return x as Rows
  const table = tableOf(x as TableRows)
  return changeDataset(rowsAsDataset({ values: valuesIn(table), rows: table.rows }), columnFields(table))
}

/** Whether the rows are an empty list. */
export const isEmptyList = (x: unknown): boolean => Array.isArray(x) && x.length === 0

/** A dataset with `width` columns and no rows. */
export const noRows = (width: number): Dataset =>
  makeDataset({
    name: 'no rows',
    features: { dtype: 'float32', shape: [0, width], values: new Float32Array(0) },
    normalize: { scale: 1, shift: 0 },
  })

/** Whether the rows are plain objects, which can only be read by column name. */
export function isPlainRows(x: Rows | TableRows): x is readonly Readonly<Record<string, Cell>>[] {
  return Array.isArray(x) && kinds.object.fits(x[0]) && !ArrayBuffer.isView(x[0])
}

/** The transpose of a matrix with this many rows. Both are in row-major order. */
export function transposed(values: ArrayLike<number>, rows: number): F64 {
  const columns = values.length / rows
  return new Float64Array(values.length).map((_, at) => values[(at % rows) * columns + Math.floor(at / rows)])
}

/** Number of values in one block of {@link blocksOf}. */
const blockValues = 2 ** 17

/** Yields all rows as dense, normalised float64 blocks in a reused array, for callers that read them once. */
export function* blocksOf({ features, rows, normalize }: Dataset): Generator<{ readonly first: number; readonly values: F64 }> {
  const width = widthOf({ features })
  const step = Math.max(1, Math.floor(blockValues / width))
  const { scale, shift } = normalize
  const into = new Float64Array(Math.min(rows, step) * width)
  let first = 0
  for (const stored of partsOf(features, step * width)) {
    const values = into.subarray(0, stored.length)
    if (scale === 1 && shift === 0) values.set(stored)
    else for (let i = 0; i < stored.length; i++) values[i] = stored[i] * scale + shift
    yield { first, values }
    first += stored.length / width
  }
}

function* partsOf(features: Dataset['features'], length: number): Generator<NumericArray> {
  for (const values of denseValues(features)) for (let at = 0; at < values.length; at += length) yield values.subarray(at, at + length)
}

/**
 * Combines the rows and an optional separate target into a dataset.
 * @throws {DataError} if the kind of target does not match the task
 */
export function toDataset(who: string, x: Rows, y: Target | undefined, task: Task): Labelled {
  const rows = rowsAsDataset(x)
  if (y === undefined) {
    const has = rows.target === undefined ? 'nothing' : rows.classes ? 'classes' : 'values'
    if (task === 'nothing')
      return { data: hasUnlabelled(rows) ? changeDataset(rows, { target: undefined, classes: undefined, source: undefined }) : rows }
    if (task === 'classes') requireLabels(who, rows)
    if (has === task) return { data: rows }
    if ('features' in x) throw new DataError(`${who}: ${x.name} has the wrong kind of target — expected ${task}, got ${has}`)
    throw new DataError(`${who}: the target is missing — expected ${task} as y, one per row, got nothing`)
  }
  requireLength(who, y, rows.rows)
  if (task === 'values' && typeof y[0] === 'string')
    throw new DataError(`${who}: y is not a regression target — expected numbers, got ${shown(y[0])}`)
  if (task !== 'classes' || typeof y[0] === 'string')
    return { data: withTarget(rows, { target: y, ...(task === 'values' && { task: 'regression' }) }) }
  const given = y as ArrayLike<number>
  const wrong = Array.prototype.findIndex.call(given, (label) => (label | 0) !== label) as number
  if (wrong >= 0)
    throw new DataError(`${who}: y is not a list of classes — expected integers or texts, got ${shown(given[wrong])} in row ${wrong}`)
  const labels = [...new Set(Array.from(given))].sort((a, b) => a - b)
  const numbers = new Map(labels.map((label, number) => [label, number]))
  const target = Int32Array.from(given, (label) => numbers.get(label) as number)
  return { data: withTarget(rows, { target, classes: labels.map(String) }), labels }
}

/** @throws {ShapeError} unless the target has one value per row */
export function requireLength(who: string, y: ArrayLike<unknown>, rows: number): void {
  if (y.length !== rows) throw new ShapeError(`${who}: y has the wrong length — expected ${rows}, one value per row, got ${y.length}`)
}

/** The rows with their target in memory. A lazy target is copied, so that the given dataset stays on the disk. */
export function withTargetInMemory(data: Dataset): Dataset {
  return lazyOf(data.target) ? changeDataset(data, { target: copiedRows(data.target!, { start: 0, end: data.rows }) }) : data
}

/** Replaces the target of a dataset. Sparse rows stay sparse. */
function withTarget(rows: Dataset, given: Pick<Parameters<typeof fromArrays>[0], 'target' | 'task' | 'classes'>): Dataset {
  const { target, classes } = fromArrays({ features: new Uint8Array(rows.rows), shape: [rows.rows, 1], ...given })
  return changeDataset(rows, { target, classes, source: undefined, test: undefined })
}

/** Copies normalised rows, as float32 if that is exact. @param numbers - Ascending row numbers (default: all rows) */
export function storedRows(data: Dataset, numbers?: Int32Array): NamedTensor {
  const { features, normalize } = data
  const [count, d] = [numbers?.length ?? data.rows, widthOf(data)]
  const isNarrow = (features.dtype === 'float32' || features.dtype === 'uint8') && normalize.scale === 1 && normalize.shift === 0
  const stored = isNarrow ? new Float32Array(count * d) : new Float64Array(count * d)
  let next = 0
  for (const { first, values } of blocksOf(data))
    for (; next < count; next++) {
      const from = ((numbers ? numbers[next] : next) - first) * d
      if (from >= values.length) break
      for (let j = 0; j < d; j++) stored[next * d + j] = values[from + j]
    }
  return { shape: [count, d], values: stored }
}
