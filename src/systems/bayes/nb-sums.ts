import { DataError } from '../../base/errors.ts'
import { countScores, largestVariance, meanScore, negativeCount, normalScores, stateOfClassScores } from './parts/class-scores.ts'
import { layOutMoments, momentsOfAll } from '../shared/moments/class-moments.ts'
import type { PlacedRows } from '../../engine/rows/batch-source.ts'
import type { Site } from '../../engine/roles/role.ts'
import { defineInput, defineRoleSystem, option } from '../define.ts'
import { partsOf, visibleRows } from '../../engine/rows/row-window.ts'

/**
 * Use this system for a very fast baseline classifier, or for counts such as word frequencies.
 *
 *   n_c, Σ_c x, Σ_c (x − m_c)²             each worker for its rows, by class
 *   gaussian:     x_j | c ~ N(m_cj, σ²_cj + ε)
 *   multinomial:  θ_cj = (Σ_c x_j + α) / (Σ_c Σ_j x_j + α·d)
 */
export const nbSums = defineRoleSystem({
  id: 'nb-sums',
  title: 'Naive Bayes from sums',
  family: 'bayes',
  module: import.meta.url,
  learns: 'naive-bayes',
  summary: 'Workers sum their rows and squares by class, once. The means, variances and frequencies follow from these sums.',
  reference: {
    authors: 'Maron; Chan, Golub, LeVeque',
    title: 'Automatic indexing: an experimental inquiry; Updating formulae and a pairwise algorithm for computing sample variances',
    venue: 'Journal of the ACM; Stanford University',
    year: 1961,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  reveals: 'sums',
  rung: '1e-9',
  maxStaleness: '0',
  evaluates: 'the mean log-probability of a row in its class',
  bytesPerStep: 'c(d + 2(d+1))·8·2(p−1)/p for c classes, once',
  faultOutcome: 2,
  workloads: ['bayes/mnist', 'bayes/waveform'],
  deviations: [
    'Each worker computes variances about its own means, and these are then merged. More than two workers first agree on the means.',
  ],
  tuning: 'There is little to tune. `smoothing` matters if a class has few rows, or if a column is constant within a class.',
  replicated: true,
  takesWeights: true,
  takesSparse: true,
  takesPasses: 'ordered',
  options: {
    likelihood: option.choice(['gaussian', 'multinomial'], {
      default: 'gaussian',
      doc: 'gaussian for continuous features, multinomial for counts',
    }),
    smoothing: option.number({
      default: 1e-9,
      min: 0,
      doc: 'α for counts; for continuous features, ε as a fraction of the largest variance',
    }),
    fitPrior: option.boolean({ default: true, doc: 'learn the class priors from the rows; false: uniform priors' }),
  },
  input: defineInput<{ readonly prior?: ArrayLike<number> }>(),
  metric: { name: 'log-likelihood', better: 'higher' },
  layOut: (shape, allocate) => layOutMoments(shape, Math.max(1, shape.classes), allocate),
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { data, options, memory } = site
      const { targets, targetWidth } = visibleRows(data)
      if (site.classes === 0 || targetWidth !== 1 || !(targets instanceof Int32Array))
        throw new DataError(
          `nb-sums: the target cannot be learned — expected one class per row, got ${targetWidth === 0 ? 'none' : 'values'}`,
        )
      const isNormal = options.likelihood === 'gaussian'
      if (!isNormal) for (const part of partsOf(data, site.range)) requireCounts(visibleRows(data), part)
      const { weight, ...unweighted } = data
      // The smoothing does not depend on the weights of rows, as in scikit-learn.
      const spread = isNormal && weight ? largestVariance(yield* momentsOfAll({ ...site, data: unweighted }, memory, targets)) : undefined
      const found = yield* momentsOfAll(site, memory, targets)
      const { prior = [] } = site.input
      const { smoothing, fitPrior } = options
      const model = isNormal
        ? normalScores(found, smoothing * (spread ?? largestVariance(found)), prior)
        : countScores(found, smoothing, prior, fitPrior)
      const state = stateOfClassScores(model)
      site.endIf(true)
      yield* site.step(meanScore(model, found), state)
      return { state }
    },
  },
})

/** @throws {DataError} for a value below 0 */
function requireCounts({ features, sparse, width, scale, shift }: PlacedRows, { start, end }: Site['range']): void {
  const [values, from, to] = sparse ? [sparse.values, sparse.starts[start], sparse.starts[end]] : [features, start * width, end * width]
  for (let at = from; at < to; at++) if (values[at] * scale + shift < 0) throw negativeCount(values[at] * scale + shift)
}
