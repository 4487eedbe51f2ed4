import type { LinearLoss, LossShape } from '../../../base/kernels/linear.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { type Design, type DesignMemory, layOutDesign, openDesign, outputsOf } from './design.ts'
import type { OptionValues } from '../../define.ts'
import type { objectiveOptions } from './objective-options.ts'
import { largest } from '../../shared/vectors.ts'

export interface ObjectiveMemory extends DesignMemory {
  /** The gradient of the weights `[d + 1, lanes]`, followed by the loss. */
  readonly gradient: F64
}

/** The number of weights. */
export const weightsOf = (shape: RoleShape): number => (shape.width + 1) * outputsOf(shape).lanes

/** @param hasProducts - Whether the caller needs a Gram matrix */
export function layOutObjective(shape: RoleShape, allocate: Allocate, hasProducts = true): ObjectiveMemory {
  return { ...layOutDesign(shape, allocate, hasProducts), gradient: allocate('float64', weightsOf(shape) + 1, 'gradient') }
}

/** The second derivative of each loss at a score of 0, or 1 for a piecewise linear loss. */
const firstCurvature = { squared: 1, logistic: 0.25, softmax: 1, squaredHinge: 2, hinge: 1, squaredEpsilon: 2, epsilon: 1 } as const

/** f(w) = Σ s·loss / Σ s + ½λ|w|², over the rows of all workers. */
export interface Objective {
  readonly design: Design
  readonly loss: LinearLoss
  /** The second derivative of a row's loss at w = 0. */
  readonly curvature: number
  /** λ for the weights and for the intercept. `interceptL2` is undefined without an intercept. */
  readonly l2: number
  readonly interceptL2: number | undefined
  /** Returns f(w), and writes its gradient to `gradient`. @param bend - See {@link LossShape} @param bends - See {@link Design.evaluate} */
  evaluate(w: F64, bend: number, bends?: F64): Task<number>
  /** Writes the Hessian-vector product to `into`, for the point at which `bends` were computed. */
  bent(bends: F64, v: F64, into: F64): Task
  readonly gradient: F64
  /** The max norm of a gradient. The contribution of a column far from 0 is removed first, because it would hide the others. */
  steepness(gradient: F64): number
  /** Converts weights to the coefficients and intercepts that are saved. */
  state(w: F64): State
}

export function* openObjective(site: Site<ObjectiveMemory, OptionValues<typeof objectiveOptions>>): Task<Objective> {
  const { width: d, classes, memory, options, kernels } = site
  const { fitIntercept, epsilon } = options
  const { outputs, lanes } = outputsOf(site)
  const length = weightsOf(site)
  const loss = options.loss === 'auto' ? (classes === 0 ? 'squared' : classes > 2 ? 'softmax' : 'logistic') : options.loss
  const design = yield* openDesign(site, fitIntercept && options.interceptL2 === 0, fitIntercept)
  const share = options.meanLoss ? 1 : design.weight
  const l2 = options.l2 / share
  const interceptL2 = fitIntercept ? options.interceptL2 / share : undefined
  const gradient = memory.gradient.subarray(0, length)
  const [slopes, intercepts] = [gradient.subarray(0, d * lanes), gradient.subarray(d * lanes)]
  return {
    design,
    loss,
    curvature: firstCurvature[loss] / (loss === 'softmax' ? classes : 1),
    l2,
    interceptL2,
    gradient,
    *bent(bends, v, into) {
      into.fill(0)
      design.addBent(bends, v, into)
      yield* site.sum(into)
      kernels.scale(1 / design.weight, into)
      kernels.axpy(l2, v.subarray(0, d * lanes), into.subarray(0, d * lanes))
      const constants = into.subarray(d * lanes)
      if (interceptL2 === undefined) constants.fill(0)
      else kernels.axpy(interceptL2, v.subarray(d * lanes), constants)
    },
    *evaluate(w, bend, bends) {
      memory.gradient.fill(0)
      memory.gradient[length] = design.evaluate({ loss, epsilon, bend }, w, gradient, bends)
      yield* site.sum(memory.gradient)
      kernels.scale(1 / design.weight, memory.gradient)
      const [weights, constants] = [w.subarray(0, d * lanes), w.subarray(d * lanes)]
      kernels.axpy(l2, weights, slopes)
      if (interceptL2 === undefined) intercepts.fill(0)
      else kernels.axpy(interceptL2, constants, intercepts)
      const penalty = l2 * kernels.dot(weights, weights) + (interceptL2 ?? 0) * kernels.dot(constants, constants)
      return memory.gradient[length] + 0.5 * penalty
    },
    steepness(slopes) {
      if (!design.farColumns) return largest(slopes)
      const own = slopes.slice()
      design.farColumns.slopes(own, lanes)
      return largest(own)
    },
    state(w) {
      const { coef, intercept } = design.model(w)
      return { coef: { shape: [outputs, d], values: coef }, intercept: { shape: [outputs], values: intercept } }
    },
  }
}
