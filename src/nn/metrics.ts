/**
 * Metrics for evaluation and early stopping. Each is computed from sums over the rows, so workers can evaluate different rows and add their
 * sums.
 */
import { ConfigError } from '../base/errors.ts'
import type { GraphBuilder, Value } from './graph/builder.ts'
import { elementsPerSample } from './graph/graph.ts'
import { addLoss, allLossNames, inShape, type LossInputs, type LossName, positionRows } from './losses.ts'

interface Metric {
  readonly better: 'higher' | 'lower'
  /** The minimum and maximum value. */
  readonly range: readonly [number, number]
  /** The losses that the metric can be used with. The first is its usual one. */
  readonly losses: readonly LossName[]
  /** Adds the nodes that compute the metric's sums for a batch. Absent if the metric depends only on the loss. */
  tally?(builder: GraphBuilder, inputs: Omit<LossInputs, 'divisor'>, loss?: LossName): Value | undefined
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
  /** Fraction of the positions at which the target has the largest logit. With binary cross-entropy, the fraction of right labels. */
  accuracy: {
    better: 'higher',
    range: [0, 1],
    losses: ['cross-entropy', 'binary-cross-entropy', 'model'],
    tally(builder, inputs, loss?: LossName) {
      if (loss === 'binary-cross-entropy') return labelCounts(builder, inputs, 'all')
      const { output, target, weight } = positionRows(builder, inputs)
      const correct = builder.add('correctCount', [output, target, weight], {})
      if (loss !== 'model') return correct
      // The divisor of this loss counts rows, so the positions that are not ignored need their own sum.
      const ignored = builder.add('clip', [builder.add('toFloat', [target], {})], { min: -1, max: 0 })
      const counted = builder.add('add', [weight, builder.add('mul', [weight, ignored], {})], {})
      return listOf(builder, [correct, builder.add('reduceSum', [counted], { dims: [0] })])
    },
    value: (_, tally, weight) => (tally[0] as number) / (tally[1] ?? weight),
  },
  /** The F1 score of all labels together (micro average). A label is predicted if its logit is above 0. */
  f1: {
    better: 'higher',
    range: [0, 1],
    losses: ['binary-cross-entropy', 'model'],
    tally: (builder, inputs) => labelCounts(builder, inputs, 'positive'),
    value: (_, tally) => (tally[1] === 0 ? 0 : tally[0]! / tally[1]!),
  },
  /** exp(mean loss), the usual metric for language models. */
  perplexity: { better: 'lower', range: [1, Infinity], losses: ['cross-entropy'], value: (loss) => Math.exp(loss) },
  /** Mean over the classes of |predicted ∩ true| / |predicted ∪ true|. Classes that are neither predicted nor true are skipped. */
  meanIou: {
    better: 'higher',
    range: [0, 1],
    losses: ['cross-entropy', 'model'],
    tally(builder, inputs) {
      const { output, target, weight } = positionRows(builder, inputs)
      return builder.add('classCounts', [output, target, weight], {})
    },
    value: (_, tally) => meanIntersectionOverUnion(tally),
  },
  /** The mean loss itself. */
  loss: { better: 'lower', range: [0, Infinity], losses: allLossNames, value: (loss) => loss },
  /** Root mean squared error. */
  rmse: {
    better: 'lower',
    range: [0, Infinity],
    losses: ['mean-squared-error', 'model'],
    tally(builder, inputs, loss?: LossName) {
      if (loss !== 'model') return undefined
      return addLoss(builder, 'mean-squared-error', { ...inputs, divisor: builder.add('fill', [], { value: 1, shape: [] }) })
    },
    value: (loss, tally: ArrayLike<number> = [], weight: number = 1) => Math.sqrt(tally.length > 0 ? tally[0]! / weight : loss),
  },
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
export function requireReachable(name: MetricName, value: number, loss?: unknown): void {
  // The user's own loss may be negative.
  if (name === 'loss' && loss === 'model') return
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

/** The right labels and all labels. With `positive`, it counts the predicted and the true ones, so a label that is both counts twice. */
function labelCounts(builder: GraphBuilder, inputs: Omit<LossInputs, 'divisor'>, of: 'all' | 'positive'): Value {
  const shape = ['batch', elementsPerSample(inputs.output.shape)] as const
  const weights = builder.add('broadcastTo', [inShape(inputs.weight, ['batch', 1])], { shape })
  // The gradient of ReLU keeps the weights of the values above 0.
  const wherePositive = (x: Value): Value => builder.add('reluGradient', [builder.add('relu', [inShape(x, shape)], {}), weights], {})
  const sumOf = (x: Value): Value => builder.add('reduceSum', [x], { dims: [0, 1] })
  const predicted = wherePositive(inputs.output)
  const actual = wherePositive(builder.add('sub', [inputs.target, builder.add('fill', [], { value: 0.5, shape: [] })], {}))
  const wrong = sumOf(builder.add('abs', [builder.add('sub', [predicted, actual], {})], {}))
  const all = sumOf(of === 'all' ? weights : builder.add('add', [predicted, actual], {}))
  return listOf(builder, [builder.add('sub', [all, wrong], {}), all])
}

function listOf(builder: GraphBuilder, scalars: readonly Value[]): Value {
  const elements = scalars.map((scalar) => inShape(scalar, [1]))
  return builder.add('concat', elements, { dim: 0 })
}
