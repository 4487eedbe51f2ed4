import { asComponents, findDirections, keptShare, stateOfComponents } from '../../learners/decomposition/components.ts'
import { findFromZero } from '../../learners/decomposition/far-mean.ts'
import { layOutEigen } from '../../learners/decomposition/symmetric-eigen.ts'
import { layOutScatter, scatterOfAll } from '../../learners/moments/scatter.ts'
import { defineRoleSystem, option } from '../define.ts'

/**
 * Principal components by the covariance of all ranks.
 *
 *   S = Σ_j S_j + n_j·(m_j − m)(m_j − m)ᵀ      products about the mean; one all-reduce of d(d+1)/2 numbers
 *   S·v = λ·v                                  rank 0: the largest λ
 */
export const pcaDist = defineRoleSystem({
  id: 'pca-dist',
  title: 'Principal components by one all-reduce',
  family: 'decomposition',
  module: import.meta.url,
  learns: 'components',
  summary: 'Ranks add up the products of columns about their mean, once; the eigenvectors of the sum are the components.',
  reference: {
    authors: 'Pearson; Chan, Golub, LeVeque',
    title: 'On lines and planes of closest fit; Updating formulae and a pairwise algorithm for computing sample variances',
    venue: 'Philosophical Magazine; Stanford University',
    year: 1901,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-9',
  maxStaleness: '0',
  evaluates: 'the share of the variance that the components keep',
  bytesPerStep: '(d(d+1)/2 + p(d+1))·8·2(p−1)/p, once',
  faultOutcome: 2,
  workloads: ['pca/mnist', 'pca/waveform'],
  deviations: [
    'A singular value below 1e-8 of the largest is lost in the products: their digits are those of its square.',
    'Where a number of components is asked for of many float32 rows, ONNX Runtime multiplies blocks of them in float32: one below 1e-4 of the largest is lost, and any number of workers learns the same to eight digits of the products.',
  ],
  tuning: 'Nothing to tune: one exchange. With more than a few thousand columns la-rsvd takes less time, memory and bytes.',
  replicated: true,
  takesWeights: true,
  takesSparse: true,
  takesPasses: 'ordered',
  options: {
    components: option.number({ default: 0, min: 0, doc: 'how many; below 1 the share of the variance that they keep, 0 all' }),
    center: option.boolean({ default: true, doc: 'count rows from their mean' }),
    whiten: option.boolean({ default: false, doc: 'give every component variance 1' }),
  },
  metric: { name: 'explained variance', better: 'higher' },
  layOut: (shape, allocate) => ({ rows: layOutScatter(shape, allocate), eigen: layOutEigen(shape.width, allocate) }),
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { memory, width: d, options } = site
      const { matrix } = memory.eigen
      // Who asks for some components asks for the largest.
      const all = yield* scatterOfAll(site, memory.rows, site.range, matrix, options.components >= 1 ? 'few' : 'all')
      const { weight, mean } = all
      let spread = 0
      for (let j = 0; j < d; j++) spread += matrix[j * d + j]
      const solve = () => {
        if (!options.center) {
          const { values: squares, ...found } = findFromZero(memory.eigen, mean, weight, options.components, spread)
          return asComponents({ ...found, squares: squares.subarray(0, found.inner.length), spread }, all, options)
        }
        const { values, vectors } = findDirections(memory.eigen, d, options.components, spread)
        return asComponents({ vectors, squares: values.subarray(0, vectors.length / d), spread }, all, options)
      }
      const found = site.rank === 0 ? solve() : undefined
      const state = found ? stateOfComponents(found) : {}
      yield* site.step(found ? keptShare(found) : 0, state)
      return { state }
    },
  },
})
