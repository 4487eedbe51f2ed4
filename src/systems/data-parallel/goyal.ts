import { schedule } from '../../nn/schedule.ts'
import { defineSystem } from '../define.ts'
import { allReduceOption } from './all-reduce-option.ts'
import { bsp } from './bsp.ts'
import { risingSteps, warmUpOption } from './warm-up.ts'

/**
 * Large minibatches: every rank has as many rows in a step as one alone, so k ranks take batches k times as large, and the learning rate grows with them. It gets there
 * step by step, while the network still changes fast.
 *
 *   batch  k·n;   rate  η → k·η over the first epochs, then as the schedule has it
 */
export const goyal = defineSystem({
  id: 'goyal',
  title: 'Large minibatch SGD',
  family: 'data-parallel',
  summary: 'Batch and learning rate grow with the ranks, after a gradual start: an epoch takes a k-th of the steps.',
  reference: {
    authors: 'Goyal et al.',
    title: 'Accurate, Large Minibatch SGD: Training ImageNet in 1 Hour',
    venue: 'arXiv',
    year: 2017,
    place: 'Section 2',
    url: 'https://arxiv.org/abs/1706.02677',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0',
  evaluates: 'the replica, which all ranks share',
  bytesPerStep: '2n(p−1)/p, in a p-th of the steps',
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / p, maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [],
  tuning:
    'Raise warmUp where the loss jumps in the first epochs. Where it still does, the batch is too large for this network: take lars, or fewer ranks.',
  options: {
    warmUp: warmUpOption,
    allReduce: allReduceOption,
  },
  recipe: ({ optimizer, globalBatchSize, schedule: then }, { warmUp }, workers) => ({
    globalBatchSize: workers * globalBatchSize,
    optimizer: { ...optimizer, learningRate: workers * optimizer.learningRate },
    schedule(steps, stepsPerEpoch) {
      const rising = risingSteps(warmUp, steps, stepsPerEpoch)
      const after = then(steps, stepsPerEpoch)
      return rising > 0 && workers > 1 ? schedule.warmup(rising, after, 1 / workers) : after
    },
  }),
  build: (context, { allReduce }) => bsp.build(context, { allReduce, aggregate: 'all-reduce', servers: 0 }),
})
