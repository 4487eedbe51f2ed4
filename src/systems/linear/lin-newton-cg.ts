import { losses } from '../../base/kernels/linear.ts'
import { outputsOf } from './parts/design.ts'
import { layOutObjective, type Objective, openObjective, weightsOf } from './parts/objective.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import type { RoleShape, Site, State, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { objectiveOptions, shareOfGradient } from './parts/objective-options.ts'
import { linearSystem } from './parts/linear-system.ts'
import { largest } from '../shared/vectors.ts'

type Memory = ReturnType<typeof layOut>

function layOut(shape: RoleShape, allocate: Allocate) {
  const vector = (label: string): F64 => allocate('float64', weightsOf(shape), label)
  return {
    ...layOutObjective(shape, allocate, false),
    /** The second derivative of the loss for each local row, `[own rows, lanes]`. */
    bends: allocate('float64', shape.ownRows * outputsOf(shape).lanes, 'curvatures of rows'),
    /** This and the following vectors are `[d + 1, lanes]`. */
    point: vector('weights'),
    origin: vector('weights before a step'),
    move: vector('step'),
    rest: vector('rest of the gradient'),
    direction: vector('direction'),
    product: vector('product'),
    scaled: vector('scaled rest'),
  }
}

/** Conjugate gradients stop when the residual is this fraction of the gradient, or after this number of products. */
const [leastRest, mostProducts] = [0.2, 250]

/** The weight of the diagonal in the preconditioner. More slows the first steps, and less lets columns with large norms dominate. */
const shareOfSquares = 0.02

/**
 * Use this system for linear models with a smooth loss and many columns, such as text features.
 *
 * The Hessian H is never formed. Its products skip the rows whose loss has no curvature.
 *
 *   repeat:  g = Σ_j g_j                             each worker for its rows; one all-reduce of (d + 1)·K + 1 numbers
 *            repeat:  H·v = Σ_j X_jᵀ·D_j·X_j·v       one all-reduce of (d + 1)·K numbers
 *            until    |H·δ + g| ≤ |g| / 5            δ by conjugate gradients; the same on all workers
 *            w ← w + δ, halving δ until f falls
 */
export const linNewtonCg = defineRoleSystem({
  ...linearSystem,
  id: 'lin-newton-cg',
  title: 'Linear models by Newton-CG',
  module: import.meta.url,
  summary: 'Newton’s method for many columns, with conjugate gradients and all-reduced Hessian-vector products.',
  reference: {
    authors: 'Zhuang, Chin, Juan, Lin',
    title: 'Distributed Newton methods for regularized logistic regression',
    venue: 'PAKDD',
    year: 2015,
    place: 'section 3',
  },
  reveals: 'sums',
  rung: '1e-5',
  evaluates: 'the penalised mean loss of the training rows',
  bytesPerStep: '((d+1)·K + 1)·8·2(p−1)/p per evaluation of the loss and per product; a step takes 5 to 20 products',
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: [
    'A backtracking line search replaces the trust region.',
    'For softmax, the Hessian ignores the coupling between classes, and is scaled up slightly.',
  ],
  tuning: 'This system is fastest if most rows have zero loss, as with `squaredHinge`. For few columns, `lin-lbfgs` is faster.',
  replicated: true,
  takesPasses: 'sparse',
  options: {
    ...objectiveOptions,
    loss: option.choice(['auto', ...losses.filter((loss) => loss !== 'hinge' && loss !== 'epsilon')], {
      default: 'auto',
      doc: 'auto: squared for values, logistic for two classes, softmax for more; for hinge and epsilon, use lin-lbfgs',
    }),
    tol: shareOfGradient,
  },
  metric: { name: 'loss', better: 'lower' },
  layOut,
  roles: {
    *site(site) {
      const { memory, options, kernels } = site
      const objective = yield* openObjective(site)
      const { gradient, loss } = objective
      const lengths = yield* lengthsOf(site, objective)
      const { point: w, origin, move, bends } = memory
      const { outputs } = outputsOf(site)
      function* evaluate() {
        const value = yield* objective.evaluate(w, 0, bends)
        // The Hessian of each class ignores the other classes, so it is scaled up to avoid overshooting.
        if (loss === 'softmax') kernels.scale(outputs / (outputs - 1), bends)
        return value
      }

      if (site.resumed) w.set(site.resumed['weights:now'].values as F64)
      let value = yield* evaluate()
      const start = site.resumed?.['search:start']?.values[0] ?? largest(gradient)
      const saved = (): State => ({
        ...objective.state(w),
        'weights:now': { shape: [w.length], values: w },
        'search:start': { shape: [1], values: Float64Array.of(start) },
      })
      const isAtRest = (): boolean => largest(gradient) <= options.tol * start

      for (let goesOn = site.firstStep < site.maxSteps && !isAtRest(); goesOn;) {
        const before = value
        yield* findMove(site, objective, lengths)
        const slope = kernels.dot(gradient, move)
        origin.set(w)
        let isDown = false
        for (let share = 1; share > 1e-9 && !isDown; share /= 2) {
          w.set(origin)
          kernels.axpy(share, move, w)
          value = yield* evaluate()
          isDown = value <= before + 0.01 * share * slope
        }
        if (!isDown) {
          w.set(origin)
          value = yield* evaluate()
        }
        site.endIf(!isDown || isAtRest())
        goesOn = yield* site.step(value, saved)
      }
      return { state: objective.state(w) }
    },
  },
})

/** The diagonal preconditioner, `[d + 1, lanes]`: 1 / (penalty + a small part of the first Hessian). The last row is for the intercept. */
function* lengthsOf(site: Site<Memory>, { design, l2, interceptL2 }: Objective): Task<F64> {
  const squares = site.memory.squares.fill(0)
  design.squares(design.weights, squares)
  yield* site.sum(squares)
  const { lanes } = outputsOf(site)
  const lengths = new Float64Array((squares.length + 1) * lanes)
  const share = shareOfSquares / design.weight
  for (let j = 0; j < squares.length; j++) lengths.fill(1 / (l2 + share * squares[j] || 1), j * lanes, (j + 1) * lanes)
  return lengths.fill(1 / ((interceptL2 ?? 0) + shareOfSquares), squares.length * lanes)
}

/** Solves H·δ ≈ −g by conjugate gradients, and stores δ in `memory.move`. */
function* findMove({ memory, kernels }: Site<Memory>, { bent, gradient }: Objective, lengths: F64): Task {
  const { bends, move, rest, direction, product, scaled } = memory
  const rescale = (): number => {
    for (let at = 0; at < rest.length; at++) scaled[at] = rest[at] * lengths[at]
    return kernels.dot(rest, scaled)
  }
  move.fill(0)
  direction.fill(0)
  rest.set(gradient)
  kernels.scale(-1, rest)
  const first = rescale()
  for (let products = 0, left = first, share = 0; products < mostProducts && left > leastRest ** 2 * first; products++) {
    kernels.scale(share, direction)
    kernels.axpy(1, scaled, direction)
    yield* bent(bends, direction, product)
    const length = left / kernels.dot(direction, product)
    kernels.axpy(length, direction, move)
    kernels.axpy(-length, product, rest)
    const before = left
    left = rescale()
    share = left / before
  }
}
