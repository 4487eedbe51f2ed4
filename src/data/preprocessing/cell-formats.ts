/** New rows write dates and numbers as the training rows did. Their texts decide only what those did not show. */
import { type DateOrder, daysOf, orderIn } from '../dates/date-text.ts'
import { amountOf, type DecimalPoint, hasTwoReadings, notationFault } from '../readers/number-text.ts'
import type { ColumnInfo } from './table.ts'
import type { KeyOrder, ReadingNotes } from './checked-rows.ts'
import { isLocal, plainOrder, type PlainOrder, withRules } from '../dates/date-order.ts'

/** The formats that the user has set. */
export interface GivenFormats {
  readonly dates?: PlainOrder | undefined
  readonly decimal?: DecimalPoint | undefined
  /** Texts that mark a missing value, in addition to those of training. */
  readonly missingValues?: readonly string[] | undefined
}

export const isDated = (column: ColumnInfo | undefined): boolean => column?.date !== undefined && column.date !== 'time'

/** The order of day and month in some texts, or undefined if they do not decide it. @param usual - The order in training */
export function orderOfNew(words: readonly string[], usual: DateOrder): DateOrder | undefined {
  // Otherwise, one impossible date would change the answers of all other rows.
  if (plainOrder(usual) === 'day' || plainOrder(usual) === 'month') return usual
  const texts = words.filter((word) => /\d/.test(word))
  const order = orderIn(texts)
  return order && (texts.some((text) => Number.isNaN(daysOf(text, usual))) ? withRules(usual, { order }) : usual)
}

/** Says so if a model has learned from local times, and a new cell does not tell its own. */
export function noteUtc({ name, date }: ColumnInfo, cell: unknown, notes: ReadingNotes): void {
  if (isLocal(date) && (cell instanceof Date || /(\dZ|UTC)$/.test(String(cell))))
    notes.say(`column ${name} had local times in training, so its times in UTC count as local (write their offsets, as in 08:15+01:00)`)
}

/** The formats of one call, request or file. For each column, the first rows that decide its format count for all rows. */
export class CellFormats implements KeyOrder {
  keys?: readonly string[]
  readonly given: GivenFormats
  readonly decided: (ColumnInfo | undefined)[]

  constructor(given: GivenFormats = {}, decided: CellFormats['decided'] = []) {
    this.decided = [...decided]
    this.given = given
  }

  isDecided(at: number): boolean {
    return this.decided[at] !== undefined
  }

  /** The format of the column at the position `at`, which has numbers or dates. @param cells - Some of its new cells */
  of(at: number, column: ColumnInfo, cells: readonly unknown[]): ColumnInfo {
    if (!this.isDecided(at)) {
      const texts = [...new Set(cells)].filter((cell) => typeof cell === 'string').map((text) => text.trim())
      this.decided[at] = column.date ? this.#ofDates(column, texts) : this.#ofNumbers(column, texts)
    }
    return this.decided[at] ?? column
  }

  #ofDates(column: ColumnInfo, texts: readonly string[]): ColumnInfo | undefined {
    if (!isDated(column)) return column
    const order = this.given.dates
    const date = order ? withRules(column.date!, { order }) : orderOfNew(texts, column.date!)
    return date && { ...column, date }
  }

  /** `2,5` has a decimal comma. But beside `1,200`, which is valid in the format of training, it is an error. */
  #ofNumbers(column: ColumnInfo, texts: readonly string[]): ColumnInfo | undefined {
    const { decimal: usual, ...withPoint } = column
    const point = this.given.decimal ?? usual
    const needsPoint = (text: string): boolean => Number.isNaN(amountOf(text, ',')) && !Number.isNaN(amountOf(text, '.'))
    const unclear = usual && !this.given.decimal && texts.some(needsPoint) ? texts.find(hasTwoReadings) : undefined
    if (unclear !== undefined) throw notationFault(unclear, ',')
    if (point) return point === ',' ? { ...column, decimal: point } : withPoint
    const withComma = texts.filter((text) => text.includes(','))
    if (withComma.length === 0) return undefined
    return withComma.every((text) => Number.isNaN(amountOf(text, '.'))) ? { ...column, decimal: ',' } : column
  }
}
