/**
 * Assigns the rows of a dataset to the ranks. The driver does this, and each process then loads its rows (`rank-rows.ts`).
 *
 *     rows of the dataset    0 1 2 3 4 5 6          without a partition, each rank gets a block of consecutive rows
 *     order                  1 4 6 │ 0 3 │ 2 5      with a partition, the blocks refer to this order
 *     blocks                 [0, 3) [3, 5) [5, 7)
 */
import { sumOf } from '../../base/sums.ts'
import { type Dataset, type DatasetSource, type FeatureDType, paddingOf, type RowOrder, type TargetDType } from '../../data/dataset.ts'
import { lazyOf, rowLength } from '../../data/disk/lazy-tensor.ts'
import { generators } from '../../data/generators/index.ts'
import { partition } from '../../data/rows/partition.ts'
import type { KnownRows, Recipe } from '../../data/disk/recipe.ts'
import { checksumOfRows } from '../../data/rows/row-checksum.ts'
import { countOf, joined, type RowNumbers, type RowRange } from '../../data/rows/row-numbers.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { textLengths } from '../../data/text-length.ts'
import { ConfigError } from '../../base/errors.ts'
import { blockRange } from '../../fabric/communicator.ts'
import { bytesPerElement } from '../../base/memory/dtype.ts'
import type { PartitionSpec } from '../job/job.ts'
import { countEntries } from '../../data/facts/count-entries.ts'
import { lazyWeightsOf, loadWeights, sumWeights } from '../../data/rows/lazy-weights.ts'
import { tensorBlocks } from '../../data/disk/blocks.ts'

/** The rows that a system needs on each worker: its own block, all rows, or no dataset. */
export type RowsNeeded = 'own' | 'all' | 'none'

/** Roles may also ask for all rows on rank 0 (`single`), a block of the `columns` of all rows, a `stream`, or `splits` on demand. */
export type RoleRows = RowsNeeded | 'single' | 'columns' | 'stream' | 'splits'

/**
 * How a learner reads rows that stay on the disk: in their `ordered` sequence, `shuffled` in every epoch, or only `once` to make a smaller
 * copy of its own. In the last case, large datasets are never loaded. Sparse rows become dense, except with `sparse`, which is also in order.
 */
export type TakesPasses = 'ordered' | 'sparse' | 'shuffled' | 'once'

/** The rows of one rank, and their total weight. Without weights, this is their number. */
export interface RowBlock extends RowRange {
  readonly weight: number
}

/** Present if each block belongs to a site, which only masked sums may leave. */
export interface RowOwners {
  /** The smallest group of rows that a sum may describe. */
  readonly leastCount: number
  /** The share of this site in the tokens that a language model learns (default: its share of the rows). */
  readonly share?: number
  /** Identifies the person of each row in the block of this site (default: each row is another person). */
  readonly persons?: Uint32Array | undefined
}

/** A description of a dataset and the assignment of its rows, as plain data. */
export interface RowPlan extends KnownRows {
  readonly name: string
  readonly rows: number
  readonly featureDtype: FeatureDType
  readonly targetDtype?: TargetDType
  readonly targetWidth: number
  readonly normalize: Dataset['normalize']
  /** By rank. */
  readonly blocks: readonly RowBlock[]
  /** The row numbers in the order to which `blocks` refers (default: the order of the dataset). */
  readonly order?: Int32Array
  /** The weight of each row, in that order (default: 1). */
  readonly weight?: Float64Array | Recipe
  /** The positions per row that count in the loss, in that order; a single number if it is the same for all rows (default: 1). */
  readonly units?: number | Int32Array
  /** The order in which training visits the rows (default: random). */
  readonly visits?: RowOrder
  /** For texts: the number of tokens in each row, in the order of the dataset. */
  readonly lengths?: Int32Array
  /** The number of nonzero values in each block, if the ranks take sparse rows. */
  readonly entries?: readonly number[]
  /** The largest number of nonzero values in one row. */
  readonly longestRow?: number
  /** The checksum of each block, if the processes read the rows themselves. */
  readonly checksums?: readonly number[]
  /** Whether the dataset is sparse, so that its checksums leave out zeros. */
  readonly isSparse?: boolean
  /** Whether task workers have the features in their scratch files, so that training in passes needs no copy. */
  readonly isFiled?: boolean
  /** For training in passes: how many rows each rank has in memory. */
  readonly windowRows?: number
  readonly needs?: RoleRows
  /** The generator of an endless stream. */
  readonly generator?: DatasetSource
  readonly owners?: RowOwners
}

/** The options of {@link planRows}. */
export interface RowPlanOptions {
  readonly workers: number
  readonly partition?: PartitionSpec | undefined
  /** By row of the dataset. */
  readonly sampleWeight?: ArrayLike<number> | undefined
  /** The number of positions per row in the loss, if their targets can mark them as ignored. */
  readonly positions?: number | undefined
  readonly seed: number
  /** Whether the ranks read the rows again and verify them (default: false). */
  readonly isReadAgain?: boolean
  /** Whether the ranks can take sparse rows (default: false). */
  readonly takesSparse?: boolean
  readonly needs?: RoleRows | undefined
  /** The number of rows of each rank (default: equal blocks). */
  readonly sizes?: readonly number[] | undefined
}

/** @throws {ConfigError} if the rows cannot be partitioned as requested */
export function planRows(data: Dataset, options: RowPlanOptions): RowPlan {
  const { workers, partition: spec, sampleWeight, positions, seed, isReadAgain, needs } = options
  const { name, rows, features, target, classes, categories, dates, normalize, source } = data
  const takesSparse = options.takesSparse === true && needs !== 'columns' && needs !== 'stream'
  if (needs === 'columns' && widthOf(data) < workers)
    throw new ConfigError(
      `${name}: too few columns for ${workers} workers — expected at least one each, got ${widthOf(data)} (use fewer workers)`,
    )
  const parts =
    spec === undefined || spec.kind === 'shared' || spec.kind === 'contiguous'
      ? undefined
      : partition(data, workers, { ...spec, seed }).rows
  const order = parts && parts.length > 1 ? joined(parts) : undefined
  const weight = weightsOf(options, order)
  const sparse = isSparse(features)
  const padding = paddingOf(data.order)
  const units = positions === undefined ? 1 : countedPositions(data, positions, order)
  let start = 0
  const ranges = Array.from({ length: workers }, (_, rank): RowRange => {
    const size = options.sizes?.[rank] ?? (order && parts![rank]!.length)
    const end = needs === 'single' || needs === 'columns' ? rows : size === undefined ? blockRange(rows, workers, rank).end : start + size
    const block = { start, end }
    if (needs !== 'columns') start = end
    return block
  })
  const sums =
    weight instanceof Float64Array
      ? ranges.map((range) => sumOf(weight.subarray(range.start, range.end)))
      : sampleWeight && sumWeights(sampleWeight, { ends: ranges.map(({ end }) => end) }).parts
  const blocks = ranges.map((range, rank) => ({ ...range, weight: sums?.[rank] ?? countOf(range) }))
  const numbersOf = (block: RowBlock): RowNumbers => numbersIn({ order }, block)
  return {
    name,
    rows,
    width: widthOf(data),
    featureDtype: features.dtype,
    ...(target && { targetDtype: target.dtype }),
    targetWidth: target ? rowLength(target) : 0,
    ...(classes && { classes }),
    ...(categories && { categories }),
    ...(dates && { dates }),
    normalize,
    blocks,
    ...(needs && { needs }),
    ...(needs === 'stream' && source?.kind === 'registry' && Object.hasOwn(generators, source.id) && { generator: source }),
    ...(order && { order }),
    ...(weight && { weight }),
    ...(units !== 1 && { units }),
    ...(data.order && { visits: data.order }),
    ...(padding !== undefined && { lengths: textLengths(features.values, widthOf(data), padding) }),
    ...(!order && isFiled(features) && { isFiled: true }),
    ...(sparse && { isSparse: true }),
    ...(sparse && takesSparse && countEntries(features, blocks.map(numbersOf))),
    ...(isReadAgain && { checksums: blocks.map((block) => checksumOfRows(data, numbersOf(block), sparse)) }),
  }
}

/** The weights in the order of a plan. Those of a large table stay with its workers if each rank loads consecutive rows. */
function weightsOf({ sampleWeight, needs }: RowPlanOptions, order: Int32Array | undefined): RowPlan['weight'] {
  const lazy = lazyWeightsOf(sampleWeight)
  if (lazy && !order && needs !== 'splits' && needs !== 'columns') return lazyOf(lazy)!.recipe
  const all = lazy ? loadWeights(lazy) : sampleWeight
  return all && new Float64Array(all.length).map((_, i) => all[order ? order[i]! : i]!)
}

function isFiled(features: Dataset['features']): boolean {
  const recipe = lazyOf(features)?.recipe
  return recipe?.kind === 'kept' && !recipe.recodings?.some(Boolean) && recipe.splits.every(({ rows, place }) => rows === 0 || place.filed)
}

/** The plan of a system that learns from no rows. */
export function noRows(workers: number): RowPlan {
  const blocks = Array.from({ length: workers }, () => ({ start: 0, end: 0, weight: 0 }))
  return { name: 'no rows', rows: 0, width: 0, featureDtype: 'float32', targetWidth: 0, normalize: { scale: 1, shift: 0 }, blocks }
}

/** The bytes of one row in memory; for sparse rows, the average. */
export function rowBytesOf({ rows, width, featureDtype, entries, targetWidth, targetDtype = 'int32', weight }: RowPlan): number {
  const size = bytesPerElement(featureDtype)
  const features = entries ? 4 + (sumOf(entries) * (4 + size)) / rows : width * size
  return features + targetWidth * bytesPerElement(targetDtype) + (weight ? bytesPerElement('float64') : 0)
}

/** Returns the dataset's numbers of the rows `[start, end)` in a plan's order. */
export function numbersIn({ order }: { readonly order?: Int32Array | undefined }, { start, end }: RowRange): RowNumbers {
  return order ? order.subarray(start, end) : { start, end }
}

/** Returns the dataset's numbers of the rows of every rank. */
export function numbersByRank(plan: RowPlan): RowNumbers[] {
  return plan.blocks.map((block) => numbersIn(plan, block))
}

/** Returns the position of each row in a plan's order, or undefined if it is the order of the dataset. */
export function placesOf(plan: RowPlan): Int32Array | undefined {
  if (plan.order === undefined) return undefined
  const positions = new Int32Array(plan.rows)
  for (let at = 0; at < plan.rows; at++) positions[at] = at
  return inRowOrder(positions, plan)
}

/** The largest number of rows that one rank owns. */
export function largestBlock({ blocks }: Pick<RowPlan, 'blocks'>): number {
  return Math.max(...blocks.map(({ start, end }) => end - start))
}

/** Sorts one value per row from a plan's order back into the order of the dataset. */
export function inRowOrder(values: Int32Array, { order }: Pick<RowPlan, 'order'>): Int32Array {
  if (!order || values.length !== order.length) return values
  const sorted = new Int32Array(values.length)
  for (let i = 0; i < order.length; i++) sorted[order[i]!] = values[i]!
  return sorted
}

/** Counts the targets of each row that are not ignored. An unlabelled row of a dataset with classes still counts. */
function countedPositions({ target, rows, classes }: Dataset, positions: number, order: Int32Array | undefined): number | Int32Array {
  if (positions === 1 && classes) return 1
  if (target?.dtype !== 'int32') return positions
  let units: Int32Array | undefined
  for (const {
    first,
    block: { values },
  } of tensorBlocks(target))
    for (let at = 0; at < values.length; at++) {
      if (values[at]! >= 0) continue
      units ??= new Int32Array(rows).fill(positions)
      units[first + Math.floor(at / positions)]!--
    }
  if (!units) return positions
  return order ? order.map((row) => units[row]!) : units
}

/** Whether the rows are as large as a photo of 300 × 300 pixels. A network then needs much memory for each, and holds only a few at once. */
export const hasHugeRows = ({ width, isSparse }: RowPlan): boolean => !isSparse && width > 2 ** 18
