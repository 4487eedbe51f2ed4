/** Kernels for impurity-based trees. This is the typed wrapper of assembly/grow-tree.ts, codes.ts and draw.ts. */
import type { F32, F64, I32, U8 } from '../memory/dtype.ts'
import type { Segment } from '../memory/segment.ts'
import { requireRoom } from './checks.ts'
import { addressesOf } from './kernel-memory.ts'
import { exportsFor } from './load.ts'

/** Maximum number of codes per column. One more code is for missing values. */
export const mostCodes = 4095

/** Columns as codes: the position of each value among the sorted values of its column. */
export interface Codes {
  /** `[columns, rows]`, two bytes each. */
  readonly codes: U8
  /** The lowest and highest value of each code, `[columns, codes]`. Thresholds have the same precision. */
  readonly lowest: F32 | F64
  readonly highest: F32 | F64
  /** The number of codes of each column, followed by a flag per column for missing values. */
  readonly numCodes: I32
}

/** The memory for growing one tree at a time. */
export interface Growth {
  /** The weight of each row. */
  readonly weights: F64
  /** The numbers of the rows with a weight, which growing overwrites. `spare` is a buffer of the same length. */
  readonly order: I32
  readonly spare: I32
  /** Scratch: `records` has 2 numbers per row, `items` 3 and `links` 1. `lists` has one list per code. */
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
  /** The impurity decrease of each column. */
  readonly gains: F64
  /** The addresses and limits that `grow` passes to the kernel. */
  readonly job: F64
}

export const criteria = ['gini', 'entropy', 'squared_error', 'poisson'] as const
export type Criterion = (typeof criteria)[number]

/** When nodes are split, and how. */
export interface ImpurityLimits {
  readonly criterion: Criterion
  /** Draw thresholds at random instead of searching for the best. */
  readonly isRandom: boolean
  /** The number of columns to try at each node. */
  readonly features: number
  readonly depth: number
  /** Maximum number of leaves, grown best first. 0 means no limit. */
  readonly leaves: number
  readonly minSplit: number
  readonly minLeaf: number
  readonly minLeafWeight: number
  readonly minDecrease: number
  /** Columns that splits may use (default: all). */
  readonly columns?: { readonly first: number; readonly count: number }
  /** For a stump: a counter at 0, from which several threads take the columns that they search. */
  readonly taken?: I32
}

export type GrowthKernels = ReturnType<typeof growthKernels>

/** The kernels on `segment`, which must contain all arrays. */
export function growthKernels(segment: Segment) {
  const wasm = exportsFor(segment)
  return {
    /**
     * Encodes the values `x` of column f. Writes each code's lowest and highest value as float32, from the start of the column in `lowest`
     * and `highest`.
     */
    code(x: F32, f: number, { codes, lowest, highest, numCodes }: Codes, { records, items }: Growth): void {
      const [columns, n] = [numCodes.length / 2, x.length]
      const [most, stride] = [lowest.length / columns, codes.length / columns]
      requireRoom('code', 'codes', codes, f * stride + 2 * n)
      const of = (table: F32 | F64): number => table.byteOffset + table.BYTES_PER_ELEMENT * f * most
      const counts = items.byteOffset + items.byteLength - 4 * 6144
      const into = codes.byteOffset + f * stride
      const found = wasm.codeColumn(x.byteOffset, n, most, into, of(lowest), of(highest), records.byteOffset, counts)
      numCodes[f] = found < 0 ? ~found : found
      numCodes[columns + f] = found < 0 ? 1 : 0
    },
    /** Sets `off` to 1 for the rows that a stump misclassifies, and returns their weight. `left` and `right` are the classes of its sides. */
    stumpError: (codes: U8, lastLeft: number, [left, right]: Int32Array, targets: I32, w: F64, off: F64): number =>
      wasm.stumpError(codes.byteOffset, lastLeft, left, right, targets.byteOffset, w.byteOffset, off.byteOffset, w.length),
    /** Multiplies the weights of the rows whose `off` is 1, and divides all by their sum. A positive weight stays at least 2⁻⁵². */
    raiseWrong: (w: F64, off: F64, factor: number): void => wasm.raiseWrong(w.byteOffset, off.byteOffset, w.length, factor),
    /** Seeds the random numbers of `drawRows` and `grow`. */
    seed: (low: number, high: number): void => wasm.seedDraws(low, high),
    /**
     * Samples `draws` rows with replacement, and writes their counts to `weights`. `sums` holds cumulative row weights (default: equal
     * weights).
     */
    drawRows: (draws: number, weights: F64, sums?: F64): void =>
      wasm.drawRows(draws, weights.length, sums?.byteOffset ?? 0, weights.byteOffset),
    /** Grows a tree on the rows with a weight. @param targets - Class numbers, or float64 values. @returns the number of inner nodes */
    grow({ codes, lowest, highest, numCodes }: Codes, targets: I32 | F64, classes: number, growth: Growth, limits: ImpurityLimits): number {
      const columns = numCodes.length / 2
      const rows = codes.length / columns / 2
      const { weights, order, spare, records, links, items, lists, totals, choice, frontier, nodes, leaves, gains, job } = growth
      requireRoom('grow', 'weights', weights, rows)
      const arrays = addressesOf(
        targets,
        weights,
        order,
        spare,
        records,
        links,
        items,
        lists,
        totals,
        choice,
        frontier,
        nodes,
        leaves,
        gains,
      )
      job.set([
        rows,
        columns,
        codes.byteOffset,
        lowest.length / columns,
        lowest.byteOffset,
        highest.byteOffset,
        numCodes.byteOffset,
        classes,
        ...arrays,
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
        limits.taken?.byteOffset ?? 0,
      ])
      wasm.openGrowth(job.byteOffset)
      return wasm.growTree(wasm.listRows(weights.byteOffset, weights.length, order.byteOffset))
    },
  }
}
