/** Decides how to read integers that have too many digits for float32. */
import { daysOfDigits } from '../dates/date-text.ts'
import { hasBlurred, losesRange } from '../needs-float64.ts'
import { fewRows, isCodeName, isIdName } from '../row-id.ts'

const isLong = (text: string): boolean => text.length >= 8 && /^-?\d{8,}(\.0)?$/.test(text)

/**
 * Judges the sampled fields of a column. They are `dates` such as 20240131, `codes` that repeat, or numbers that must stay `exact`.
 * Returns undefined if rounding does no harm, as for populations and prices.
 */
export function longIntegers(fields: readonly string[], name = ''): 'dates' | 'codes' | 'exact' | undefined {
  if (!fields.some(isLong)) return undefined
  const texts = fields.filter((text) => /\d/.test(text))
  const [numbers, { size }] = [texts.map(Number), new Set(texts)]
  if (!numbers.every(Number.isInteger)) return undefined
  const isNamed = isCodeName(name) || isIdName(name)
  const mayBeDates = /(^|[^a-z])(dat(e|um)|day|dt)|(date|day)$/i.test(name) || (!isNamed && size >= fewRows)
  if (mayBeDates && texts.every((text) => !Number.isNaN(daysOfDigits(text)))) return 'dates'
  if (!hasBlurred(numbers)) return undefined
  const hidesDifferences = new Set(numbers).size < size
  if ((isNamed || hidesDifferences) && 2 * size <= texts.length) return 'codes'
  return isNamed || losesRange(numbers) ? 'exact' : undefined
}
