import type { Dataset } from '../data/dataset.ts'
import { ConfigError } from '../base/errors.ts'
import { balancingFactors } from '../systems/shared/balance-classes.ts'
import { shown } from '../base/option-checks.ts'
import type { FitOptions } from './estimator.ts'
import { requireWeights } from './partial-fit.ts'
import { asSampleWeight, lazyWeightsOf, sumWeights } from '../data/rows/lazy-weights.ts'
import { mapped } from '../data/rows/views.ts'
import { classCounts } from '../data/rows/class-counts.ts'

/** Weights of the classes: a weight per class name (1 for others), `balanced` for an equal total weight per class, or `none`. */
export type ClassWeight = 'none' | 'balanced' | Readonly<Record<string, number>>

const invalid = (who: string, given: unknown): ConfigError =>
  new ConfigError(`${who}: invalid classWeight — expected "balanced", "none" or a weight for each class, got ${shown(given)}`)

/** Returns the weight of each class number. @throws {ConfigError} for an unknown class */
export function weightsOfLabels(
  who: string,
  given: Readonly<Record<string, number>>,
  { classes = [] }: Pick<Dataset, 'classes'>,
): readonly number[] {
  if (given && typeof given !== 'object') throw invalid(who, given)
  const unknown = Object.keys(given).find((label) => !classes.includes(label))
  if (unknown === undefined) return classes.map((label) => given[label] ?? 1)
  throw new ConfigError(`${who}: unknown class ${shown(unknown)} in classWeight — expected one of ${classes.slice(0, 10).join(', ')}`)
}

/**
 * Returns fit options in which the weight of each row is multiplied by the weight of its class.
 * @param balances - Whether `balanced` uses the sum of `weights` per class, or the number of `rows` as some scikit-learn estimators do
 * @throws {ConfigError} for an unknown class
 */
export function withClassWeight(
  who: string,
  data: Dataset,
  classWeight: ClassWeight,
  how: FitOptions,
  balances: 'weights' | 'rows' = 'weights',
): FitOptions {
  if (classWeight === 'none') return how
  if (how.sampleWeight) requireWeights(who, how.sampleWeight, data.rows)
  const given = how.sampleWeight
  const table =
    classWeight === 'balanced'
      ? balancingFactors(sumsOfClasses(data, balances === 'weights' ? given : undefined))
      : weightsOfLabels(who, classWeight, data)
  const type = { dtype: 'float64', shape: [data.rows] } as const
  const own = given && (lazyWeightsOf(given) ?? { ...type, values: Float64Array.from(given) })
  return { ...how, sampleWeight: asSampleWeight(mapped(type, { kind: 'lookup', table }, data.target!, own)) }
}

/** The total weight of each class. */
export function sumsOfClasses(data: Dataset, sampleWeight?: ArrayLike<number>): Float64Array {
  return sampleWeight ? sumWeights(sampleWeight, data).parts : Float64Array.from(classCounts(data).sizes)
}
