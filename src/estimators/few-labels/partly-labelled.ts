/** The input of estimators that also learn from rows without a label. */
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { take } from '../../data/rows/take.ts'
import { classNumbers, rowsThatAre, unlabelled } from '../../data/rows/unlabelled.ts'
import { DataError, ShapeError } from '../../base/errors.ts'
import type { Weighted } from '../../data/metrics/weights.ts'
import { accuracyOf, type Labels } from '../classifier.ts'
import { lastStep } from '../ensemble/members.ts'
import type { Member } from '../meta-estimator.ts'
import { type Labelled, type PartialTarget, requireLength, type Rows, rowsAsDataset, type Target, toDataset } from '../matrix.ts'

/** Whether an estimator, or the last step of a pipeline, learns from unlabelled rows. */
export function takesUnlabelled(model: object): boolean {
  return 'takesUnlabelled' in lastStep(model as Member)
}

/** Replaces the target of a dataset by these class numbers. */
export function withLabels(data: Dataset, labels: Int32Array<ArrayBuffer>, classes = data.classes): Dataset {
  const target = { dtype: 'int32', shape: [labels.length], values: labels } as const
  return changeDataset(data, { target, classes, source: undefined, test: undefined })
}

/**
 * Combines the rows and an optional separate target into a dataset, in which unlabelled rows have the class −1.
 * @throws {DataError} if the target has no classes
 */
export function partlyLabelled(who: string, x: Rows, y: PartialTarget | undefined): Labelled {
  const rows = rowsAsDataset(x)
  if (y === undefined) return rows.classes && rows.target?.shape.length === 1 ? { data: rows } : toDataset(who, x, y, 'classes')
  requireLength(who, y, rows.rows)
  const given = Array.from<number | string | null>(y)
  const isKnown = (label: number | string | null): boolean => label !== null && label !== unlabelled
  const some = given.find(isKnown)
  if (!given.some(isKnown)) return { data: withLabels(rows, new Int32Array(rows.rows).fill(unlabelled), []) }
  // The unlabelled rows borrow a label for the conversion, so that errors name the right row.
  const { data, labels } = toDataset(who, rows, given.map((label) => (isKnown(label) ? label : some)) as Target, 'classes')
  const numbers = classNumbers(data).map((number, row) => (isKnown(given[row]) ? number : unlabelled))
  return { data: withLabels(data, numbers), ...(labels && { labels }) }
}

/** The classes that have a labelled row, in ascending order. */
export function classesFound(labels: Int32Array): number[] {
  return [...new Set(labels)].filter((label) => label !== unlabelled).sort((a, b) => a - b)
}

/** @throws {DataError} unless two classes have a labelled row */
export function requireTwoLabelled(who: string, labels: Int32Array): void {
  const { length } = classesFound(labels)
  if (length < 2)
    throw new DataError(
      `${who}: too few classes have a label — expected at least 2, got ${length} (label more rows; rowsToLabel or tutti label suggests some)`,
    )
}

/**
 * Selects the labelled rows for `score`.
 * @returns these rows, and a function that computes the accuracy from their probabilities
 */
export function scoredRows(
  who: string,
  classes: Labels,
  x: Rows,
  y: PartialTarget | undefined,
  weighted: Weighted = {},
): readonly [Dataset, (probabilities: Float64Array) => number] {
  const { data } = partlyLabelled(who, x, y)
  const rows = rowsThatAre('labelled', classNumbers(data))
  if (rows.length === 0) throw new DataError(`${who}: no row can be scored — expected some labelled rows, got none`)
  const some = rows.length === data.rows ? data : take(data, rows)
  const own = weightsOf(rows, data.rows, weighted)
  return [some, (probabilities) => accuracyOf(probabilities, classes, some, y !== undefined, own)]
}

/** The `sampleWeight` of some rows, if there is one. @throws {ShapeError} unless there is one weight for each of `count` rows */
export function weightsOf(rows: Int32Array, count: number, { sampleWeight }: Weighted): { readonly sampleWeight?: Float64Array } {
  if (sampleWeight === undefined) return {}
  if (sampleWeight.length === count) return { sampleWeight: Float64Array.from(rows, (row) => sampleWeight[row]) }
  throw new ShapeError(`sampleWeight: wrong length — expected ${count}, one weight per row, got ${sampleWeight.length}`)
}
