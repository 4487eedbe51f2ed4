import { excerpt } from '../../../data/files/file-fault.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { applySteps } from '../../../data/preprocessing/apply-steps.ts'
import type { Fitted } from '../../../data/preprocessing/fitted.ts'
import { type ColumnInfo, matchColumns, tableOf } from '../../../data/preprocessing/table.ts'
import { formatCount } from '../../../base/text/format.ts'

/** The number of new categories that the note names per column. */
const namedWords = 3

/** Whether a step encodes a new category by its spelling, or like the rare ones. */
const guessesNew = ({ rule, options }: Fitted['parts'][number]['steps'][number]): boolean =>
  rule.takesTexts ?? (options as { handleUnknown?: string }).handleUnknown === 'infrequent_if_exist'

/** Finds categories and missing values that did not occur in training. */
export class UnseenWords {
  readonly #fitted: Fitted
  readonly #used: ReadonlySet<number>
  readonly #partlyListed: ReadonlySet<number>
  /** New categories by column. */
  readonly #words = new Map<string, Set<string>>()
  /** Columns with missing values that had none in training. */
  readonly #gaps = new Set<string>()
  #rows = 0
  #unseenRows = 0

  constructor(fitted: Fitted, partlyListed: readonly number[] = []) {
    this.#partlyListed = new Set(partlyListed)
    this.#fitted = fitted
    this.#used = new Set(fitted.parts.flatMap(({ columns }) => columns))
  }

  /** Scans a block of rows that have been predicted. */
  add(rows: Dataset): void {
    const table = matchColumns(tableOf(rows), this.#fitted, this.#used)
    const isUnseen = new Uint8Array(rows.rows)
    const note = ({ name, words }: ColumnInfo, value: number, row: number): void => {
      if (Number.isNaN(value)) this.#gaps.add(name)
      else this.#words.set(name, (this.#words.get(name) ?? new Set()).add(excerpt(words?.[value] ?? String(value))))
      isUnseen[row] = 1
    }
    for (const { columns, steps } of this.#fitted.parts) {
      // Free text is split into words, so a new text is not a new category.
      if (steps.some(({ rule }) => rule.takesTexts)) continue
      const last = steps.at(-1)
      if (!last?.rule.places && !columns.some((at) => this.#fitted.columns[at]!.words)) continue
      const read = columns.map((at) => ({ ...table.columns[at]!, values: table.read(at, 0, rows.rows) }))
      if (last?.rule.places) {
        for (const [at, column] of applySteps(read, steps.slice(0, -1)).entries()) {
          const { places } = last.rule.places(column, last.facts![at], { ...(last.options as object), handleUnknown: 'ignore' })
          for (let row = places.indexOf(-1); row >= 0; row = places.indexOf(-1, row + 1)) note(column, column.values[row]!, row)
        }
        continue
      }
      // New categories get codes after those from training.
      for (const [i, at] of columns.entries()) {
        if (this.#partlyListed.has(at)) continue
        const known = this.#fitted.columns[at]!.words?.length ?? Number.POSITIVE_INFINITY
        for (const [row, value] of read[i]!.values.entries()) if (value >= known) note(read[i]!, value, row)
      }
    }
    this.#rows += rows.rows
    for (const unseen of isUnseen) this.#unseenRows += unseen
  }

  /** A one-line warning, or undefined if nothing was new. */
  get note(): string | undefined {
    if (this.#unseenRows === 0) return undefined
    const categories = [...this.#words].map(([name, words]) => {
      const more = words.size > namedWords ? ` and ${formatCount(words.size - namedWords)} more` : ''
      return `${name} has the new ${words.size > 1 ? 'categories' : 'category'} ${[...words].slice(0, namedWords).join(', ')}${more}`
    })
    const columns = [...categories, ...Array.from(this.#gaps, (name) => `${name} is empty`)]
    const rows = `${formatCount(this.#unseenRows)} of ${formatCount(this.#rows)} rows`
    const isEncoded = this.#fitted.parts.some(
      ({ columns, steps }) => steps.some(guessesNew) && columns.some((at) => this.#words.has(this.#fitted.columns[at]!.name)),
    )
    const how = isEncoded ? 'like similar, rare or unknown categories' : 'as if no known category applied'
    return `${rows} have values that did not occur in training, and are predicted ${how}: ${columns.join('; ')}`
  }
}
