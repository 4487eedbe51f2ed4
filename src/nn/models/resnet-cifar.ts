import { ConfigError } from '../../base/errors.ts'
import { kinds, oneOf, requireOptions } from '../../base/option-checks.ts'
import { avgPool, dense, globalAvgPool } from '../layers/index.ts'
import { model } from '../model.ts'
import { type Tensor, traceOf } from '../trace.ts'
import { convNorm } from './conv-norm.ts'
import { basicBlock, type ImageModel } from './resnet.ts'

/** Options of {@link resnetCifar}. */
export interface ResnetCifarOptions {
  /** Number of classes (default: 10). */
  readonly classes?: number
  /** Height and width of the images (default: 32). */
  readonly size?: number
  /** Channels of the three stages (default: [16, 32, 64]). */
  readonly widths?: readonly [number, number, number]
  /**
   * The shortcut of a block that halves the image (default: `'pad'`). `'pad'` takes every second pixel and fills the new channels with
   * zeros ("option A" in the paper). `'projection'` uses a 1 × 1 convolution ("option B").
   */
  readonly shortcut?: 'pad' | 'projection'
}

/**
 * Residual network for small images, with 6n + 2 weight layers. With padded shortcuts and ten classes, ResNet-20 has 269,722 parameters,
 * ResNet-32 has 464,154, and ResNet-110 has 1,727,962.
 * @throws {ConfigError} CONFIG unless the depth is 6n + 2
 * @see He, Zhang, Ren, Sun, Deep residual learning for image recognition, CVPR 2016, section 4.2
 */
export function resnetCifar(depth = 20, options: ResnetCifarOptions = {}): ImageModel {
  requireOptions('resnetCifar', options, {
    classes: kinds.count,
    size: kinds.count,
    widths: kinds.array,
    shortcut: oneOf('pad', 'projection'),
  })
  const { classes = 10, size = 32, widths = [16, 32, 64], shortcut = 'pad' } = options
  const blocks = (depth - 2) / 6
  if (!Number.isInteger(blocks) || blocks < 1)
    throw new ConfigError(`resnetCifar: the depth cannot be used — expected 6n + 2, got ${depth}`)
  return model(`resnet-${depth}-cifar`, { image: [3, size, size] }, ({ image }) => {
    let h = convNorm(image, widths[0], 3, { name: 'conv1', normName: 'bn1', padding: 1 })
    widths.forEach((width, stage) => {
      for (let k = 0; k < blocks; k++) {
        const block = { name: `layer${stage + 1}.${k}`, width, stride: k === 0 && stage > 0 ? 2 : 1 }
        h = shortcut === 'pad' ? basicBlock(h, block, padded) : basicBlock(h, block)
      }
    })
    return dense(globalAvgPool(h), classes, { name: 'fc' })
  })
}

/** A shortcut without parameters. */
function padded(x: Tensor, name: string, width: number, stride: number): Tensor {
  // Pooling with a 1 × 1 window subsamples the image.
  const sampled = stride === 1 ? x : avgPool(x, 1, { stride, name: `${name}.sample` })
  const missing = width - Number(x.shape[1])
  if (missing === 0) return sampled
  const layer = traceOf(x).layer('pad', `${name}.pad`)
  return x.builder.add('pad', [sampled], { before: [0, 0, 0, 0], after: [0, missing, 0, 0] }, layer)
}
