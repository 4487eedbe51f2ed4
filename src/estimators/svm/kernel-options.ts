import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { kernelNames } from '../../learners/svm/kernel.ts'
import { type Kind, kinds, oneOf } from '../../option-checks.ts'
import { anySteps } from '../../records/record.ts'
import type { Plan } from '../estimator.ts'
import { blocksOf } from '../matrix.ts'

/** Options of {@link SVC} and {@link SVR}, with scikit-learn's names and meanings. */
export interface KernelOptions {
  /** What the rows count against the width of the margin (default 1) */
  readonly C?: number
  /**
   * What two rows have in common: `rbf` exp(−γ\|x−y\|²), `linear` x·y, `poly` (γ·x·y + coef0)^degree, `sigmoid` tanh(γ·x·y + coef0)
   * (default `rbf`)
   */
  readonly kernel?: 'rbf' | 'linear' | 'poly' | 'sigmoid'
  /** γ: a number, `scale` for 1 / (columns × variance of all values), or `auto` for 1 / columns (default `scale`) */
  readonly gamma?: 'scale' | 'auto' | number
  /** Default 3 */
  readonly degree?: number
  /** Default 0 */
  readonly coef0?: number
  /** How far the conditions of the optimum may be missed (default 1e-3) */
  readonly tol?: number
  /** Maximum number of steps; −1 continues to the optimum, for at most 4 million moves of pairs, or 100 for each row (default -1). A fit that stops earlier warns */
  readonly maxIter?: number
}

const stepsOrAny: Kind = { expected: 'a positive integer, or -1', fits: (value) => value === -1 || kinds.count.fits(value) }
const gammaOrRule: Kind = {
  expected: '"scale", "auto" or a number from 0 on',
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

/** What the system is asked for. */
export function kernelPlan({ C, kernel, degree, coef0, tol, maxIter }: Required<KernelOptions>, epsilon = 0): Plan {
  const systemOptions = { C, kernel, degree, coef0, epsilon, tolerance: tol }
  return { system: 'svm-smo', maxSteps: maxIter < 0 ? anySteps : maxIter, systemOptions }
}

/** The plan with the number that γ stands for. */
export function withGamma(plan: Plan, data: Dataset, gamma: 'scale' | 'auto' | number): Plan {
  const columns = widthOf(data)
  const value = gamma === 'auto' ? 1 / columns : gamma === 'scale' ? 1 / (columns * varianceOf(data) || 1) : gamma
  return { ...plan, systemOptions: { ...plan.systemOptions, gamma: value } }
}

/** Warns, as scikit-learn does, if the search has stopped before the optimum. @returns the same run */
export function warnIfUnfinished(who: string, run: FitRun): FitRun {
  if (run.state['unfinished'] && run.summary.status === 'done')
    process.emitWarning(
      `${who}: the fit stopped before the optimum — expected columns of similar scale (use StandardScaler or a smaller C; raise maxIter if it is set)`,
      'TuttiWarning',
    )
  return run
}

/** Of all values together, whatever their rows weigh, as in scikit-learn. */
function varianceOf(data: Dataset): number {
  const count = data.rows * widthOf(data)
  let [origin, sum, squares] = [Number.NaN, 0, 0]
  for (const { first, values } of blocksOf(data)) {
    // Counted from one of them, time stamps keep their digits.
    if (first === 0) origin = values[0]
    for (let at = 0; at < values.length; at++) {
      const value = values[at] - origin
      sum += value
      squares += value * value
    }
  }
  return Math.max(0, squares / count - (sum / count) ** 2)
}
