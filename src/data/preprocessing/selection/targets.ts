/** Reads the target as a score function needs it. */
import { faultText } from '../../../base/text/fault-text.ts'
import { DataError } from '../../../base/errors.ts'
import { shown } from '../../../base/option-checks.ts'
import { type NumberedLabels, numberLabels } from '../../rows/number-labels.ts'
import type { LearnedRows } from '../row-rule.ts'

/** @throws {DataError} unless the target has at least two classes, which are integers or texts */
export function classesOf(who: string, rows: LearnedRows): NumberedLabels {
  const target = rows.target(who)
  const classes = numberLabels(target, (row) => {
    if (typeof target[row] === 'string' || Number.isInteger(target[row])) return
    const [got, fix] = [`${shown(target[row])} in row ${row}`, 'for a regression target, use fRegression or mutualInfoRegression']
    throw new DataError(faultText(`${who}: the target is not a list of classes`, 'integers or texts', got, fix))
  })
  if (classes.sizes.length > 1) return classes
  throw new DataError(`${who}: the target has too few classes — expected at least 2, got 1`)
}

/** The target minus its mean. @throws {DataError} unless it consists of finite numbers */
export function centredTarget(who: string, rows: LearnedRows): Float64Array {
  const target = rows.target(who)
  const values = new Float64Array(target.length)
  let sum = 0
  for (let row = 0; row < values.length; row++) {
    if (!Number.isFinite(target[row])) {
      const [got, fix] = [`${shown(target[row])} in row ${row}`, 'for classes, use fClassif, chi2 or mutualInfoClassif']
      throw new DataError(faultText(`${who}: the target is not a regression target`, 'finite numbers', got, fix))
    }
    // The first value is subtracted first, so that a constant target becomes exactly 0.
    values[row] = (target[row] as number) - (target[0] as number)
    sum += values[row]
  }
  for (let row = 0; row < values.length; row++) values[row] -= sum / values.length
  return values
}
