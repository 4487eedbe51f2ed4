import type { Tensor } from '../trace.ts'
import { kinds, requireKind } from '../../base/option-checks.ts'
import { addLayer, type LayerOptions, nameLayer, requireIntegers } from './options.ts'

/** Sum of two tensors, with broadcasting. */
export function add(a: Tensor, b: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('add', [a, b], {}, options)
}

/** Difference of two tensors, with broadcasting. */
export function sub(a: Tensor, b: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('sub', [a, b], {}, options)
}

/** Element-wise product of two tensors, with broadcasting. */
export function mul(a: Tensor, b: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('mul', [a, b], {}, options)
}

/** factor · x */
export function scale(x: Tensor, factor: number, options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'scale', options)
  requireKind(layer, 'factor', kinds.number, factor)
  return x.builder.add('scale', [x], { factor }, layer)
}

/**
 * Mean over `dims`, which are removed: `mean(x, [1])` turns `[batch, steps, features]` into `[batch, features]`. `dims` must not include
 * the batch.
 */
export function mean(x: Tensor, dims: readonly number[], options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'mean', options)
  requireIntegers(layer, 'dims', dims)
  return x.builder.add('reduceMean', [x], { dims }, layer)
}

/** Maximum over `dims`, which are removed. `dims` must not include the batch. */
export function max(x: Tensor, dims: readonly number[], options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'max', options)
  requireIntegers(layer, 'dims', dims)
  return x.builder.add('reduceMax', [x], { dims }, layer)
}
