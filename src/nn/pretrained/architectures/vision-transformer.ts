/** What ViT and DINOv2 have in common: patches, a class token, a table of positions, and blocks with the norm first. */
import { faultText } from '../../../base/text/fault-text.ts'
import { DataError } from '../../../base/errors.ts'
import * as nn from '../../layers/index.ts'
import type { ParameterSpec } from '../../parameter.ts'
import type { Tensor } from '../../trace.ts'
import { cubicKernel } from '../../../data/image-resize.ts'
import { type ImageSettings, withImageSize } from '../image-settings.ts'
import type { Built, LayerNames, Source } from './architecture.ts'
import { imageNetwork } from './image-network.ts'
import { firstToken } from './pooling.ts'

/** The ways in which the models differ. */
export interface VisionTransformer {
  /** The prefix of the body in a file that also has a head, such as `vit.`. */
  readonly prefix: string
  readonly settings: ImageSettings
  readonly feedForward: number
  readonly epsilon: number
  /** Whether each sublayer multiplies its output by a learned vector, `<block>.scale1` or `<block>.scale2`. */
  readonly hasLayerScale: boolean
  /** The input of a classifier, from all tokens (default: the class token). */
  pooledForHead?(tokens: Tensor): Tensor
  /** The layers of the blocks in the file, without the prefix. */
  readonly names: LayerNames
}

const [classToken, positions] = ['embeddings.classToken', 'embeddings.positions']

const sharedNames: LayerNames = [
  [classToken, 'embeddings.cls_token'],
  [positions, 'embeddings.position_embeddings'],
  ['embeddings.patches', 'embeddings.patch_embeddings.projection'],
  ['block*.attention.query', 'encoder.layer.*.attention.attention.query'],
  ['block*.attention.key', 'encoder.layer.*.attention.attention.key'],
  ['block*.attention.value', 'encoder.layer.*.attention.attention.value'],
  ['block*.attention.out', 'encoder.layer.*.attention.output.dense'],
  ['norm', 'layernorm'],
]

/** Without a classifier, the embedding of an image is its class token after the last norm. */
export function visionTransformer(source: Source, form: VisionTransformer): Built {
  const { config, weights } = source
  config.choice('hidden_act', 'gelu')
  config.only('qkv_bias', true)
  const [width, patch, prefix] = [config.count('hidden_size'), config.count('patch_size'), weights.prefix(form.prefix)]
  const settings = withImageSize(form.settings, source, patch)
  const [rows, columns] = settings.resize.size.map((side) => Math.floor(side / patch)) as [number, number]
  const side = Math.floor(config.count('image_size') / patch)
  if (Math.min(rows, columns, side) < 1)
    throw new DataError(
      faultText(`${config.where}: patch_size cannot be used`, 'at most the size of the images', patch, 'use a complete copy of the model'),
    )

  const built = imageNetwork(source, {
    settings,
    features(images, hasHead) {
      const patches = nn.conv2d(images, width, patch, { stride: patch, name: 'embeddings.patches' })
      const tokens = encoded(source, form, nn.transpose(nn.reshape(patches, [width, rows * columns]), [0, 2, 1]))
      return hasHead && form.pooledForHead ? form.pooledForHead(tokens) : firstToken(tokens)
    },
    names: [...sharedNames, ...form.names].map(([ours, theirs]) => [ours, prefix + theirs] as const),
    head: 'classifier',
  })
  const valuesOf = (spec: ParameterSpec): Float32Array => {
    if (spec.name === classToken) return weights.read(`${prefix}embeddings.cls_token`, [1, 1, width])
    if (spec.name !== positions) return built.valuesOf(spec)
    return resizedPositions(weights.read(`${prefix}embeddings.position_embeddings`, [1, 1 + side * side, width]), side, rows, columns)
  }
  return { ...built, valuesOf }
}

/** `[batch, patches, width]` → `[batch, 1 + patches, width]` */
function encoded({ config }: Source, { feedForward, epsilon, hasLayerScale }: VisionTransformer, patches: Tensor): Tensor {
  const [count, width] = patches.shape.slice(1) as [number, number]
  const [heads, dropout] = [config.count('num_attention_heads'), config.number('hidden_dropout_prob', 0)]
  const learned = (name: string, shape: readonly number[]): Tensor => nn.parameter(patches, name, shape, { decay: false })
  const zeros = patches.builder.add('fill', [], { value: 0, shape: [patches.shape[0]!, 1, width] }, 'embeddings')
  const tokens = nn.concat([nn.add(zeros, learned(classToken, [1, width])), patches], 1)
  let x = nn.add(tokens, learned(positions, [1 + count, width]))
  if (dropout > 0) x = nn.dropout(x, dropout, { name: 'embeddings.dropout' })
  const block = { heads, feedForward, dropout, epsilon, ...(hasLayerScale && { layerScale: 1 }) }
  for (let layer = 0; layer < config.count('num_hidden_layers'); layer++) x = nn.transformerBlock(x, { ...block, name: `block${layer}` })
  return nn.layerNorm(x, { name: 'norm', epsilon })
}

/**
 * Adapts the position table of a vision transformer to another number of patches, with PyTorch's bicubic `interpolate`.
 * @param table - The row of the class token, and then those of `side` × `side` patches
 * @returns The row of the class token, and then those of `rows` × `columns` patches
 */
function resizedPositions(table: Float32Array, side: number, rows: number, columns: number): Float32Array {
  if (rows === side && columns === side) return table
  const width = table.length / (1 + side * side)
  const resized = new Float32Array((1 + rows * columns) * width)
  resized.set(table.subarray(0, width))
  for (let patch = 0; patch < rows * columns; patch++)
    for (const down of neighbours(Math.floor(patch / columns), rows, side))
      for (const across of neighbours(patch % columns, columns, side)) {
        const [from, to, weight] = [(1 + down.at * side + across.at) * width, (1 + patch) * width, down.weight * across.weight]
        for (let k = 0; k < width; k++) resized[to + k]! += weight * table[from + k]!
      }
  return resized
}

/** The four of the `side` old positions that are nearest to one of `count` new ones. The border is repeated. */
function neighbours(position: number, count: number, side: number): readonly { readonly at: number; readonly weight: number }[] {
  const centre = ((position + 0.5) * side) / count - 0.5
  return [-1, 0, 1, 2].map((offset) => {
    const at = Math.floor(centre) + offset
    return { at: Math.max(0, Math.min(side - 1, at)), weight: cubicKernel(at - centre, -0.75) }
  })
}
