import { ConfigError } from '../../base/errors.ts'
import { type KnownOptions, requireOptions } from '../../base/option-checks.ts'
import { warn } from '../../base/warn.ts'

/** The options that all metrics of predictions accept, so that a caller can pass the same object to each. */
export const commonOptions: KnownOptions = { sampleWeight: true, classes: true }

/**
 * Like `requireOptions`, but an unknown name gives only a warning, so that a caller can pass one object to several metrics.
 * @throws {ConfigError} for an invalid value
 */
export function checkOptions(who: string, given: object, known: KnownOptions = commonOptions): void {
  if (Array.isArray(given) || ArrayBuffer.isView(given))
    throw new ConfigError(`${who}: the options cannot be read — expected { ${Object.keys(known).join(', ')} }, got a list`)
  for (const [name, value] of Object.entries(given)) {
    if (name === 'average' && value === null)
      warn(`${who}: average: null gives the default average (for the score of each class, call precisionRecallFscoreSupport)`)
    // The `score` of an asynchronous estimator passes its signal on with the weights.
    if (value === undefined || value === null || name === 'signal') continue
    try {
      requireOptions(who, { [name]: value }, known)
    } catch (error) {
      if (Object.hasOwn(known, name)) throw error
      warn((error as ConfigError).message)
    }
  }
}
