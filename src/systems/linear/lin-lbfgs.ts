import { mostProducts } from '../../learners/linear/design.ts'
import { layOutObjective, type ObjectiveMemory, openObjective, weightsOf } from '../../learners/linear/objective.ts'
import { preconditioner } from '../../learners/linear/precondition.ts'
import type { F64 } from '../../memory/dtype.ts'
import type { Allocate } from '../../memory/allocate.ts'
import { lbfgsAccepted, lbfgsHasMoved, lbfgsUpdate } from '../../train/parameters/lbfgs.ts'
import type { RoleShape, State } from '../../train/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { objectiveOptions } from './objective-options.ts'

const rule = { kind: 'lbfgs', learningRate: 1, history: 10, sufficientDecrease: 1e-4, curvature: 0.9, weightDecay: 0 } as const

interface Memory extends ObjectiveMemory {
  /** The state of L-BFGS: its scalars, the weights `[d + 1, lanes]`, and its other vectors. */
  readonly search: F64
}

/** The numbers of scalars and vectors in `search`. The vectors are the weights, the origin, its gradient, the direction and the history. */
const words = 16
const vectors = 4 + 2 * rule.history

/** The second derivative of each loss at a score of 0, or 1 for a piecewise linear loss. */
const firstCurvature = { squared: 1, logistic: 0.25, softmax: 1, squaredHinge: 2, hinge: 1, squaredEpsilon: 2, epsilon: 1 } as const

/**
 * Use this system first for logistic regression and other linear models with a smooth loss.
 *
 *   f(w) = Σ s_i·loss(w·x_i, y_i) / Σ s_i + ½λ|w|²
 *   P    = Hessian of f at 0                         once: all-reduce of XᵀX, and its Cholesky factor
 *   repeat:  g = Σ_j g_j                             each worker for its rows; one all-reduce of (d + 1)·K + 1 numbers
 *            w ← w − α·H·g                           H from the last ten steps and P⁻¹; the same on all workers
 */
export const linLbfgs = defineRoleSystem({
  id: 'lin-lbfgs',
  title: 'Linear models by L-BFGS with all-reduced gradients',
  family: 'linear',
  module: import.meta.url,
  learns: 'linear',
  summary: 'All-reduces the gradients. All workers then take the same L-BFGS step.',
  reference: {
    authors: 'Agarwal, Chapelle, Dudik, Langford',
    title: 'A reliable effective terascale linear learning system',
    venue: 'JMLR 15',
    year: 2014,
    place: 'section 2, without its first phase',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the penalised mean loss of the training rows',
  bytesPerStep: '((d+1)·K + 1)·8·2(p−1)/p per evaluation of the loss, usually one per step; once (d+1)²·8·2(p−1)/p',
  faultOutcome: 2,
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: [
    'The search starts at 0, preconditioned with the Hessian there. The paper starts from an average of online learners.',
    'With many rows per column, this Hessian is estimated from a sample. With more than 1024 columns, only its diagonal is used.',
  ],
  tuning:
    'Lower `tol` if the loss still falls at the end. Data with many rows per column needs few steps. More workers help as long as a pass over the rows takes longer than an all-reduce.',
  replicated: true,
  takesWeights: true,
  takesPasses: 'sparse',
  takesSparse: true,
  options: {
    ...objectiveOptions,
    bend: option.number({ default: 1e-3, min: 1e-12, doc: 'width over which the corners of the losses hinge and epsilon are smoothed' }),
    tol: option.number({ default: 1e-4, min: 0, doc: 'stop when no element of the gradient exceeds this' }),
    relative: option.boolean({ default: false, doc: 'measure tol relative to the largest element of the first gradient' }),
  },
  metric: { name: 'loss', better: 'lower' },
  layOut(shape: RoleShape, allocate: Allocate): Memory {
    const search = allocate('float64', words + vectors * weightsOf(shape), 'search')
    return { ...layOutObjective(shape, allocate, shape.width <= mostProducts), search }
  },
  roles: {
    *site(site) {
      const { memory, options, kernels } = site
      const objective = yield* openObjective(site)
      const { gradient, loss } = objective
      const curvature = firstCurvature[loss] / (loss === 'softmax' ? site.classes : 1)
      const precondition = yield* preconditioner(site, objective, curvature, loss === 'squared')
      const length = weightsOf(site)
      const [w, ...slots] = Array.from({ length: vectors }, (_, i) =>
        memory.search.subarray(words + i * length, words + (i + 1) * length),
      ) as [F64, ...F64[]]
      const search = memory.search.subarray(0, words)
      /** Evaluates points until the line search accepts one. @returns the objective at that point */
      function* move() {
        do {
          lbfgsUpdate(kernels, rule, w, gradient, [search, ...slots], yield* objective.evaluate(w, options.bend), precondition as never)
        } while (!lbfgsHasMoved([search]))
        return search[1]
      }
      const state = (): State => objective.state(lbfgsAccepted([search, ...slots]))
      const saved = (): State => ({ ...state(), 'search:points': { shape: [memory.search.length], values: memory.search } })
      const steepest = (): number => objective.steepness(slots[1])

      if (site.resumed) memory.search.set(site.resumed['search:points'].values as F64)
      let value = site.resumed ? search[1] : yield* move()
      // The last scalar of `search` stores the scale of `tol`, so that checkpoints contain it.
      if (!site.resumed) search[words - 1] = options.relative ? steepest() : 1
      // If columns are far from 0, the first gradient is large, also because of the targets, so the tolerance must be stricter.
      const least = options.tol * search[words - 1] * (objective.design.farColumns ? 1e-8 : 1)
      for (let goesOn = site.firstStep < site.maxSteps && steepest() > least; goesOn; ) {
        const before = value
        value = yield* move()
        const isDown = before - value > 64 * Number.EPSILON * Math.max(1, Math.abs(value))
        goesOn = (yield* site.step(value, saved)) && isDown && steepest() > least
      }
      return { state: state() }
    },
  },
})
