import { sumOf } from '../../base/sums.ts'
import { formatNumber, formatShare } from '../../base/text/format.ts'
import type { Scores } from './held-out-scores.ts'
import { positiveScores } from './positive-scores.ts'
import type { ThresholdGoal } from './threshold-goal.ts'

/** The threshold that a model has saved. */
export interface Threshold {
  readonly positive: string
  /** The probability from which it predicts that class. */
  readonly value: number
  readonly goal: ThresholdGoal
}

/** Says what a threshold does, and what it achieves on the scored rows. */
export function thresholdText({ positive, value, goal }: Threshold, scores: Scores | undefined): string {
  const rule = `The model predicts '${positive}' from a probability of ${formatNumber(value)} on.`
  if (scores?.task !== 'classes') return rule
  const { precision, recall } = positiveScores(scores, positive)!
  const result = `${rule} Its recall is then ${formatShare(recall)}, and its precision ${formatShare(precision)}.`
  if (typeof goal !== 'object' || !('cost' in goal)) return result
  const { classes, support, hits } = scores
  const costOf = (at: number): number => goal.cost[Number(classes[at] === positive)] / sumOf(support)
  const own = sumOf(support.map((rows, at) => (rows - hits[at]) * costOf(at)))
  const constant = Math.min(...support.map((rows, at) => rows * costOf(at)))
  return `${result} A row costs ${formatNumber(own)} on average, and ${formatNumber(constant)} with the best constant answer.`
}
