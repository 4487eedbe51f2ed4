/**
 * Metrics for evaluation and early stopping. Each is computed from sums over the rows, so workers can evaluate different rows and add their
 * sums.
 */
import { ConfigError } from '../base/errors.ts'
import type { GraphBuilder, Value } from './graph/builder.ts'
import { type LossInputs, type LossName, lossNames, positionRows } from './losses.ts'

interface Metric {
  readonly better: 'higher' | 'lower'
  /** The minimum and maximum value. */
  readonly range: readonly [number, number]
  /** The losses that the metric can be used with. */
  readonly losses: readonly LossName[]
  /** Adds the nodes that compute the metric's sums for a batch. Absent if the metric depends only on the loss. */
  tally?(builder: GraphBuilder, inputs: Omit<LossInputs, 'divisor'>): Value
  /**
   * Computes the score over all rows.
   * @param loss - Mean loss
   * @param tally - The results of `tally`, summed over all batches
   * @param weight - The divisor of the mean loss
   */
  value(loss: number, tally: ArrayLike<number>, weight: number): number
}

/** All metrics by name. */
export const metrics = {
  /** Fraction of the positions at which the target has the largest logit. */
  accuracy: {
    better: 'higher',
    range: [0, 1],
    losses: ['cross-entropy'],
    tally(builder, inputs) {
      const { output, target, weight } = positionRows(builder, inputs)
      return builder.add('correctCount', [output, target, weight], {})
    },
    value: (_, tally, weight) => (tally[0] as number) / weight,
  },
  /** exp(mean loss), the usual metric for language models. */
  perplexity: { better: 'lower', range: [1, Infinity], losses: ['cross-entropy'], value: (loss) => Math.exp(loss) },
  /** Mean over the classes of |predicted ∩ true| / |predicted ∪ true|. Classes that are neither predicted nor true are skipped. */
  meanIou: {
    better: 'higher',
    range: [0, 1],
    losses: ['cross-entropy'],
    tally(builder, inputs) {
      const { output, target, weight } = positionRows(builder, inputs)
      return builder.add('classCounts', [output, target, weight], {})
    },
    value: (_, tally) => meanIntersectionOverUnion(tally),
  },
  /** The mean loss itself. */
  loss: { better: 'lower', range: [0, Infinity], losses: lossNames, value: (loss) => loss },
  /** Root mean squared error. */
  rmse: { better: 'lower', range: [0, Infinity], losses: ['mean-squared-error'], value: (loss) => Math.sqrt(loss) },
} as const satisfies Readonly<Record<string, Metric>>

/** Name of a metric. */
export type MetricName = keyof typeof metrics

/** Returns the definition of a metric. */
export function metricOf(name: MetricName): Metric {
  return metrics[name]
}

/** Whether `value` is a better score than `than`. False if either is NaN. */
export function isBetter(name: MetricName, value: number, than: number): boolean {
  return metricOf(name).better === 'higher' ? value > than : value < than
}

/** @throws {ConfigError} CONFIG if `value`, the goal of a run, is outside the range of the metric */
export function requireReachable(name: MetricName, value: number): void {
  const [least, most] = metricOf(name).range
  if (value >= least && value <= most) return
  const expected = most === Infinity ? `of at least ${least}` : `from ${least} to ${most}`
  const hint = most === 1 && value <= 100 && value > 1 ? ` (${value} % is ${value / 100})` : ''
  throw new ConfigError(`until: ${name} can never reach this value — expected a value ${expected}, got ${value}${hint}`)
}

/** The metric that is reported if the user chooses none. */
export function defaultMetric(loss: LossName): MetricName {
  if (loss === 'cross-entropy') return 'accuracy'
  return loss === 'mean-squared-error' ? 'rmse' : 'loss'
}

/** @throws {ConfigError} CONFIG if the metric is unknown or cannot be used with the loss */
export function requireMetric(name: string, loss: LossName): MetricName {
  const usable = (Object.keys(metrics) as MetricName[]).filter((metric) => metricOf(metric).losses.includes(loss))
  const found = usable.find((metric) => metric === name)
  if (found === undefined)
    throw new ConfigError(`metric: ${JSON.stringify(name)} does not fit ${loss} — expected one of ${usable.join(', ')}`)
  return found
}

/** @param counts - `[3, classes]`: the numbers of correct predictions, all predictions and true targets */
function meanIntersectionOverUnion(counts: ArrayLike<number>): number {
  const classes = counts.length / 3
  let sum = 0
  let present = 0
  for (let k = 0; k < classes; k++) {
    const [right, predicted, actual] = [counts[k], counts[classes + k], counts[2 * classes + k]] as [number, number, number]
    const union = predicted + actual - right
    if (union === 0) continue
    sum += right / union
    present++
  }
  return present === 0 ? 0 : sum / present
}
