import type { F64 } from '../../../base/memory/dtype.ts'
import type { Task } from '../../../engine/roles/role.ts'
import { ComparedRows } from './kernel.ts'
import { KernelRows } from './kernel-rows.ts'
import type { Points } from './points.ts'
import { Smo } from './smo.ts'
import { asRows } from './kernel-machine.ts'

/** Options of {@link solvePoints}. */
export interface PointsOptions {
  /** Bound of a multiplier. */
  readonly C: number
  /** γ of the Gaussian kernel. */
  readonly gamma: number
  /** The allowed violation of the optimality conditions (default: 1e-3, as in LIBSVM). */
  readonly tolerance?: number
}

/** The result of {@link solvePoints}. */
export interface Solution {
  readonly alphas: F64
  /** b of f(x) = Σ α_i y_i K(x_i, x) + b */
  readonly intercept: number
  /** ½αᵀQα − Σα */
  readonly objective: number
  /** The number of pair updates. */
  readonly turns: number
}

/** Trains an RBF SVM on some points. @param points - Their `alphas` are the starting point, and must be feasible */
export function* solvePoints({ y, alphas, x, width }: Points, { C, gamma, tolerance = 1e-3 }: PointsOptions): Task<Solution> {
  const compared = new ComparedRows(asRows(x, width), { kernel: 'rbf', gamma, coef0: 0, degree: 0 })
  const kernel = new KernelRows(compared, Int32Array.from(y.keys()), { largest: C })
  const target = Float64Array.from(y)
  const low = target.map((side) => Math.min(0, side * C))
  const high = target.map((side) => Math.max(0, side * C))
  const smo = new Smo({ target, epsilon: 0, low, high }, tolerance)
  const start = alphas.map((alpha, i) => alpha * y[i])
  yield* smo.start(start, kernel)
  while (yield* smo.improve(kernel));
  kernel.close()
  const { coef, intercept, objective, turns } = smo
  return { alphas: coef.map(Math.abs), intercept, objective, turns }
}
