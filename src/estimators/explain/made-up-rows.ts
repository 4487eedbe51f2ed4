/** Makes up rows that are distributed like those of a table, but are none of them. */
import { rng } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { type Blurrer, blurrerOf, fewestShown } from '../../data/preprocessing/private-values.ts'
import { type ColumnInfo, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { datasetOf, layoutOf } from './aligned-rows.ts'
import type { Background } from './rare-rows.ts'
import { countBelow } from '../../base/count-below.ts'
import { EqualRows } from '../trust/equal-rows.ts'
import { dot, sumOf } from '../../base/sums.ts'
import { columnKinds } from '../../data/preprocessing/column-kinds.ts'
import { ownedTable, personalWords } from '../../data/preprocessing/persons.ts'
import { wordsIn } from '../../data/preprocessing/terms.ts'

/** It replaces the categories that few rows have. */
const otherWord = '(other)'
/** The correlations are taken from this many rows. */
const mostMixed = 200
/** The words of free text are taken from this many rows. */
const mostTexts = 1000

/**
 * Returns rows in which each column has evenly spaced quantiles of `pool`. A Gaussian copula orders them, so the columns keep their
 * correlations: each row is a random mixture of the ranks of all rows.
 */
export function recombined(pool: Dataset, count: number): Dataset {
  const [table, random] = [tableOf(pool), rng(1)]
  const width = table.columns.length
  const mixed = Math.min(table.rows, mostMixed)
  const mixtures = upTo(count).map(() => Float64Array.from({ length: mixed }, () => random.normal()))
  const values = new Float64Array(count * width)
  const scores = new Float64Array(count)
  for (let at = 0; at < width; at++) {
    const column = table.read(at, 0, table.rows)
    const sorted = column.toSorted()
    const centred = centredRanks(column, sorted, mixed)
    for (let row = 0; row < count; row++) scores[row] = dot(mixtures[row], centred)
    const { order } = new EqualRows(scores)
    for (let rank = 0; rank < count; rank++) values[order[rank] * width + at] = sorted[Math.floor(((rank + 0.5) * table.rows) / count)]
  }
  return datasetOf(layoutOf(pool), values)
}

/** The ranks of `count` evenly spaced rows, as fractions with the mean 0. Missing values are the largest. */
function centredRanks(column: Float64Array, sorted: Float64Array, count: number): Float64Array {
  const ranks = new Float64Array(count)
  for (let at = 0; at < count; at++) {
    const value = column[Math.floor((at * column.length) / count)]
    ranks[at] = Number.isNaN(value) ? 1 : countBelow(sorted, value) / column.length
  }
  const mean = sumOf(ranks) / count
  return ranks.map((rank) => rank - mean)
}

/** The rows of a background as lists. NaN is a missing value. */
export interface ListedRows {
  readonly columns: readonly ColumnInfo[]
  readonly rows: number[][]
  readonly rare: readonly { readonly column: string; readonly share: number; readonly rows: number[][] }[]
}

/**
 * Blurs the values that few rows of `pool` have. A rare row keeps only its rare value, and takes the others from a row of the sample.
 * @param unused - The names of the columns whose values are left out
 */
export function blurred({ sample, rare }: Background, pool: Dataset, unused: ReadonlySet<string>): ListedRows {
  const [table, known] = [tableOf(sample), ownedTable(pool)]
  const coders = table.columns.map(({ name }, at) => new ColumnCoder(known, at, unused.has(name)))
  const byColumn = coders.map((coder) => coder.valuesOf(table))
  const rows = upTo(table.rows).map((row) => byColumn.map((values) => values[row]))
  const groups = rare
    .filter(({ column }) => !unused.has(column))
    .map((group) => {
      const at = table.columns.findIndex(({ name }) => name === group.column)
      return { ...group, rows: coders[at].valuesOf(tableOf(group.rows)).map((value, row) => rows[row % rows.length].with(at, value)) }
    })
  const columns = table.columns.map((column, at) => (column.words ? { ...column, words: [...coders[at].codes.keys()] } : column))
  return { columns, rows, rare: groups }
}

/** Gives new codes to the words of a column, so that its list names no others. */
class ColumnCoder {
  readonly codes = new Map<string, number>()
  readonly #at: number
  readonly #blurrer: Blurrer | undefined
  /** Present for free text. */
  readonly #madeUp: ((like: string) => string) | undefined

  constructor(pool: Table, at: number, isUnused: boolean) {
    this.#at = at
    this.#blurrer = isUnused ? undefined : blurrerOf(pool, at)
    this.#madeUp = !isUnused && pool.columns[at].words && columnKinds(pool)[at].kind === 'text' ? textMaker(pool, at) : undefined
  }

  valuesOf({ columns, rows, read }: Table): number[] {
    const { words } = columns[this.#at]
    const coded = read(this.#at, 0, rows).map((value) => {
      if (!this.#blurrer || Number.isNaN(value)) return Number.NaN
      if (!words) return this.#blurrer.number(value)
      const text = this.#madeUp?.(words[value]) ?? (this.#blurrer.shows(words[value]) ? words[value] : otherWord)
      return this.codes.getOrInsert(text, this.codes.size)
    })
    return [...coded]
  }
}

/** Returns a function that makes up a text as long as a given one. It draws words that several texts and persons have, by their frequency. */
function textMaker(pool: Table, at: number): (like: string) => string {
  const codes = new Set(pool.read(at, 0, Math.min(pool.rows, mostTexts)))
  const texts = Array.from(codes, (code) => [...new Set(wordsIn(pool.columns[at].words![code] ?? ''))])
  const personal = personalWords(pool, at, wordsIn)
  const byWord = Map.groupBy(texts.flat(), (word) => word)
  const words = [...byWord].flatMap(([word, uses]) => (uses.length >= fewestShown && !personal.has(word) ? uses : []))
  const random = rng(1)
  return (like) =>
    words.length === 0
      ? otherWord
      : wordsIn(like)
          .map(() => words[random.integer(words.length)])
          .join(' ') || otherWord
}
