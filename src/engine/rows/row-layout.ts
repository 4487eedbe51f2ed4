/** The layout of a job's rows in the data segment of a process. The driver uses the same layout to predict the memory of a run. */
import { sumOf } from '../../base/sums.ts'
import { countOf, type RowRange } from '../../data/rows/row-numbers.ts'
import type { SparseRows } from '../../data/sparse.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { maximumSegmentBytes } from '../../base/memory/segment.ts'
import { type Allocate, countBytes } from '../../base/memory/allocate.ts'
import type { JobRows } from '../job/job.ts'
import { rowBytesOf, type RowPlan } from './row-plan.ts'

/** Rows to load, and the ranks whose blocks this process needs (default: all). */
export interface NeededRows extends JobRows {
  readonly ranks?: readonly number[]
  /** The columns to keep (default: all). */
  readonly columns?: RowRange
}

/** Everything that one process of a job needs memory for. */
export interface ProcessNeeds<Sets extends object = object> {
  /** A name for the error if the memory is too small, such as `mlp`. */
  readonly what: string
  readonly sets: { readonly [Name in keyof Sets]: NeededRows }
  /** Bytes in the data segment, for each rank of the process in order. */
  readonly stagingBytes: readonly number[]
  /** Bytes in the model segment, as in `Prepared`. */
  readonly sharedBytes: number
  readonly bytesPerRank: number
  /** Whether the learner expects each row at the position of its number, so that `firstRow` should be 0. */
  readonly keepsNumbers?: boolean
}

/** The rows of one dataset in one process. */
export interface PlacedSet extends Required<NeededRows> {
  readonly name: string
  /** The rows that the process loads; neighbouring blocks are joined. */
  readonly ranges: readonly RowRange[]
  /** The rows for which it reserves space. Space that it never fills uses no memory. */
  readonly span: RowRange
}

/** The layout of a process. */
export interface ProcessLayout {
  readonly sets: readonly PlacedSet[]
  /** Size of the data segment. */
  readonly segmentBytes: number
  /** Memory that is used in both segments. */
  readonly usedBytes: number
  /** Size of the scratch files, for training in passes. */
  readonly diskBytes: number
}

/** Decides for which rows a process reserves space, and counts its bytes. */
export function layOutProcess({ sets: needed, stagingBytes, sharedBytes, bytesPerRank, keepsNumbers }: ProcessNeeds): ProcessLayout {
  const numRanks = stagingBytes.length
  const own = Object.entries<NeededRows>(needed as Record<string, NeededRows>).map(
    ([name, { data, rows, ranks = [...rows.blocks.keys()], columns = { start: 0, end: rows.width } }]): PlacedSet => {
      const ranges = rangesOf(rows, ranks)
      return { name, data, rows, ranks, columns, ranges, span: { start: ranges[0]?.start ?? 0, end: ranges.at(-1)?.end ?? 0 } }
    },
  )
  const bytesOf = (sets: readonly PlacedSet[]): number =>
    sumOf(sets.map((set) => countBytes((allocate) => layOutRows(set, numRanks, allocate)))) + sumOf(stagingBytes) + 64 * numRanks
  const whole = own.map((set) => ({ ...set, span: { start: 0, end: set.rows.rows } }))
  const sets = keepsNumbers && bytesOf(whole) <= maximumSegmentBytes ? whole : own
  return {
    sets,
    segmentBytes: bytesOf(sets),
    usedBytes: bytesOf(own) + sharedBytes + bytesPerRank * numRanks,
    diskBytes: sumOf(own.map(({ rows, span }) => (copiesToDisk(rows) ? countOf(span) * rowBytesOf(rows) : 0))),
  }
}

const copiesToDisk = ({ windowRows, isFiled, isSparse, entries }: RowPlan): boolean =>
  windowRows !== undefined && !(isFiled && (entries || !isSparse))

/** Allocates space for dense rows, for the entries of sparse rows, or for one window per rank if the rows stay on the disk. */
export function layOutRows({ rows: plan, ranks, columns, span }: PlacedSet, numRanks: number, allocate: Allocate) {
  const { targetWidth, featureDtype, targetDtype = 'int32', weight, windowRows } = plan
  const rows = countOf(span)
  const entries = sumOf(ranks.map((rank) => plan.entries?.[rank] ?? 0))
  const arrays = (count: number, filled: number, weighted = count) => ({
    features: allocate(featureDtype, plan.entries ? 0 : count * countOf(columns), 'features') as NumericArray,
    targets: allocate(targetDtype, count * targetWidth, 'target') as NumericArray,
    weight: weight && allocate('float64', weighted, 'weights'),
    sparse: plan.entries && {
      starts: allocate('int32', count + 1, 'starts of rows'),
      columns: allocate('int32', filled, 'columns'),
      values: allocate(featureDtype, filled, 'values') as SparseRows['values'],
    },
  })
  if (!windowRows) return { ...arrays(rows, entries), windows: undefined }
  const windows = Array.from({ length: numRanks }, () => arrays(windowRows, Math.min(entries, windowRows * (plan.longestRow ?? 0))))
  return { ...arrays(0, 0, rows), windows }
}

/** The blocks of these ranks. Adjacent blocks are joined. */
function rangesOf({ blocks }: RowPlan, ranks: readonly number[]): RowRange[] {
  const ranges: { start: number; end: number }[] = []
  for (const rank of [...ranks].sort((a, b) => a - b)) {
    const { start, end } = blocks[rank]!
    if (start === end) continue
    const last = ranges.at(-1)
    if (last?.end === start) last.end = end
    else ranges.push({ start, end })
  }
  return ranges
}
