/** Describes the columns of bins to the kernels that grow boosted trees. */
import { columnKinds } from '../../../base/kernels/pair-grower.ts'
import { missingBin, numBins, type TreeKernels } from '../../../base/kernels/trees.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { Task } from '../../../engine/roles/role.ts'
import type { BinnedRows } from './binned-rows.ts'
import type { Boosting } from './grow-pairs.ts'
import type { GbtSite } from './pair-site.ts'

/** Allocates the tables for `width` columns of bins and `d` features. */
export function layOutColumns(width: number, d: number, allocate: Allocate) {
  return {
    used: allocate('int32', width, 'numbers of bins'),
    kinds: allocate('int32', width, 'kinds of columns'),
    owners: allocate('int32', numBins * width, 'features of bins'),
    /** The position of each feature in the search of a single worker. */
    ranking: allocate('int32', d, 'order of features'),
    directions: allocate('int32', d, 'monotonic constraints'),
    /** Non-zero for features with a missing value in some row. For other features, missing values go to the side with more rows. */
    misses: allocate('int32', d, 'features with missing values'),
    /** For each categorical feature, a bit set of the categories 0 to 254 that no row has. */
    unseen: allocate('int32', 8 * d, 'unseen categories'),
  }
}

export function* describeColumns(site: GbtSite, kernels: TreeKernels, binned: BinnedRows): Task<Boosting['columns']> {
  const { bins, columns, order, cuts, ends } = binned
  const { categorical = [], monotonic } = site.input
  const { tables, places, rows, spare, learned, grower } = site.memory
  const { used, kinds, misses, unseen } = tables
  used.set(columns.used)
  kinds.fill(columnKinds.shared, columns.alone)
  tables.owners.set(columns.owners)
  tables.directions.set(monotonic?.slice(0, site.width) ?? [])
  for (const [position, f] of order.entries()) tables.ranking[f] = position

  const isOwn = (f: number): boolean => f >= site.columns.start && f < site.columns.end
  const all = rows.subarray(0, site.range.end - site.range.start)
  kernels.listBySign(learned, all, spare)
  // V8 switches to optimised code only between calls.
  for (let at = 0; at < all.length; at += 4096) kernels.histogramCounts(bins, all.subarray(at, at + 4096), grower.counts)
  const rowsIn = (f: number, bin: number): number => (isOwn(f) && (places.of[f] & 255) === 0 ? grower.counts[2 * (places.of[f] + bin)] : 0)
  for (const f of misses.keys()) misses[f] = rowsIn(f, missingBin)
  const counts = Int32Array.from({ length: categorical.length * missingBin }, (_, at) =>
    rowsIn(categorical[Math.floor(at / missingBin)], at % missingBin),
  )
  yield* site.sum(misses)
  yield* site.sum(counts)
  for (const [i, f] of categorical.entries()) {
    const ofFeature = counts.subarray(i * missingBin, (i + 1) * missingBin)
    for (let bin = 0; bin < missingBin; bin++) if (ofFeature[bin] === 0) unseen[8 * f + (bin >> 5)] |= 1 << (bin & 31)
    if (!isOwn(f)) continue
    kinds[places.of[f] >> 8] = columnKinds.categories
    used[places.of[f] >> 8] = Math.max(1, ofFeature.findLastIndex((count) => count > 0) + 1)
  }
  return {
    ...tables,
    ...(ends && { lowest: ends.lowest, highest: ends.highest, hasAllEnds: Number(ends.isWhole) }),
    directions: monotonic ? tables.directions : 0,
    numColumns: columns.count,
    numFeatures: site.width,
    places: places.of,
    cuts,
    isFloat64: Number(cuts instanceof Float64Array),
  }
}
