import { ConfigError } from '../../base/errors.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import { add, dense, globalAvgPool, maxPool, relu } from '../layers/index.ts'
import { model, type Model } from '../model.ts'
import type { Tensor } from '../trace.ts'
import { convNorm } from './conv-norm.ts'

/** A model for colour images. */
export type ImageModel = Model<{ readonly image: readonly [number, number, number] }>

/** Options of {@link resnet}. */
export interface ResnetOptions {
  /** Number of classes (default: 1000). */
  readonly classes?: number
  /** Height and width of the images (default: 224). */
  readonly size?: number
}

/** Blocks of each stage, and whether they are bottlenecks. */
const depths = {
  18: { blocks: [2, 2, 2, 2], isBottleneck: false },
  34: { blocks: [3, 4, 6, 3], isBottleneck: false },
  50: { blocks: [3, 4, 6, 3], isBottleneck: true },
  101: { blocks: [3, 4, 23, 3], isBottleneck: true },
  152: { blocks: [3, 8, 36, 3], isBottleneck: true },
} as const

/**
 * Residual network for ImageNet, with 11,689,512 (depth 18), 25,557,032 (50), 44,549,160 (101) or 60,192,808 (152) parameters. Blocks that
 * change the shape have projection shortcuts. As is customary, a bottleneck has its stride in the 3 × 3 convolution; the paper has it in
 * the first 1 × 1 convolution.
 * @param depth - Number of weight layers: 18, 34, 50, 101 or 152
 * @throws {ConfigError} CONFIG for any other depth
 * @see He, Zhang, Ren, Sun, Deep residual learning for image recognition, CVPR 2016
 */
export function resnet(depth: keyof typeof depths, options: ResnetOptions = {}): ImageModel {
  requireOptions('resnet', options, { classes: kinds.count, size: kinds.count })
  const { classes = 1000, size = 224 } = options
  const plan = depths[depth]
  if (plan === undefined) {
    throw new ConfigError(
      `resnet: unknown depth ${String(depth)} — expected one of ${Object.keys(depths).join(', ')} (use resnetCifar for 6n + 2)`,
    )
  }
  const channels = plan.blocks.map((_, stage) => (plan.isBottleneck ? 256 : 64) * 2 ** stage)
  return model(`resnet-${depth}`, { image: [3, size, size] }, ({ image }) =>
    dense(resnetFeatures(image, { ...plan, stem: 64, channels }), classes, { name: 'fc' }),
  )
}

/** The sizes of a residual network. */
export interface ResnetPlan {
  /** Output channels of the first convolution. */
  readonly stem: number
  /** Number of blocks in each stage. */
  readonly blocks: readonly number[]
  /** Output channels of each stage. */
  readonly channels: readonly number[]
  readonly isBottleneck: boolean
}

/** All layers before the classifier: `[batch, 3, height, width]` → `[batch, channels]`. */
export function resnetFeatures(image: Tensor, { stem, blocks, channels, isBottleneck }: ResnetPlan): Tensor {
  let h = convNorm(image, stem, 7, { name: 'conv1', normName: 'bn1', stride: 2, padding: 3 })
  h = maxPool(h, 3, { stride: 2, padding: 1 })
  for (const [stage, width] of channels.entries())
    for (let k = 0; k < blocks[stage]!; k++) {
      const block = { name: `layer${stage + 1}.${k}`, width, stride: k === 0 && stage > 0 ? 2 : 1 }
      h = isBottleneck ? bottleneck(h, block) : basicBlock(h, block)
    }
  return globalAvgPool(h)
}

/** One residual block. */
interface Block {
  readonly name: string
  readonly width: number
  readonly stride: number
}

/** Two 3 × 3 convolutions. */
export function basicBlock(x: Tensor, { name, width, stride }: Block, shortcut = projection): Tensor {
  let h = convNorm(x, width, 3, { name: `${name}.conv1`, normName: `${name}.bn1`, stride, padding: 1 })
  h = convNorm(h, width, 3, { name: `${name}.conv2`, normName: `${name}.bn2`, padding: 1, activation: 'none' })
  return relu(add(h, shortcut(x, name, width, stride)))
}

/** 1 × 1, 3 × 3 and 1 × 1 convolutions. The first two have a quarter of the width. */
function bottleneck(x: Tensor, { name, width, stride }: Block): Tensor {
  const inner = Math.floor(width / 4)
  let h = convNorm(x, inner, 1, { name: `${name}.conv1`, normName: `${name}.bn1` })
  h = convNorm(h, inner, 3, { name: `${name}.conv2`, normName: `${name}.bn2`, stride, padding: 1 })
  h = convNorm(h, width, 1, { name: `${name}.conv3`, normName: `${name}.bn3`, activation: 'none' })
  return relu(add(h, projection(x, name, width, stride)))
}

/** The shortcut: x itself, or a 1 × 1 convolution where the shape changes ("option B"). */
function projection(x: Tensor, name: string, channels: number, stride: number): Tensor {
  if (stride === 1 && x.shape[1] === channels) return x
  return convNorm(x, channels, 1, { name: `${name}.downsample.0`, normName: `${name}.downsample.1`, stride, activation: 'none' })
}
