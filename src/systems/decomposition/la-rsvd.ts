import { keptShare, stateOfComponents } from './parts/components.ts'
import { layOutSubspace, openSubspace } from './parts/subspace.ts'
import { defineRoleSystem, option } from '../define.ts'
import { componentsSystem } from './parts/decomposition-system.ts'

/**
 * Use this system to find a few principal components of data with thousands of columns.
 *
 *   Q = orth(Ω)                                d × l normal random numbers, the same on all workers; l = k + oversamples
 *   repeat:  Z = Σ_j X_jᵀ(X_j·Q)               each worker for its rows; one all-reduce of d·l numbers
 *            XᵀX ≈ Z(QᵀZ)⁻¹Zᵀ = V·Σ²·Vᵀ        the components, which improve with each step
 *            Q = orth(Z)
 */
export const laRsvd = defineRoleSystem({
  ...componentsSystem,
  id: 'la-rsvd',
  title: 'Randomised singular value decomposition',
  module: import.meta.url,
  summary: 'Multiplies a thin random matrix by the data. A few iterations find the largest components.',
  reference: {
    authors: 'Halko, Martinsson, Tropp',
    title: 'Finding structure with randomness: probabilistic algorithms for constructing approximate matrix decompositions',
    venue: 'SIAM Review',
    year: 2011,
  },
  evaluates: 'the fraction of the variance that the components explain',
  bytesPerStep: 'd·l·8·2(p−1)/p',
  deviations: ['Every worker orthonormalises with two passes of Gram–Schmidt, instead of a distributed QR decomposition.'],
  tuning:
    'Take more steps if the singular values decay slowly and the explained variance still rises. Raising `oversamples` costs less than another step.',
  options: {
    components: option.number({ default: 30, min: 0, doc: 'number of components; below 1: fraction of the variance to explain; 0: all' }),
    oversamples: option.integer({ default: 10, min: 0, doc: 'extra columns of the thin matrix' }),
    center: option.boolean({ default: true, doc: 'subtract the mean of each column' }),
    whiten: option.boolean({ default: false, doc: 'scale every component to variance 1' }),
  },
  layOut: layOutSubspace,
  roles: {
    *site(site) {
      const subspace = yield* openSubspace(site)
      let state = site.resumed ?? {}
      for (let goesOn = site.firstStep < site.maxSteps; goesOn;) {
        const found = yield* subspace.turn()
        state = { ...stateOfComponents(found), 'power:basis': subspace.basis }
        goesOn = yield* site.step(keptShare(found), state)
      }
      return { state }
    },
  },
})
