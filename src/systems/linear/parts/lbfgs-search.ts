import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { lbfgsAccepted, lbfgsHasMoved, lbfgsUpdate } from '../../../engine/parameters/lbfgs.ts'
import type { RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { layOutObjective, type Objective, weightsOf } from './objective.ts'
import type { Preconditioner } from './precondition.ts'
import type { OptionValues } from '../../define.ts'
import type { searchOptions } from './objective-options.ts'

const rule = { kind: 'lbfgs', learningRate: 1, history: 10, sufficientDecrease: 1e-4, curvature: 0.9, weightDecay: 0 } as const

/** The numbers of scalars and vectors in `search`. The vectors are the weights, the origin, its gradient, the direction and the history. */
const words = 16
const vectors = 4 + 2 * rule.history

/** Indexes of scalars: whether a point was evaluated, the accepted objective, its slope along the next step, and the scale of `tol`. */
const word = { phase: 0, value: 1, slope: 2, scale: words - 1 } as const

/** Below this objective, a logistic model separates the classes almost perfectly. */
const separated = 0.01

/** @param hasProducts - Whether the caller needs a Gram matrix */
export function layOutSearch(shape: RoleShape, allocate: Allocate, hasProducts: boolean) {
  /** The state of L-BFGS: its scalars, the weights `[d + 1, lanes]`, and its other vectors. */
  const search = allocate('float64', words + vectors * weightsOf(shape), 'search')
  return { ...layOutObjective(shape, allocate, hasProducts), search }
}

type SearchSite = Site<ReturnType<typeof layOutSearch>, OptionValues<typeof searchOptions>>

/** Minimises the objective of a linear model by L-BFGS. All workers take the same steps. */
export function openSearch(site: SearchSite, objective: Objective, precondition: Preconditioner) {
  const { memory, options, kernels, resumed } = site
  const length = weightsOf(site)
  const scalars = memory.search.subarray(0, words)
  const [w, ...others] = Array.from({ length: vectors }, (_, i) => memory.search.subarray(words + i * length, words + (i + 1) * length))
  const slots = [scalars, ...others]
  const steepest = (): number => objective.steepness(others[1])
  const value = (): number => (scalars[word.phase] === 0 ? Number.POSITIVE_INFINITY : scalars[word.value])
  const state = (): State => objective.state(lbfgsAccepted(slots))
  const isPenalisedLogistic = objective.l2 > 0 && (objective.loss === 'logistic' || objective.loss === 'softmax')
  // Without a penalty, the objective of separable classes falls towards 0 for ever.
  const least = objective.l2 > 0 ? 0 : options.tol
  // Narrow columns and a small objective have small gradients far from the optimum. The expected gain does not depend on the units.
  const promisesGain = (): boolean => -scalars[word.slope] > options.tol * Math.max(value(), least)
  // Separated rows have lost the curvature that the preconditioner assumes, so the expected gain is far too small.
  // The curvature of the penalty remains, and limits the gain to |g|² / 2λ. This bound is loose, so it gets a wider tolerance.
  const mayHideGain = (): boolean =>
    isPenalisedLogistic && value() < separated && kernels.dot(others[1], others[1]) / (2 * objective.l2) > 10 * options.tol * value()
  if (resumed) memory.search.set(resumed['search:points'].values as F64)
  return {
    /** Sets the first point (default: 0). */
    startAt(point: F64): void {
      w.set(point)
      lbfgsAccepted(slots).set(point)
    },
    /** Evaluates the next point, with one pass over the rows and one all-reduce. @returns whether the line search accepts it */
    *tryPoint(): Task<boolean> {
      const isFirst = scalars[word.phase] === 0
      lbfgsUpdate(kernels, rule, w, objective.gradient, slots, yield* objective.evaluate(w, options.bend), precondition as never)
      if (isFirst) scalars[word.scale] = options.relative ? steepest() : 1
      return lbfgsHasMoved(slots)
    },
    /** The objective at the last accepted point. It is infinite before the first evaluation. */
    value,
    /** Whether the objective is below an earlier value by more than rounding. */
    isBelow: (before: number) => before - value() > 64 * Number.EPSILON * Math.max(isPenalisedLogistic ? 0 : 1, Math.abs(value())),
    /** Whether the gradient at the last accepted point, or the expected gain of the next step, exceeds the tolerance. */
    isSteep: () =>
      // If columns are far from 0, the first gradient is large, also because of the targets, so the tolerance must be stricter.
      steepest() > options.tol * scalars[word.scale] * (objective.design.farColumns ? 1e-8 : 1) || promisesGain() || mayHideGain(),
    /** The learned arrays. */
    state,
    /** The learned arrays, and what a resumed run needs. */
    saved: (): State => ({ ...state(), 'search:points': { shape: [memory.search.length], values: memory.search } }),
  }
}
