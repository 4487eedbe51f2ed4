import { asComponents, componentsFrom, findDirections, keptShare, stateOfComponents } from './parts/components.ts'
import { layOutEigen } from './parts/symmetric-eigen.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { layOutScatter, scatterOfAll } from '../shared/moments/scatter.ts'
import type { State } from '../../engine/roles/role.ts'
import { defineInput, defineRoleSystem, option } from '../define.ts'
import { componentsSystem } from './parts/decomposition-system.ts'

/**
 * Use this system for PCA of rows that arrive in batches, like IncrementalPCA in scikit-learn.
 *
 *   for every batch B of n_B rows, after n earlier rows:
 *     S = V·Σ²·Vᵀ + Σ_B (x − m_B)(x − m_B)ᵀ + n·n_B/(n + n_B)·(m − m_B)(m − m_B)ᵀ      the owner of B broadcasts its sums
 *     V, Σ² ← the largest eigenvectors and eigenvalues of S
 */
export const pcaIncremental = defineRoleSystem({
  ...componentsSystem,
  id: 'pca-incremental',
  title: 'Incremental principal components',
  module: import.meta.url,
  summary: 'Updates the components batch by batch, so it reads each row only once.',
  reference: {
    authors: 'Ross, Lim, Lin, Yang',
    title: 'Incremental learning for robust visual tracking',
    venue: 'International Journal of Computer Vision',
    year: 2008,
  },
  evaluates: 'the fraction of the variance that the components explain, in the batches so far',
  bytesPerStep: 'about (d+1)(d+2)/2·8·(p−1)/p; twice as much for a batch with rows of several workers',
  deviations: [
    'The d × d matrix S is stored, which limits the data to a few thousand columns. The paper decomposes a matrix of the rows of a batch.',
  ],
  tuning: 'Raise `batchRows` to get closer to the exact components. Larger batches also take less time per row.',
  options: {
    components: option.number({
      default: 0,
      min: 0,
      doc: 'number of components; 0: the number of columns or of rows in the first batch, whichever is smaller',
    }),
    batchRows: option.integer({ default: 0, min: 0, doc: 'rows per batch; 0: five times the number of columns' }),
    whiten: option.boolean({ default: false, doc: 'scale every component to variance 1' }),
  },
  input: defineInput<{ readonly before?: State }>(),
  layOut: (shape, allocate) => ({ rows: layOutScatter(shape, allocate), eigen: layOutEigen(shape.width, allocate) }),
  roles: {
    *site(site) {
      const { memory, width: d, rows, range, options } = site
      const { matrix } = memory.eigen
      const { size, batches } = batchesOf(rows, d, options)
      const ownPlace = (row: number): number => Math.min(range.end, Math.max(range.start, row - (site.data.firstRow ?? 0)))
      let state = site.resumed ?? site.input.before ?? {}
      let before = 'totals' in state ? componentsFrom(state) : undefined
      for (let batch = site.firstStep, goesOn = batch < Math.min(site.maxSteps, batches); goesOn;) {
        const [first, last] = [batch * size, batch + 1 === batches ? rows : (batch + 1) * size]
        const own = { start: ownPlace(first), end: ownPlace(last) }
        const owner = site.blocks.findIndex(({ start, end }) => start <= first && last <= end)
        const fromOwner = owner < 0 ? undefined : (statistic: F64) => site.broadcast(statistic, owner)
        const { weight, mean } = yield* scatterOfAll(site, memory.rows, own, matrix, 'all', fromOwner)
        let spread = 0
        for (let j = 0; j < d; j++) spread += matrix[j * d + j]
        const all = { weight: weight + (before?.weight ?? 0), mean }
        if (before) {
          const between = (before.weight * weight) / all.weight
          const apart = before.mean.map((value, j) => value - mean[j])
          spread += before.totalVariance * (before.weight - 1) + between * apart.reduce((sum, value) => sum + value ** 2, 0)
          addTo(matrix, d, apart, between)
          for (const [v, value] of before.singularValues.entries())
            addTo(matrix, d, before.components.subarray(v * d, (v + 1) * d), value ** 2)
          all.mean = mean.map((value, j) => value + (before!.weight / all.weight) * apart[j])
        }
        // As in scikit-learn, the default is the largest rank that the first batch can have.
        const wanted = options.components || (before ? before.scales.length : Math.min(d, last - first))
        const { values, vectors } = findDirections(memory.eigen, d, wanted, spread)
        const squares = values.subarray(0, vectors.length / d)
        before = asComponents({ vectors, squares, spread }, all, { center: true, whiten: options.whiten })
        state = stateOfComponents(before)
        site.countSamples(last)
        site.endIf(++batch >= batches)
        goesOn = yield* site.step(keptShare(before), state)
      }
      return { state }
    },
  },
})

/** The size and the number of the batches. The last batch must have at least as many rows as there are components. */
export function batchesOf(rows: number, d: number, { batchRows = 0, components = 0 }): { readonly size: number; readonly batches: number } {
  const size = batchRows || 5 * d
  return { size, batches: Math.max(1, Math.floor((rows - Math.max(1, components)) / size) + 1) }
}

/** S += factor·xxᵀ, on and below the diagonal. */
function addTo(matrix: Float64Array, d: number, x: Float64Array, factor: number): void {
  for (let i = 0; i < d; i++) for (let j = 0, own = factor * x[i]; j <= i; j++) matrix[i * d + j] += own * x[j]
}
