import { layOutSgd, openSgd } from './parts/sgd-epochs.ts'
import { outputLength } from './parts/sgd-models.ts'
import type { Task } from '../../engine/roles/role.ts'
import { defineRoleSystem } from '../define.ts'
import { sgdOptions } from './parts/sgd-options.ts'
import { classesOrRows, dividesRows, parallel, warnOfIdleWorkers, withOwnRows } from './parts/divided-rows.ts'
import { linearSystem } from './parts/linear-system.ts'

/**
 * Use this system for linear models on very many rows, like SGDClassifier and SGDRegressor in scikit-learn.
 *
 *   for each row:   w ← w − η·loss′(w·x_i, y_i)·x_i
 *
 * Every worker has all rows, so the result does not depend on the number of workers. With `passes`, the rows stay on disk, and each epoch
 * reads short blocks in random order.
 *
 * With `parallel=rows`, each worker trains all classes on its own rows, and the models are averaged after each epoch (McDonald et al. 2010).
 */
export const linSgd = defineRoleSystem({
  ...linearSystem,
  id: 'lin-sgd',
  title: 'Linear models by SGD',
  module: import.meta.url,
  summary: 'Linear models by SGD, one-vs-rest. Each worker trains some of the classes, or averages with the others after each epoch.',
  reference: {
    authors: 'Bottou',
    title: 'Large-scale machine learning with stochastic gradient descent',
    venue: 'COMPSTAT',
    year: 2010,
  },
  rung: 'bit',
  evaluates: 'the mean loss of an epoch, measured before each update, plus the penalty at its end',
  bytesPerStep: '(3d + 16)·K·8·2(p−1)/p; with `parallel=rows`, (d + 3)·K·8·2(p−1)/p, and about twice that with `average`',
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: [
    'Regression and two classes need only one model, so one worker trains and the others wait, unless `parallel` is `rows`.',
    'With `parallel=rows`, the schedule and `average` count the updates of one worker, and an L1 penalty leaves fewer weights at exactly 0.',
  ],
  tuning:
    'Scale the columns first. Lower `eta0` if the loss jumps. Raise `alpha` if the model overfits. Set `parallel=rows` for more workers than classes, if each then has thousands of rows.',
  replicated: true,
  takesPasses: 'shuffled',
  ...classesOrRows,
  options: { ...sgdOptions, parallel },
  metric: { name: 'loss', better: 'lower' },
  layOut: (shape, allocate) => layOutSgd(shape, allocate, shape.windowRows ?? (dividesRows(shape) ? shape.ownRows : shape.rows)),
  roles: {
    *site(site) {
      const { rank, worldSize, memory } = site
      const byRows = dividesRows(site)
      if (!byRows) warnOfIdleWorkers('lin-sgd', site, 'set the system option parallel=rows')
      const sgd = openSgd(byRows ? withOwnRows(site) : { ...site, range: { start: 0, end: site.rows } })
      const share = (site.range.end - site.range.start) / site.rows
      const length = outputLength(site.width)
      const isOwn = (k: number): boolean => k % worldSize === rank

      function* learnOwnClasses(epoch: number): Task {
        sgd.learn(sgd.left().filter(isOwn), epoch)
        for (let k = 0; k * length < memory.outputs.length; k++) if (!isOwn(k)) memory.outputs.fill(0, k * length, (k + 1) * length)
        // Each worker has zeros in place of the models of the others, so the sum gathers all models exactly.
        yield* site.sum(memory.outputs)
      }

      for (let step = site.firstStep, goesOn = step < site.maxSteps; goesOn; step++) {
        yield* byRows ? sgd.learnTogether(sgd.left(), step, share) : learnOwnClasses(step)
        site.endIf(sgd.left().length === 0)
        goesOn = yield* site.step(sgd.score(), sgd.saved)
      }
      return { state: sgd.state() }
    },
  },
})
