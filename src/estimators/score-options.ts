import { ConfigError } from '../base/errors.ts'
import { kinds } from '../base/option-checks.ts'
import type { Weighted } from '../data/metrics/weights.ts'

/**
 * Checks the last argument of `score`. Unknown options give a warning instead of an error, because released programs may pass the options
 * of `fit`.
 * @throws {ConfigError} for weights that are not in an object, as scikit-learn takes them
 */
export function scoreOptions(estimator: object, options: Weighted | undefined): Weighted {
  const who = `${estimator.constructor.name}.score`
  if (kinds.array.fits(options)) throw new ConfigError(`${who}: the options cannot be read — expected { sampleWeight }, got an array`)
  const { sampleWeight, ...others } = options ?? {}
  for (const [name, value] of Object.entries(others))
    if (value !== undefined && name !== 'signal')
      process.emitWarning(`${who}: ${name} has no effect — expected only sampleWeight (leave it out)`, 'TuttiWarning')
  return { sampleWeight }
}
