import { sharedLayersProgram } from '../../engine/sharding/tensor-parallel.ts'
import { defineSystem } from '../define.ts'
import { splitModel } from './parts/split-model.ts'

/**
 * Use this system for convolutional networks whose dense layers have most of the parameters, such as AlexNet or VGG.
 *
 * Convolutions have much work and few weights, so workers split the rows. Dense layers have many weights and little work, so workers split
 * the units.
 *
 *   aᵢ = conv(xᵢ)                  worker i: its rows
 *   A  = [a₁; …; a_K]              all-gather
 *   ŷ  = dense(A)                  worker i: its units, for all rows
 *   ∂aᵢ = (Σ ∂A)ᵢ                  reduce-scatter: the gradients of its rows
 *   w_conv: g ← Σᵢ gᵢ              all-reduce; gradients of dense layers are never sent
 */
export const owt = defineSystem({
  ...splitModel,
  id: 'owt',
  title: 'Hybrid parallelism (“one weird trick”)',
  summary: 'Data parallelism for convolutions, and model parallelism for dense layers.',
  reference: {
    authors: 'Krizhevsky',
    title: 'One weird trick for parallelizing convolutional neural networks',
    venue: 'arXiv',
    year: 2014,
    place: 'Section 4, scheme (a)',
    url: 'https://arxiv.org/abs/1404.5997',
  },
  rung: '1e-5',
  bytesPerStep:
    '2n_c(p−1)/p for n_c bytes of convolution parameters; a(p−1)/p in each direction for a bytes of input to the dense layers; plus the all-reduces of tp',
  workloads: ['lenet-5/mnist', 'vgg-a-n/cifar10', 'alexnet-n/cifar10', 'cnn-3d/density', 'mlp/waveform'],
  networks: 'networks with consecutive dense layers',
  deviations: [
    'Dense layers are split in pairs, as in `tp`: the first by its outputs, the second by its inputs. A pair then needs one collective instead of two.',
    'Every worker computes the layers after the last pair, such as the output layer.',
    'All rows are sent at once. Schemes (b) and (c), which send them while the dense layers compute, are not implemented.',
  ],
  tuning:
    'The traffic between the convolutions and the dense layers grows with `globalBatchSize`, whereas the traffic of `bsp` does not. For large batches, compare both systems.',
  build: (context) => sharedLayersProgram(context, { convolutions: 'by rows' }),
})
