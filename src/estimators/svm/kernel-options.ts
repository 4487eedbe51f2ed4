import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { kernelNames } from '../../systems/svm/parts/kernel.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import { warn } from '../../base/warn.ts'
import { anySteps } from '../../engine/records/record.ts'
import type { Plan } from '../estimator.ts'
import { blocksOf } from '../matrix.ts'
import { type ColumnLimits, forDistances, forPenalty } from '../warn-of-units.ts'

/** Options of {@link SVC} and {@link SVR}, with scikit-learn's names and meanings. */
export interface KernelOptions {
  /** Inverse strength of the regularisation: a larger value fits the training rows more closely, with a narrower margin (default: 1). */
  readonly C?: number
  /**
   * The kernel function: `rbf` is exp(−γ‖x − y‖²), `linear` is x·y, `poly` is (γ·x·y + coef0)^degree, and `sigmoid` is tanh(γ·x·y + coef0)
   * (default: `rbf`).
   */
  readonly kernel?: 'rbf' | 'linear' | 'poly' | 'sigmoid'
  /**
   * The kernel coefficient γ: a number, `scale` for 1 / (features × variance of all values), or `auto` for 1 / features (default: `scale`).
   */
  readonly gamma?: 'scale' | 'auto' | number
  /** Degree of the `poly` kernel (default: 3). */
  readonly degree?: number
  /** Constant term of the `poly` and `sigmoid` kernels (default: 0). */
  readonly coef0?: number
  /** Stop when the optimality conditions are violated by less than this (default: 1e-3). */
  readonly tol?: number
  /**
   * Maximum number of iterations. With -1, the solver runs to the optimum, for at most 4 million pair updates or 100 per row. A fit that
   * stops before the optimum emits a warning (default: -1).
   */
  readonly maxIter?: number
}

const stepsOrAny: Kind = { expected: 'a positive integer, or -1', fits: (value) => value === -1 || kinds.count.fits(value) }
const gammaOrRule: Kind = {
  expected: '"scale", "auto" or a number of at least 0',
  fits: (value) => value === 'scale' || value === 'auto' || kinds.notNegative.fits(value),
}

export const kernelDefaults = { C: 1, kernel: 'rbf', gamma: 'scale', degree: 3, coef0: 0, tol: 1e-3, maxIter: -1 } as const
export const knownKernelOptions = {
  C: kinds.positive,
  kernel: oneOf(...kernelNames),
  gamma: gammaOrRule,
  degree: kinds.notNegative,
  coef0: kinds.number,
  tol: kinds.positive,
  maxIter: stepsOrAny,
}

/** The plan for the system `svm-smo`. */
export function kernelPlan({ C, kernel, degree, coef0, tol, maxIter }: Required<KernelOptions>, epsilon = 0): Plan {
  const systemOptions = { C, kernel, degree, coef0, epsilon, tolerance: tol }
  return { system: 'svm-smo', maxSteps: maxIter < 0 ? anySteps : maxIter, systemOptions }
}

/** The units that suit the kernel function. Only `gamma: 'scale'` adapts to them. */
export function kernelLimits({ kernel, gamma, C }: Required<KernelOptions>): ColumnLimits {
  if (kernel === 'linear') return forPenalty(1 / C)
  // `scale` uses the variance of all values together, which one column far from the others inflates.
  if (gamma === 'scale') return { ...forDistances, maxOffset: 100 }
  const radius = gamma === 'auto' ? 1 : 1 / Math.sqrt(gamma)
  return { ...forDistances, minSpan: Math.min(0.1, radius / 20), maxSpan: 100 * radius, ...(kernel !== 'rbf' && { maxOffset: 100 }) }
}

/** Adds the numeric value of γ to the plan. */
export function withGamma(plan: Plan, data: Dataset, gamma: 'scale' | 'auto' | number): Plan {
  const columns = widthOf(data)
  const value = gamma === 'auto' ? 1 / columns : gamma === 'scale' ? 1 / (columns * varianceOf(data) || 1) : gamma
  return { ...plan, systemOptions: { ...plan.systemOptions, gamma: value } }
}

/** Warns, as scikit-learn does, if the solver stopped before the optimum. @returns the same run */
export function warnIfUnfinished(who: string, run: FitRun): FitRun {
  if (run.state['unfinished'] && run.summary.status === 'done')
    warn(
      `${who}: the fit stopped before the optimum — expected columns of similar scale (use StandardScaler or a smaller C; raise maxIter if it is set)`,
    )
  return run
}

/** The variance of all values together. It ignores the weights of the rows, as in scikit-learn. */
function varianceOf(data: Dataset): number {
  const count = data.rows * widthOf(data)
  let [origin, sum, squares] = [Number.NaN, 0, 0]
  for (const { first, values } of blocksOf(data)) {
    // The first value is subtracted from all values, so that timestamps keep their precision.
    if (first === 0) origin = values[0]
    for (let at = 0; at < values.length; at++) {
      const value = values[at] - origin
      sum += value
      squares += value * value
    }
  }
  return Math.max(0, squares / count - (sum / count) ** 2)
}
