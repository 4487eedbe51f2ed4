/** Decides how to read a column that has mostly numbers, and some texts. Such a text is called a stray. */
import { excerpt, type FileFault } from '../files/file-fault.ts'
import { fewRows } from '../row-id.ts'
import { truthOf } from '../spellings.ts'
import type { StrayRule } from './detected.ts'
import { type DecimalPoint, isAmount, numberOf } from './number-text.ts'
import type { TableOptions } from './table-options.ts'
import { unitOf } from './units.ts'

/** A column with this many distinct strays is read as categories. */
export const manyStrays = 10

/** Whether people commonly write this text where they have no number. */
export const isMarker = (text: string): boolean =>
  /^([-–—.…*?_:\s]+|n[./]?[ad]\.?|\\N|nan|null|none|unknown|missing|not (available|applicable|known)|no data|tb[ad])$/i.test(text)

/** Whether a text is a value in another notation, such as `1,5` or `12kg`. It would be lost if it counted as missing. */
export const isOtherNotation = (text: string): boolean =>
  /^[-+(]?(\d[\d.,]*(e[-+]?\d+)?|inf|infinity)[-)]?$/i.test(text) ||
  isAmount(text) ||
  truthOf(text) !== undefined ||
  /^.{1,4}$/.test(unitOf(text) ?? '')

/** Whether numbers are postcodes or similar codes. Shorter numbers with leading zeros are often months or times of day. */
export function areCodes(numbers: readonly string[], name = ''): boolean {
  const isNamed = /(^|[^a-z])(zip|plz|code)([^a-z]|$)|(zip|post).?code|postal/i.test(name)
  return (isNamed || numbers.some((text) => /^0\d{4,}$/.test(text))) && numbers.every((text) => /^\d+$/.test(text))
}

/** Whether the strays are levels beside a few integers, such as `3+` beside 0, 1 and 2. A single stray may be a typing error. */
export function areLevels(numbers: readonly string[], strays: readonly string[]): boolean {
  const levels = strays.filter((text) => !isMarker(text) && Number.isNaN(numberOf(text, ',')))
  return levels.length > 1 && new Set(numbers).size <= fewRows && numbers.every((text) => /^\d+$/.test(text))
}

/** Returns `missing` if the strays among this many values count as missing. Otherwise, they are errors. */
export function strayRule(values: number, strays: readonly string[], { detect, missingValues }: TableOptions): StrayRule | undefined {
  if (missingValues || strays.length > values) return undefined
  if (detect === 'full' && values >= fewRows) return 'missing'
  const isMeant = (text: string): boolean => isMarker(text) || strays.indexOf(text) < strays.lastIndexOf(text)
  return strays.some(isMeant) ? 'missing' : undefined
}

/** The error for texts that look like numbers to a person, but do not parse as numbers. Undefined for other texts. */
export function doubt(
  texts: readonly string[],
  point: DecimalPoint,
  column: string,
  otherwise: string,
): Pick<FileFault, 'expected' | 'got' | 'mend'> | undefined {
  const other = point === '.' ? ',' : '.'
  const amounts = texts.filter(isAmount)
  if (amounts.length * 2 > texts.length)
    return { expected: 'plain numbers', got: excerpt(amounts[0]), mend: `numeric: [${column}] reads the numbers in them, ${otherwise}` }
  const others = texts.filter((text) => Number.isNaN(numberOf(text, point)) && !Number.isNaN(numberOf(text, other)))
  if (others.length * 2 > texts.length)
    return {
      expected: `numbers such as 1${point}5`,
      got: excerpt(others[0]),
      mend: `decimal: '${other}' reads them as numbers, ${otherwise}`,
    }
  return undefined
}

/** The currency sign of some texts, if they have exactly one and no percent sign. */
export function currencyOf(texts: readonly string[]): string | undefined {
  const [sign, other] = new Set(texts.flatMap((text) => text.match(/[\p{Sc}%]/gu) ?? []))
  return other === undefined && sign !== '%' ? sign : undefined
}
