import { mostProducts } from '../../learners/linear/design.ts'
import { layOutObjective, type ObjectiveMemory, openObjective, weightsOf } from '../../learners/linear/objective.ts'
import { preconditioner } from '../../learners/linear/precondition.ts'
import type { F64 } from '../../memory/dtype.ts'
import type { Allocate } from '../../train/buffers/buffers.ts'
import { lbfgsAccepted, lbfgsHasMoved, lbfgsUpdate } from '../../train/parameters/lbfgs.ts'
import type { RoleShape, State } from '../../train/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { objectiveOptions } from './objective-options.ts'

const rule = { kind: 'lbfgs', learningRate: 1, history: 10, sufficientDecrease: 1e-4, curvature: 0.9, weightDecay: 0 } as const

interface Memory extends ObjectiveMemory {
  /** Words of the search, weights `[d + 1, lanes]`, and all other vectors that it remembers. */
  readonly search: F64
}

/** Words of the search beside its vectors, and vectors of the search: weights, origin, its gradient, direction, pairs. */
const words = 16
const vectors = 4 + 2 * rule.history

/** Curvature of each loss at a score of 0, where it bends at all. */
const firstCurvature = { squared: 1, logistic: 0.25, softmax: 1, squaredHinge: 2, hinge: 1, squaredEpsilon: 2, epsilon: 1 } as const

/**
 * Linear models of a smooth loss, by L-BFGS on gradients that are summed over the ranks.
 *
 *   f(w) = Σ s_i·loss(w·x_i, y_i) / Σ s_i + ½λ|w|²
 *   P    = curvature of f at 0                       once: products of the columns, summed, and their Cholesky factor
 *   repeat:  g = Σ_j g_j                             every rank its rows; one all-reduce of (d + 1)·K + 1 numbers
 *            w ← w − α·H·g                           H from the last ten steps and P⁻¹; all ranks alike
 */
export const linLbfgs = defineRoleSystem({
  id: 'lin-lbfgs',
  title: 'Linear models by L-BFGS with all-reduced gradients',
  family: 'linear',
  module: import.meta.url,
  learns: 'linear',
  summary: 'Every rank sums the gradient of its rows; all take the same steps of L-BFGS, which begins with the curvature of the whole.',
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
  evaluates: 'the mean loss, with its penalty, of the rows learned from',
  bytesPerStep: '((d+1)·K + 1)·8·2(p−1)/p for each evaluation, mostly one a step; once (d+1)²·8·2(p−1)/p',
  faultOutcome: 2,
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: [
    'The search begins at 0, with the curvature of the loss there, instead of an average of online learners.',
    'Of many rows for each column that curvature is taken from some; of more than 1,024 columns from their squares alone.',
  ],
  tuning:
    'Lower tol when the loss still falls at the end. Steps are few where rows are many for each column: more ranks help while a pass takes longer than a sum.',
  replicated: true,
  takesWeights: true,
  takesPasses: 'sparse',
  takesSparse: true,
  options: {
    ...objectiveOptions,
    bend: option.number({ default: 1e-3, min: 1e-12, doc: 'width over which hinge and epsilon are rounded where they bend' }),
    tol: option.number({ default: 1e-4, min: 0, doc: 'stop when no element of the gradient is larger' }),
    relative: option.boolean({ default: false, doc: 'whether tol is a share of the largest element at the start' }),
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
      /** Evaluates points until the search takes one. @returns the objective there */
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
      // What tol is a share of is kept behind the words of the search.
      if (!site.resumed) search[words - 1] = options.relative ? steepest() : 1
      // Targets that are far from 0, too, make the gradient at the start large.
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
