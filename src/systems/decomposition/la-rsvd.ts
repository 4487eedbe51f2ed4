import { keptShare, stateOfComponents } from '../../learners/decomposition/components.ts'
import { layOutSubspace, openSubspace } from '../../learners/decomposition/subspace.ts'
import { defineRoleSystem, option } from '../define.ts'

/**
 * Randomised singular value decomposition by powers of a thin matrix.
 *
 *   Q = orth(Ω)                                d × l normal numbers, the same everywhere; l = k + oversamples
 *   repeat:  Z = Σ_j X_jᵀ(X_j·Q)               each rank its rows; one all-reduce of d·l numbers
 *            XᵀX ≈ Z(QᵀZ)⁻¹Zᵀ = V·Σ²·Vᵀ        the components, better in each round
 *            Q = orth(Z)
 */
export const laRsvd = defineRoleSystem({
  id: 'la-rsvd',
  title: 'Randomised singular value decomposition',
  family: 'decomposition',
  module: import.meta.url,
  learns: 'components',
  summary: 'Ranks multiply a thin random matrix with the products of their rows; a few rounds turn it towards the largest components.',
  reference: {
    authors: 'Halko, Martinsson, Tropp',
    title: 'Finding structure with randomness: probabilistic algorithms for constructing approximate matrix decompositions',
    venue: 'SIAM Review',
    year: 2011,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-9',
  maxStaleness: '0',
  evaluates: 'the share of the variance that the components keep',
  bytesPerStep: 'd·l·8·2(p−1)/p',
  faultOutcome: 2,
  workloads: ['pca/mnist', 'pca/waveform'],
  deviations: ['Orthonormal by Gram and Schmidt, twice, at every rank, in place of a distributed QR.'],
  tuning: 'More steps where singular values fall slowly, and the explained variance still rises; more oversamples cost less than a step.',
  replicated: true,
  takesWeights: true,
  takesSparse: true,
  takesPasses: 'ordered',
  options: {
    components: option.number({ default: 30, min: 0, doc: 'how many; below 1 the share of the variance that they keep, 0 all' }),
    oversamples: option.integer({ default: 10, min: 0, doc: 'further columns of the thin matrix' }),
    center: option.boolean({ default: true, doc: 'count rows from their mean' }),
    whiten: option.boolean({ default: false, doc: 'give every component variance 1' }),
  },
  metric: { name: 'explained variance', better: 'higher' },
  layOut: layOutSubspace,
  roles: {
    *site(site) {
      const subspace = yield* openSubspace(site)
      let state = site.resumed ?? {}
      for (let goesOn = site.firstStep < site.maxSteps; goesOn; ) {
        const found = yield* subspace.turn()
        state = { ...stateOfComponents(found), 'power:basis': subspace.basis }
        goesOn = yield* site.step(keptShare(found), state)
      }
      return { state }
    },
  },
})
