import { elementCount, type TensorType } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import type { LowerContext } from './rule.ts'

type Context = LowerContext<unknown>

/** The ONNX names of the per-channel mean and variance. */
interface Moments {
  readonly mean: string
  readonly variance: string
}

/** An image as `[batch, channels, pixels]`. */
function planesOf({ shape }: TensorType): Readonly<Record<'batch' | 'channels' | 'pixels', number>> {
  const [batch, channels, ...size] = shape.map(Number)
  return { batch, channels, pixels: elementCount(size) }
}

/** Bessel's correction n/(n − 1) for the n elements of a channel; 1 if n is 1. */
export function unbiased(shape: readonly number[]): number {
  const n = elementCount(shape) / shape[1]
  return n > 1 ? n / (n - 1) : 1
}

const epsilonOf = (epsilon: number) => ({ epsilon: { float: epsilon } })

/** The sum of each channel. It sums over the pixels first, because they are contiguous. */
function sumOfChannels({ reshape, sumOver }: Context, name: string, type: TensorType): string {
  const { batch, channels, pixels } = planesOf(type)
  const rows = pixels === 1 ? name : sumOver(reshape(name, [batch * channels, pixels]), 1)
  return sumOver(reshape(rows, [batch, channels]), 0)
}

function filled({ constant }: Context, value: number, channels: number): string {
  return constant(new Array<number>(channels).fill(value), [channels], 'float32')
}

/** scale·x + shift for every channel, in one pass. */
function affine(context: Context, x: string, scale: string, shift: string, type: TensorType): string {
  const { channels, pixels } = planesOf(type)
  if (pixels > 1) {
    const unit = [filled(context, 0, channels), filled(context, 1, channels)]
    return context.emit('BatchNormalization', [x, scale, shift, ...unit], epsilonOf(0))
  }
  const ofChannel = (name: string): string => context.reshape(name, [channels, ...type.shape.slice(2).map(() => 1)])
  return context.emit('Add', [context.emit('Mul', [x, ofChannel(scale)]), ofChannel(shift)])
}

/** γ/√(σ² + ε) */
function scaleOf({ emit, scalar }: Context, gamma: string, variance: string, epsilon: number): string {
  return emit('Div', [gamma, emit('Sqrt', [emit('Add', [variance, scalar(epsilon)])])])
}

/** Normalisation with given statistics. */
function normalise(context: Context, operands: readonly string[], moments: Moments, type: TensorType, epsilon: number): string {
  const { emit } = context
  const [x, gamma, beta] = operands
  if (planesOf(type).pixels > 1) return emit('BatchNormalization', [x, gamma, beta, moments.mean, moments.variance], epsilonOf(epsilon))
  const scale = scaleOf(context, gamma, moments.variance, epsilon)
  return affine(context, x, scale, emit('Sub', [beta, emit('Mul', [moments.mean, scale])]), type)
}

/** Exported files use BatchNormalization. At run time, element-wise operators are faster for a plain matrix. */
export function lowerBatchNorm(context: LowerContext<OpAttributes['batchNorm']>): string {
  const { emit, inputs, type, attrs, target } = context
  if (target === 'portable') return emit('BatchNormalization', inputs, epsilonOf(attrs.epsilon))
  const [, , , mean, variance] = inputs
  return normalise(context, inputs.slice(0, 3), { mean, variance }, type, attrs.epsilon)
}

/** The key under which the statistics of a value are cached, so that they are computed only once. */
const momentsKey = (x: string): string => `batch statistics ${x}`

/** One kernel normalises the input and also returns the statistics of the batch. */
export function lowerBatchNormTrain(context: LowerContext<OpAttributes['batchNormTrain']>): string {
  const { inputs, emit, scalar, emitMany, shared, type, attrs } = context
  const operands = [...inputs] as [string, string, string]
  const { pixels } = planesOf(type)
  let value: string | undefined
  const moments = shared(momentsKey(operands[0]), () => {
    if (pixels === 1) return momentsOf(context, operands[0], type)
    // With momentum 0, the new running statistics are those of the batch. The kernel overwrites the old ones in place, even if they are
    // constants, so they must be computed into separate memory.
    const nothing = (of: string): string => emit('Mul', [of, scalar(0)])
    const old = [nothing(operands[1]), nothing(operands[2])]
    const attributes = { ...epsilonOf(attrs.epsilon), momentum: { float: 0 }, training_mode: 1 }
    const [y, mean, variance] = emitMany('BatchNormalization', [...operands, ...old], attributes, 3)
    value = y
    return { mean, variance }
  })
  return value ?? normalise(context, operands, moments, type, attrs.epsilon)
}

/** Computes the statistics separately, for graphs that do not contain the normalisation itself. */
function momentsOf(context: Context, x: string, type: TensorType): Moments {
  const { emit, scalar, reshape } = context
  const { batch, channels, pixels } = planesOf(type)
  const share = scalar(1 / (batch * pixels))
  const mean = emit('Mul', [sumOfChannels(context, x, type), share])
  const centred = emit('Sub', [reshape(x, [batch, channels, pixels]), reshape(mean, [channels, 1])])
  return { mean, variance: emit('Mul', [sumOfChannels(context, emit('Mul', [centred, centred]), type), share]) }
}

/** Stacks two per-channel vectors into `[2, channels]`. */
function rows({ emit, reshape }: Context, first: string, second: string, channels: number): string {
  return emit('Concat', [reshape(first, [1, channels]), reshape(second, [1, channels])], { axis: 0 })
}

function row({ emit, constant, shared }: Context, name: string, number: number): string {
  return shared(`row ${number} of ${name}`, () => emit('Gather', [name, constant([number], [], 'int64')], { axis: 0 }))
}

/** The statistics as one value. They are reused if the normalisation is in the same graph. */
export function lowerStatistics(context: LowerContext<OpAttributes['batchStatistics']>): string {
  const { inputs, inputTypes, shared } = context
  const [x, type] = [inputs[0], inputTypes[0]]
  const moments = shared(momentsKey(x), () => momentsOf(context, x, type))
  return rows(context, moments.mean, moments.variance, Number(type.shape[1]))
}

/**
 * For rows of at least this length, a batched dot product is faster than multiplying and summing: it needs fewer passes, but one call per
 * row.
 */
const longRow = 256

/**
 * Computes Σ dL/dy, and Σ dL/dy·x̂ = (Σ dL/dy·x − μ·Σ dL/dy)/√(σ² + ε) with the subtraction done per row. This saves a pass over x, but
 * loses log₂ |μ/σ| bits of precision in the gradient of γ.
 */
export function lowerReductions(context: LowerContext<OpAttributes['batchNormReductions']>): string {
  const { emit, reshape, sumOver, inputs, inputTypes, attrs } = context
  const [x, upstream, statistics] = inputs
  const { batch, channels, pixels } = planesOf(inputTypes[0])
  const [mean, variance] = [row(context, statistics, 0), row(context, statistics, 1)]
  const byRow = (name: string): string => reshape(name, [batch, channels])
  const flat = (name: string): string => reshape(name, [batch * channels, pixels])
  const single = (name: string): string => reshape(name, [batch * channels, 1, pixels])
  const sums = pixels === 1 ? byRow(upstream) : byRow(sumOver(flat(upstream), 1))
  const products =
    pixels >= longRow ? emit('FusedMatMul', [single(x), single(upstream)], { transB: 1 }, 'com.microsoft') : emit('Mul', [x, upstream])
  const dots = byRow(pixels > 1 && pixels < longRow ? sumOver(flat(products), 1) : products)
  const deviations = sumOver(emit('Sub', [dots, emit('Mul', [sums, mean])]), 0)
  return rows(context, sumOver(sums, 0), emit('Mul', [deviations, inverseDeviation(context, variance, attrs.epsilon)]), channels)
}

/** 1/√(σ² + ε) */
function inverseDeviation(context: Context, variance: string, epsilon: number): string {
  return scaleOf(context, context.scalar(1), variance, epsilon)
}

/** dL/dx = a·dL/dy + b·x + d, with a, b and d per channel. This takes two passes and a sum. */
export function lowerInputGradient(context: LowerContext<OpAttributes['batchNormInputGradient']>): string {
  const { emit, scalar, inputs, type, attrs } = context
  const [x, upstream, gamma, statistics, sums] = inputs
  const { batch, channels, pixels } = planesOf(type)
  const [mean, variance] = [row(context, statistics, 0), row(context, statistics, 1)]
  const scale = scaleOf(context, gamma, variance, attrs.epsilon)
  const share = emit('Mul', [scale, scalar(-1 / (batch * pixels))])
  const ofX = emit('Mul', [emit('Mul', [share, row(context, sums, 1)]), inverseDeviation(context, variance, attrs.epsilon)])
  const shift = emit('Sub', [emit('Mul', [share, row(context, sums, 0)]), emit('Mul', [ofX, mean])])
  return emit('Add', [affine(context, upstream, scale, shift, type), affine(context, x, ofX, filled(context, 0, channels), type)])
}

/** momentum·share·(running − statistic) */
export function lowerRunningStep(context: LowerContext<OpAttributes['runningStatisticStep']>): string {
  const { emit, scalar, inputs, shared, attrs } = context
  const [running, statistics, share] = inputs
  const weight = shared(`share ${share} ${attrs.momentum}`, () => emit('Mul', [share, scalar(attrs.momentum)]))
  const isMean = attrs.statistic === 'mean'
  const found = row(context, statistics, isMean ? 0 : 1)
  const statistic = isMean ? found : emit('Mul', [found, scalar(unbiased(attrs.shape.map(Number)))])
  return emit('Mul', [emit('Sub', [running, statistic]), weight])
}
