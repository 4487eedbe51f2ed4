import { ConfigError } from '../../errors.ts'
import { applyUpdate, ownAllReduce, trainingProgram } from '../../train/program/parts.ts'
import { on } from '../../train/program/program.ts'
import { splitLayers } from '../../train/sharding/tensor-parallel.ts'
import { upTo } from '../../up-to.ts'
import { defineSystem, option } from '../define.ts'

/**
 * Model and data parallelism at once: M ranks share a model, groups of them share the rows of a batch.
 *
 *   rows 1   rank 0 ─ rank 1     one model: sums within the group, at every pair of layers
 *              │        │        the same part of the model: gradients are summed over the groups
 *   rows 2   rank 2 ─ rank 3
 */
export const yadan = defineSystem({
  id: 'yadan',
  title: 'Groups of ranks share a model, groups share the data',
  family: 'model-parallel',
  summary: 'Ranks stand in a grid: those of a row share the layers of one model, rows of the grid share every batch.',
  reference: {
    authors: 'Yadan et al.',
    title: 'Multi-GPU Training of ConvNets',
    venue: 'arXiv',
    year: 2013,
    url: 'https://arxiv.org/abs/1312.5853',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the whole model, of which ranks gather a few layers at a time',
  bytesPerStep:
    'the sums of tp in a group of M ranks on M/p of the rows, and 2n_m(D−1)/D for D = p/M groups and n_m bytes that a rank holds',
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'vgg-a-n/cifar10', 'alexnet-n/cifar10', 'mlp/mnist', 'mlp/waveform'],
  networks: 'networks with dense layers or convolutions in a row',
  deviations: [
    'Layers are shared in pairs, as in tp: one by its outputs, the next by its inputs. The paper copies activations before every layer.',
  ],
  tuning:
    'Raise modelRanks where gradients are large and batches small, until layers are too narrow; 1 is bsp, all ranks tp. Ranks of a group come one after the other: keep them on one host.',
  options: {
    modelRanks: option.integer({ default: 0, min: 0, doc: 'M, ranks that share one model; 0: two, or all where their number is odd' }),
  },
  build(context, { modelRanks }) {
    const M = modelRanks || (context.worldSize % 2 === 0 ? 2 : context.worldSize)
    const D = context.worldSize / M
    if (!Number.isInteger(D))
      throw new ConfigError(`yadan: groups have the same size — expected a multiple of ${M} modelRanks, got ${context.worldSize} workers`)
    const { step, groups: layers, ...spread } = splitLayers(context, { ranks: M })
    const groups = { ...layers, data: upTo(M).map((m) => upTo(D).map((d) => d * M + m)) }
    return trainingProgram(
      context,
      { evaluates: 'replica', learns: 'serial', ...spread, groups },
      ...upTo(D).map((d) =>
        on(
          upTo(M).map((m) => d * M + m),
          { do: 'batch', part: d, of: D },
        ),
      ),
      ...step,
      ...(D > 1 ? [{ do: 'allReduce', buffer: 'gradients', algorithm: ownAllReduce(context.reproducible), over: 'data' } as const] : []),
      { do: 'agree', by: 'exchange' },
      ...applyUpdate(),
    )
  },
})
