import type { CellBlock } from './cell-blocks.ts'
import { valueOfField } from './cell-types.ts'
import { type Column, isNumeric } from './columns.ts'

/** The spellings of this many different values are remembered, for all columns together. */
const mostValues = 2 ** 20
/** float64 never needs more digits than this. */
const mostDigits = 17

/** A worker reports the spellings of this many values for each column. */
const sentValues = 2 ** 10

export interface Seen {
  readonly spellings: Map<unknown, string>
  /** The numbers of digits after the point. */
  readonly decimals: Set<number>
  /** Whether a fraction ends with a zero, as in `1.10`. */
  isPadded: boolean
}

/** Finds the columns of text files that look like numbers, but would lose something as numbers. */
export class Notations {
  readonly #columns = new Map<string, Seen>()

  /**
   * Adds one column of a block. Returns true if a value has two spellings or too many digits, or if a final zero is not just padding: prices
   * have `1.10` beside `1.20`, but versions have it beside `1.2`.
   */
  carryMeaning(key: string, { cellsAt, names, point = '.' }: CellBlock, at: number, type: Column['type']): boolean {
    if (!isNumeric(type) && type !== 'boolean') return false
    const seen = this.#seenIn(key)
    for (const text of cellsAt(at).values as string[]) {
      const field = text.trim().replace(point, '.')
      const value = valueOfField(field, type, '.')
      const known = seen.spellings.get(value)
      // Measurements often have `0`, `0.00` and `-0.00` side by side.
      if (value === null || value === 0 || known === field) continue
      if (known !== undefined) return true
      if (seen.spellings.size * names.length < mostValues) seen.spellings.set(value, field)
      const fraction = /\.(\d+)$/.exec(field)?.[1]
      if (fraction === undefined) continue
      if (field.length > mostDigits && field.replaceAll(/^[-0.]+|0+$|\./g, '').length > mostDigits) return true
      seen.decimals.add(fraction.length)
      seen.isPadded ||= fraction.endsWith('0') && !Number.isInteger(value)
    }
    return seen.isPadded && seen.decimals.size > 1
  }

  summaryOf(key: string): Seen {
    const seen = this.#seenIn(key)
    return { ...seen, spellings: new Map([...seen.spellings].slice(0, sentValues)) }
  }

  /** Like {@link carryMeaning}, for the summary of other rows. */
  merge(key: string, { spellings, decimals, isPadded }: Seen): boolean {
    const seen = this.#seenIn(key)
    for (const [value, field] of spellings) {
      if ((seen.spellings.get(value) ?? field) !== field) return true
      if (seen.spellings.size * this.#columns.size < mostValues) seen.spellings.set(value, field)
    }
    for (const count of decimals) seen.decimals.add(count)
    seen.isPadded ||= isPadded
    return seen.isPadded && seen.decimals.size > 1
  }

  #seenIn(key: string): Seen {
    if (!this.#columns.has(key)) this.#columns.set(key, { spellings: new Map(), decimals: new Set(), isPadded: false })
    return this.#columns.get(key)!
  }
}
