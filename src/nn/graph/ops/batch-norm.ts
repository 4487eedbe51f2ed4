/**
 * Batch normalisation: x̂ = (x − μ)/√(σ² + ε), y = γ·x̂ + β for each channel (dimension 1), over all other dimensions. A model contains
 * `batchNorm`, which uses the running statistics. For training it is replaced by `batchNormTrain`, which uses the statistics of the batch
 * and differentiates through them.
 * @see Ioffe, Szegedy, Batch normalization: accelerating deep network training by reducing internal covariate shift, ICML 2015
 */
import { ShapeError } from '../../../base/errors.ts'
import type { Value } from '../builder.ts'
import { elementCount, formatShape, type Shape, type TensorType } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import {
  lowerBatchNorm,
  lowerBatchNormTrain,
  lowerInputGradient,
  lowerReductions,
  lowerRunningStep,
  lowerStatistics,
  unbiased,
} from './batch-norm-lowering.ts'
import { requireFloat } from './elementwise.ts'
import { requireSameShape } from './require-shape.ts'
import { bindShapeAttribute, float32, type OpRule, type ReferenceTensor, type ShapeContext } from './rule.ts'

/** @throws {ShapeError} SHAPE unless the first input has a channel dimension and all others are `[channels]` */
function requireChannels(inputs: readonly TensorType[], layer: string): number {
  requireFloat(inputs, layer)
  const [{ shape }, ...ofChannel] = inputs
  const channels = shape[1]
  if (shape.length < 2 || typeof channels !== 'number') {
    throw new ShapeError(`${layer}: batch norm takes channels — expected [batch, channels, …], got ${formatShape(shape)}`)
  }
  for (const input of ofChannel) requireSameShape([channels], input.shape, layer)
  return channels
}

function inferNormalised(inputs: readonly TensorType[], _: unknown, { layer }: ShapeContext): TensorType {
  requireChannels(inputs, layer)
  return float32(inputs[0].shape)
}

/** All dimensions except the channels. */
function otherDims(shape: Shape): number[] {
  return shape.map((_, d) => d).filter((d) => d !== 1)
}

/** Calls `visit` with the index and the channel of every element. */
function forEachOfChannel({ shape }: { readonly shape: readonly number[] }, visit: (element: number, channel: number) => void): void {
  const channels = shape[1]
  const pixels = elementCount(shape.slice(2))
  for (let i = 0; i < elementCount(shape); i++) visit(i, Math.floor(i / pixels) % channels)
}

/** Mean and variance (divided by n) of every channel. */
type Moments = Readonly<Record<'mean' | 'variance', Float64Array>>

function statisticsOf(x: ReferenceTensor): Moments {
  const channels = x.shape[1]
  const [mean, variance] = [new Float64Array(channels), new Float64Array(channels)]
  const n = x.data.length / channels
  forEachOfChannel(x, (i, c) => {
    mean[c] += x.data[i] / n
  })
  forEachOfChannel(x, (i, c) => {
    variance[c] += (x.data[i] - mean[c]) ** 2 / n
  })
  return { mean, variance }
}

function normalise(x: ReferenceTensor, gamma: Float64Array, beta: Float64Array, { mean, variance }: Moments, epsilon: number) {
  const result = new Float64Array(x.data.length)
  forEachOfChannel(x, (i, c) => {
    const deviation = x.data[i] - mean[c]
    result[i] = (deviation / Math.sqrt(variance[c] + epsilon)) * gamma[c] + beta[c]
  })
  return result
}

/** Normalises x with running statistics. Inputs: x, γ, β, running mean, running variance. */
export const batchNorm: OpRule<OpAttributes['batchNorm']> = {
  arity: [5, 5],
  infer: inferNormalised,
  gradient({ add, inputs: [x, gamma, , mean, variance], upstream, attrs, needs }) {
    const dims = otherDims(x.shape)
    const filled = (value: number): Value => add('fill', [], { value, shape: gamma.shape })
    const normalised = (): Value => add('batchNorm', [x, filled(1), filled(0), mean, variance], attrs)
    return [
      needs(0) ? add('batchNorm', [upstream, gamma, filled(0), filled(0), variance], attrs) : undefined,
      needs(1) ? add('reduceSum', [add('mul', [upstream, normalised()], {})], { dims }) : undefined,
      needs(2) ? add('reduceSum', [upstream], { dims }) : undefined,
    ]
  },
  lower: lowerBatchNorm,
  evaluate({ inputs: [x, gamma, beta, mean, variance], attrs }) {
    return normalise(x, gamma.data, beta.data, { mean: mean.data, variance: variance.data }, attrs.epsilon)
  },
}

/** Normalises x with the statistics of the batch. Inputs: x, γ, β. */
export const batchNormTrain: OpRule<OpAttributes['batchNormTrain']> = {
  arity: [3, 3],
  infer: inferNormalised,
  gradient({ add, inputs: [x, gamma], upstream, attrs, needs }) {
    const statistics = add('batchStatistics', [x], {})
    const sums = add('batchNormReductions', [x, upstream, statistics], attrs)
    const row = (start: number): Value => add('reshape', [add('slice', [sums], { dim: 0, start, end: start + 1 })], { shape: gamma.shape })
    return [
      needs(0) ? add('batchNormInputGradient', [x, upstream, gamma, statistics, sums], attrs) : undefined,
      needs(1) ? row(1) : undefined,
      needs(2) ? row(0) : undefined,
    ]
  },
  lower: lowerBatchNormTrain,
  evaluate({ inputs: [x, gamma, beta], attrs }) {
    return normalise(x, gamma.data, beta.data, statisticsOf(x), attrs.epsilon)
  },
}

/** Statistics of every channel of x: `[2, channels]`, the means and the variances (divided by n). */
export const batchStatistics: OpRule<OpAttributes['batchStatistics']> = {
  arity: [1, 1],
  infer: (inputs, _, { layer }) => float32([2, requireChannels(inputs, layer)]),
  lower: lowerStatistics,
  evaluate({ inputs }) {
    const { mean, variance } = statisticsOf(inputs[0])
    return Float64Array.from([...mean, ...variance])
  },
}

/** Inputs: x, dL/dy and the statistics of x. Value `[2, channels]`: Σ dL/dy, which is dL/dβ, and Σ dL/dy·x̂, which is dL/dγ. */
export const batchNormReductions: OpRule<OpAttributes['batchNormReductions']> = {
  arity: [3, 3],
  infer(inputs, _, { layer }) {
    const channels = requireChannels(inputs.slice(0, 1), layer)
    requireSameShape([2, channels], inputs[2].shape, layer)
    return float32([2, channels])
  },
  lower: lowerReductions,
  evaluate({ inputs: [x, upstream, statistics], attrs }) {
    const channels = x.shape[1]
    const result = new Float64Array(2 * channels)
    const normalised = normaliseBy(x, statistics, attrs.epsilon)
    forEachOfChannel(x, (i, c) => {
      result[c] += upstream.data[i]
      result[channels + c] += upstream.data[i] * normalised[i]
    })
    return result
  },
}

/** Computes x̂ from statistics of shape `[2, channels]`. */
function normaliseBy(x: ReferenceTensor, statistics: ReferenceTensor, epsilon: number): Float64Array {
  const channels = x.shape[1]
  const [mean, variance] = [statistics.data.subarray(0, channels), statistics.data.subarray(channels)]
  return normalise(x, new Float64Array(channels).fill(1), new Float64Array(channels), { mean, variance }, epsilon)
}

/**
 * dL/dx of {@link batchNormTrain} from x, dL/dy, γ, the statistics of x and the sums of {@link batchNormReductions}:
 * γ/√(σ² + ε) · (dL/dy − Σ dL/dy / n − x̂ · Σ dL/dy·x̂ / n).
 */
export const batchNormInputGradient: OpRule<OpAttributes['batchNormInputGradient']> = {
  arity: [5, 5],
  infer(inputs, _, { layer }) {
    const [x, upstream, gamma, statistics, sums] = inputs
    const channels = requireChannels([x, gamma], layer)
    requireSameShape(x.shape, upstream.shape, layer)
    for (const rows of [statistics, sums]) requireSameShape([2, channels], rows.shape, layer)
    return float32(x.shape)
  },
  lower: lowerInputGradient,
  evaluate({ inputs: [x, upstream, gamma, statistics, sums], attrs }) {
    const channels = x.shape[1]
    const n = x.data.length / channels
    const result = new Float64Array(x.data.length)
    const normalised = normaliseBy(x, statistics, attrs.epsilon)
    forEachOfChannel(x, (i, c) => {
      const scale = gamma.data[c] / Math.sqrt(statistics.data[channels + c] + attrs.epsilon)
      const centred = upstream.data[i] - sums.data[c] / n
      result[i] = scale * (centred - (normalised[i] * sums.data[channels + c]) / n)
    })
    return result
  },
}

/**
 * The amount that a step subtracts from a running statistic r, so that r ← (1 − momentum·share)·r + momentum·share·s. Inputs: r
 * `[channels]`, the statistics `[2, channels]` of a batch, and `share`, the batch's fraction of the global batch. `statistic` selects s:
 * the mean, or the unbiased variance. `shape` is the shape of the normalised value.
 */
export const runningStatisticStep: OpRule<OpAttributes['runningStatisticStep']> = {
  arity: [3, 3],
  infer(inputs, _, { layer }) {
    requireFloat(inputs, layer)
    const [running, statistics, share] = inputs
    requireSameShape([2, running.shape[0]], statistics.shape, layer)
    requireSameShape([], share.shape, layer)
    return float32(running.shape)
  },
  bind: bindShapeAttribute,
  lower: lowerRunningStep,
  evaluate({ inputs: [running, statistics, share], attrs }) {
    const channels = running.data.length
    const row = attrs.statistic === 'mean' ? 0 : channels
    const correction = attrs.statistic === 'mean' ? 1 : unbiased(attrs.shape.map(Number))
    return running.data.map((value, c) => {
      const statistic = correction * statistics.data[row + c]
      return attrs.momentum * share.data[0] * (value - statistic)
    })
  },
}
