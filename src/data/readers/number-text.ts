import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'

/** The decimal separator. */
export type DecimalPoint = '.' | ','

/** Numbers with thousands separators. The first digit is not 0, because `0,123` never means 123. */
const grouped = {
  '.': /^[+-]?[1-9]\d{0,2}(?:,\d{3})+(?:\.\d*)?$/,
  ',': /^[+-]?[1-9]\d{0,2}(?:\.\d{3})+(?:,\d*)?$/,
} as const
const spaced = /^[+-]?[1-9]\d{0,2}(?:[ '’\u00A0\u202F]\d{3})+(?:[.,]\d*)?$/
/** After one of these currency signs, a comma separates thousands: $1,200. */
const priced = /^[-+(\s]*[$£¥₹]\s*[-+]?[1-9]\d{0,2}(?:,\d{3})+(?:\.\d*)?\s*\)?$/
const amount = /^[-+(]*\s*\p{Sc}?\s*[-+]?[.,]?\d[\d.,'’\s]*[\p{Sc}%]?\s*\)?$/u
/** Longer texts are not tested, because the patterns for amounts are slow on long runs of spaces. */
const mostAmountLength = 200

/** Parses a number, with or without thousands separators. Returns NaN if the text is not a finite number. */
export function numberOf(text: string, point: DecimalPoint = '.'): number {
  const plain = point === '.' ? Number(text) : Number.NaN
  if (Number.isFinite(plain) && (plain !== 0 || text.trim() !== '')) return plain
  let digits = text.trim().replace(/^−/, '-')
  if (!/^[+-]?[\d.,]/.test(digits)) return Number.NaN
  if (grouped[point].test(digits)) digits = digits.replaceAll(point === '.' ? ',' : '.', '')
  else if (spaced.test(digits)) digits = digits.replaceAll(/[^\d.,+-]/g, '')
  if (point === ',') digits = digits.includes('.') ? '' : digits.replace(',', '.')
  const value = digits === '' ? Number.NaN : Number(digits)
  return Number.isFinite(value) ? value : Number.NaN
}

/** Whether a text is a number with a currency or percent sign: `$1,200`, `30%`, `(12 €)`. */
export function isAmount(text: string): boolean {
  return text.length <= mostAmountLength && /[\p{Sc}%]/u.test(text) && amount.test(text.trim())
}

function withoutSigns(text: string): string {
  return text.replaceAll(/[\p{Sc}%()]/gu, '').trim()
}

/** The number in an {@link isAmount amount}: brackets or a final minus make it negative. */
export function amountOf(text: string, point: DecimalPoint): number {
  if (text.endsWith('-') && /^\d/.test(text)) return -numberOf(text.slice(0, -1), point)
  const value = numberOf(withoutSigns(text), point)
  return text.includes('(') ? -value : value
}

const boundSign = /^(?:[<>]=?|[≤≥])\s*(?=[-+]?[.,]?\d)/

/** The number in a text such as `<10`, which laboratories write for a value beyond their range. NaN for other texts. */
export const boundOf = (text: string, point: DecimalPoint = '.'): number =>
  boundSign.test(text) ? numberOf(text.replace(boundSign, ''), point) : Number.NaN

/** If one separator leads by 10,000 numbers, the rest of a wide sample is not read. */
const clearLead = 10_000

/**
 * Detects the decimal separator of the numbers in these texts. If no number decides it, `example` is an ambiguous one, such as `1,234`.
 * @param isCommaUsual - Whether a comma is the more likely separator for this file
 */
export function findPoint(
  texts: Iterable<string>,
  isCommaUsual: boolean,
): { readonly point: DecimalPoint; readonly example: string | undefined } {
  let points = 0
  let commas = 0
  let example: string | undefined
  let pointed: string | undefined
  for (const written of texts) {
    if (Math.abs(points - commas) >= clearLead) break
    if (written.length > mostAmountLength || !/\d/.test(written) || !/[.,]/.test(written)) continue
    if (priced.test(written)) {
      points++
      continue
    }
    const text = isAmount(written) ? withoutSigns(written) : written
    // This is ambiguous: the three digits are either a fraction or a group of thousands.
    if (/^[+-]?[1-9]\d{0,2},\d{3}$/.test(text)) example ??= text
    else if (isCommaUsual && /^[+-]?[1-9]\d{0,2}\.\d{3}$/.test(text)) pointed ??= text
    else if (!Number.isNaN(numberOf(text, '.'))) points++
    else if (!Number.isNaN(numberOf(text, ','))) commas++
  }
  if (points + commas > 0) return { point: commas > points ? ',' : '.', example: undefined }
  if (example === undefined && pointed !== undefined) return { point: '.', example: pointed }
  return { point: isCommaUsual ? ',' : '.', example }
}

/** Whether a text such as `1.250` is one number with a decimal point, and another with a decimal comma. */
export const hasTwoReadings = (text: string): boolean => /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/.test(text)

/** The error for such a text, if other new rows use another decimal separator than the training rows. */
export function notationFault(text: string, trained: DecimalPoint): DataError {
  const expected = `a decimal ${trained === ',' ? 'comma' : 'point'}, as in training`
  const fix = 'write the numbers as in training; for a file, you can also set --decimal'
  return new DataError(faultText(`predict: ${text} has two readings`, expected, 'rows with the other separator', fix))
}
