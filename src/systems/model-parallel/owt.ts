import { sharedLayersProgram } from '../../train/sharding/tensor-parallel.ts'
import { defineSystem } from '../define.ts'

/**
 * One weird trick: convolutions have most of the work and few weights, so ranks share the rows; dense layers have most of the weights and little work, so
 * ranks share the units. In between they put their rows together.
 *
 *   aᵢ = conv(xᵢ)                  rank i: its rows
 *   A  = [a₁; …; a_K]              all-gather
 *   ŷ  = dense(A)                  rank i: its units, for all rows
 *   ∂aᵢ = (Σ ∂A)ᵢ                  reduce-scatter: the errors of its rows
 *   w_conv: g ← Σᵢ gᵢ              all-reduce; gradients of dense layers never travel
 */
export const owt = defineSystem({
  id: 'owt',
  title: 'One weird trick: rows for convolutions, units for dense layers',
  family: 'model-parallel',
  summary: 'Convolutions are data-parallel, the dense layers behind them model-parallel; in between ranks put their rows together.',
  reference: {
    authors: 'Krizhevsky',
    title: 'One weird trick for parallelizing convolutional neural networks',
    venue: 'arXiv',
    year: 2014,
    place: 'Section 4, scheme (a)',
    url: 'https://arxiv.org/abs/1404.5997',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the whole model, of which ranks gather a few layers at a time',
  bytesPerStep:
    '2n_c(p−1)/p for n_c bytes of convolutions, a(p−1)/p there and back for a bytes that the batch has between them and the dense layers, and the sums of tp',
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'vgg-a-n/cifar10', 'alexnet-n/cifar10', 'cnn-3d/density', 'mlp/waveform'],
  networks: 'networks with dense layers in a row',
  deviations: [
    'Dense layers are shared in pairs, as in tp: one by its units, the next by its inputs, so that a pair takes one exchange and not two.',
    'What follows the last pair, such as the classes, is computed by every rank.',
    'All rows travel at once: not in turns while the dense layers compute, schemes (b) and (c).',
  ],
  tuning:
    'Take it where dense layers hold most of the parameters. What travels between the two kinds of layers grows with globalBatchSize, what bsp sends does not.',
  build: (context) => sharedLayersProgram(context, { convolutions: 'by rows' }),
})
