import { type Claim, finalScore, type Trial, type Tried } from '../claim.ts'
import { defineClaim } from '../define-claim.ts'
import { pointsAbove, timesAsFast } from '../shared/claims/networks.ts'
import { decodeJson } from '../shared/json-bytes.ts'
import { braninMinimum, lowestBranin } from './parts/branin.ts'
import { searchHistory } from './parts/define-search.ts'
import { suggestGp } from './parts/suggest-gp.ts'
import { suggestRandom } from './parts/suggest-random.ts'
import { suggestTpe } from './parts/suggest-tpe.ts'

/** A small search, so that the claims are quick to measure. */
const small = { workers: 1, rows: 600 } as const
const folds = 3
const scoresOf = ({ learned }: Tried): number[] => Array.from(learned['scores'].values)

const sameOnAnyWorkers: Claim = {
  text: 'the scores do not depend on the number of workers',
  source: 'derived: the trials are independent',
  isProperty: true,
  async measure({ run }) {
    const [one, four] = [scoresOf(await run(small)), scoresOf(await run({ ...small, workers: 4 }))]
    const same = one.filter((score, at) => score === four[at]).length
    return {
      baseline: 'the same search by one worker',
      measured: `${same} of ${one.length} candidates have the same mean score on 4 workers, to the last bit`,
      expected: 'all of them',
      holds: same === one.length,
    }
  },
}

/** A search with more options than that of the workload, and with a score that has no ties. */
const boosting = {
  model: { kind: 'HistGradientBoostingClassifier', options: { maxIter: 15, maxBins: 32 } },
  scoring: ['negLogLoss'],
  space: {
    learningRate: { low: 0.01, high: 1, log: true },
    maxLeafNodes: { low: 2, high: 32, log: true, integer: true },
    minSamplesLeaf: { low: 1, high: 100, log: true, integer: true },
    l2Regularization: { low: 0.01, high: 100, log: true },
  },
}

const tasks = {
  'an SVM': {
    options: {},
    says: 'the best cross-validated accuracy is # points higher',
    gain: pointsAbove,
    about: { explanation: 'This task is easy: with only two options, all searches come close to the best accuracy, and often tie.' },
  },
  'boosted trees': {
    options: { input: boosting },
    says: 'the best cross-validated log loss is # % lower',
    gain: (own: Tried, other: Tried) => 100 - 100 * (finalScore(own) / finalScore(other)),
    about: {},
  },
}

const random = (candidates: number) => ({
  name: `${candidates} random ones`,
  system: 'automl-random',
  systemOptions: { folds, candidates },
})
const grid = (points: number, size: number) => ({ name: `a grid of ${size}`, system: 'automl-cv', systemOptions: { folds, points } })

/** The claim that a search with the given number of candidates finds a better model than the control. A tie does not count. */
function findsBetter(text: string, task: keyof typeof tasks, candidates: number, control: Trial & { name: string }): Claim {
  const { options, says, gain, about } = tasks[task]
  const { name, ...other } = control
  return defineClaim({
    text: `${text} (here for ${task})`,
    source: 'abstract',
    ...about,
    setup: `${candidates} candidates for ${task} on 600 generated waveforms, one worker`,
    baseline: name,
    control,
    seeds: 10,
    isCounted: true,
    figures: { gain: { says: `${says} than with ${name}`, above: 0 } },
    async observe({ own, run }) {
      const trial = { ...small, fabric: 'virtual', options, systemOptions: { folds, candidates } } as const
      return { gain: gain(await own.run(trial), await run({ ...trial, ...other })) }
    },
  })
}

const beatsRandom = (text: string) => [findsBetter(text, 'an SVM', 20, random(20)), findsBetter(text, 'boosted trees', 40, random(40))]
const atRandom: Parameters<typeof lowestBranin>[0] = (space, _observed, _pending, rng) => suggestRandom(space, rng)
const onBranin = { baseline: 'random search', control: { name: 'random search' }, seeds: 20 }

/** A small search whose times are simulated. */
const simulated = { fabric: 'virtual', workers: 1, rows: 1200 } as const

/** The time at which a search first reached `loss`, or infinity if it never did. */
function secondsTo(loss: number, { metrics }: Tried): number {
  return metrics.find((row) => row.kind === 'evaluation' && row.metric <= loss)?.time ?? Number.POSITIVE_INFINITY
}

export const search: Readonly<Record<string, readonly Claim[]>> = {
  'automl-cv': [sameOnAnyWorkers],
  'automl-random': [
    sameOnAnyWorkers,
    findsBetter('random trials are more efficient than a grid', 'an SVM', 16, grid(4, 16)),
    findsBetter('random trials are more efficient than a grid', 'boosted trees', 81, grid(3, 81)),
  ],
  'automl-sha': [
    defineClaim({
      text: 'it reaches a comparable accuracy an order of magnitude faster than a search that trains every candidate fully',
      source: 'abstract',
      explanation: 'We require the same accuracy. The first round has so few rows that it can drop the best candidate.',
      setup: '27 candidates for an SVM on 594 generated waveforms, one worker',
      baseline: 'random search with 23 candidates on all rows',
      control: random(23),
      seeds: 20,
      isCounted: true,
      figures: {
        saving: { says: '# times fewer training rows than 23 random candidates', above: 1, atLeast: 10 },
        errors: { says: '# more errors in the cross-validation', below: 1 },
      },
      async observe({ own, run }) {
        // The rows are a multiple of 9, because the last round would otherwise lack some, and its scores would not be comparable.
        const rows = 594
        const trial = { fabric: 'virtual', workers: 1, rows } as const
        const halving = await own.run({ ...trial, systemOptions: { folds, candidates: 27, minResources: rows / 9, exhaust: false } })
        const full = await run({ ...trial, system: 'automl-random', systemOptions: { folds, candidates: 23 } })
        const used = ({ learned }: Tried) => searchHistory(learned).reduce((sum, each) => sum + (each.rows ?? rows), 0)
        return { saving: used(full) / used(halving), errors: Math.round(rows * (finalScore(full) - finalScore(halving))) }
      },
    }),
  ],
  'automl-tpe': [
    ...beatsRandom('it finds better models than random search'),
    defineClaim({
      text: 'it finds better values than random search (here for the Branin function)',
      source: 'abstract',
      setup: '60 evaluations of the Branin function',
      ...onBranin,
      figures: { gain: { says: 'the lowest value is # below that of random search', above: 0 } },
      async observe({ seed, isControl }) {
        return { gain: lowestBranin(atRandom, 60, seed) - lowestBranin(isControl ? atRandom : suggestTpe, 60, seed) }
      },
    }),
  ],
  'automl-gp': [
    ...beatsRandom('it improves on earlier automatic searches'),
    defineClaim({
      text: 'it finds the minimum of the Branin function with a few dozen evaluations',
      source: 'section 4.1',
      isUnconfirmed: true,
      setup: '40 evaluations of the Branin function',
      ...onBranin,
      figures: { gap: { says: 'the lowest value is # above the minimum', below: 0.05 } },
      observe: async ({ seed, isControl }) => ({ gap: lowestBranin(isControl ? atRandom : suggestGp, 40, seed) - braninMinimum }),
    }),
  ],
  'automl-autofit': [
    defineClaim({
      text: 'an ensemble that is selected from a library of models outperforms the best single model',
      source: 'abstract',
      setup: '12 trials on 2,000 generated waveforms, 3 threads',
      baseline: 'the best single model; both are selected on three folds, and scored on two others',
      control: { name: 'the best single model' },
      seeds: 5,
      figures: { gain: { says: 'the held-out log loss is # % lower than that of the best single model', above: 0 } },
      async observe({ run, isControl }) {
        const { learned } = await run({ workers: 2, rows: 2000, systemOptions: { trials: 12, heldOutFolds: 2 } })
        const { ensemble, single } = (decodeJson(learned['outcome'].values) as { heldOut: Record<'ensemble' | 'single', number> }).heldOut
        return { gain: 100 - 100 * ((isControl ? single : ensemble) / single) }
      },
    }),
  ],
  'automl-asha': [
    defineClaim({
      text: 'the speed of the search grows linearly with the number of workers',
      source: 'abstract',
      setup: '1,000 configurations of an MLP on generated waveforms, 8 workers',
      baseline: 'the same search by one worker; we require 80 % of a linear speed-up',
      control: { name: 'one worker', workers: 1 },
      seeds: 5,
      figures: { speedUp: { says: '# times as fast as one worker to its best loss', above: 1, atLeast: 6.4 } },
      async observe({ own, run }) {
        const trial = { ...simulated, steps: 3000, systemOptions: { trials: 1000 } }
        const [one, eight] = [await run(trial), await own.run({ ...trial, workers: 8 })]
        return { speedUp: secondsTo(finalScore(one), one) / secondsTo(finalScore(one), eight) }
      },
    }),
    defineClaim({
      text: 'it outperforms other search methods',
      source: 'abstract',
      setup: '81 configurations of an MLP on generated waveforms, one worker',
      baseline: 'random search that trains every trial fully, for at least as long',
      control: { name: 'random search' },
      seeds: 5,
      figures: { gain: { says: 'the validation loss is # % lower than with random search in the same time', above: 0 } },
      async observe({ run, isControl }) {
        const complete = (trials: number) => run({ ...simulated, systemOptions: { rungs: 1, epochs: 27, trials } })
        const halving = await run(simulated)
        const full = await complete(Math.ceil(timesAsFast(await complete(1), halving)))
        return { gain: 100 - 100 * (finalScore(isControl ? full : halving) / finalScore(full)) }
      },
    }),
  ],
}
