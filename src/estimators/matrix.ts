import type { Dataset } from '../data/dataset.ts'
import { copiedRows, denseValues } from '../data/disk/blocks.ts'
import { lazyOf } from '../data/disk/lazy-tensor.ts'
import { fromArrays } from '../data/from-arrays.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { flatten, isListOfRows, type Numbers, storedNumbers } from '../data/numbers.ts'
import { widthOf } from '../data/sparse.ts'
import { DataError, ShapeError } from '../errors.ts'
import type { NumericArray } from '../memory/dtype.ts'
import { shown } from '../option-checks.ts'

/** Rows as one typed array, row by row. */
export interface Matrix {
  readonly values: Numbers
  readonly rows: number
}

/** What estimators learn from and answer for: a data set, one typed array, or a list of rows. */
export type Rows = Dataset | Matrix | readonly Numbers[]

/** What rows are to be answered with, one a row: classes as whole numbers or texts, or values. */
export type Target = Numbers | readonly string[]

/** What an estimator learns to answer. */
export type Task = 'classes' | 'values' | 'nothing'

/** Rows for an estimator, and what the class numbers of their target stood for, where labels were given that are others. */
export interface Labelled {
  readonly data: Dataset
  readonly labels?: readonly number[]
}

/**
 * Rows as a data set: it itself, or one over the same arrays.
 * @param isExact - Lists become float64 in any case
 * @throws {DataError} for words, {@link ShapeError} for what is no rows
 */
export function rowsAsDataset(x: Rows, isExact = false): Dataset {
  if ('features' in x) {
    if (x.vocabulary) throw new DataError(`matrix: ${x.name} holds words — expected numbers`)
    return x
  }
  if (isListOfRows(x)) return rowsAsDataset({ values: flatten(x, 'matrix', isExact), rows: x.length })
  if (!('values' in x) || !Number.isInteger(x.rows))
    throw new ShapeError(`matrix: the rows cannot be read — expected a data set, a list of rows or { values, rows }, got ${shown(x)}`)
  const values = storedNumbers(x.values, 'the values of matrix')
  const width = values.length / x.rows
  if (!Number.isInteger(width)) throw new ShapeError(`matrix: ${values.length} elements are no ${x.rows} rows — expected a multiple`)
  return fromArrays({ features: values, shape: [x.rows, width] })
}

/** Values that are held as numbers at once. */
const blockValues = 2 ** 17

/** All rows as models know them, some at a time, in an array that is used again: for what reads them once. */
export function* blocksOf({ features, rows, normalize }: Dataset): Generator<{ readonly first: number; readonly values: Float64Array }> {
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
 * A data set of the rows and of their target, if it is given.
 * @throws {DataError} when classes are to be learned from values, or values from classes
 */
export function toDataset(who: string, x: Rows, y: Target | undefined, task: Task): Labelled {
  const rows = rowsAsDataset(x)
  if (y === undefined) {
    const has = rows.target === undefined ? 'nothing' : rows.classes ? 'classes' : 'values'
    if (task === 'nothing' || has === task) return { data: rows }
    if ('features' in x) throw new DataError(`${who}: learns ${task} — expected a target of them in ${x.name}, got ${has}`)
    throw new DataError(`${who}: learns ${task} — expected them as y, one a row, got nothing`)
  }
  if (y.length !== rows.rows) throw new ShapeError(`${who}: y has ${y.length} entries — expected ${rows.rows}, one a row`)
  if (task === 'values' && typeof y[0] === 'string')
    throw new DataError(`${who}: learns values — expected numbers as y, got ${shown(y[0])}`)
  if (task !== 'classes' || typeof y[0] === 'string')
    return { data: withTarget(rows, { target: y, ...(task === 'values' && { task: 'regression' }) }) }
  const given = y as ArrayLike<number>
  const wrong = Array.prototype.findIndex.call(given, (label) => (label | 0) !== label) as number
  if (wrong >= 0)
    throw new DataError(`${who}: learns classes — expected whole numbers or texts as y, got ${shown(given[wrong])} in row ${wrong}`)
  const labels = [...new Set(Array.from(given))].sort((a, b) => a - b)
  const numbers = new Map(labels.map((label, number) => [label, number]))
  const target = Int32Array.from(given, (label) => numbers.get(label) as number)
  return { data: withTarget(rows, { target, classes: labels.map(String) }), labels }
}

/** The rows with their target in memory. A lazy target is copied, so that the given dataset stays on the disk. */
export function withTargetInMemory(data: Dataset): Dataset {
  return lazyOf(data.target) ? changeDataset(data, { target: copiedRows(data.target!, { start: 0, end: data.rows }) }) : data
}

/** The rows, sparse where they are, with another target. */
function withTarget(rows: Dataset, given: Pick<Parameters<typeof fromArrays>[0], 'target' | 'task' | 'classes'>): Dataset {
  const { target, classes } = fromArrays({ features: new Uint8Array(rows.rows), shape: [rows.rows, 1], ...given })
  return changeDataset(rows, { target, classes, source: undefined, test: undefined })
}
