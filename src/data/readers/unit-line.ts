/** Instruments and spreadsheets write the units of their columns in a line below the header. */
import { upTo } from '../../base/up-to.ts'
import type { TextRecord } from './detected.ts'
import { isMarker } from './mixed-column.ts'
import { type DecimalPoint, numberOf } from './number-text.ts'

/** With fewer rows, a column of numbers cannot be told from one of codes. */
const fewestRows = 5

const inBrackets = /^[[(]\D.{0,20}[\])]$/u
const symbol = /^(?:1\/)?[\p{L}\p{Sc}%‰°]{1,4}(?:[\d²³]|[/*·^ -][\p{L}\d²³-]{1,4})*$/u

function isUnit(text: string): boolean {
  if (isMarker(text)) return false
  return inBrackets.test(text) || symbol.test(text) || Intl.supportedValuesOf('unit').includes(text.toLowerCase().replace(/s$/, ''))
}

/** Whether the first record has only units above the columns of numbers, and shares no value with the other rows. */
export function startsWithUnits([first, ...rows]: readonly TextRecord[], point: DecimalPoint): boolean {
  const isNumber = (text: string): boolean => !Number.isNaN(numberOf(text, point))
  if (rows.length < fewestRows || first.fields.some(isNumber)) return false
  const isFilled = (text = ''): boolean => text !== '' && !isMarker(text)
  const columns = upTo(first.fields.length)
    .filter((at) => isFilled(first.fields[at]))
    .map((at) => ({ text: first.fields[at], below: rows.map(({ fields }) => fields[at]).filter(isFilled) }))
  const units = columns.filter(({ below }) => below.length >= fewestRows && below.every(isNumber)).map(({ text }) => text)
  // One word beside other values is rather a typing error in a row.
  const areEnough = units.length > 1 || (units.length === 1 && (columns.length === 1 || inBrackets.test(units[0])))
  return areEnough && units.every(isUnit) && !columns.some(({ text, below }) => below.includes(text))
}
