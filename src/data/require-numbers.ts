/** The rule for the numbers that reach a model in a prediction, which docs/predictions.md states. */
import { DataError } from '../base/errors.ts'
import { shown } from '../base/option-checks.ts'
import { faultText } from '../base/text/fault-text.ts'
import type { Dataset } from './dataset.ts'
import { isKnownFinite } from './require-finite.ts'
import { findNotFinite } from './facts/not-finite.ts'

/** The numbers that a model accepts in addition to the finite ones of float32. */
interface Accepted {
  /** NaN, null and undefined (default: false). */
  readonly missing?: boolean
  /** Finite numbers above 3.4e38 (default: false). */
  readonly large?: boolean
  /** The names of the columns, for the error message. */
  readonly names?: readonly string[] | undefined
}

const largestFloat = (2 - 2 ** -23) * 2 ** 127

/**
 * Checks rows in one flat array, which may still contain anything that a caller gave.
 * @param what - The start of the error message, such as `predict: x cannot be used`
 * @param first - The row and the column of the first value, if the values are a part of a larger input
 * @throws {DataError} with the row and the column of the first invalid value
 */
export function requireNumbers(
  what: string,
  values: ArrayLike<unknown>,
  width: number,
  accepted: Accepted = {},
  first: { readonly row?: number; readonly column?: number } = {},
): void {
  const largest = accepted.large ? Number.MAX_VALUE : largestFloat
  for (let at = 0; at < values.length; at++) {
    const value = values[at] ?? Number.NaN
    if (typeof value === 'number' ? Math.abs(value) <= largest || (accepted.missing && Number.isNaN(value)) : typeof value === 'boolean')
      continue
    throw numberFault(what, { value, row: (first.row ?? 0) + Math.floor(at / width), column: (first.column ?? 0) + (at % width) }, accepted)
  }
}

/** {@link requireNumbers} for the features of a dataset. */
export function requireFeatures(what: string, rows: Dataset, accepted: Accepted): void {
  if (isKnownFinite(rows) && (accepted.large || rows.features.dtype !== 'float64')) return
  const found = findNotFinite(rows.features, accepted.missing === true, !accepted.large)
  if (found) throw numberFault(what, found, accepted)
}

export function numberFault(what: string, found: { value: unknown; row: number; column: number }, { names }: Accepted): DataError {
  const { value, row, column } = found
  const name = names?.[column]
  const got = `${shown(value)} in row ${row}, column ${column}${name === undefined ? '' : ` (${name})`}`
  const expected = Number.isFinite(value) ? 'finite numbers up to 3.4e38 after any scaling' : 'finite numbers'
  const fix = Number.isNaN(value) ? 'fill in the missing value, or train with a SimpleImputer' : 'correct the value'
  return new DataError(faultText(what, expected, got, fix), { row, column, ...(typeof value === 'number' && { value }) })
}
