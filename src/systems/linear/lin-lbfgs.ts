import { mostProducts } from './parts/design.ts'
import { layOutSearch, openSearch } from './parts/lbfgs-search.ts'
import { openObjective } from './parts/objective.ts'
import { preconditioner } from './parts/precondition.ts'
import { defineRoleSystem } from '../define.ts'
import { searchOptions } from './parts/objective-options.ts'
import { linearSystem } from './parts/linear-system.ts'

/**
 * Use this system first for logistic regression and other linear models with a smooth loss.
 *
 *   f(w) = Σ s_i·loss(w·x_i, y_i) / Σ s_i + ½λ|w|²
 *   P    = Hessian of f at 0                         once: all-reduce of XᵀX, and its Cholesky factor
 *   repeat:  g = Σ_j g_j                             each worker for its rows; one all-reduce of (d + 1)·K + 1 numbers
 *            w ← w − α·H·g                           H from the last ten steps and P⁻¹; the same on all workers
 */
export const linLbfgs = defineRoleSystem({
  ...linearSystem,
  id: 'lin-lbfgs',
  title: 'Linear models by L-BFGS with all-reduced gradients',
  module: import.meta.url,
  summary: 'All-reduces the gradients. All workers then take the same L-BFGS step.',
  reference: {
    authors: 'Agarwal, Chapelle, Dudik, Langford',
    title: 'A reliable effective terascale linear learning system',
    venue: 'JMLR 15',
    year: 2014,
    place: 'section 2, without its first phase',
  },
  reveals: 'sums',
  rung: '1e-5',
  evaluates: 'the penalised mean loss of the training rows',
  bytesPerStep: '((d+1)·K + 1)·8·2(p−1)/p per evaluation of the loss, usually one per step; once (d+1)²·8·2(p−1)/p',
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: [
    'The search starts at 0, preconditioned with the Hessian there. The paper starts from an average of online learners, as `lin-terascale` does.',
    'With many rows per column, this Hessian is estimated from a sample. With more than 1024 columns, only its diagonal is used.',
  ],
  tuning:
    'Lower `tol` if the loss still falls at the end. Data with many rows per column needs few steps. More workers help as long as a pass over the rows takes longer than an all-reduce.',
  replicated: true,
  takesPasses: 'sparse',
  options: searchOptions,
  metric: { name: 'loss', better: 'lower' },
  layOut: (shape, allocate) => layOutSearch(shape, allocate, shape.width <= mostProducts),
  roles: {
    *site(site) {
      const objective = yield* openObjective(site)
      const search = openSearch(site, objective, yield* preconditioner(site, objective))
      /** Evaluates points until the line search accepts one. */
      function* move() {
        while (!(yield* search.tryPoint()));
      }
      if (!site.resumed) yield* move()
      for (let goesOn = site.firstStep < site.maxSteps && search.isSteep(); goesOn;) {
        const before = search.value()
        yield* move()
        site.endIf(!search.isBelow(before) || !search.isSteep())
        goesOn = yield* site.step(search.value(), search.saved)
      }
      return { state: search.state() }
    },
  },
})
