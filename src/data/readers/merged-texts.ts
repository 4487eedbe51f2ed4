import type { CellBlock } from '../../base/kernels/cell-block.ts'
import type { Assumption } from '../assumption.ts'
import { nameOfColumn, type TableColumns } from './table-columns.ts'

/** The text with this number as the source has it, or null for NULL. */
type SourceText = (number: number) => string | null

/** A column is no longer examined once it has this many different texts. */
const mostTexts = 1000
const cacheSize = 1024

interface Examined {
  /** The first source text of each trimmed text. */
  readonly firsts: Map<string, string | null>
  /** A cache of the text numbers that were examined. */
  readonly seen: Int32Array
}

/** Finds values of declared text that differ in the source but are read as one. They must be, because new rows may come from a CSV file. */
export class MergedTexts {
  readonly notes: Assumption[] = []
  /** The texts that were compared. Passing them to `compare` of another instance merges the two. */
  readonly compared: [column: number, text: string | null][] = []
  readonly #names: TableColumns['names']
  readonly #textAt: SourceText
  readonly #open = new Map<number, Examined>()
  readonly #roles: TableColumns['roles']
  /** The features that have both empty texts and NULL. */
  readonly blanks = new Set<number>()

  constructor({ area, names, roles, literals, perhapsDates }: TableColumns, textAt: SourceText) {
    this.#names = names
    this.#roles = roles
    this.#textAt = textAt
    for (const [column, role] of roles.entries()) {
      // JSON declares no columns, but each of its values has a type.
      const isJsonText = area === 'json' && role === 'categorical' && !perhapsDates.has(column)
      const isDeclared = literals.has(column) ? literals.get(column) !== 'key' : isJsonText
      const isText = isDeclared && (role === 'categorical' || role === 'label')
      if (isText) this.#open.set(column, { firsts: new Map(), seen: new Int32Array(cacheSize).fill(-1) })
    }
  }

  /** Whether a cell was a text in the source, and not NULL. */
  isText(number: number): boolean {
    return this.#textAt(number) !== null
  }

  /** Call this when the texts are renumbered. */
  forget(): void {
    for (const { seen } of this.#open.values()) seen.fill(-1)
  }

  /** Examines `count` records. The first begins at cell `at`, and each next one `step` cells later. */
  add({ cells, words, columnStep }: CellBlock, at: number, step: number, count: number): void {
    for (const [column, { seen }] of this.#open) {
      const end = at + column * columnStep + count * step
      for (let cell = end - count * step; ; cell += step) {
        cell = firstUnseen(words, seen, cell, end, step)
        if (cell >= end) break
        if (!Number.isNaN(cells[cell])) continue
        const number = words[2 * cell]
        seen[number & (cacheSize - 1)] = number
        this.compare(column, this.#textAt(number))
        if (!this.#open.has(column)) break
      }
    }
  }

  compare(column: number, own: string | null): void {
    const firsts = this.#open.get(column)?.firsts
    if (!firsts) return
    const trimmed = own?.trim() ?? ''
    if (firsts.get(trimmed) !== own) this.compared.push([column, own])
    if (!firsts.has(trimmed)) firsts.set(trimmed, own)
    const first = firsts.get(trimmed)!
    if (first !== own && (first === null || own === null) && this.#roles[column] === 'categorical') this.blanks.add(column)
    if (trimmed === '' && this.blanks.has(column)) return
    if (first !== own || firsts.size >= mostTexts) this.#open.delete(column)
    if (first === own) return
    const both = `${nameOfColumn(this.#names, column)} has both ${shown(first)} and ${shown(own)}`
    this.notes.push({
      kind: 'encoding',
      column,
      text: `${both}: they are read as one value; to keep them apart, replace one in the source`,
    })
  }
}

/** The fast path: skips the cells whose texts were examined. */
function firstUnseen(words: Uint32Array, seen: Int32Array, start: number, end: number, step: number): number {
  const mask = seen.length - 1
  for (let cell = start; cell < end; cell += step) {
    const number = words[2 * cell] | 0
    if (seen[number & mask] !== number) return cell
  }
  return end
}

const shown = (text: string | null): string =>
  text === null ? 'NULL' : JSON.stringify(text.length > 40 ? `${text.slice(0, 20)}…${text.slice(-20)}` : text)
