/**
 * Expands short forms before the ranks start. For example, `gradients` becomes one `run` per bucket and micro-batch. So ranks never
 * transform graphs, and only run subgraphs by name.
 */
import type { Graph } from '../../nn/graph/graph.ts'
import { bucket } from '../../nn/graph/transforms/bucket.ts'
import { ruleOf } from './instructions/table.ts'
import { instructionsOf, type Program, withReplaced } from './program.ts'

/** The facts that a short form needs to expand itself. */
export interface Spelling {
  /** The names of the training graph's subgraphs, in order. */
  readonly segments: readonly string[]
  /** The number of micro-batches per rank. */
  readonly microBatches: number
}

/** @param graph - Loss and gradients of the model */
export function spellOut(program: Program, graph: Graph, microBatches: number): Program {
  const isCut = [...instructionsOf(program)].some((each) => each.do === 'gradients')
  const graphs = !isCut ? [] : program.buckets ? bucket(graph, program.buckets).map((segment) => segment.graph) : [graph]
  const segments = graphs.map((_, n) => (graphs.length === 1 ? 'gradients' : `gradients ${n}`))
  const pieces = { ...program.pieces, ...Object.fromEntries(graphs.map((piece, n) => [segments[n], piece])) }
  return withReplaced({ ...program, pieces }, (each) => ruleOf(each).standsFor?.(each, { segments, microBatches }) ?? [each])
}
