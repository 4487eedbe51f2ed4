/** What all models for images have in common: they normalise the pixels, compute features, and may end in a classifier. */
import { dense, mul, sub } from '../../layers/index.ts'
import { model } from '../../model.ts'
import type { Tensor } from '../../trace.ts'
import type { ImageSettings } from '../image-settings.ts'
import { type Built, type LayerNames, nameInFile, type Source } from './architecture.ts'

/** The ways in which the models differ. */
export interface ImageNetwork {
  readonly settings: ImageSettings
  /** From normalised images to `[batch, features]`. */
  features(images: Tensor, hasHead: boolean): Tensor
  /** The layers of the body in the file. */
  readonly names: LayerNames
  /** The name of the classifier's dense layer in the file. */
  readonly head: string
}

/** Builds a classifier if the file has one. Otherwise the model returns one embedding for each image. Its input has pixels of 0 to 1. */
export function imageNetwork({ name, config, weights }: Source, network: ImageNetwork): Built {
  const { resize, mean, std } = network.settings
  const outputs = weights.shapeOf(`${network.head}.weight`)?.[0]
  const built = model(name, { image: [3, ...resize.size] }, ({ image }) => {
    const layer = { name: 'normalise' }
    const ofChannels = (values: readonly number[]): Tensor =>
      image.builder.add('constant', [], { values, shape: [3, 1, 1], dtype: 'float32' }, layer.name)
    const centred = sub(image, ofChannels(mean), { name: 'centre' })
    const features = network.features(mul(centred, ofChannels(std.map((value) => 1 / value)), layer), outputs !== undefined)
    return outputs === undefined ? features : dense(features, outputs, { name: 'head' })
  })
  const names: LayerNames = [...network.names, ['head', network.head]]
  return {
    model: built,
    table: { image: resize, ...config.outputNames(outputs) },
    names,
    valuesOf: (spec) => weights.read(nameInFile(spec.name, names), spec.shape),
  }
}
