import { applyUpdate, ownAllReduce, sumGradients, trainingProgram } from '../../engine/program/parts.ts'
import { splitImages } from '../../engine/sharding/spatial-parallel.ts'
import { defineSystem, option } from '../define.ts'
import { workerGroups } from './parts/worker-groups.ts'

/**
 * Use this system if single images or volumes are too large for one worker, or if there are more workers than rows in a batch.
 *
 * S workers split each image into slabs, and D such groups split the batch. Before a layer that reads across the border of a slab,
 * neighbours exchange the border (the halo).
 *
 *   rows 1   rank 0 ░░░░▒ ─ ▒░░░░ rank 1
 *   rows 2   rank 2 ░░░░▒ ─ ▒░░░░ rank 3      gradients are summed over all workers
 */
export const oyama = defineSystem({
  id: 'oyama',
  title: 'Spatial and data parallelism',
  family: 'model-parallel',
  summary: 'Each group of workers splits its images and exchanges the borders. The groups split each batch.',
  reference: {
    authors: 'Oyama et al.',
    title: 'The Case for Strong Scaling in Deep Learning: Training Large 3D CNNs with Hybrid Parallelism',
    venue: 'IEEE Transactions on Parallel and Distributed Systems',
    year: 2021,
    url: 'https://arxiv.org/abs/2007.12856',
  },
  isFromAbstract: true,
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the model, which is the same on all workers',
  bytesPerStep:
    '2n(p−1)/p, plus the halos of convolutions and pooling in both directions, plus the slabs before the first layer that needs whole images',
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['cnn-3d/density', 'lenet-5/mnist'],
  networks: 'networks with convolutions',
  recovery: { state: 'replicas' },
  deviations: [
    'Images are split only along their first spatial dimension. The paper also splits the others.',
    'A layer waits for its halos. The paper computes the interior of a slab in the meantime.',
    'Each worker reads whole images and keeps its slab. The paper also distributes the reading.',
    'Every worker of a group computes the dense layers for all rows of the group.',
    'Evaluation works as in `bsp`: each worker scores whole images.',
  ],
  tuning:
    'Raise `ranksPerSample` if the activations do not fit into memory, or if there are more workers than rows in a batch. The value 1 sends least. A group has consecutive ranks, so place these on one host.',
  options: {
    ranksPerSample: option.integer({
      default: 0,
      min: 0,
      doc: 'S, workers that split each image; 0: two, or all if the number of workers is odd',
    }),
  },
  build(context, { ranksPerSample }) {
    const { size: S, batches } = workerGroups('oyama', 'ranksPerSample', ranksPerSample, context.worldSize)
    const { step, ...slabs } = splitImages(context, S)
    return trainingProgram(
      context,
      { evaluates: 'replica', learns: 'serial', ...slabs },
      ...batches,
      ...step,
      ...sumGradients(ownAllReduce(context.reproducible)),
      ...applyUpdate(),
    )
  },
})
