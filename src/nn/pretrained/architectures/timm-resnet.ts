import { type ResnetPlan, resnetFeatures } from '../../models/resnet.ts'
import { kinds } from '../../../base/option-checks.ts'
import { readTimmSettings, withImageSize } from '../image-settings.ts'
import { Settings } from '../settings.ts'
import type { Weights } from '../weights.ts'
import type { Architecture } from './architecture.ts'
import { imageNetwork } from './image-network.ts'
import { imagenetClasses } from './imagenet-classes.ts'
import { smallestResnetImage } from './resnet.ts'

/**
 * The plain ResNets of timm, such as `resnet18` and `resnet50`. Their tensors have the names of `nn.resnet`.
 * @see Wightman, Touvron, Jégou, ResNet strikes back: an improved training procedure in timm, arXiv 2110.00476, 2021
 */
export const timmResnet: Architecture = async (source) => {
  const { config, weights } = source
  config.choice('global_pool', 'avg')
  // These arguments could change the activation or the strides, which the weights do not show.
  config.none('model_args')
  const plan = planOf(weights)
  return imageNetwork(
    { ...source, config: new Settings(config.where, { id2label: { ...classNames(config) } }) },
    {
      settings: withImageSize(readTimmSettings(config), source, smallestResnetImage),
      features: (images) => resnetFeatures(images, plan),
      names: [],
      head: 'fc',
    },
  )
}

/** The sizes of the stages. If a tensor is missing, any size will do, because reading the weights then names the tensor. */
function planOf(weights: Weights): ResnetPlan {
  const filters = (layer: string): number | undefined => weights.shapeOf(`${layer}.weight`)?.[0]
  const isBottleneck = filters('layer1.0.conv3') !== undefined
  const stages = ['layer1', 'layer2', 'layer3', 'layer4']
  const blocks = stages.map((stage) => {
    let count = 1
    while (filters(`${stage}.${count}.conv1`) !== undefined) count++
    return count
  })
  const channels = stages.map((stage) => filters(`${stage}.0.${isBottleneck ? 'conv3' : 'conv2'}`) ?? 64)
  return { stem: filters('conv1') ?? 64, blocks, channels, isBottleneck }
}

/** The files of timm name their classes only if these are not the ones of ImageNet-1k. */
function classNames(config: Settings): object | undefined {
  const [names, count] = [config.value('label_names'), config.value('num_classes')]
  if (typeof names === 'object' && names !== null) return names
  const { tag } = config.get<{ readonly tag?: unknown }>('pretrained_cfg', kinds.object, {})
  return count === imagenetClasses.length && typeof tag === 'string' && tag.endsWith('in1k') ? imagenetClasses : undefined
}
