/** Builds a drawn network from the public layers, as a user would. */
import * as nn from '../../src/nn/layers/index.ts'
import { type Model, model } from '../../src/nn/model.ts'
import type { Tensor } from '../../src/nn/trace.ts'
import type { Layer, Network } from './draw.ts'

const byName = { ...nn }

export function modelOf({ input, tokens, layers }: Network): Model {
  // A signal is an image of one line.
  const isSignal = input.length === 2
  const size = (length: number, otherwise: number): [number, number] => [isSignal ? otherwise : length, length]

  function apply(x: Tensor, layer: Layer): Tensor {
    switch (layer.kind) {
      case 'dense':
        return nn.dense(x, layer.units)
      case 'conv': {
        const { channels, kernel, stride, groups } = layer
        return nn.conv2d(x, channels, size(kernel, 1), { stride: size(stride, 1), padding: size(kernel >> 1, 0), groups })
      }
      case 'residual':
        return nn.add(x, layer.layers.reduce(apply, x))
      case 'embedding':
        return nn.embedding(x, layer.rows, layer.width)
      case 'transformer':
        return nn.transformerBlock(x, { heads: layer.heads })
      case 'lstm':
      case 'gru':
        return byName[layer.kind](x, layer.units).sequence
      case 'groupNorm':
        return nn.groupNorm(x, 8)
      case 'maxPool':
        return nn.maxPool(x, size(2, 1))
      case 'meanOfPixels':
        return nn.globalAvgPool(x)
      case 'meanOfSteps':
        return nn.mean(x, [1])
      default:
        return byName[layer.kind](x)
    }
  }

  const shape = isSignal ? input.toSpliced(1, 0, 1) : input
  return model('drawn', { x: { shape, dtype: tokens ? 'int32' : 'float32' } }, ({ x }) => layers.reduce(apply, x))
}
