/** A row without a label has the class number −1 in the target of its dataset. */
import { DataError } from '../../base/errors.ts'
import type { Dataset } from '../dataset.ts'
import { storedValues } from '../disk/blocks.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { classCounts, hasClassPerRow } from './class-counts.ts'
import { selectRows } from './select-rows.ts'

/** The class number of a row without a label. */
export const unlabelled = -1

/** Whether a dataset has one class per row, and some rows have no label. */
export function hasUnlabelled(data: Dataset): boolean {
  if (!hasClassPerRow(data)) return false
  return lazyOf(data.target) ? classCounts(data).unlabelled > 0 : data.target!.values.includes(unlabelled)
}

/** The class number of every row, as a new array. Without a target, all rows are unlabelled. */
export function classNumbers({ target, rows }: Pick<Dataset, 'target' | 'rows'>): Int32Array<ArrayBuffer> {
  const numbers = new Int32Array(rows).fill(unlabelled)
  let row = 0
  for (const values of target ? storedValues(target) : []) {
    numbers.set(values, row)
    row += values.length
  }
  return numbers
}

/** The row numbers of the labelled rows, or of the unlabelled ones, in ascending order. */
export function rowsThatAre(kind: 'labelled' | 'unlabelled', labels: ArrayLike<number>): Int32Array<ArrayBuffer> {
  const rows = new Int32Array(labels.length)
  let count = 0
  for (let row = 0; row < labels.length; row++) if ((labels[row] === unlabelled) === (kind === 'unlabelled')) rows[count++] = row
  return rows.slice(0, count)
}

/** The rows that have a label. If all have one, this is the dataset itself. @throws {DataError} if no row has a label */
export function labelledRows(data: Dataset): Dataset {
  if (!hasUnlabelled(data)) return data
  const counts = classCounts(data)
  const bySplit = counts.bySplit.map((each) => each.with(0, 0))
  if (counts.unlabelled < data.rows) return selectRows(data, { filter: { kind: 'labelled' }, by: data.target, bySplit })('passing')
  throw new DataError(faultText(`data: no row of ${data.name} has a label`, 'some labelled rows', 'none', 'label some rows first'))
}

/** For learners that would take −1 for a class. @throws {DataError} if a row has no label */
export function requireLabels(who: string, data: Dataset): void {
  if (!hasUnlabelled(data)) return
  const got = `none in row ${classNumbers(data).indexOf(unlabelled)}`
  const mend = 'select the others with data.labelledRows, or use SelfTrainingClassifier or LabelSpreading'
  throw new DataError(faultText(`${who}: ${data.name} has unlabelled rows`, 'a label in every row', got, mend))
}

/** The target that PyTorch's cross-entropy ignores. Training reads it as {@link unlabelled}, and leaves it out of every mean. */
export const ignoredTarget = -100
