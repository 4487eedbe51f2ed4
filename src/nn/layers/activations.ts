import type { Tensor } from '../trace.ts'
import { kinds, requireKind } from '../../base/option-checks.ts'
import { addLayer, type LayerOptions, nameLayer } from './options.ts'

/** max(x, 0) */
export function relu(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('relu', [x], {}, options)
}

/** min(max(x, 0), 6) */
export function relu6(x: Tensor, options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'relu6', options)
  return x.builder.add('clip', [x], { min: 0, max: 6 }, layer)
}

/** x if x > 0, otherwise slope·x (default slope: 0.01). */
export function leakyRelu(x: Tensor, slope = 0.01, options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'leakyRelu', options)
  requireKind(layer, 'slope', kinds.number, slope)
  return x.builder.add('leakyRelu', [x], { slope }, layer)
}

/** x·Φ(x), with the exact normal distribution function. @see Hendrycks, Gimpel, Gaussian error linear units (GELUs), 2016 */
export function gelu(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('gelu', [x], {}, options)
}

/** GELU with the tanh approximation of Φ, as in GPT-2 and PyTorch's `approximate='tanh'`. */
export function geluTanh(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('geluTanh', [x], {}, options)
}

/** x·σ(x) */
export function silu(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('silu', [x], {}, options)
}

/** tanh x */
export function tanh(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('tanh', [x], {}, options)
}

/** 1 / (1 + e^−x) */
export function sigmoid(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('sigmoid', [x], {}, options)
}

/** e^x, divided by its sum over the last dimension. */
export function softmax(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('softmax', [x], {}, options)
}

/** The logarithm of {@link softmax}. It stays finite even if a probability is too small for float32. */
export function logSoftmax(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('logSoftmax', [x], {}, options)
}
