import { ConfigError } from '../../base/errors.ts'
import { scoreMixture } from '../../base/kernels/mixture.ts'
import { startingCentres } from './parts/starting-centres.ts'
import { layOutSums, type MixtureSums, mixtureSums, type SumsMemory } from './parts/mixture-sums.ts'
import {
  blockRows,
  covarianceLength,
  type CovarianceType,
  covarianceTypes,
  factorMixture,
  isDiagonal,
  type Mixture,
  mixtureFrom,
  stateOfMixture,
} from './parts/mixture.ts'
import { copyFloats } from '../shared/float-rows.ts'
import { u } from '../../base/rng.ts'
import type { Site, State, Task } from '../../engine/roles/role.ts'
import { partsOf, visibleRows } from '../../engine/rows/row-window.ts'
import { defineInput, defineRoleSystem, option } from '../define.ts'
import { clusteringSystem } from './parts/clustering-system.ts'

type Input = Partial<Readonly<Record<'initialCenters' | 'initialWeights' | 'initialCovariances', ArrayLike<number>>>>

export const mixtureInits = ['kmeans', 'k-means++', 'random', 'random_from_data'] as const

/** A responsibility below e⁻³⁶ = 2·10⁻¹⁶ is as small as the rounding of float64, so its row is not added to that component. */
const negligible = 36

/** The most columns for a covariance matrix, whose factorisation takes d³ operations in every step. */
const mostColumns = 2048

/** The most iterations of k-means before the first step. */
const kMeansSteps = 100

/** The random stream of the initial responsibilities. */
const shareStream = 11

/**
 * Use this system for clusters with different sizes and elliptical shapes, or to estimate the density of rows.
 *
 *   expect     r_ic ∝ π_c·N(x_i | μ_c, Σ_c)                          each worker for its rows
 *   merge      (Σ r, Σ r·x, Σ r·xxᵀ) of each component               one all-reduce
 *   maximise   π_c, μ_c and Σ_c from these sums                      on every worker
 */
export const gmmEm = defineRoleSystem({
  ...clusteringSystem,
  id: 'gmm-em',
  title: 'Distributed expectation–maximisation for Gaussian mixtures',
  module: import.meta.url,
  learns: 'mixture',
  summary: 'Workers share their rows among the components. One all-reduce of sufficient statistics gives the next means and covariances.',
  reference: {
    authors: 'Dempster, Laird, Rubin',
    title: 'Maximum likelihood from incomplete data via the EM algorithm',
    venue: 'Journal of the Royal Statistical Society B',
    year: 1977,
  },
  rung: '1e-9',
  evaluates: 'the mean log-likelihood of a row',
  bytesPerStep: '(k(d²+d+1)+1)·8·2(p−1)/p, with d instead of d² for diag and spherical',
  workloads: ['gmm/blobs'],
  deviations: ['A constant is added to the variances, so that a component cannot collapse into one point.'],
  tuning: 'Use `covariance: diag` for many columns or few rows. Raise `regCovar` if a covariance is singular.',
  replicated: true,
  takesWeights: true,
  takesPasses: 'ordered',
  options: {
    k: option.integer({ default: 1, min: 1, doc: 'k, number of components' }),
    covariance: option.choice(covarianceTypes, { default: 'full', doc: 'the form of the covariances' }),
    init: option.choice(mixtureInits, { default: 'kmeans', doc: 'how the first responsibilities are chosen' }),
    regCovar: option.number({ default: 1e-6, min: 0, doc: 'added to each variance' }),
    tol: option.number({ default: 1e-3, min: 0, doc: 'stop when the mean log-likelihood changes by less than this' }),
  },
  input: defineInput<Input>(),
  metric: { name: 'log-likelihood', better: 'higher' },
  layOut({ width, options: { k, covariance } }, allocate) {
    requireNarrow('gmm-em', covariance, width)
    return layOutSums(covariance, k, width, allocate)
  },
  roles: {
    *site(site) {
      const { memory, resumed, width: d } = site
      const { k, covariance: type, regCovar, tol } = site.options
      const own = { type, weights: new Float64Array(k), covariances: new Float64Array(covarianceLength(type, k, d)) }
      if (resumed) memory.means.set(resumed['means'].values)
      const mixture = { ...(resumed ? mixtureFrom(resumed) : own), means: memory.means }
      const sums = mixtureSums(memory, type)
      if (!resumed) yield* initialise(site, mixture, sums)
      /** The mean log-likelihood before the last update, and its change in that step. */
      const bound = Float64Array.from(resumed?.['bound'].values ?? [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY])
      const state = (): State => ({ ...stateOfMixture(mixture), bound: { shape: [2], values: bound } })
      const expect = (count: number): void => scoreMixture(memory, count, isDiagonal(type), negligible)
      factorMixture(mixture, memory)
      for (let goesOn = site.firstStep < site.maxSteps; goesOn;) {
        yield* sumRows(site, sums, expect)
        const logLikelihood = sums.statistic[0] / sums.maximise(mixture, regCovar)
        factorMixture(mixture, memory)
        bound[1] = Math.abs(logLikelihood - bound[0])
        bound[0] = logLikelihood
        site.endIf(!(bound[1] >= tol))
        goesOn = yield* site.step(logLikelihood, state)
      }
      return { state: state() }
    },
  },
})

/** @throws {ConfigError} if there are too many columns for covariance matrices */
export function requireNarrow(who: string, type: CovarianceType, width: number): void {
  if (!isDiagonal(type) && width > mostColumns)
    throw new ConfigError(
      `${who}: too many columns for ${type} covariances — expected at most ${mostColumns}, got ${width} (use diag covariances, or PCA first)`,
    )
}

/** Sums the rows of all workers. @param share - Fills `shares` and `scores` for a block that starts with row `first` of all rows */
function* sumRows(site: Site<SumsMemory>, { statistic, add }: MixtureSums, share: (count: number, first: number) => void): Task {
  statistic.fill(0)
  addOwnRows(site, add, share)
  yield* site.sum(statistic)
}

function addOwnRows(site: Site<SumsMemory>, add: MixtureSums['add'], share: (count: number, first: number) => void): void {
  const { data, width: d } = site
  const { block, shares, scores } = site.memory
  for (const part of partsOf(data, site.range))
    for (let start = part.start; start < part.end; start += blockRows) {
      const count = Math.min(blockRows, part.end - start)
      const { features, scale, shift, weight } = visibleRows(data)
      const stored = features.subarray(start * d, (start + count) * d)
      if (scale === 1 && shift === 0) block.set(stored)
      else copyFloats(stored, scale, shift, block)
      share(count, start + part.offset + (data.firstRow ?? 0))
      for (let row = 0; weight && row < count; row++) {
        const times = weight[start + row]
        scores[row] *= times
        if (times !== 1) for (let at = row; at < shares.length; at += blockRows) shares[at] *= times
      }
      add(count)
    }
}

/** Finds the first mixture, from rows that belong to their nearest centre or to all components at random. */
function* initialise(
  site: Site<SumsMemory, { readonly init: string; readonly regCovar: number }, Input>,
  mixture: Mixture,
  sums: MixtureSums,
): Task {
  const { memory, data, width: d, options } = site
  const { means, shares } = memory
  const k = mixture.weights.length
  const { initialCenters, initialWeights = [], initialCovariances = [] } = site.input
  const init = initialCenters ? 'given' : options.init
  const { origin, centres } = yield* startingCentres(site, k, init === 'random_from_data' ? 'uniform' : 'greedy')
  means.set(centres.map((value, at) => value + origin[at % d] + data.shift))
  memory.factors.fill(1)
  memory.offsets.fill(0)

  const toNearest = (count: number): void => scoreMixture(memory, count, true, 0)
  const atRandom = (count: number, first: number): void => {
    for (let row = 0; row < count; row++) {
      let sum = 0
      for (let c = 0; c < k; c++) sum += shares[c * blockRows + row] = u(site.seed, shareStream, first + row, c)
      for (let c = 0; c < k; c++) shares[c * blockRows + row] /= sum
    }
  }

  if (init === 'kmeans' && k > 1) yield* moveCentres(site, toNearest)
  yield* sumRows(site, sums, init === 'random' ? atRandom : toNearest)
  sums.maximise(mixture, options.regCovar)
  means.set(initialCenters ?? [])
  mixture.weights.set(initialWeights)
  mixture.covariances.set(initialCovariances)
}

/** Runs k-means until the squared movement of the centres is below 10⁻⁴ times the mean variance of the columns, as in scikit-learn. */
function* moveCentres(site: Site<SumsMemory>, toNearest: (count: number) => void): Task {
  const { memory, width: d } = site
  const { means, offsets } = memory
  const sums = mixtureSums(memory, 'spherical')
  const [weights, variances] = [new Float64Array(offsets.length), new Float64Array(offsets.length)]
  const before = new Float64Array(means.length)
  for (let step = 0; step < kMeansSteps; step++) {
    before.set(means)
    yield* sumRows(site, sums, toNearest)
    sums.maximise({ weights, covariances: variances }, 0)
    let variance = weights.reduce((sum, weight, c) => sum + weight * variances[c], 0)
    for (let j = 0; j < d; j++) {
      const mean = weights.reduce((sum, weight, c) => sum + weight * means[c * d + j], 0)
      variance += weights.reduce((sum, weight, c) => sum + weight * (means[c * d + j] - mean) ** 2, 0) / d
    }
    if (means.reduce((sum, mean, at) => sum + (mean - before[at]) ** 2, 0) <= 1e-4 * variance) return
  }
}
