import type { LinearLoss, LossShape } from '../../kernels/linear.ts'
import type { F64 } from '../../memory/dtype.ts'
import type { Allocate } from '../../train/buffers/buffers.ts'
import type { RoleShape, Site, State, Task } from '../../train/roles/role.ts'
import { type Design, type DesignMemory, layOutDesign, openDesign, outputsOf } from './design.ts'

/** What a linear model learns by, as systems declare it. */
export interface ObjectiveOptions {
  readonly loss: LinearLoss | 'auto'
  readonly l2: number
  readonly fitIntercept: boolean
  readonly interceptL2: number
  readonly epsilon: number
  readonly meanLoss: boolean
}

export interface ObjectiveMemory extends DesignMemory {
  /** Of the weights `[d + 1, lanes]`, then the loss. */
  readonly gradient: F64
}

/** Elements of the weights. */
export const weightsOf = (shape: RoleShape): number => (shape.width + 1) * outputsOf(shape).lanes

/** @param hasProducts - Products of columns will be asked for */
export function layOutObjective(shape: RoleShape, allocate: Allocate, hasProducts = true): ObjectiveMemory {
  return { ...layOutDesign(shape, allocate, hasProducts), gradient: allocate('float64', weightsOf(shape) + 1, 'gradient') }
}

/** f(w) = Σ s·loss / Σ s + ½λ|w|², over the rows of all ranks. */
export interface Objective {
  readonly design: Design
  readonly loss: LinearLoss
  /** λ, and that of the intercept; undefined where there is none. */
  readonly l2: number
  readonly interceptL2: number | undefined
  /** f at `w`; its gradient is in `gradient` then. @param bend - See {@link LossShape} @param bends - See {@link Design.evaluate} */
  evaluate(w: F64, bend: number, bends?: F64): Task<number>
  /** The curvature of f where `bends` were noted, times a direction: in `into`. */
  bent(bends: F64, v: F64, into: F64): Task
  readonly gradient: F64
  /** The largest size of an element of a gradient. A column far from 0 would hide the others, so its part in them is taken off. */
  steepness(gradient: F64): number
  /** Coefficients and intercepts of weights, to be saved. */
  state(w: F64): State
}

export function* openObjective(site: Site<ObjectiveMemory, ObjectiveOptions & Readonly<Record<string, unknown>>>): Task<Objective> {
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

/** The largest size of an element. */
export function largest(values: F64): number {
  let most = 0
  for (let i = 0; i < values.length; i++) most = Math.max(most, Math.abs(values[i]))
  return most
}
