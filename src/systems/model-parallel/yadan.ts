import { ConfigError } from '../../errors.ts'
import { applyUpdate, ownAllReduce, trainingProgram } from '../../train/program/parts.ts'
import { on } from '../../train/program/program.ts'
import { splitLayers } from '../../train/sharding/tensor-parallel.ts'
import { upTo } from '../../up-to.ts'
import { asOne } from '../as-one.ts'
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
  claims: [
    {
      text: 'four GPUs are fastest as two models of two: 2.2 times as fast as one',
      source: 'the experiments on four GPUs',
      async measure({ simulate }) {
        // Weights, activations and work stand to each other, and to the links, about as on four GPUs of that time.
        const network = { latencyMs: 0.02, bandwidthBytesPerS: 500e6 }
        const options = { evaluateEvery: 4, globalBatchSize: 32 }
        const trial = { workload: 'vgg-a-n/cifar10', workers: 4, steps: 4, network, options } as const
        const alone = await simulate({ ...trial, system: 'solo', workers: 1 })
        const faster = async (other: object) => alone.seconds / (await simulate({ ...trial, ...other })).seconds
        const [data, both, model] = [await faster({ system: 'bsp' }), await faster({}), await faster({ system: 'tp' })]
        return {
          baseline: 'bsp, with a model on each rank, and tp, with one for all',
          measured: `${both.toFixed(2)} times as fast as one rank; bsp ${data.toFixed(2)}, tp ${model.toFixed(2)}`,
          expected: 'at least 2 times, and faster than both',
          holds: both >= 2 && both > Math.max(data, model),
        }
      },
    },
    asOne('the same sums in another order', { fabric: 'virtual', workers: 4, atMost: 1e-5 }),
  ],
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
