import { bindBatch } from '../../graph/bind.ts'
import type { Graph } from '../../graph/graph.ts'
import { findLibrary } from '../onednn/library.ts'
import { anchorsOf } from '../onednn/rules/table.ts'
import type { CpuDriver, DriverPlan } from './driver-plan.ts'
import { fasterBackend } from './kernel-table.ts'
import { type MeasureOptions, measurePlan } from './measure-plan.ts'

/** Options of {@link choosePlan}. */
export interface ChoiceOptions extends MeasureOptions {
  /** Whether to time the alternatives, even if the table knows the processor (default: false). */
  readonly measures?: boolean
}

/**
 * Chooses the backend for a graph. The table decides for x86 processors with AVX2, so the choice is the same in every run. On other
 * processors, the alternatives are timed.
 *
 * Workers that choose separately may choose differently, so choose on one worker and send the result to the others. For a cut graph,
 * choose with the uncut graph and use the result for every segment, because segments must agree on the layouts of their edges.
 */
export async function choosePlan(graph: Graph, { measures = false, ...options }: ChoiceOptions): Promise<DriverPlan> {
  const driver = backendByTable(graph, options.batchSize, measures)
  return driver === undefined ? measurePlan(graph, options) : { driver }
}

/** Undefined if both backends must be timed: because the table does not know the processor, or because `measures` asks for it. */
export function backendByTable(graph: Graph, batchSize: number, measures = false): CpuDriver | undefined {
  const anchors = anchorsOf(bindBatch(graph, batchSize))
  if (anchors.length === 0) return 'onnxruntime'
  const library = findLibrary()
  if ('problem' in library) return 'onnxruntime'
  const { avx2, lanes } = library.instructions
  return measures || !avx2 ? undefined : fasterBackend(anchors, lanes, library.version)
}
