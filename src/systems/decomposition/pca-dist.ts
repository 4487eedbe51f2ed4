import { asComponents, findDirections, keptShare, stateOfComponents } from './parts/components.ts'
import { findFromZero } from './parts/far-mean.ts'
import { layOutEigen } from './parts/symmetric-eigen.ts'
import { layOutScatter, scatterOfAll } from '../shared/moments/scatter.ts'
import { defineRoleSystem, option } from '../define.ts'
import { componentsSystem } from './parts/decomposition-system.ts'

/**
 * Use this system for exact PCA of data with up to a few thousand columns.
 *
 *   S = Σ_j S_j + n_j·(m_j − m)(m_j − m)ᵀ      scatter matrix; one all-reduce of d(d+1)/2 numbers
 *   S·v = λ·v                                  rank 0 finds the largest λ
 */
export const pcaDist = defineRoleSystem({
  ...componentsSystem,
  id: 'pca-dist',
  title: 'Principal components by all-reduce',
  module: import.meta.url,
  summary: 'The workers sum the covariance matrix once. Its eigenvectors are the components.',
  reference: {
    authors: 'Pearson; Chan, Golub, LeVeque',
    title: 'On lines and planes of closest fit; Updating formulae and a pairwise algorithm for computing sample variances',
    venue: 'Philosophical Magazine; Stanford University',
    year: 1901,
  },
  reveals: 'sums',
  evaluates: 'the fraction of the variance that the components explain',
  bytesPerStep: '(d(d+1)/2 + 2(d+1))·8·2(p−1)/p, once',
  deviations: [
    'More than two workers first agree on the mean, with two small all-reduces.',
    'The covariance matrix contains the squares of the singular values, so values below 1e-8 of the largest are lost to rounding.',
    'If you request a fixed number of components for many float32 rows, ONNX Runtime multiplies blocks of rows in float32. Singular values below 1e-4 of the largest are then lost, and the covariance matrix agrees to eight digits for any number of workers.',
  ],
  tuning: 'There is nothing to tune. With more than a few thousand columns, `la-rsvd` needs less time, memory and communication.',
  options: {
    components: option.number({ default: 0, min: 0, doc: 'number of components; below 1: fraction of the variance to explain; 0: all' }),
    center: option.boolean({ default: true, doc: 'subtract the mean of each column' }),
    whiten: option.boolean({ default: false, doc: 'scale every component to variance 1' }),
  },
  layOut(shape, allocate) {
    const rows = layOutScatter(shape, allocate)
    return { rows, eigen: layOutEigen(shape.width, allocate, rows.gram.subarray(0, shape.width ** 2)) }
  },
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { memory, width: d, options } = site
      const { matrix } = memory.eigen
      // A fixed number of components needs only the largest eigenvalues, so lower precision is enough.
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
      site.endIf(true)
      yield* site.step(found ? keptShare(found) : 0, state)
      return { state }
    },
  },
})
