import { ConfigError } from '../../base/errors.ts'
import type { State } from '../../engine/roles/role.ts'
import { gridOf } from './parts/grid.ts'
import { option } from '../define.ts'
import { defineSearch, maxCandidates, searchHistory, type SearchSetup } from './parts/define-search.ts'

/**
 * Use this system to score every combination of a few options by cross-validation.
 *
 *   for each candidate c of the grid, and each fold k, in parallel:
 *       fit c, including its preprocessing, on all folds but k;  s(c, k) ← its score on fold k
 *   return the c with the highest mean of s(c, k)
 */
export const automlCv = defineSearch({
  id: 'automl-cv',
  title: 'Grid search with parallel cross-validation',
  module: import.meta.url,
  summary: 'Scores every candidate of a grid on every fold. Each pair of a candidate and a fold is an independent trial.',
  reference: {
    authors: 'Stone',
    title: 'Cross-Validatory Choice and Assessment of Statistical Predictions',
    venue: 'Journal of the Royal Statistical Society B',
    year: 1974,
    place: 'section 2',
    url: 'https://doi.org/10.1111/j.2517-6161.1974.tb00994.x',
  },
  maxStaleness: 'none, because no decision depends on a score',
  options: { points: option.integer({ default: 5, min: 2, max: 1000, doc: 'number of values that the grid takes from each interval' }) },
  deviations: ['Each fold leaves out many rows. The paper leaves out one row at a time.'],
  tuning:
    'Raise `folds` if the scores of the folds differ more than those of the best candidates. For more than two options, use `automl-random`.',
  strategy({ spaces }, { points }) {
    const grid = gridOf(spaces, points)
    if (grid.size > maxCandidates)
      throw new ConfigError(
        `automl-cv: the grid is too large — expected at most ${maxCandidates} candidates, got ${grid.size} (use a random search)`,
      )
    return ({ length }) => (length < grid.size ? { options: grid.at(length) } : undefined)
  },
})

/** A run that fits the best candidate of any search on the rows `train`, and scores it on `test`. Undefined if no candidate has a score. */
export function trialOfBest(state: State, train: Int32Array, test: Int32Array): { system: string; input: SearchSetup } | undefined {
  const best = searchHistory(state)[state['best'].values[0]]
  if (best === undefined) return undefined
  const space = Object.fromEntries(Object.entries(best.options).map(([name, value]) => [name, [value]]))
  return { system: automlCv.id, input: { space, folds: [[train, test]] } }
}
