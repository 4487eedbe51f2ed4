import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption } from './parts/all-reduce-option.ts'
import { bsp } from './bsp.ts'
import { risingSteps, warmUpOption } from './parts/warm-up.ts'
import { synchronous } from './parts/metadata.ts'

/**
 * Use this system for very large batches, where `goyal` diverges or loses accuracy.
 *
 *   k workers:  batch k·n;   λ = η·‖w‖ / (‖g‖ + β·‖w‖);   v ← m·v + γ(t)·λ·(g + β·w);   w ← w − v
 *   γ(t) rises to √k times the rate of one worker in the first steps, then falls with (1 − t/T)²
 */
export const lars = defineSystem({
  ...synchronous,
  id: 'lars',
  title: 'Layer-wise adaptive rates',
  summary: 'Large-batch SGD with a learning rate for each layer, so that all layers change by the same ratio.',
  reference: {
    authors: 'You, Gitman, Ginsburg',
    title: 'Large Batch Training of Convolutional Networks',
    venue: 'arXiv',
    year: 2017,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1708.03888',
  },
  rung: 'metric',
  bytesPerStep: '2n(p−1)/p; an epoch has p times fewer steps',
  // The decoupled weight decay of the usual network would be a far too strong L2 penalty.
  defaultNetwork: 'plain',
  deviations: [
    'Parameters without weight decay (biases, normalisation scales) keep the learning rate of the workload, because their norm does not show how far they must move.',
    'You set the relative change of a layer per update instead of a learning rate. It grows with the square root of the number of workers, so one value fits all batch sizes.',
  ],
  tuning:
    'Lower `change` if the loss jumps. Raise it if a short run ends while the loss still falls. If you pass the optimiser `lars`, its own settings are used.',
  options: {
    change: option.number({
      default: 0.005,
      min: 0,
      doc: 'γη/√k, change of a layer per update, relative to its norm, for one worker at the peak of the schedule',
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
