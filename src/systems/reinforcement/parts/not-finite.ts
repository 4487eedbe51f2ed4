import { faultText } from '../../../base/text/fault-text.ts'
import { DataError, DivergedError, midRun } from '../../../base/errors.ts'

/** The error for a number from an environment that is NaN or infinite. */
export function notFinite(id: string, what: 'a reward' | 'an observation', value: number | string): DataError {
  return new DataError(
    faultText(`${id}: ${what} cannot be used`, 'a finite number', value, 'find the step with tutti environment check'),
    midRun,
  )
}

/** The error of a learner whose errors are NaN or infinite after `step` updates. */
export function diverged(learner: string, error: number, step: number): DivergedError {
  const fix = 'lower learningRate, or check the rewards and observations'
  return new DivergedError(`${learner}: the error is ${error} after ${step} updates — expected a finite number (${fix})`, { step })
}
