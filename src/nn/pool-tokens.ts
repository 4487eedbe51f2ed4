/** The last nodes of a model that returns one embedding for each text. */
import type { Value } from './graph/builder.ts'
import type { Dim } from './graph/graph.ts'

/**
 * The mean of the tokens that are not padding: `[batch, steps, width]` → `[batch, width]`. A row without tokens gives zeros.
 * @param padding - `[batch, steps]`: 1 for padding, otherwise 0
 */
export function meanOfTokens(x: Value, padding: Value, layer: string): Value {
  const { builder } = x
  const one = builder.add('fill', [], { value: 1, shape: [] }, layer)
  return weightedMean(x, builder.add('sub', [one, padding], {}, layer), layer)
}

/** Like {@link meanOfTokens}. @param counts - `[batch, steps]`: 1 for a token, and 0 for padding */
export function weightedMean(x: Value, counts: Value, layer: string): Value {
  const { builder } = x
  const [rows, tokens, width] = x.shape as readonly [Dim, Dim, Dim]
  const column = builder.add('reshape', [counts], { shape: [rows, tokens, 1] }, layer)
  const sum = builder.add('reduceSum', [builder.add('mul', [x, column], {}, layer)], { dims: [1] }, layer)
  const count = builder.add('clip', [builder.add('reduceSum', [column], { dims: [1] }, layer)], { min: 1e-9, max: 1e9 }, layer)
  return builder.add('reshape', [builder.add('div', [sum, count], {}, layer)], { shape: [rows, width] }, layer)
}

/** The layer of {@link unitLength}. `replaceHead` removes it, because a head learns slowly from such small numbers. */
export const unitLengthLayer = 'unitLength'

/** Divides each row of `[batch, width]` by its length. @param kept - The columns of `x` to return (default: all) */
export function unitLength(x: Value, kept = x): Value {
  const { builder } = x
  const squares = builder.add('reduceSum', [builder.add('square', [x], {}, unitLengthLayer)], { dims: [1] }, unitLengthLayer)
  const column = builder.add('reshape', [squares], { shape: [x.shape[0]!, 1] }, unitLengthLayer)
  const positive = builder.add('clip', [column], { min: 1e-24, max: 1e38 }, unitLengthLayer)
  return builder.add('div', [kept, builder.add('sqrt', [positive], {}, unitLengthLayer)], {}, unitLengthLayer)
}
