import { schedule } from '../../nn/schedule.ts'
import { defineSystem } from '../define.ts'
import { allReduceOption } from './parts/all-reduce-option.ts'
import { bsp } from './bsp.ts'
import { risingSteps, warmUpOption } from './parts/warm-up.ts'
import { synchronous } from './parts/metadata.ts'

/**
 * Use this system if you add workers and want to keep the batch size per worker, so that an epoch takes fewer steps.
 *
 *   k workers:   batch k·n;   the learning rate rises from η to k·η in the first epochs, then follows the schedule
 */
export const goyal = defineSystem({
  ...synchronous,
  id: 'goyal',
  title: 'Large minibatch SGD',
  summary: 'Scales the batch size and the learning rate with the number of workers, after a warm-up.',
  reference: {
    authors: 'Goyal et al.',
    title: 'Accurate, Large Minibatch SGD: Training ImageNet in 1 Hour',
    venue: 'arXiv',
    year: 2017,
    place: 'Section 2',
    url: 'https://arxiv.org/abs/1706.02677',
  },
  rung: 'metric',
  bytesPerStep: '2n(p−1)/p; an epoch has p times fewer steps',
  deviations: [],
  tuning:
    'Raise `warmUp` if the loss jumps in the first epochs. If it still jumps, the batch is too large for this network, so use `lars` or fewer workers.',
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
