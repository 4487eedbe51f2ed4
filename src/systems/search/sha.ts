import { ConfigError } from '../../base/errors.ts'
import { drawCandidates } from './parts/draw-candidates.ts'
import { countCandidates, gridOf } from './parts/grid.ts'
import { byLoss, type Candidate } from './parts/space.ts'
import { upTo } from '../../base/up-to.ts'
import { type OptionValues, option } from '../define.ts'
import { defineSearch, maxCandidates } from './parts/define-search.ts'
import type { Problem, Proposal } from './parts/search.ts'

const options = {
  candidates: option.integer({ default: 27, min: 0, max: maxCandidates, doc: 'n, candidates of the first round; 0 for R / r' }),
  eta: option.number({ default: 3, min: 1.1, doc: 'η, one of every η candidates reaches the next round' }),
  minResources: option.integer({ default: 0, min: 0, doc: 'r, rows of the first round; 0 for two per fold and class' }),
  maxResources: option.integer({ default: 0, min: 0, doc: 'R, limit of the rows; 0 for all' }),
  exhaust: option.boolean({ default: true, doc: 'raise r, so that the last round comes close to R' }),
  aggressive: option.boolean({ default: false, doc: 'repeat r until fewer than η candidates reach the last round' }),
}

type Halving = OptionValues<typeof options>

/**
 * Use this system if a fit is slow, and a fit on few rows already shows which candidates are bad.
 *
 *   S ← n random candidates
 *   for k = 0, 1, …:  cross-validate each candidate of S with the resources r·η^k, and wait for all of them
 *                     S ← the best ⌈|S| / η⌉ of S
 *   return the best candidate of the last round
 */
export const automlSha = defineSearch({
  id: 'automl-sha',
  title: 'Successive halving',
  module: import.meta.url,
  summary: 'Scores many candidates on few rows. After each round, the best third continues with three times as many rows.',
  reference: {
    authors: 'Jamieson, Talwalkar',
    title: 'Non-stochastic Best Arm Identification and Hyperparameter Optimization',
    venue: 'AISTATS',
    year: 2016,
    place: 'section 3',
    url: 'https://arxiv.org/abs/1502.07943',
  },
  maxStaleness: '0, because each round waits for all its scores',
  options,
  deviations: [
    'The factor η is an option. In the paper, it is 2.',
    'Each round fits its models from the start. In the paper, the training continues.',
  ],
  tuning:
    'Raise `candidates` until the first round has too few rows to rank them. If workers wait at the end of each round, use `automl-asha`. The early rounds have few rows, so they can drop the best candidate. The claim below fails for this reason: its rounds begin with 66 rows, and it counts only the seeds with which the score is not lower at all.',
  strategy(problem, halving) {
    const { spaces, seed, resource } = problem
    const { minResources, maxResources } = resourceLimits(problem, halving)
    const size = countCandidates(spaces)
    const count = Math.min(size, maxCandidates, halving.candidates || Math.floor(maxResources / minResources))
    const rounds = halvingRounds({ ...halving, candidates: count, minResources, maxResources })
    let survivors: readonly Candidate[] = count === size ? upTo(size).map(gridOf(spaces).at) : drawCandidates(spaces, count, seed)
    let [round, start] = [0, 0]
    return (history): Proposal | 'wait' | undefined => {
      if (history.length === start + survivors.length) {
        if (round === rounds.length - 1) return undefined
        const finished = history.slice(start).flatMap(({ options, loss }) => (loss === undefined ? [] : [{ options, loss }]))
        if (finished.length < survivors.length) return 'wait'
        const best = byLoss(finished).slice(0, rounds[++round].candidates)
        survivors = best.map(({ options }) => options)
        start = history.length
      }
      const { resources } = rounds[round]
      const options = survivors[history.length - start]
      return { round, resources, ...(resource ? { options: { ...options, [resource]: resources } } : { options, rows: resources }) }
    }
  },
})

/** Replaces the limits that are 0 by their defaults. @throws {ConfigError} if they contradict each other or the rows */
function resourceLimits({ rows, classes, folds, resource, spaces }: Problem, given: Halving) {
  const refuse = (text: string): ConfigError => new ConfigError(`successive halving: ${text}`)
  if (resource && given.maxResources === 0) throw refuse(`maxResources is missing — expected the largest value of ${resource}`)
  if (resource && spaces.some((space) => resource in space))
    throw refuse(`${resource} is the resource, so it cannot be searched — expected a space without it`)
  const maxResources = given.maxResources || rows
  const minResources = given.minResources || (resource ? 1 : Math.min(maxResources, 2 * folds * Math.max(1, classes)))
  if (!resource && maxResources > rows) throw refuse(`maxResources is too large — expected at most the ${rows} rows, got ${maxResources}`)
  if (minResources > maxResources) throw refuse(`minResources is too large — expected at most ${maxResources}, got ${minResources}`)
  return { minResources, maxResources }
}

/** The number of candidates in each round, and the resources that each of them gets. They are the same as in scikit-learn. */
function halvingRounds({ candidates, eta, minResources, maxResources, exhaust, aggressive }: Halving) {
  const roundsFor = (ratio: number): number => 1 + Math.floor(Math.log(ratio) / Math.log(eta) + 1e-9)
  const needed = roundsFor(candidates)
  const first = exhaust ? Math.max(minResources, Math.floor(maxResources / eta ** (needed - 1))) : minResources
  const possible = roundsFor(Math.floor(maxResources / first))
  const repeats = aggressive ? needed - possible : 0
  let left = candidates
  return upTo(aggressive ? needed : Math.min(needed, possible)).map((round) => {
    if (round > 0) left = Math.ceil(left / eta)
    return { candidates: left, resources: Math.min(maxResources, Math.floor(first * eta ** Math.max(0, round - repeats))) }
  })
}
