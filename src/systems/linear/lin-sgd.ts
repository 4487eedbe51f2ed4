import { layOutSgd, openSgd } from './parts/sgd-epochs.ts'
import { outputLength } from './parts/sgd-models.ts'
import { defineRoleSystem } from '../define.ts'
import { sgdOptions } from './parts/sgd-options.ts'
import { linearSystem } from './parts/linear-system.ts'

/**
 * Use this system for linear models on very many rows, like SGDClassifier and SGDRegressor in scikit-learn.
 *
 *   for each row:   w ← w − η·loss′(w·x_i, y_i)·x_i
 *
 * Every worker has all rows, so the result does not depend on the number of workers. With `passes`, the rows stay on disk, and each epoch
 * reads short blocks in random order.
 */
export const linSgd = defineRoleSystem({
  ...linearSystem,
  id: 'lin-sgd',
  title: 'Linear models by SGD',
  module: import.meta.url,
  summary: 'Linear models by SGD, one-vs-rest. Each worker trains some of the classes.',
  reference: {
    authors: 'Bottou',
    title: 'Large-scale machine learning with stochastic gradient descent',
    venue: 'COMPSTAT',
    year: 2010,
  },
  rung: 'bit',
  evaluates: 'the mean loss of an epoch, measured before each update, plus the penalty at its end',
  bytesPerStep: '(3d + 16)·K·8·2(p−1)/p',
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: ['Regression and two classes need only one model, so one worker trains and the others wait.'],
  tuning: 'Scale the columns first. Lower `eta0` if the loss jumps. Raise `alpha` if the model overfits.',
  replicated: true,
  takesPasses: 'shuffled',
  rows: 'all',
  options: sgdOptions,
  metric: { name: 'loss', better: 'lower' },
  layOut: (shape, allocate) => layOutSgd(shape, allocate, shape.windowRows ?? shape.rows),
  roles: {
    *site(site) {
      const { rank, worldSize, memory } = site
      const sgd = openSgd(site)
      const length = outputLength(site.width)
      const isOwn = (k: number): boolean => k % worldSize === rank
      for (let step = site.firstStep, goesOn = step < site.maxSteps; goesOn; step++) {
        sgd.learn(sgd.left().filter(isOwn), step)
        for (let k = 0; k * length < memory.outputs.length; k++) if (!isOwn(k)) memory.outputs.fill(0, k * length, (k + 1) * length)
        // Each worker has zeros in place of the models of the others, so the sum gathers all models exactly.
        yield* site.sum(memory.outputs)
        site.endIf(sgd.left().length === 0)
        goesOn = yield* site.step(sgd.score(), sgd.saved)
      }
      return { state: sgd.state() }
    },
  },
})
