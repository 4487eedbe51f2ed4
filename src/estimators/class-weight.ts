import type { Dataset } from '../data/dataset.ts'
import { ConfigError } from '../errors.ts'
import { balanceClasses } from '../learners/balance-classes.ts'
import { shown } from '../option-checks.ts'
import type { FitOptions } from './estimator.ts'

/** What rows of each class count: by label (1 where it is missing), `balanced` for classes that weigh the same together, or `none`. */
export type ClassWeight = 'none' | 'balanced' | Readonly<Record<string, number>>

/** By class number. @throws {ConfigError} for labels that are none */
export function weightsOfLabels(
  who: string,
  given: Readonly<Record<string, number>>,
  { classes = [] }: Pick<Dataset, 'classes'>,
): readonly number[] {
  const unknown = Object.keys(given).find((label) => !classes.includes(label))
  if (unknown === undefined) return classes.map((label) => given[label] ?? 1)
  throw new ConfigError(`${who}: classWeight has ${shown(unknown)} — expected classes of the rows: ${classes.slice(0, 10).join(', ')}`)
}

/**
 * How rows are learned that count what they weigh, times what their classes do.
 * @param balances - What `balanced` makes equal for all classes: the sums of their `weights`, or their numbers of `rows`, as some estimators of scikit-learn do
 * @throws {ConfigError} for labels that are none
 */
export function withClassWeight(
  who: string,
  data: Dataset,
  classWeight: ClassWeight,
  how: FitOptions,
  balances: 'weights' | 'rows' = 'weights',
): FitOptions {
  if (classWeight === 'none') return how
  if (typeof classWeight === 'string' && classWeight !== 'balanced')
    throw new ConfigError(`${who}: classWeight is ${shown(classWeight)} — expected "balanced", "none" or a weight for each label`)
  const labels = data.target!.values
  const weightOf = (row: number): number => how.sampleWeight?.[row] ?? 1
  const weights = Float64Array.from({ length: data.rows }, (_, row) => (balances === 'weights' ? weightOf(row) : 1))
  if (classWeight === 'balanced') balanceClasses(weights, labels, data.classes?.length ?? 0)
  else {
    const ofLabels = weightsOfLabels(who, classWeight, data)
    for (let row = 0; row < weights.length; row++) weights[row] *= ofLabels[labels[row]]
  }
  if (balances === 'rows') for (let row = 0; row < weights.length; row++) weights[row] *= weightOf(row)
  return { ...how, sampleWeight: weights }
}
