import { listed, shownText } from '../../base/text/fault-text.ts'
import { formatCount } from '../../base/text/format.ts'
import { warnOnce } from '../../base/warn.ts'
import { isDataset } from '../dataset.ts'
import { cutRange } from '../disk/lazy-tensor.ts'
import type { ReadingNotes } from './checked-rows.ts'
import { isColumnBlock, matchedTable, type TrainedColumns, usedColumns } from './column-block.ts'
import type { Table } from './table.ts'
import { remembered } from './remembered.ts'

/** A remark about new rows. It may contain names from the data, so escape it for pages. */
export interface Note {
  readonly code?: string
  readonly column?: string
  readonly message: string
}

/** Compares new rows with the training rows. */
export interface RowCheck<Counts = unknown> {
  /** Counts the rows `[start, end)` of a table in the training columns. Only the used columns can be read. */
  count(table: Table, start: number, end: number, like: TrainedColumns): void
  /** The counts so far, as plain data. */
  counts(): Counts
  /** Adds the counts of later rows. */
  merge(counts: Counts): void
  notes(): readonly Note[]
}

type AbsentKeys = Map<string, { rows: number; readonly similar: string | undefined }>

/** The state of {@link RowNotes}, which a worker sends to the driver. */
export interface NoteCounts {
  readonly rows: number
  readonly said: readonly string[]
  readonly absent: AbsentKeys | undefined
  readonly checks: readonly unknown[]
}

const blockRows = 4096

/** A service may see a new category in every request, which must not fill its log. */
const mostWarnings = 20
const firstNotesOf = remembered((_model: object) => new Map<string, string>())

/** Collects the notes about the rows of one call, request or command, block by block. */
export class RowNotes implements ReadingNotes {
  readonly #like: TrainedColumns | undefined
  readonly #checks: readonly RowCheck[]
  readonly #said: string[] = []
  #absent: AbsentKeys | undefined
  #rows = 0

  constructor(like?: TrainedColumns, checks: readonly RowCheck[] = []) {
    this.#like = like
    this.#checks = checks
  }

  checked(rows: number): void {
    this.#rows += rows
  }

  lacks(column: string, similar: string | undefined, rows = 1): void {
    this.#absent ??= new Map()
    const tally = this.#absent.get(column)
    if (tally) tally.rows += rows
    else this.#absent.set(column, { rows, similar })
  }

  say(text: string): void {
    if (!this.#said.includes(text)) this.#said.push(text)
  }

  /** Compares a block with the training rows. It skips features that a caller has encoded or scaled. */
  add(block: object): void {
    const like = this.#like
    if (!like || !(isColumnBlock(block) || (isDataset(block) && !block.scaled && (like.parts ?? block.featureNames)))) return
    const table = matchedTable(block, like, usedColumns(like))
    for (const { start, end } of cutRange({ start: 0, end: table.rows }, table.blockRows ?? blockRows))
      for (const check of this.#checks) check.count(table, start, end, like)
  }

  counts(): NoteCounts {
    return { rows: this.#rows, said: this.#said, absent: this.#absent, checks: this.#checks.map((check) => check.counts()) }
  }

  /** Adds the notes about later rows of the same model. */
  merge({ rows, said, absent, checks }: NoteCounts): void {
    this.checked(rows)
    for (const text of said) this.say(text)
    for (const [column, tally] of absent ?? []) this.lacks(column, tally.similar, tally.rows)
    for (const [at, counts] of checks.entries()) this.#checks[at].merge(counts)
  }

  all(): Note[] {
    const notes: Note[] = this.#said.map((message) => ({ message }))
    if (this.#absent) notes.push({ message: this.#absentText() })
    for (const check of this.#checks) notes.push(...check.notes())
    return notes
  }

  /** Each note as one line. */
  lines(): string[] {
    return this.all().map(({ message }) => shownText(message))
  }

  /** Gives each note as a warning, unless the model has already given it, perhaps with other numbers. */
  warn(model: object): void {
    for (const line of this.lines()) {
      const firsts = firstNotesOf(model)
      const cause = line.replaceAll(/(?<= )-?\d[\d.,e+-]*/g, '')
      if (!firsts.has(cause) && firsts.size < mostWarnings) firsts.set(cause, line)
      warnOnce(model, `predict: ${firsts.get(cause) ?? 'this model shows no further notes (pass onNote to predictRows to get all)'}`)
    }
  }

  #absentText(): string {
    const absent = [...this.#absent!]
    const names = listed(absent.map(([name]) => name))
    const most = absent.reduce((rows, [, tally]) => Math.max(rows, tally.rows), 0)
    const isEven = absent.every(([, { rows }]) => rows === most)
    const some = `${isEven ? '' : 'up to '}${formatCount(most)} of ${formatCount(this.#rows)} rows ${most === 1 ? 'lacks' : 'lack'}`
    const [[first, { similar }]] = absent
    const fix = `${similar === undefined ? '' : `rename ${similar} if it is ${first}, or `}write null to avoid this note`
    return `${isEven && most === this.#rows ? 'no row has' : some} ${names}, which counts as a missing value (${fix})`
  }
}
