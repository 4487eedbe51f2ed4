import { applyUpdate, ownAllReduce, trainingProgram } from '../../engine/program/parts.ts'
import { splitLayers } from '../../engine/sharding/tensor-parallel.ts'
import { upTo } from '../../base/up-to.ts'
import { defineSystem, option } from '../define.ts'
import { splitModel } from './parts/split-model.ts'
import { workerGroups } from './parts/worker-groups.ts'

/**
 * Use this system if you have more workers than `tp` can use well, and `bsp` sends too many gradients.
 *
 *   rows 1   rank 0 ─ rank 1     one replica on M workers: an all-reduce within the group for every pair of layers
 *              │        │        the same shard of the model: gradients are summed across the groups
 *   rows 2   rank 2 ─ rank 3
 */
export const yadan = defineSystem({
  ...splitModel,
  id: 'yadan',
  title: 'Model and data parallelism on a grid',
  summary: 'Each group of workers splits one replica of the model. The groups split each batch.',
  reference: {
    authors: 'Yadan et al.',
    title: 'Multi-GPU Training of ConvNets',
    venue: 'arXiv',
    year: 2013,
    url: 'https://arxiv.org/abs/1312.5853',
  },
  rung: '1e-5',
  bytesPerStep: 'the all-reduces of tp among M workers for M/p of the rows, plus 2n_m(D−1)/D for D = p/M groups and shards of n_m bytes',
  workloads: ['lenet-5/mnist', 'vgg-a-n/cifar10', 'alexnet-n/cifar10', 'mlp/mnist', 'mlp/waveform'],
  networks: 'networks with consecutive dense or convolutional layers',
  deviations: [
    'Layers are split in pairs, as in `tp`: the first by its outputs, the second by its inputs. The paper copies activations before every layer.',
  ],
  tuning:
    'Raise `modelRanks` if gradients are large and batches small, until the layers become too narrow. The value 1 equals `bsp`, and the number of workers equals `tp`. A group has consecutive ranks, so place these on one host.',
  options: {
    modelRanks: option.integer({
      default: 0,
      min: 0,
      doc: 'M, workers that split one replica; 0: two, or all if the number of workers is odd',
    }),
  },
  build(context, { modelRanks }) {
    const { size: M, count: D, batches } = workerGroups('yadan', 'modelRanks', modelRanks, context.worldSize)
    const { step, groups: layers, ...spread } = splitLayers(context, { ranks: M })
    const groups = { ...layers, data: upTo(M).map((m) => upTo(D).map((d) => d * M + m)) }
    return trainingProgram(
      context,
      { evaluates: 'replica', learns: 'serial', ...spread, groups },
      ...batches,
      ...step,
      ...(D > 1 ? [{ do: 'allReduce', buffer: 'gradients', algorithm: ownAllReduce(context.reproducible), over: 'data' } as const] : []),
      { do: 'agree', by: 'exchange' },
      ...applyUpdate(),
    )
  },
})
