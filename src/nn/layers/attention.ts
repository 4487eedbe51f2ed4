import { ConfigError, ShapeError } from '../../base/errors.ts'
import { type Dim, formatShape } from '../graph/graph.ts'
import { hiddenScore, longSequence } from '../graph/transforms/fuse-attention.ts'
import { kinds } from '../../base/option-checks.ts'
import type { Tensor } from '../trace.ts'
import { dense } from './dense.ts'
import { type LayerOptions, nameLayer, requirePositive, type WeightedLayerOptions, weightedOptions } from './options.ts'

/** Masks that hide keys from queries. */
export interface AttentionMasks {
  /** Whether a position attends only to itself and earlier positions (default: false). */
  readonly causal?: boolean
  /** `[batch, keys]`: 1 hides a key from all queries, 0 keeps it. Use {@link isPadding} to hide padding. */
  readonly keyMask?: Tensor
  /** Is added to the scores before the softmax, such as a bias for relative positions: `[heads, queries, keys]` or `[queries, keys]`. */
  readonly scoreBias?: Tensor
}

/** The validation rule of each of the {@link AttentionMasks}. */
export const maskOptions = { causal: kinds.flag, keyMask: kinds.object, scoreBias: kinds.object } as const

/** Options of {@link attend}. */
export interface AttendOptions extends LayerOptions, AttentionMasks {
  /** Factor for the attention scores (default: 1/√width). */
  readonly scale?: number
}

/** Options of {@link multiHeadAttention}. */
export interface AttentionOptions extends WeightedLayerOptions, AttentionMasks {
  /** The sequence that provides keys and values, `[batch, keys, width']` (default: x, which gives self-attention). */
  readonly context?: Tensor
}

/** Returns 1 where a token equals the padding id `value` (default: 0), otherwise 0. Use the result as `keyMask`. */
export function isPadding(x: Tensor, value = 0, options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'isPadding', options)
  return x.builder.add('equals', [x], { value }, layer)
}

/**
 * Scaled dot-product attention: softmax(scale · queries · keysᵀ) · values.
 * @param queries - `[…, queries, width]`
 * @param keys - `[…, keys, width]`
 * @param values - `[…, keys, width']`
 * @returns `[…, queries, width']`
 * @throws {ShapeError} SHAPE if the shapes do not match, or if `causal` is set and the numbers of queries and keys differ
 * @see Luong, Pham, Manning, Effective approaches to attention-based neural machine translation, EMNLP 2015 (dot products)
 * @see Vaswani et al., Attention is all you need, NeurIPS 2017, 3.2.1 (the scale)
 */
export function attend(queries: Tensor, keys: Tensor, values: Tensor, options: AttendOptions = {}): Tensor {
  const layer = nameLayer(queries, 'attend', options, { scale: kinds.number, ...maskOptions })
  return attendIn(layer, queries, keys, values, options)
}

function attendIn(layer: string, queries: Tensor, keys: Tensor, values: Tensor, options: AttendOptions): Tensor {
  const { builder } = queries
  const { scale: factor = 1 / Math.sqrt(queries.shape.at(-1) as number), causal = false, keyMask, scoreBias } = options
  let scores = builder.add('batchMatmul', [queries, keys], { transposeA: false, transposeB: true, factor }, layer)
  if (scoreBias !== undefined) scores = builder.add('add', [scores, scoreBias], {}, layer)
  if (causal) scores = builder.add('add', [scores, causalMask(scores, layer)], {}, layer)
  if (keyMask !== undefined) scores = builder.add('add', [scores, hiddenKeys(keyMask, scores, layer)], {}, layer)
  const weights = builder.add('softmax', [scores], {}, layer)
  return builder.add('batchMatmul', [weights, values], { transposeA: false, transposeB: false, factor: 1 }, layer)
}

function causalMask(scores: Tensor, layer: string): Tensor {
  const [steps, keys] = scores.shape.slice(-2) as [number, number]
  if (steps !== keys) {
    throw new ShapeError(`${layer}: a causal mask does not apply — expected as many keys as queries, got ${steps} queries and ${keys} keys`)
  }
  if (steps >= longSequence) return causalBias(scores, layer)
  const values = Array.from({ length: steps * keys }, (_, i) => (i % keys > Math.floor(i / keys) ? hiddenScore : 0))
  return scores.builder.add('constant', [], { values, shape: [steps, keys], dtype: 'float32' }, layer)
}

/**
 * The mask of `causal` as a `scoreBias`, `[steps, steps]`, which all blocks can share. It is computed from the positions, so a model with
 * long sequences does not store steps² numbers.
 * @param tokens - `[…, steps]`
 */
export function causalBias({ builder, shape }: Tensor, layer: string): Tensor {
  const values = Array.from({ length: shape.at(-1) as number }, (_, position) => position)
  const along = (...extents: number[]): Tensor => builder.add('constant', [], { values, shape: extents, dtype: 'float32' }, layer)
  const ahead = builder.add('sub', [along(1, values.length), along(values.length, 1)], {}, layer)
  return builder.add('scale', [builder.add('clip', [ahead], { min: 0, max: 1 }, layer)], { factor: hiddenScore }, layer)
}

/** Converts the mask to an additive one, with size 1 in every dimension between the batch and the keys. */
function hiddenKeys(mask: Tensor, scores: Tensor, layer: string): Tensor {
  const [batch, keys] = mask.shape as [Dim, Dim]
  if (mask.shape.length !== 2 || batch !== scores.shape[0] || keys !== scores.shape.at(-1)) {
    throw new ShapeError(
      `${layer}: the key mask does not fit — expected ${formatShape([scores.shape[0] as Dim, scores.shape.at(-1) as Dim])}, got ${formatShape(mask.shape)}`,
    )
  }
  const shape = [batch, ...new Array<number>(scores.shape.length - 2).fill(1), keys]
  const stretched = mask.builder.add('reshape', [mask], { shape }, layer)
  return mask.builder.add('scale', [stretched], { factor: hiddenScore }, layer)
}

/**
 * Multi-head attention. Each head projects queries, keys and values to `width/heads` dimensions.
 * @param x - `[batch, steps, width]`
 * @param heads - Number of heads; must divide the width
 * @returns `[batch, steps, width]`. Parameters: `<name>.query`, `<name>.key`, `<name>.value`, `<name>.out`, each with `.weight` and `.bias`
 * @throws {ConfigError} CONFIG unless `heads` divides the width
 * @throws {ShapeError} SHAPE unless x is a sequence
 * @see Vaswani et al., Attention is all you need, NeurIPS 2017, 3.2.2
 */
export function multiHeadAttention(x: Tensor, heads: number, options: AttentionOptions = {}): Tensor {
  const known = { ...weightedOptions, context: kinds.object, ...maskOptions }
  const layer = nameLayer(x, 'attention', options, known)
  const { context = x, name: _, causal, keyMask, scoreBias, ...weights } = options
  requirePositive(layer, 'heads', heads)
  const width = x.shape[2]
  if (x.shape.length !== 3 || typeof width !== 'number') {
    throw new ShapeError(`${layer}: attention takes a sequence — expected [batch, steps, width], got ${formatShape(x.shape)}`)
  }
  if (width % heads !== 0) throw new ConfigError(`${layer}: heads does not divide the width — expected a divisor of ${width}, got ${heads}`)
  const { builder } = x
  const project = (from: Tensor, role: string): Tensor => {
    const [batch, steps] = from.shape as [Dim, number]
    const projected = dense(from, width, { ...weights, name: `${layer}.${role}` })
    const split = builder.add('reshape', [projected], { shape: [batch, steps, heads, width / heads] }, layer)
    return builder.add('transpose', [split], { permutation: [0, 2, 1, 3] }, layer)
  }
  const masks = { ...(causal && { causal }), ...(keyMask && { keyMask }), ...(scoreBias && { scoreBias }) }
  const mixed = attendIn(layer, project(x, 'query'), project(context, 'key'), project(context, 'value'), masks)
  const joined = builder.add('transpose', [mixed], { permutation: [0, 2, 1, 3] }, layer)
  return dense(builder.add('reshape', [joined], { shape: x.shape }, layer), width, { ...weights, name: `${layer}.out` })
}
