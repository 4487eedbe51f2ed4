/**
 * Puts what short forms stand for in their place, before ranks start: `gradients` is the training graph in pieces, one for each bucket of the Program, run for
 * one micro-batch after another. So ranks know no transform of graphs: they run pieces by name.
 * @packageDocumentation
 */
import type { Graph } from '../../graph/graph.ts'
import { bucket } from '../../graph/transforms/bucket.ts'
import { ruleOf } from './instructions/table.ts'
import { type Instruction, instructionsOf, type Program } from './program.ts'

/** What short forms are told. */
export interface Spelling {
  /** Pieces of the training graph, in their order. */
  readonly segments: readonly string[]
  /** Parts of each rank's batch, added up in order. */
  readonly microBatches: number
}

/** @param graph - Loss and gradients of the model */
export function spellOut(program: Program, graph: Graph, microBatches: number): Program {
  const isCut = [...instructionsOf(program)].some((each) => each.do === 'gradients')
  const graphs = !isCut ? [] : program.buckets ? bucket(graph, program.buckets).map((segment) => segment.graph) : [graph]
  const segments = graphs.map((_, n) => (graphs.length === 1 ? 'gradients' : `gradients ${n}`))
  const spell = (body: readonly Instruction[]): Instruction[] =>
    body.flatMap((each): readonly Instruction[] => {
      if ('loop' in each) return [{ ...each, body: spell(each.body) }]
      return ruleOf(each).standsFor?.(each, { segments, microBatches }) ?? [each]
    })
  return {
    ...program,
    pieces: { ...program.pieces, ...Object.fromEntries(graphs.map((piece, n) => [segments[n], piece])) },
    setup: spell(program.setup),
    body: spell(program.body),
    drain: spell(program.drain),
  }
}
