import { ConfigError } from '../../base/errors.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import { batchNorm, conv2d, dense, dropout, flatten, maxPool, relu } from '../layers/index.ts'
import { model } from '../model.ts'
import type { ImageModel } from './resnet.ts'

/** Channels of each stage. Every stage ends with max pooling. */
const widths = [64, 128, 256, 512, 512]

/** Number of 3 × 3 convolutions in each stage of each configuration. */
const configurations = { A: [1, 1, 2, 2, 2], B: [2, 2, 2, 2, 2], D: [2, 2, 3, 3, 3], E: [2, 2, 4, 4, 4] } as const

/** Options of {@link vgg}. */
export interface VggOptions {
  /** Number of classes (default: 1000). */
  readonly classes?: number
  /** Height and width of the images, a multiple of 32 (default: 224). */
  readonly size?: number
  /** Divides the channel count of every layer (default: 1). */
  readonly divisor?: number
  /** Size of the two hidden dense layers (default: 4096). */
  readonly hidden?: number
  /** Dropout rate between the dense layers (default: 0.5). */
  readonly dropout?: number
  /** Whether to add batch norm after every convolution (default: false). */
  readonly batchNorm?: boolean
}

/**
 * VGG network: 132,863,336 parameters (A, eleven layers), 133,047,848 (B), 138,357,544 (D, VGG-16) or 143,667,240 (E, VGG-19).
 * @throws {ConfigError} CONFIG for another configuration
 * @see Simonyan, Zisserman, Very deep convolutional networks for large-scale image recognition, ICLR 2015
 */
export function vgg(configuration: keyof typeof configurations, options: VggOptions = {}): ImageModel {
  requireOptions('vgg', options, {
    classes: kinds.count,
    size: kinds.count,
    hidden: kinds.count,
    divisor: kinds.count,
    dropout: kinds.notNegative,
    batchNorm: kinds.flag,
  })
  const { classes = 1000, size = 224, divisor = 1, hidden = 4096, dropout: rate = 0.5, batchNorm: isNormal = false } = options
  const stages = configurations[configuration]
  if (stages === undefined) {
    throw new ConfigError(`vgg: unknown configuration ${String(configuration)} — expected one of ${Object.keys(configurations).join(', ')}`)
  }
  return model(`vgg-${configuration.toLowerCase()}${divisor === 1 ? '' : '-n'}`, { image: [3, size, size] }, ({ image }) => {
    let h = image
    // Layers are numbered as in PyTorch's `Sequential`, so that the names match pretrained weights.
    let number = 0
    for (const [stage, channels] of widths.entries()) {
      for (let k = 0; k < stages[stage]!; k++) {
        h = conv2d(h, channels / divisor, 3, { name: `features.${number++}`, padding: 1 })
        if (isNormal) h = batchNorm(h, { name: `features.${number++}` })
        h = relu(h)
        number++
      }
      h = maxPool(h, 2)
      number++
    }
    h = flatten(h)
    for (const name of ['classifier.0', 'classifier.3']) {
      h = relu(dense(h, hidden, { name }))
      if (rate > 0) h = dropout(h, rate)
    }
    return dense(h, classes, { name: 'classifier.6' })
  })
}

/** VGG-A for small images: an eighth of the channels, 512 hidden units, no dropout; 445,626 parameters with ten classes. */
export function vggNarrow(classes = 10, size = 32): ImageModel {
  return vgg('A', { classes, size, divisor: 8, hidden: 512, dropout: 0 })
}
