import { outputNamed } from './graph/graph.ts'
import type { Model } from './model.ts'
import type { F32 } from '../base/memory/dtype.ts'

/** What a classifier outputs: probabilities, log-probabilities, or logits (`'scores'`). */
export type Scores = 'probabilities' | 'logarithms' | 'scores'

/** Determines the kind of output from the last operator of a model. */
export function scoresOf({ graph }: Pick<Model, 'graph'>): Scores {
  const id = outputNamed(graph, 'output').value
  const last = graph.nodes.find((node) => node.id === id)?.op
  if (last === 'softmax') return 'probabilities'
  return last === 'logSoftmax' ? 'logarithms' : 'scores'
}

/** Whether the output of a model is `[batch, classes]`, with at least two classes. */
export function scoresClasses({ graph }: Pick<Model, 'graph'>, classes: number): boolean {
  const [rows, ...rest] = outputNamed(graph, 'output').shape
  return rows === 'batch' && rest.length === 1 && rest[0] === classes && classes > 1
}

/** Converts the output for one row to class probabilities. */
export function probabilitiesOf(row: ArrayLike<number>, scores: Scores): number[] {
  const all = Array.from(row)
  if (scores !== 'probabilities') toProbabilities(all, 0, all.length, scores)
  return all
}

/** Converts the row at `[start, end)` in place. */
export function toProbabilities(all: number[] | Float64Array, start: number, end: number, scores: 'logarithms' | 'scores'): void {
  if (scores === 'logarithms') {
    for (let at = start; at < end; at++) all[at] = Math.exp(all[at]!)
    return
  }
  let most = -Infinity
  let sum = 0
  for (let at = start; at < end; at++) most = Math.max(most, all[at]!)
  for (let at = start; at < end; at++) sum += all[at] = Math.exp(all[at]! - most)
  for (let at = start; at < end; at++) all[at]! /= sum
}

/** Converts the outputs of a model with several labels to the probability of each label. */
export function labelProbabilities({ graph }: Pick<Model, 'graph'>, outputs: F32): F32 {
  const id = outputNamed(graph, 'output').value
  const hasSigmoid = graph.nodes.some((node) => node.id === id && node.op === 'sigmoid')
  return hasSigmoid ? outputs : outputs.map((logit) => 1 / (1 + Math.exp(-logit)))
}
