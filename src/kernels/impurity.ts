/**
 * Kernels of trees by impurity: the typed face of assembly/impurity.ts, codes.ts and draw.ts on one segment.
 * @packageDocumentation
 */
import type { F32, F64, I32, U8 } from '../memory/dtype.ts'
import type { Segment } from '../memory/segment.ts'
import { requireRoom } from './checks.ts'
import { exportsFor } from './load.ts'

/** Most codes of a column; one more is that of missing values. */
export const mostCodes = 4095

/** Columns as codes: places among their values. */
export interface Codes {
  /** `[columns, rows]`, two bytes each. */
  readonly codes: U8
  /** Lowest and highest value of each code, `[columns, codes]`. Thresholds between them are as exact. */
  readonly lowest: F32 | F64
  readonly highest: F32 | F64
  /** Codes of each column, then whether it misses values. */
  readonly numCodes: I32
}

/** What one tree after the other is grown in. */
export interface Growth {
  /** What each row counts. */
  readonly weights: F64
  /** Numbers of the rows that count, reordered by growing; and as many spare words. */
  readonly order: I32
  readonly spare: I32
  /** Scratch: 2 and 3 words for each row, one link, a list for each code. */
  readonly records: F64
  readonly items: F64
  readonly links: I32
  readonly lists: I32
  readonly totals: F64
  readonly choice: I32
  readonly frontier: F64
  /** Thresholds, features and children of inner nodes, in blocks of two, one and two words for each row. */
  readonly nodes: I32
  readonly leaves: F32
  /** By how much each column has lowered the impurity. */
  readonly gains: F64
  /** What {@link GrowthKernels.open} hands over. */
  readonly job: F64
}

export const criteria = ['gini', 'entropy', 'squared_error', 'poisson'] as const
export type Criterion = (typeof criteria)[number]

/** When nodes are split, and how. */
export interface ImpurityLimits {
  readonly criterion: Criterion
  /** Thresholds are drawn, not searched for. */
  readonly isRandom: boolean
  /** Columns that a node looks at. */
  readonly features: number
  readonly depth: number
  /** Most leaves, the best first; 0 for any number. */
  readonly leaves: number
  readonly minSplit: number
  readonly minLeaf: number
  readonly minLeafWeight: number
  readonly minDecrease: number
  /** Columns that splits may use (default: all). */
  readonly columns?: { readonly first: number; readonly count: number }
}

export interface GrowthKernels {
  /** Codes the values `x` of column f. The lowest and highest value of each code are written as float32, from the start of the column in `lowest` and `highest`. */
  code(x: F32, f: number, into: Codes, scratch: Growth): void
  /** Begins the draws of `drawRows` and of trees anew. */
  seed(low: number, high: number): void
  /** weights[row] = how often it is among `draws` rows; by rising `sums` of what rows weigh, where they are given. */
  drawRows(draws: number, weights: F64, sums?: F64): void
  /** A tree on the rows that count. @param targets - Class numbers, or float64 values. @returns how many inner nodes it has */
  grow(codes: Codes, targets: I32 | F64, classes: number, growth: Growth, limits: ImpurityLimits): number
}

type Address = number
interface GrowthExports {
  codeColumn(
    x: Address,
    n: number,
    most: number,
    codes: Address,
    lowest: Address,
    highest: Address,
    pairs: Address,
    counts: Address,
  ): number
  seedDraws(low: number, high: number): void
  drawRows(draws: number, n: number, sums: Address, times: Address): void
  listRows(weights: Address, n: number, into: Address): number
  openGrowth(job: Address): void
  growTree(rows: number): number
}

/** The kernels on `segment`, in which every array must lie. */
export function growthKernels(segment: Segment): GrowthKernels {
  const wasm = exportsFor(segment) as unknown as GrowthExports
  return {
    code(x, f, { codes, lowest, highest, numCodes }, { records, items }) {
      const [columns, n] = [numCodes.length / 2, x.length]
      const [most, stride] = [lowest.length / columns, codes.length / columns]
      requireRoom('code', 'codes', codes, f * stride + 2 * n)
      const of = (table: F32 | F64): Address => table.byteOffset + table.BYTES_PER_ELEMENT * f * most
      const counts = items.byteOffset + items.byteLength - 4 * 6144
      const found = wasm.codeColumn(
        x.byteOffset,
        n,
        most,
        codes.byteOffset + f * stride,
        of(lowest),
        of(highest),
        records.byteOffset,
        counts,
      )
      numCodes[f] = found < 0 ? ~found : found
      numCodes[columns + f] = found < 0 ? 1 : 0
    },
    seed: (low, high) => wasm.seedDraws(low, high),
    drawRows: (draws, weights, sums) => wasm.drawRows(draws, weights.length, sums?.byteOffset ?? 0, weights.byteOffset),
    grow({ codes, lowest, highest, numCodes }, targets, classes, growth, limits) {
      const columns = numCodes.length / 2
      const rows = codes.length / columns / 2
      const { weights, order, spare, records, links, items, lists, totals, choice, frontier, nodes, leaves, gains, job } = growth
      requireRoom('grow', 'weights', weights, rows)
      const arrays = [targets, weights, order, spare, records, links, items, lists, totals, choice, frontier, nodes, leaves, gains]
      job.set([
        rows,
        columns,
        codes.byteOffset,
        lowest.length / columns,
        lowest.byteOffset,
        highest.byteOffset,
        numCodes.byteOffset,
        classes,
        ...arrays.map(({ byteOffset }) => byteOffset),
        nodes.length / 5,
        criteria.indexOf(limits.criterion),
        limits.isRandom ? 1 : 0,
        limits.features,
        limits.depth,
        limits.leaves,
        limits.minSplit,
        limits.minLeaf,
        limits.minLeafWeight,
        limits.minDecrease,
        limits.columns?.first ?? 0,
        limits.columns?.count ?? columns,
        lowest instanceof Float64Array ? 1 : 0,
      ])
      wasm.openGrowth(job.byteOffset)
      return wasm.growTree(wasm.listRows(weights.byteOffset, weights.length, order.byteOffset))
    },
  }
}
