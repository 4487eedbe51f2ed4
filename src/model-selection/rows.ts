import { type Dataset, isDataset } from '../data/dataset.ts'
import { take } from '../data/take.ts'
import { type Rows, rowsAsDataset } from '../estimators/matrix.ts'
import type { RawRows } from '../estimators/pipeline.ts'

/** How many rows there are, whatever holds them. */
export function countRows(x: RawRows): number {
  return Array.isArray(x) ? x.length : (x as Dataset).rows
}

/** Some of the rows, in the order of their numbers, held as all are. */
export function pickRows(x: RawRows, numbers: Int32Array): RawRows {
  if (Array.isArray(x)) return pick(x, numbers)
  return take(isDataset(x) ? x : rowsAsDataset(x as Rows), numbers)
}

/** Some entries, in an array of the same kind. */
export function pick<Values extends ArrayLike<unknown>>(values: Values, numbers: Int32Array): Values {
  // The `from` of a Buffer takes no function.
  const Kind = (values instanceof Uint8Array ? Uint8Array : values.constructor) as unknown as {
    from(length: ArrayLike<number>, of: (number: number) => unknown): Values
  }
  return Kind.from(numbers, (number) => values[number])
}
