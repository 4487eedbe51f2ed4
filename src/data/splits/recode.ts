import type { NumericArray } from '../../base/memory/dtype.ts'

/** For each column of a split: the value that each of its own codes has in the whole table. NaN and negative codes stay. */
export type Recoding = readonly (ArrayLike<number> | undefined)[]

/** Converts dense rows of a split to those of the whole table. `into` may have another dtype. */
export function recode(own: NumericArray, rows: number, recoding: Recoding | undefined, into: NumericArray): void {
  const width = own.length / rows
  into.set(own)
  for (const [column, values] of recoding?.entries() ?? []) {
    if (values) for (let at = column; at < own.length; at += width) if (own[at] >= 0) into[at] = values[own[at] | 0]
  }
}
