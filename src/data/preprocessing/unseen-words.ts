import { excerpt } from '../files/file-fault.ts'
import { applySteps, readColumn } from './apply-steps.ts'
import { type ColumnInfo, ignoresCase, type Table } from './table.ts'
import { formatCount } from '../../base/text/format.ts'
import { type TrainedColumns, rawColumns } from './column-block.ts'
import { remembered } from './remembered.ts'
import type { Note, RowCheck } from './row-notes.ts'
import { isHiddenMark } from './private-values.ts'
import { hidesRare, type Part } from './rule.ts'
import type { Categories } from './one-hot-encoder.ts'

/** The number of new categories that the note names per column. */
const namedWords = 3
/** The note counts only this many further ones, because a column of ids has a new category in every row. */
const countedWords = 10_000

interface UnseenCounts {
  readonly words: ReadonlyMap<string, ReadonlySet<string>>
  readonly gaps: ReadonlySet<string>
  readonly rows: number
  readonly unseenRows: number
}

/** Whether a step encodes a new category by its spelling, or like the rare ones. */
const guessesNew = ({ rule, options, facts = [] }: Part['steps'][number], place: number): boolean =>
  rule.takesTexts ??
  ((options as { handleUnknown?: string }).handleUnknown === 'infrequent_if_exist' && (facts[place] as Categories).infrequent.length > 0)

/** Whether a step has not saved some categories of training. */
const hasHidden = (step: Part['steps'][number], place: number): boolean => {
  const { own = [], infrequent = [] } = (hidesRare(step) ? step.facts![place] : {}) as Partial<Categories>
  return [...own, ...infrequent].some(isHiddenMark)
}

/** The parts that have categories. Free text is split into words, so a new text is not a new category. */
const partsWithCategories = remembered(({ columns: all, parts = rawColumns(all, true).parts! }: TrainedColumns) =>
  parts
    .filter(({ steps }) => !steps.some(({ rule }) => rule.takesTexts))
    .filter(({ columns, steps }) => steps.at(-1)?.rule.places ?? columns.some((at) => all[at].words)),
)

/** Finds categories and missing values that did not occur in training. */
export class UnseenWords implements RowCheck<UnseenCounts> {
  readonly #like: TrainedColumns
  readonly #partlyListed: readonly number[]
  /** New categories by column. */
  readonly #words = new Map<string, Set<string>>()
  /** Columns with missing values that had none in training. */
  readonly #gaps = new Set<string>()
  /** Sites withhold their rare categories, and train on them as on missing values. So the model cannot tell which of both occurred. */
  readonly #isOfSites: boolean
  #rows = 0
  #unseenRows = 0

  constructor(like: TrainedColumns, partlyListed: readonly number[] = []) {
    this.#like = like
    this.#isOfSites = ignoresCase(like.columns)
    this.#partlyListed = partlyListed
  }

  count(table: Table, start: number, end: number): void {
    const isUnseen = new Uint8Array(end - start)
    const note = ({ name, words }: ColumnInfo, value: number, row: number): void => {
      if (Number.isNaN(value) && this.#isOfSites) return
      if (Number.isNaN(value)) this.#gaps.add(name)
      else this.#roomIn(name)?.add(excerpt(words?.[value] ?? String(value)))
      this.#unseenRows += 1 - isUnseen[row]
      isUnseen[row] = 1
    }
    for (const { columns, steps } of partsWithCategories(this.#like)) {
      const last = steps.at(-1)
      if (last?.rule.places) {
        const read = columns.map((at) => readColumn(table, at, start, end, []))
        const options = { ...(last.options as object), handleUnknown: 'ignore' }
        for (const [at, column] of applySteps(read, steps.slice(0, -1)).entries()) {
          const { places } = last.rule.places(column, last.facts![at], options)
          for (let row = places.indexOf(-1); row >= 0; row = places.indexOf(-1, row + 1)) note(column, column.values[row], row)
        }
        continue
      }
      // New categories get codes after those from training.
      for (const at of columns) {
        const known = this.#like.columns[at].words
        if (!known || known === table.columns[at].words || this.#partlyListed.includes(at)) continue
        const codes = table.read(at, start, end)
        for (let row = 0; row < codes.length; row++) if (codes[row] >= known.length) note(table.columns[at], codes[row], row)
      }
    }
    this.#rows += end - start
  }

  counts(): UnseenCounts {
    return { words: this.#words, gaps: this.#gaps, rows: this.#rows, unseenRows: this.#unseenRows }
  }

  merge({ words, gaps, rows, unseenRows }: UnseenCounts): void {
    for (const [name, own] of words) for (const word of own) this.#roomIn(name)?.add(word)
    for (const name of gaps) this.#gaps.add(name)
    this.#rows += rows
    this.#unseenRows += unseenRows
  }

  /** The new categories of a column, unless there are enough. */
  #roomIn(name: string): Set<string> | undefined {
    const words = this.#words.get(name) ?? new Set()
    this.#words.set(name, words)
    return words.size < namedWords + countedWords ? words : undefined
  }

  /** Whether a step of a column with new categories passes a test. */
  #someStep(test: (step: Part['steps'][number], place: number) => boolean): boolean {
    const { parts = [], columns: all } = this.#like
    return parts.some(({ columns, steps }) =>
      columns.some((at, place) => this.#words.has(all[at].name) && steps.some((step) => test(step, place))),
    )
  }

  /** The columns are sorted, so that the note does not depend on the sizes of the blocks. */
  notes(): Note[] {
    if (this.#unseenRows === 0) return []
    const [kind, reason] = this.#isOfSites
      ? ['unknown', 'were rare or absent at the sites']
      : this.#someStep(hasHidden)
        ? ['unknown', 'were rare or absent in training']
        : ['new', 'did not occur in training']
    const categories = [...this.#words.keys()].sort().map((name) => {
      const words = this.#words.get(name)!
      const more =
        words.size > namedWords ? ` and ${this.#roomIn(name) ? '' : 'at least '}${formatCount(words.size - namedWords)} more` : ''
      return `${name} has the ${kind} ${words.size > 1 ? 'categories' : 'category'} ${[...words].slice(0, namedWords).join(', ')}${more}`
    })
    const columns = [...categories, ...[...this.#gaps].sort().map((name) => `${name} is empty`)]
    const rows = `${formatCount(this.#unseenRows)} of ${formatCount(this.#rows)} rows`
    const how = this.#someStep(guessesNew) ? 'like similar, rare or unknown categories' : 'as if no known category applied'
    return [{ message: `${rows} have values that ${reason}, and are predicted ${how}: ${columns.join('; ')}` }]
  }
}
