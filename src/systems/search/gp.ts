import { suggestGp } from './parts/suggest-gp.ts'
import { defineSearch } from './parts/define-search.ts'
import { modelBased, modelBasedOptions } from './parts/model-based.ts'

/**
 * Use this system to tune a few numeric options of a slow model with as few candidates as possible.
 *
 *   whenever a worker is free:
 *       fit a Gaussian process to the losses so far; a running candidate counts with its predicted loss
 *       μ(x), σ(x) ← its mean and standard deviation;  z ← (lowest loss − μ) / σ
 *       cross-validate the x with the highest expected improvement σ·(z·Φ(z) + φ(z))
 */
export const automlGp = defineSearch({
  id: 'automl-gp',
  title: 'Bayesian optimisation with a Gaussian process',
  module: import.meta.url,
  summary: 'Predicts the score of every candidate and its uncertainty, and tries the one with the highest expected improvement.',
  reference: {
    authors: 'Snoek, Larochelle, Adams',
    title: 'Practical Bayesian Optimization of Machine Learning Algorithms',
    venue: 'NIPS',
    year: 2012,
    place: 'sections 2 and 3',
    url: 'https://arxiv.org/abs/1206.2944',
  },
  repeats: 'not with several workers, because trials finish in any order',
  maxStaleness: 'a suggestion lacks the scores of the candidates that are still running',
  options: modelBasedOptions,
  deviations: [
    'It uses the most probable length scales, and the mean loss of running candidates. The paper averages over samples of both.',
    'The process is fitted to at most 100 candidates: the best 50, and a selection of the others.',
  ],
  tuning: 'Raise `startup` to about twice the number of options. If a fit takes less than a suggestion (up to 0.1 s), use `automl-tpe`.',
  strategy: (problem, { candidates, startup }) =>
    modelBased(problem, candidates, (space, observed, pending, rng) => suggestGp(space, observed, pending, rng, startup)),
})
