import { ConfigError } from '../../base/errors.ts'
import { kinds, oneOf, requireOptions } from '../../base/option-checks.ts'
import { avgPool, concat, dense, dropout, globalAvgPool, maxPool, type Size } from '../layers/index.ts'
import { model } from '../model.ts'
import type { Tensor } from '../trace.ts'
import { convNorm } from './conv-norm.ts'
import type { ImageModel } from './resnet.ts'

/** Options of {@link inceptionV4}. */
export interface InceptionOptions {
  /** Number of classes (default: 1000). */
  readonly classes?: number
  /** Height and width of the images (default: 299). */
  readonly size?: number
  /** Divides the channel count of every layer (default: 1). */
  readonly divisor?: number
  /** Numbers of blocks A, B and C (default: [4, 7, 3]). */
  readonly blocks?: readonly [number, number, number]
  /** `'full'` for large images, or `'small'`, a single convolution for 32 × 32 images (default: `'full'`). */
  readonly stem?: 'full' | 'small'
  /** Dropout rate before the last layer (default: 0.2). */
  readonly dropout?: number
}

/** One convolution of a branch. */
type Step = readonly [channels: number, kernel: Size, options?: { readonly stride?: number; readonly valid?: true }]

/** Applies convolutions in sequence, all with batch norm and without bias. They keep the image size unless they are strided or `valid`. */
type Chain = (x: Tensor, ...steps: readonly Step[]) => Tensor

/** Concatenates the channels of branches. */
const join = (...branches: [Tensor, ...Tensor[]]): Tensor => concat(branches, 1)

const down = { stride: 2 } as const
const half = (x: Tensor): Tensor => maxPool(x, 3, { stride: 2 })
const smooth = (x: Tensor): Tensor => avgPool(x, 3, { stride: 1, padding: 1 })

/**
 * Inception v4: stem, blocks A, reduction A, blocks B, reduction B, blocks C; 42,679,816 parameters.
 * @throws {ConfigError} CONFIG if the divisor does not divide the channels
 * @see Szegedy, Ioffe, Vanhoucke, Alemi, Inception-v4, Inception-ResNet and the impact of residual connections on learning, AAAI 2017
 */
export function inceptionV4(options: InceptionOptions = {}): ImageModel {
  requireOptions('inceptionV4', options, {
    classes: kinds.count,
    size: kinds.count,
    divisor: kinds.count,
    blocks: kinds.array,
    stem: oneOf('full', 'small'),
    dropout: kinds.notNegative,
  })
  const { classes = 1000, size = 299, divisor = 1, blocks = [4, 7, 3], stem = 'full', dropout: rate = 0.2 } = options
  if (32 % divisor !== 0) throw new ConfigError(`inceptionV4: the divisor cannot be used — expected a divisor of 32, got ${divisor}`)
  const chain: Chain = (x, ...steps) =>
    steps.reduce((h, [channels, kernel, { stride = 1, valid } = {}]) => {
      const [high, wide] = typeof kernel === 'number' ? [kernel, kernel] : kernel
      const padding = valid || stride > 1 ? 0 : ([(high - 1) / 2, (wide - 1) / 2] as const)
      return convNorm(h, channels / divisor, kernel, { stride, padding, epsilon: 1e-3 })
    }, x)
  return model(`inception-v4${divisor === 1 ? '' : '-n'}`, { image: [3, size, size] }, ({ image }) => {
    let h = stem === 'full' ? fullStem(chain, image) : chain(image, [384, 3])
    for (let k = 0; k < blocks[0]; k++) h = blockA(chain, h)
    h = join(half(h), chain(h, [384, 3, down]), chain(h, [192, 1], [224, 3], [256, 3, down]))
    for (let k = 0; k < blocks[1]; k++) h = blockB(chain, h)
    h = join(half(h), chain(h, [192, 1], [192, 3, down]), chain(h, [256, 1], [256, [1, 7]], [320, [7, 1]], [320, 3, down]))
    for (let k = 0; k < blocks[2]; k++) h = blockC(chain, h)
    h = globalAvgPool(h)
    return dense(rate > 0 ? dropout(h, rate) : h, classes, { name: 'fc' })
  })
}

/** A small Inception v4 for 32 × 32 images: a sixteenth of the channels, one block of each type, no dropout. */
export function inceptionNarrow(classes = 10): ImageModel {
  return inceptionV4({ classes, size: 32, divisor: 16, blocks: [1, 1, 1], stem: 'small', dropout: 0 })
}

function fullStem(chain: Chain, image: Tensor): Tensor {
  let h = chain(image, [32, 3, down], [32, 3, { valid: true }], [64, 3])
  h = join(half(h), chain(h, [96, 3, down]))
  const short = chain(h, [64, 1], [96, 3, { valid: true }])
  h = join(short, chain(h, [64, 1], [64, [1, 7]], [64, [7, 1]], [96, 3, { valid: true }]))
  return join(chain(h, [192, 3, down]), half(h))
}

function blockA(chain: Chain, x: Tensor): Tensor {
  return join(chain(x, [96, 1]), chain(x, [64, 1], [96, 3]), chain(x, [64, 1], [96, 3], [96, 3]), chain(smooth(x), [96, 1]))
}

function blockB(chain: Chain, x: Tensor): Tensor {
  return join(
    chain(x, [384, 1]),
    chain(x, [192, 1], [224, [1, 7]], [256, [7, 1]]),
    chain(x, [192, 1], [192, [7, 1]], [224, [1, 7]], [224, [7, 1]], [256, [1, 7]]),
    chain(smooth(x), [128, 1]),
  )
}

function blockC(chain: Chain, x: Tensor): Tensor {
  const narrow = chain(x, [384, 1])
  const wide = chain(x, [384, 1], [448, [3, 1]], [512, [1, 3]])
  return join(
    chain(x, [256, 1]),
    chain(narrow, [256, [1, 3]]),
    chain(narrow, [256, [3, 1]]),
    chain(wide, [256, [1, 3]]),
    chain(wide, [256, [3, 1]]),
    chain(smooth(x), [256, 1]),
  )
}
