import { present } from '../../base/present.ts'
import { batchNorm, conv2d, type Conv2dOptions, conv3d, type Conv3dOptions, relu, relu6, type Size, type Size3 } from '../layers/index.ts'
import type { Tensor } from '../trace.ts'

/** Options of {@link convNorm}. */
export interface ConvNormOptions extends Conv2dOptions {
  /** Name of the batch norm; `name` is the name of the convolution. */
  readonly normName?: string
  /** Activation after the batch norm (default: `'relu'`). */
  readonly activation?: 'relu' | 'relu6' | 'none'
  /** Added to the variance (default: 1e-5). */
  readonly epsilon?: number
}

/** A convolution without bias, followed by batch norm and an activation. */
export function convNorm(x: Tensor, channels: number, kernel: Size, options: ConvNormOptions = {}): Tensor {
  const { normName, activation = 'relu', epsilon, ...conv } = options
  const value = batchNorm(conv2d(x, channels, kernel, { ...conv, bias: false }), present({ name: normName, epsilon }))
  if (activation === 'none') return value
  return activation === 'relu' ? relu(value) : relu6(value)
}

/** Like {@link convNorm}, but in 3D and always with ReLU. */
export function convNorm3d(x: Tensor, channels: number, kernel: Size3, name: string, options: Conv3dOptions = {}): Tensor {
  return relu(batchNorm(conv3d(x, channels, kernel, { ...options, name: `${name}.conv`, bias: false }), { name: `${name}.norm` }))
}
