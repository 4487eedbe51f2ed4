import { DataError } from '../../base/errors.ts'
import { listed } from '../../base/text/fault-text.ts'
import type { Assumption } from '../assumption.ts'
import { dateExample } from '../dates/date-text.ts'
import { excerpt, fileFault } from '../files/file-fault.ts'
import { isMarker, isOtherNotation, manyStrays } from './mixed-column.ts'
import { numberOf } from './number-text.ts'
import { named, nameOfColumn, percentFault, type TableColumns } from './table-columns.ts'
import { unitOf } from './units.ts'

export const oneSeparator = 'all rows and parts need the same decimal separator'

/** Models save the texts that count as missing, so even a column that was declared numeric has a limit. */
const mostDeclared = 1000

/** The first occurrence of a text in a column of numbers or dates. */
export interface Stray {
  readonly column: number
  readonly text: string
  readonly path: string
  readonly line: number
}

/** Collects the texts in columns of numbers or dates that count as missing values. */
export class Strays {
  /** Adding these to another collection merges the two. */
  readonly firsts: Stray[] = []
  /** For each column: its strays, and the line of the first one. */
  readonly #found = new Map<number, { readonly line: number; readonly texts: Set<string> }>()
  /** The columns that turned out to be text, with the error for their first text. */
  readonly #mixed = new Map<number, DataError>()

  get texts(): string[] {
    return [...this.#found.values()].flatMap(({ texts }) => [...texts])
  }

  /** @throws {DataError} if the column does not accept this text */
  add(columns: TableColumns, column: number, text: string, place: { readonly path: string; readonly line: number }): void {
    if (this.#mixed.has(column)) return
    const fault = (): DataError => unreadableField(columns, column, text, place)
    const [rule, isAmount] = [columns.strays.get(column), columns.amounts.has(column)]
    const isValue = columns.dates.has(column) || columns.perhapsDates.has(column) ? /\d/.test(text) : isOtherNotation(text)
    const found = this.#found.get(column) ?? { line: place.line, texts: new Set<string>() }
    if (!rule || (rule === 'missing' && isValue) || found.texts.size > mostDeclared) throw fault()
    this.#found.set(column, found)
    if (!found.texts.has(text)) this.firsts.push({ ...place, column, text })
    found.texts.add(text)
    if ((rule === 'text' && !isMarker(text)) || (found.texts.size >= manyStrays && !isAmount)) this.#mixed.set(column, fault())
  }

  /** @throws {DataError} if one line has different words in most columns of numbers, as the header of another table does */
  requireOneTable({ area, roles }: TableColumns): void {
    const words = this.firsts.filter(({ text }) => !isMarker(text) && !/^\P{L}*\d/u.test(text))
    const numeric = roles.filter((role) => role === 'numeric').length
    for (const strays of Map.groupBy(words, ({ path, line }) => `${line} ${path}`).values()) {
      const texts = [...new Set(strays.map(({ text }) => text))].map(excerpt)
      if (texts.length < 2 || 2 * strays.length <= numeric) continue
      const { path, line } = strays[0]
      const mend = `save each table as a file of its own, or missingValues: [${texts.join(', ')}] reads the line as a row`
      throw fileFault({ area, path, line, what: 'the line looks like another header', expected: 'numbers', got: listed(texts), mend })
    }
  }

  /** @throws {DataError} if some columns must be read again as categories; `details.mixed` lists them */
  notes(columns: TableColumns, textColumns: readonly number[]): Assumption[] {
    const { names, path } = columns
    // Dates stay text if their order is ambiguous.
    for (const [column, { line, texts }] of this.#found)
      if (textColumns.includes(column)) this.#mixed.set(column, unreadableField(columns, column, [...texts][0], { path, line }))
    const [fault] = this.#mixed.values()
    if (fault) throw new DataError(fault.message, { ...fault.details, mixed: [...this.#mixed.keys()] })
    return Array.from(this.#found, ([column, { line, texts }]) => {
      const what = `${nameOfColumn(names, column)} has ${listed([...texts].map(excerpt))}, first in line ${line}`
      return { kind: 'numbers', column, text: `${what}: such fields count as missing; categorical: [${named(names, column)}] keeps them` }
    })
  }
}

/** The error for a text that does not fit the type of its column. */
export function unreadableField(
  columns: TableColumns,
  column: number,
  text: string,
  place: { readonly path: string; readonly line: number },
): DataError {
  const { area, names, dates, percents, point } = columns
  const otherwise = `or read it as text with categorical: [${named(names, column)}]`
  if (percents.has(column)) return fileFault({ area, ...place, ...percentFault(columns, column, text, '30%', otherwise) })
  const order = dates.get(column)
  const [what, expected] = order ? ['cannot be read', dateExample(order)] : ['is not a number', 'a number']
  const other = point === '.' ? ',' : '.'
  const value = order || area !== 'csv' ? Number.NaN : numberOf(text, other)
  const unit = order ? undefined : unitOf(text)
  const mend = Number.isNaN(value)
    ? `${unit ? `write the number without '${unit}'` : 'fix the field'}, or list it in missingValues, ${otherwise}`
    : `decimal: '${other}' reads it as ${value}, ${otherwise}; ${oneSeparator}`
  return fileFault({ area, ...place, column, what: `${nameOfColumn(names, column)} ${what}`, expected, got: excerpt(text), mend })
}
