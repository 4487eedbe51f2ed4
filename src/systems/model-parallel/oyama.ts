import { ConfigError } from '../../errors.ts'
import { applyUpdate, ownAllReduce, sumGradients, trainingProgram } from '../../train/program/parts.ts'
import { on } from '../../train/program/program.ts'
import { splitImages } from '../../train/sharding/spatial-parallel.ts'
import { upTo } from '../../up-to.ts'
import { defineSystem, option } from '../define.ts'

/**
 * Spatial and data parallelism at once, for samples that are too large for one rank: S ranks share each image in slabs, D groups of them
 * share the rows of a batch. Before a layer that looks over the edge of a slab, neighbours exchange halos.
 *
 *   rows 1   rank 0 ░░░░▒ ─ ▒░░░░ rank 1
 *   rows 2   rank 2 ░░░░▒ ─ ▒░░░░ rank 3      gradients are summed over all
 */
export const oyama = defineSystem({
  id: 'oyama',
  title: 'Ranks share images in slabs, groups share the data',
  family: 'model-parallel',
  summary: 'Ranks of a group have a slab of every image and exchange its edges; groups share every batch.',
  reference: {
    authors: 'Oyama et al.',
    title: 'The Case for Strong Scaling in Deep Learning: Training Large 3D CNNs with Hybrid Parallelism',
    venue: 'IEEE Transactions on Parallel and Distributed Systems',
    year: 2021,
    url: 'https://arxiv.org/abs/2007.12856',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the replica, which all ranks share',
  bytesPerStep:
    '2n(p−1)/p, and for each convolution or pool that looks over edges the planes that it sees of the neighbours, forward and back; the slabs once, before the first layer that needs them together',
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['cnn-3d/density', 'lenet-5/mnist'],
  networks: 'networks with convolutions',
  deviations: [
    'Images are cut along their first spatial dim alone; the paper also cuts them along the others.',
    'Halos are waited for before a layer begins; the paper computes the inside of a slab meanwhile.',
    'Each rank reads whole samples and keeps its slab of each; the paper also shares out the reading.',
    'Dense layers are computed by every rank of a group, on all rows of the group.',
    'Scores are computed as in bsp, by each rank on whole samples of its own.',
  ],
  tuning:
    'Raise ranksPerSample where activations do not fit, or where there are more ranks than rows in a batch; 1 sends least. Ranks of a group come one after the other: keep them on one host.',
  options: {
    ranksPerSample: option.integer({
      default: 0,
      min: 0,
      doc: 'S, ranks that share each sample; 0: two, or all where their number is odd',
    }),
  },
  build(context, { ranksPerSample }) {
    const S = ranksPerSample || (context.worldSize % 2 === 0 ? 2 : context.worldSize)
    const D = context.worldSize / S
    if (!Number.isInteger(D))
      throw new ConfigError(
        `oyama: groups have the same size — expected a multiple of ${S} ranksPerSample, got ${context.worldSize} workers`,
      )
    const { step, ...slabs } = splitImages(context, S)
    return trainingProgram(
      context,
      { evaluates: 'replica', learns: 'serial', ...slabs },
      ...upTo(D).map((d) =>
        on(
          upTo(S).map((s) => d * S + s),
          { do: 'batch', part: d, of: D },
        ),
      ),
      ...step,
      ...sumGradients(ownAllReduce(context.reproducible)),
      ...applyUpdate(),
    )
  },
})
