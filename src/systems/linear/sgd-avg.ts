import { layOutSgd, openSgd } from './parts/sgd-epochs.ts'
import type { State } from '../../engine/roles/role.ts'
import { defineRoleSystem } from '../define.ts'
import { withOwnRows } from './parts/divided-rows.ts'
import { sgdOptions } from './parts/sgd-options.ts'
import { linearSystem } from './parts/linear-system.ts'

/**
 * Use this system for linear models on very many rows if the links are slow, because the workers send their weights only once.
 *
 *   assign the rows to the p workers at random
 *   each worker k:   w_k ← 0
 *                    for each of its rows, in random order:   w_k ← w_k − η·∇(loss + penalty)
 *   w ← Σ_k w_k / p                                           one all-reduce, at the end
 *
 * A step of the run is one epoch. The paper takes one, which is `--steps 1`.
 */
export const sgdAvg = defineRoleSystem({
  ...linearSystem,
  id: 'sgd-avg',
  title: 'Parallel SGD with one average',
  module: import.meta.url,
  summary: 'Each worker runs SGD on its own rows. The weights are averaged once, at the end.',
  reference: {
    authors: 'Zinkevich, Weimer, Smola, Li',
    title: 'Parallelized stochastic gradient descent',
    venue: 'NIPS',
    year: 2010,
    place: 'algorithm 3',
  },
  rung: 'metric',
  evaluates: 'the penalised mean loss of the workers’ own models during an epoch; at the end, that of their average',
  bytesPerStep: '16·2(p−1)/p; once ((d+1)·K + 1)·8·2(p−1)/p',
  workloads: ['linear/twonorm', 'linear/waveform', 'linear/a9a'],
  deviations: [
    'A worker repeats epochs until its loss stops falling, and the workers sum two numbers per epoch for the report. The paper takes one epoch.',
    'The paper has a constant learning rate and an L2 penalty, which are the defaults. The other schedules and penalties of `lin-sgd` also work.',
  ],
  tuning:
    'Scale the columns first. The average removes the noise of SGD but not its bias, so raise `eta0` if more workers make the loss worse. ' +
    'Keep the partition `iid`, because workers with different classes learn different models.',
  partition: { kind: 'iid' },
  options: { ...sgdOptions, learningRate: { ...sgdOptions.learningRate, default: 'constant' } },
  stateFrom: 'any rank',
  metric: { name: 'loss', better: 'lower' },
  layOut: (shape, allocate) => layOutSgd(shape, allocate, shape.ownRows),
  roles: {
    *site(site) {
      const { options, worldSize } = site
      const share = (site.range.end - site.range.start) / site.rows
      const sgd = openSgd(withOwnRows(site))

      const sums = new Float64Array(2)
      for (let epoch = site.firstStep, goesOn = epoch < site.maxSteps; goesOn; epoch++) {
        sgd.learn(sgd.left(), epoch)
        sums[0] = share * sgd.score()
        sums[1] = sgd.left().length
        yield* site.sum(sums)
        site.endIf(sums[1] === 0)
        goesOn = yield* site.step(sums[0], sgd.saved)
      }

      const { coef, intercept, nextStep } = sgd.state()
      for (const { values } of [coef, intercept]) {
        yield* site.sum(values)
        for (let j = 0; j < values.length; j++) values[j] /= worldSize
      }
      // `partialFit` continues from `lastCoef` if the weights are averaged over steps.
      const state: State = { coef, intercept, nextStep, ...(options.average > 0 && { lastCoef: coef, lastIntercept: intercept }) }
      if (site.firstStep < site.maxSteps) site.evaluate(yield* site.sumOf(share * sgd.scoreOf(state)))
      return { state }
    },
  },
})
