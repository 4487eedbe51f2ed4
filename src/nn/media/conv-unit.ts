import { present } from '../../base/present.ts'
import { batchNorm, conv2d, type Conv2dOptions, conv3d, groupNorm, relu, type Size, type Size3 } from '../layers/index.ts'
import type { Tensor } from '../trace.ts'

/** A convolution of images or clips, a norm and ReLU. */
export type ConvUnit = (x: Tensor, width: number, kernel: Size, options?: Conv2dOptions<Size | Size3>) => Tensor

/** Batch norm is faster, but systems with roles need a network that computes each row independently. */
export function convUnit(norm: 'batch' | 'group'): ConvUnit {
  return (x, width, kernel, { name, ...options } = {}) => {
    const named = (part: string) => present({ name: name && `${name}.${part}` })
    const conv = (x.shape.length === 5 ? conv3d : conv2d) as ConvUnit
    const h = conv(x, width, kernel, { ...options, ...named('conv'), bias: false })
    return relu(norm === 'batch' ? batchNorm(h, named('norm')) : groupNorm(h, 8, named('norm')))
  }
}
