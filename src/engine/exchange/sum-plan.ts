/** Decides which parts of the summed gradient a rank can do without. `GradientSum` carries the plan out. */
import { sliceOf } from '../../fabric/collectives/blocks.ts'
import { copyBytes } from '../../fabric/control/control-layout.ts'
import { bindShape, elementCount, type Graph, outputNamed } from '../../nn/graph/graph.ts'
import { sparseRows } from '../../nn/graph/transforms/sparse-rows.ts'
import type { TrainJob } from '../job/job.ts'
import { type ParameterLayout, wholeLines } from '../parameters/layout.ts'
import { instructionsOf, type Program } from '../program/program.ts'

/** An embedding table of which the ranks exchange only the rows of their batches. */
export interface SparseTable {
  readonly name: string
  readonly rows: number
  readonly width: number
  /** The number of rows that the batch of one rank reads, with repetitions. */
  readonly lookups: number
}

/** The sparse tables come first in the flat arrays, so that one all-reduce covers all other parameters. */
export interface SumPlan {
  readonly tables: readonly SparseTable[]
}

/** The instructions of a Program in which only `update` reads the summed gradient. */
const plainSteps = /^(batch (run )+allReduce agree update report evaluate checkpoint )+barrier evaluate checkpoint barrier$/

/**
 * Returns undefined if the ranks should all-reduce the whole gradient.
 * @param program - A Program for which `learnsInStep` holds
 */
export function planSum(program: Program, layout: ParameterLayout, globalBatchSize: number, workers: number): SumPlan | undefined {
  const all = [...instructionsOf(program)]
  if (program.buckets || !plainSteps.test(all.map((each) => each.do).join(' '))) return undefined
  if (all.some((each) => each.do === 'allReduce' && (each.algorithm !== 'native' || each.codec || each.overlap))) return undefined
  // Each micro-batch overwrites the row numbers of the one before.
  const isOneRun = all.every((each) => !('part' in each || 'adds' in each) && (each.do !== 'run' || each.piece === 'gradients'))
  const tables = isOneRun ? tablesOf(program.pieces?.['gradients'] as Graph, layout, Math.ceil(globalBatchSize / workers)) : []
  const sparse = tables.filter((table) => workers * packedLength(table) < table.rows * table.width)
  // Threads sum copies of a small gradient, which saves them a wait.
  return sparse.length > 0 || 4 * layout.length > copyBytes ? { tables: sparse } : undefined
}

function tablesOf(whole: Graph, { ranges }: ParameterLayout, batchSize: number): SparseTable[] {
  const { graph, uses } = sparseRows(whole, batchSize)
  return ranges.flatMap(({ name, shape: [rows = 0, width = 0] }) => {
    const outputs = uses.filter(({ parameter }) => parameter === name).map((use) => outputNamed(graph, use.rows))
    const lookups = outputs.reduce((sum, { shape }) => sum + elementCount(bindShape(shape, batchSize)), 0)
    return lookups > 0 ? [{ name, rows, width, lookups }] : []
  })
}

/** Moves the sparse tables to the start of the flat arrays. `ranges` keeps its order, which models and the gradient norm follow. */
export function withTablesFirst(layout: ParameterLayout, plan: SumPlan): ParameterLayout {
  const next = { table: 0, dense: denseStart(plan) }
  const ranges = layout.ranges.map((range) => {
    if (range.offset >= layout.length) return range
    const kind = plan.tables.some(({ name }) => name === range.name) ? 'table' : 'dense'
    const offset = next[kind]
    next[kind] += wholeLines(range.length)
    return { ...range, offset }
  })
  return { ...layout, ranges }
}

/** The words that a rank sends for a table: the number of rows, their row numbers, and their gradients. */
export const packedLength = ({ lookups, width }: SparseTable): number => wholeLines(1 + lookups * (1 + width))

/** The words that a rank sends for all tables. */
export const messageLength = ({ tables }: SumPlan): number => tables.reduce((sum, table) => sum + packedLength(table), 0)

/** The first element after the sparse tables. */
export const denseStart = ({ tables }: SumPlan): number => tables.reduce((sum, { rows, width }) => sum + wholeLines(rows * width), 0)

/** Whether each rank gets only the slice of the sum that it updates. Clipping needs the whole sum to round as it does on one worker. */
export function sumsSlices({ sumPlan, sharesReplica, gradClipNorm, gradClipValue }: TrainJob): boolean {
  return sumPlan !== undefined && sharesReplica && (gradClipNorm ?? gradClipValue) === undefined
}

/** The ranges that a rank updates. In a shared replica, these are its slice of each sparse table, and its slice of all other parameters. */
export function updatedLayout(
  { layout, sharesReplica, sumPlan = { tables: [] } }: TrainJob,
  rank: number,
  worldSize: number,
): ParameterLayout {
  if (!sharesReplica) return layout
  const first = denseStart(sumPlan)
  const dense = sliceOf(layout.length - first, worldSize, rank)
  const ranges = layout.ranges.flatMap((range) => {
    const table = sumPlan.tables.find(({ name }) => name === range.name)
    if (table) {
      const { start, end } = sliceOf(table.rows, worldSize, rank)
      return [{ ...range, offset: range.offset + start * table.width, length: (end - start) * table.width }]
    }
    const offset = Math.max(range.offset, first + dense.start)
    const length = Math.min(range.offset + range.length, first + dense.end) - offset
    return length > 0 ? [{ ...range, offset, length }] : []
  })
  return { ...layout, ranges }
}
