/**
 * Bundles features into shared columns of bins. One-hot features are nearly always 0, and no row has two of them, so forty cost as much as
 * one. The trees do not change.
 * @see Ke et al., LightGBM, NIPS 2017: exclusive feature bundling
 */
import { missingBin, numBins, type Places } from '../../../base/kernels/trees.ts'
import type { Values } from './value-kind.ts'

/** The columns of bins: first those with one feature, then the shared ones. */
export interface PlacedColumns {
  readonly count: number
  /** The number of columns with one feature. */
  readonly alone: number
  /** The number of bins of each column. */
  readonly used: Int32Array
  /** `[count, 256]`: the feature of each column, or, in a shared column, of each bin. */
  readonly owners: Int32Array
}

/** Features by column. */
export type Groups = readonly (readonly number[])[]

/** For each feature, a bit set of the sample rows that have it. Undefined if the feature cannot share a column. */
export type Flags = readonly (Int32Array | undefined)[]

/** Groups the features so that no row of the sample has two features of a group. It overwrites `flags`. */
export function groupsOf(flags: Flags): Groups {
  const groups: number[][] = []
  /** For each group, a bit set of the sample rows that have one of its features. Undefined if the group cannot be shared. */
  const taken: (Int32Array | undefined)[] = []
  for (const [f, own] of flags.entries()) {
    const at = own ? taken.findIndex((rows, at) => rows && (groups[at]?.length ?? 0) < numBins - 2 && !meet(rows, own)) : -1
    if (at < 0) {
      groups.push([f])
      taken.push(own)
    } else {
      groups[at]?.push(f)
      const rows = taken[at] as Int32Array
      for (let i = 0; i < rows.length; i++) rows[i] = rows[i] | (own as Int32Array)[i]
    }
  }
  return groups
}

/** Whether two sets of rows have one in common. */
export function meet(a: Int32Array, b: Int32Array): boolean {
  for (let i = 0; i < a.length; i++) if ((a[i] & b[i]) !== 0) return true
  return false
}

/** Sorts groups into the order of their columns. */
export function inColumnOrder(groups: Groups): Groups {
  return [...groups.filter(({ length }) => length === 1), ...groups.filter(({ length }) => length > 1)]
}

/** Records the column and the flag of each feature. */
export function placeColumns(groups: Groups, cuts: Values, { of, clashes }: Places): PlacedColumns {
  const used = new Int32Array(groups.length)
  const owners = new Int32Array(groups.length * numBins)
  for (const [column, features] of inColumnOrder(groups).entries()) {
    const own = cuts.subarray(numBins * features[0], numBins * (features[0] + 1))
    used[column] = features.length > 1 ? features.length + 1 : Math.min(missingBin, own.indexOf(Number.POSITIVE_INFINITY) + 1)
    for (const [i, f] of features.entries()) {
      const flag = features.length > 1 ? i + 1 : 0
      of[f] = numBins * column + flag
      owners[numBins * column + flag] = f
    }
  }
  clashes.fill(0)
  return { count: groups.length, alone: groups.filter(({ length }) => length === 1).length, used, owners }
}

/** Splits the groups in which a row had two features into single features. */
export function partClashing(groups: Groups, hasClash: (features: readonly number[], group: number) => boolean): Groups {
  return groups.flatMap((features, group) => (hasClash(features, group) ? features.map((f) => [f]) : [features]))
}
