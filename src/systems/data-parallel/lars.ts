import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption } from './all-reduce-option.ts'
import { bsp } from './bsp.ts'
import { risingSteps, warmUpOption } from './warm-up.ts'

/**
 * LARS: batches grow with the ranks, and every layer has a rate of its own, so that an update changes each by the same share, however long its gradient is.
 *
 *   batch  k·n;   λ = η·‖w‖ / (‖g‖ + β·‖w‖);   v ← m·v + γ(t)·λ·(g + β·w);   w ← w − v
 *   γ(t)   rises to √k times that of one rank over the first steps, then falls with (1 − t/T)²
 */
export const lars = defineSystem({
  id: 'lars',
  title: 'Layer-wise adaptive rates',
  family: 'data-parallel',
  summary: 'Large batches by rates that fit each layer: an update changes all of them by the same share.',
  reference: {
    authors: 'You, Gitman, Ginsburg',
    title: 'Large Batch Training of Convolutional Networks',
    venue: 'arXiv',
    year: 2017,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1708.03888',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0',
  evaluates: 'the replica, which all ranks share',
  bytesPerStep: '2n(p−1)/p, in a p-th of the steps',
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / p, maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'What has no weight decay (biases, scales of norms) keeps the learning rate of the workload: its length says nothing about how far it has to go.',
    'The rate is given by what it does, the share by which an update changes a layer, and grows with the square root of the ranks: one number then fits batches of any size.',
  ],
  tuning:
    'Lower change where the loss jumps, raise it where a run of few steps ends while the loss still falls. An optimizer lars is taken with its own numbers.',
  options: {
    change: option.number({
      default: 0.005,
      min: 0,
      doc: 'γη/√k: share of its length by which an update changes a layer where the rate is highest, for one rank',
    }),
    warmUp: warmUpOption,
    allReduce: allReduceOption,
  },
  recipe: ({ optimizer, globalBatchSize, schedule: given }, { change, warmUp }, workers) => {
    const { learningRate, weightDecay } = optimizer
    const trust = (change * Math.sqrt(workers)) / (learningRate || 1)
    return {
      globalBatchSize: workers * globalBatchSize,
      optimizer: optimizer.kind === 'lars' ? optimizer : optim.lars({ learningRate, weightDecay, trust }),
      schedule(steps, stepsPerEpoch) {
        const rising = risingSteps(warmUp, steps, stepsPerEpoch)
        const asked = given(steps, stepsPerEpoch)
        const falling = asked.kind === 'constant' ? schedule.polynomial({ power: 2 }) : asked
        return rising > 0 ? schedule.warmup(rising, falling) : falling
      },
    }
  },
  build: (context, { allReduce }) => bsp.build(context, { allReduce, aggregate: 'all-reduce', servers: 0 }),
})
