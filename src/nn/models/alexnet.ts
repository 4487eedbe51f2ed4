import { conv2d, dense, dropout, flatten, maxPool, relu, upsample } from '../layers/index.ts'
import { model } from '../model.ts'
import type { Tensor } from '../trace.ts'
import type { ImageModel } from './resnet.ts'

/** One convolution with ReLU. */
interface Convolution {
  readonly channels: number
  readonly kernel: number
  readonly stride?: number
  readonly padding?: number
  readonly groups?: number
}

/** The convolutional layers. The first, second and last are followed by 3 × 3 max pooling with stride 2. */
function features(image: Tensor, convolutions: readonly Convolution[]): Tensor {
  let number = 0
  const pooled = [0, 1, convolutions.length - 1]
  const h = convolutions.reduce((x, { channels, kernel, ...options }, k) => {
    const value = relu(conv2d(x, channels, kernel, { name: `features.${number}`, ...options }))
    number += pooled.includes(k) ? 3 : 2
    return pooled.includes(k) ? maxPool(value, 3, { stride: 2 }) : value
  }, image)
  return flatten(h)
}

function classifier(x: Tensor, hidden: number, classes: number, rate: number): Tensor {
  const dropped = (h: Tensor): Tensor => (rate > 0 ? dropout(h, rate) : h)
  let h = relu(dense(dropped(x), hidden, { name: 'classifier.1' }))
  h = relu(dense(dropped(h), hidden, { name: 'classifier.4' }))
  return dense(h, classes, { name: 'classifier.6' })
}

/**
 * The common single-column AlexNet for 224 × 224 images, with 61,100,840 parameters.
 * @see Krizhevsky, One weird trick for parallelizing convolutional neural networks, arXiv 1404.5997, 2014
 */
export function alexnet(classes = 1000): ImageModel {
  return model('alexnet', { image: [3, 224, 224] }, ({ image }) => {
    const h = features(image, [
      { channels: 64, kernel: 11, stride: 4, padding: 2 },
      { channels: 192, kernel: 5, padding: 2 },
      { channels: 384, kernel: 3, padding: 1 },
      { channels: 256, kernel: 3, padding: 1 },
      { channels: 256, kernel: 3, padding: 1 },
    ])
    return classifier(h, 4096, classes, 0.5)
  })
}

/**
 * The original AlexNet with two channel groups for 227 × 227 images, with 60,965,224 parameters. It omits local response normalisation,
 * which has no parameters and was later found to help little.
 * @see Krizhevsky, Sutskever, Hinton, ImageNet classification with deep convolutional neural networks, NIPS 2012
 */
export function alexnetGrouped(classes = 1000): ImageModel {
  return model('alexnet-grouped', { image: [3, 227, 227] }, ({ image }) => {
    const h = features(image, [
      { channels: 96, kernel: 11, stride: 4 },
      { channels: 256, kernel: 5, padding: 2, groups: 2 },
      { channels: 384, kernel: 3, padding: 1 },
      { channels: 384, kernel: 3, padding: 1, groups: 2 },
      { channels: 256, kernel: 3, padding: 1, groups: 2 },
    ])
    return classifier(h, 4096, classes, 0.5)
  })
}

/**
 * A small AlexNet for 32 × 32 images, which it upsamples by 2. It has an eighth of the channels in two groups, 512 hidden units, no dropout
 * and 456,186 parameters.
 */
export function alexnetNarrow(classes = 10): ImageModel {
  return model('alexnet-n', { image: [3, 32, 32] }, ({ image }) => {
    const h = features(upsample(image, 2), [
      { channels: 12, kernel: 11, stride: 2, padding: 5 },
      { channels: 32, kernel: 5, padding: 2, groups: 2 },
      { channels: 48, kernel: 3, padding: 1 },
      { channels: 48, kernel: 3, padding: 1, groups: 2 },
      { channels: 32, kernel: 3, padding: 1, groups: 2 },
    ])
    return classifier(h, 512, classes, 0)
  })
}
