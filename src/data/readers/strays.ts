import { DataError } from '../../base/errors.ts'
import { listed } from '../../base/text/fault-text.ts'
import type { Assumption } from '../assumption.ts'
import { excerpt } from '../files/file-fault.ts'
import { isMarker, isOtherNotation, manyStrays } from './mixed-column.ts'
import { named, nameOfColumn, type TableColumns } from './table-columns.ts'
import { unreadableField } from './unreadable-field.ts'

/** Models save the texts that count as missing, so even a column that was declared numeric has a limit. */
const mostDeclared = 1000

/** Collects the texts in columns of numbers or dates that count as missing values. */
export class Strays {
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
    const isValue = columns.dates.has(column) ? /\d/.test(text) : isOtherNotation(text)
    const found = this.#found.get(column) ?? { line: place.line, texts: new Set<string>() }
    if (!rule || (rule === 'missing' && isValue) || found.texts.size > mostDeclared) throw fault()
    this.#found.set(column, found)
    found.texts.add(text)
    if ((rule === 'text' && !isMarker(text)) || (found.texts.size >= manyStrays && !isAmount)) this.#mixed.set(column, fault())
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
