/** The scores of a model whose order of rows matters, and not its single predictions. */
import { mean } from '../../base/statistics.ts'
import type { Score } from '../../engine/records/record.ts'
import { type Verdict, verdictByLead } from './verdict.ts'
import type { Warning } from './warning.ts'

export interface OrderMetric {
  /** The key in JSON. */
  readonly id: string
  readonly name: string
  /** From 0 to 1; higher is better. */
  readonly value: number
  readonly baseline: number
}

/** A table of the report. The first cell of each row is its name. */
export interface Examples {
  readonly title: string
  readonly caption: string
  readonly titles: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

export interface OrderScores {
  readonly task: 'ranking' | 'links'
  /** The verdict, `interval` and `lead` refer to the first one. */
  readonly metrics: readonly OrderMetric[]
  /** The method of the baseline, such as `a random order`. */
  readonly baseline: string
  readonly rows: number
  /** The number of independent observations, and their name. */
  readonly size: number
  readonly unit: 'queries' | 'edges'
  /** The 95 % interval. */
  readonly interval: readonly [low: number, high: number]
  /** By how many standard errors the model is better than the baseline. */
  readonly lead: number
  /** Sentences on how the scores were computed. */
  readonly method: string
  readonly examples: readonly Examples[]
}

export const scoreDigits = (score: number): string => score.toFixed(3)

export const orderTitle = ({ task }: OrderScores, table: string): string => `${task === 'links' ? 'New links' : 'Rankings'} in ${table}`

/** The squared standard error of a mean. */
export function varianceOfMean(values: readonly number[]): number {
  const centre = mean(values)
  return mean(values.map((value) => (value - centre) ** 2)) / Math.max(1, values.length - 1)
}

/** @param variance - That of the score @param ofLead - The variance of its difference to the baseline */
export function certaintyOf({ value, baseline }: OrderMetric, variance: number, ofLead: number): Pick<OrderScores, 'interval' | 'lead'> {
  const margin = 1.96 * Math.sqrt(variance)
  return {
    interval: [Math.max(0, value - margin), Math.min(1, value + margin)],
    lead: (value - baseline) / Math.max(1e-9, Math.sqrt(ofLead)),
  }
}

export function orderVerdict(scores: OrderScores, warnings: readonly Warning[]): Verdict {
  const [{ name, value, baseline }] = scores.metrics
  const interval = scores.size > 1 ? ` (95 % interval: ${scores.interval.map(scoreDigits).join(' to ')})` : ''
  const text = `Its ${name} is ${scoreDigits(value)}${interval}; ${scores.baseline} gives ${scoreDigits(baseline)}.`
  return verdictByLead({ text, own: 1 - value, baseline: 1 - baseline }, scores, warnings)
}

/** The scores of the model or of the baseline, by id. */
export function scoresById({ metrics }: OrderScores, of: 'value' | 'baseline' = 'value'): Record<string, number> {
  return Object.fromEntries(metrics.map((metric) => [metric.id, metric[of]]))
}

export function recordedOrder({ metrics: [{ name, value }], rows }: OrderScores): Score {
  return { name, better: 'higher', on: 'test', value, rows }
}
