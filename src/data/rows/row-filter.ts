import { isSmallCode, smallCodes } from './group-counter.ts'
import { rowWords } from '../../base/kernels/row-words.ts'
import type { Tensor } from '../dataset.ts'
import { copiedRows } from '../disk/blocks.ts'
import { cutRange } from '../disk/lazy-tensor.ts'
import { RowSet } from '../disk/row-set.ts'
import { remembered } from '../preprocessing/remembered.ts'
import { countOf, type RowRange } from './row-numbers.ts'

/** Plain data that selects a row by its number, and by its label, group or time. So each worker finds its selected rows alone. */
export type RowFilter =
  | { readonly kind: 'from'; readonly row: number }
  | { readonly kind: 'labelled' }
  | { readonly kind: 'at least'; readonly value: number }
  | { readonly kind: 'groups'; readonly groups: Float64Array }
  | DrawnRows
  | ClassRanges

/** Selects the rows of each class within a range of row numbers. The lists have the index `label`. */
interface ClassRanges {
  readonly kind: 'ranges'
  readonly starts: readonly number[]
  readonly ends: readonly number[]
}

/** Selects the rows of each class up to its last one, in the order of their random keys. The arrays have the index `label + 1`. */
export interface DrawnRows {
  readonly kind: 'drawn'
  readonly seed: number
  readonly lastKeys: Float64Array
  readonly lastRows: Float64Array
}

const splitStream = 10

/** The number of rows that are tested at once. It is a multiple of 32. */
export const testedRows = 2 ** 14

/** The random key of each row, from 0 to 2³² − 1. */
export const keysOf = (seed: number, first: number, count: number): Uint32Array => rowWords(seed, splitStream, first, count)

/** The labels or groups of some rows. Without a tensor, all are 0. */
export const labelsIn = (by: Tensor | undefined, range: RowRange): ArrayLike<number> =>
  by ? copiedRows(by, range).values : new Int32Array(countOf(range))

const lookupOf = remembered((groups: Float64Array) => {
  const small = new Uint8Array(smallCodes)
  const others = new Set<number>()
  for (const group of groups) {
    if (isSmallCode(group)) small[group] = 1
    else others.add(group)
  }
  return { small, others }
})

/** The rows of a range that pass a filter, counted from its start. @param by - The label or group of each row */
export function passingRows(filter: RowFilter, by: Tensor | undefined, range: RowRange): RowSet {
  const bits = new Uint32Array(Math.ceil(countOf(range) / 32))
  for (const some of cutRange(range, testedRows)) {
    const [into, labels] = [bits.subarray((some.start - range.start) / 32), labelsIn(by, some)]
    if (filter.kind === 'drawn') markDrawn(filter, labels, some.start, into)
    else if (filter.kind === 'ranges') markRanges(filter, labels, some.start, into)
    else if (filter.kind === 'groups') markGroups(filter.groups, labels, into)
    else markOthers(filter, labels, some.start, into)
  }
  return new RowSet(bits)
}

function markDrawn({ seed, lastKeys, lastRows }: DrawnRows, labels: ArrayLike<number>, first: number, bits: Uint32Array): void {
  const keys = keysOf(seed, first, labels.length)
  for (let at = 0; at < keys.length; at++) {
    const last = lastKeys[labels[at] + 1]
    // The processor cannot predict the first comparison, so its result is used as a number.
    bits[at >> 5] |= +(keys[at] < last) << (at & 31)
    if (keys[at] === last && first + at <= lastRows[labels[at] + 1]) bits[at >> 5] |= 1 << (at & 31)
  }
}

function markRanges({ starts, ends }: ClassRanges, labels: ArrayLike<number>, first: number, bits: Uint32Array): void {
  for (let at = 0; at < labels.length; at++)
    if (first + at >= starts[labels[at]] && first + at < ends[labels[at]]) bits[at >> 5] |= 1 << (at & 31)
}

function markGroups(groups: Float64Array, labels: ArrayLike<number>, bits: Uint32Array): void {
  const { small, others } = lookupOf(groups)
  for (let at = 0; at < labels.length; at++) {
    const group = labels[at]
    bits[at >> 5] |= (isSmallCode(group) ? small[group | 0] : Number(others.has(group))) << (at & 31)
  }
}

function markOthers(
  filter: Extract<RowFilter, { readonly kind: 'from' | 'labelled' | 'at least' }>,
  labels: ArrayLike<number>,
  first: number,
  bits: Uint32Array,
): void {
  const least = filter.kind === 'at least' ? filter.value : 0
  for (let at = 0; at < labels.length; at++) {
    const passes = filter.kind === 'from' ? first + at >= filter.row : labels[at] >= least
    if (passes) bits[at >> 5] |= 1 << (at & 31)
  }
}
