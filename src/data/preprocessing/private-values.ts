/** Finds the values that belong to a single row or person. Automatic preprocessing keeps them out of the model. */
import { withTexts } from '../splits/kept-texts.ts'
import { sampleOf } from './column-kinds.ts'
import { remembered } from './remembered.ts'
import type { RowRules } from '../row-rules.ts'
import { type ColumnInfo, ignoresCase, type Table } from './table.ts'
import { countBelow } from '../../base/count-below.ts'

/** Sites have withheld their rare values already, and the rows that stand in for theirs have no true counts. */
export const hidesRowsOf = ({ columns }: Table, { hidesRows }: RowRules): boolean => hidesRows && !ignoresCase(columns)

const person = 'patient|person|customer|client|user|member|employee|student|subject|participant|account|kunde|kunden'
const personName = new RegExp(
  `(^|_)((${person})_?(id|key|no|nr|number|code|name)?|(first|last|full|sur|given|family)_?name|e?_?mail(_address)?|phone(_number)?|ssn|mrn)$|^(id|pid|uid)$`,
)
const mailAddress = /^[^\s@]+@[^\s@]+\.\w+$/

/** With fewer different values, a column such as `customer` rather says `new` or `returning`. */
const fewestPersons = 10

/** Whether a column says whose row it is. A column that the user has declared never does. @param read - Returns some of its values */
export function identifiesPersons({ name, words, date, declared }: ColumnInfo, read: () => Iterable<number>): boolean {
  const spelled = name.replace(/(?<=[a-z])(?=[A-Z])|[\s.-]+/g, '_').toLowerCase()
  const hasAddresses = words !== undefined && words.length > 0 && words.slice(0, 20).every((word) => mailAddress.test(word))
  if (date || (declared && declared !== 'serial') || !(personName.test(spelled) || hasAddresses)) return false
  const values = new Set(Iterator.from(read()).filter((value) => !Number.isNaN(value)))
  return values.size >= fewestPersons && values.values().every(Number.isInteger)
}

/** The positions of the columns that say whose row it is. */
export const personColumns = remembered((table: Table): readonly number[] =>
  table.columns.flatMap((column, at) => (identifiesPersons(column, () => sampleOf(table, at)) ? [at] : [])),
)

/**
 * The fewest rows that a value of a column needs so that it belongs to more than one row and person.
 * @param partsOf - The values in a text, such as its words (default: the whole text)
 */
export function sharedFrom(table: Table, at: number, partsOf?: (text: string) => Iterable<string>): number {
  const persons = personColumns(table)
  if (persons.includes(at)) return table.rows + 1
  if (persons.length === 0) return 2
  const { words, values } = withTexts({ ...table.columns[at], values: sampleOf(table, at) })
  const parts = Array.from(values, (value): unknown[] => {
    if (Number.isNaN(value)) return []
    return partsOf && words ? [...new Set(partsOf(words[value]))] : [value]
  })
  const most = Math.max(...persons.map((column) => mostRowsOfOne(parts, sampleOf(table, column))))
  return Math.max(1, Math.ceil((most * table.rows) / values.length)) + 1
}

/** The most rows of a value that only one person has. */
function mostRowsOfOne(parts: readonly (readonly unknown[])[], persons: Float64Array): number {
  const owners = new Map<unknown, { readonly person: number; rows: number }>()
  for (const [row, own] of parts.entries())
    for (const part of own) {
      const owner = owners.getOrInsertComputed(part, () => ({ person: persons[row], rows: 0 }))
      owner.rows = owner.person === persons[row] ? owner.rows + 1 : Number.NEGATIVE_INFINITY
    }
  return owners.values().reduce((most, { rows }) => Math.max(most, rows), 0)
}

/** Rounds a number to one or two digits of the span of its column, so that it is no row's exact value. */
export function coarse(value: number, span: number, round = Math.round): number {
  const step = 10 ** Math.floor(Math.log10(span / 10))
  return step > 0 && Number.isFinite(step) ? Number((round(value / step) * step).toPrecision(15)) : value
}

/** Rounds the ends of a range outwards. */
export const coarseRange = (low: number, high: number): [low: number, high: number] => [
  coarse(low, high - low, Math.floor),
  coarse(high, high - low, Math.ceil),
]

/** Turns the values of a column into those that may be saved. */
export interface Blurrer {
  /** Whether several rows and persons have this text. */
  shows(word: string): boolean
  /** The number itself if several rows and persons have it. Otherwise it is rounded to about the distance of its neighbours. */
  number(value: number): number
}

/** Two equal rows may be one row that was saved twice. */
export const fewestShown = 3

/** @param table - Rows in memory */
export function blurrerOf(table: Table, at: number): Blurrer {
  const { words } = table.columns[at]
  const sorted = table.read(at, 0, table.rows).filter(Number.isFinite).sort()
  const least = Math.max(fewestShown, sharedFrom(table, at))
  const isShared = (value: number, first = countBelow(sorted, value)): boolean => sorted[first + least - 1] === value
  const shown = new Set(words?.filter((_, code) => isShared(code)))
  const reach = Math.max(least, sorted.length >> 8)
  return {
    shows: (word) => shown.has(word),
    number(value) {
      const place = countBelow(sorted, value)
      if (isShared(value, place)) return value
      const low = Math.min(value, sorted[Math.max(0, place - reach)] ?? value)
      const high = Math.max(value, sorted[Math.min(sorted.length - 1, place + reach)] ?? value)
      return coarse(value, 10 * (high - low || Math.abs(value)))
    },
  }
}

/** Replaces all other words of a column with marks. The shown ones keep their codes, which the members of an ensemble share. */
export function withOnly(words: readonly string[], shown: ReadonlySet<unknown>): readonly string[] {
  if (words.every((word) => shown.has(word))) return words
  return words
    .slice(0, words.findLastIndex((word) => shown.has(word)) + 1)
    .map((word, code) => (shown.has(word) ? word : `(${code} hidden)`))
}
