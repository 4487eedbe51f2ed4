import { type Dataset, isDataset } from '../../data/dataset.ts'
import { take } from '../../data/rows/take.ts'
import { type Rows, rowsAsDataset } from '../matrix.ts'
import type { RawRows } from '../pipeline.ts'
import { foldRuleOf, setFoldRule } from '../../data/rows/fold-rule.ts'

/** The number of rows, for any form of rows. */
export function countRows(x: RawRows): number {
  return Array.isArray(x) ? x.length : (x as Dataset).rows
}

/** Selects rows in the order of `numbers`. A list stays a list, and other forms become a dataset. */
export function pickRows(x: RawRows, numbers: Int32Array): RawRows {
  const rule = foldRuleOf(x, () => numbers)
  return setFoldRule(Array.isArray(x) ? pick(x, numbers) : take(isDataset(x) ? x : rowsAsDataset(x as Rows), numbers), rule)
}

/** Selects elements, and returns them in an array of the same type. */
export function pick<Values extends ArrayLike<unknown>>(values: Values, numbers: Int32Array): Values {
  // A Buffer is copied as a Uint8Array, because `Buffer.from` takes no mapping function.
  const Kind = (values instanceof Uint8Array ? Uint8Array : values.constructor) as unknown as {
    from(length: ArrayLike<number>, of: (number: number) => unknown): Values
  }
  return Kind.from(numbers, (number) => values[number])
}
