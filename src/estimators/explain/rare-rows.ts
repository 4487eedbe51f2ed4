/** A sample of 100 rows misses rare values, such as a flag in one row of 500. A few extra rows represent them, with their true frequency. */
import { rng } from '../../base/rng.ts'
import type { Dataset } from '../../data/dataset.ts'
import { type Table, tableOf } from '../../data/preprocessing/table.ts'
import { take } from '../../data/rows/take.ts'
import { widthOf } from '../../data/sparse.ts'
import { alignRows, sampleRows } from './aligned-rows.ts'
import { overSplits, type SplitTask } from '../../data/splits/over-splits.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { evenRows, evenSample, quotaOf } from '../trust/sample.ts'

/** Some of the rows that have a rare value in one column. */
export interface RareRows {
  readonly column: string
  /** The fraction of all rows that `rows` represent. No row counts for two columns. */
  readonly share: number
  readonly rows: Dataset
}

/** A random sample of rows, and rows with the values that it lacks. All of them are aligned. */
export interface Background {
  readonly sample: Dataset
  readonly rare: readonly RareRows[]
}

const most = { rows: 100, rowsOfColumn: 10, categories: 20 }

/** The number of rows that are searched for rare values. */
export const searchedRows = (rows: Dataset): number => Math.max(100, Math.min(50_000, Math.floor(2 ** 21 / widthOf(rows))))

/** For each column, the numbers of the searched rows that have a rare value. */
export const findRareRows: SplitTask<{ readonly usual: readonly UsualValues[]; readonly share: number }, Int32Array[]> = {
  module: import.meta.url,
  name: 'findRareRows',
  start:
    ({ usual, share }) =>
    (split) => {
      const { rows, first } = split
      const numbers = evenRows(rows.rows, quotaOf(split, share))
      if (numbers.length === 0) return usual.map(() => numbers)
      const table = tableOf(share === 1 ? rows : evenSample(rows, numbers.length))
      const buffer = new Float64Array(table.rows)
      return usual.map((own, at) => {
        const values = table.read(at, 0, table.rows, buffer)
        const found: number[] = []
        for (let row = 0; row < values.length; row++) if (isRare(own, values[row])) found.push(first + numbers[row])
        return Int32Array.from(found)
      })
    },
}

/** Adds at most 100 rare rows of `all` to a sample of them. */
export function withRareRows(given: Dataset, all: Dataset): Background {
  const [some, pool] = lazyOf(all.features) ? [given, all] : alignRows('background', [given, sampleRows(all, searchedRows(all))])
  const searched = Math.min(pool.rows, searchedRows(all))
  const table = tableOf(some)
  const usual = table.columns.map((_, at) => usualValues(table, at))
  const bySplit = [...overSplits(pool, findRareRows, { usual, share: searched / pool.rows })]
  const found = table.columns.map(({ name }, at) => ({ column: name, places: bySplit.flatMap((own) => [...own[at]]) }))
  // A row with several rare values goes to the column with the fewest such rows.
  const taken = new Set<number>()
  const groups = found
    .sort((a, b) => a.places.length - b.places.length)
    .map(({ column, places }) => ({ column, places: places.filter((row) => !taken.has(row) && taken.add(row)) }))
    .filter(({ places }) => places.length > 0)
    .slice(-most.rows)
  const count = Math.min(most.rowsOfColumn, Math.floor(most.rows / groups.length))
  const chosen = groups.map(({ places }) => [...rng(1).shuffle(Int32Array.from(places)).subarray(0, count)])
  const numbers = chosen.flat()
  const [sample, fetched] = alignRows('background', numbers.length > 0 ? [some, take(pool, numbers)] : [some])
  const rare = groups.map(({ column, places }, at) => {
    const own = chosen[at].map((row) => numbers.indexOf(row))
    return { column, share: places.length / searched, rows: take(fetched, own) }
  })
  return { sample, rare }
}

/** The values of a column in the sample. For numbers, `range` is three times as wide as theirs. */
interface UsualValues {
  readonly seen: ReadonlySet<number>
  readonly range?: readonly [low: number, high: number]
}

function usualValues(sample: Table, column: number): UsualValues {
  const seen = new Set(sample.read(column, 0, sample.rows))
  if (sample.columns[column].words) return { seen }
  const numbers = [...seen].filter((value) => !Number.isNaN(value))
  const [low, high] = [Math.min(...numbers), Math.max(...numbers)]
  return { seen, range: [2 * low - high, 2 * high - low] }
}

/** A value is rare if the sample has nothing like it: a missing value, one of few categories, or a number far outside its range. */
const isRare = ({ seen, range }: UsualValues, value: number): boolean =>
  (range ? !(value >= range[0] && value <= range[1]) : seen.size <= most.categories) && !seen.has(value)

/** The columns that have a single value in all rows of a background, so that it cannot show their effect. */
export function constantColumns({ sample, rare }: Background): string[] {
  const tables = [sample, ...rare.map(({ rows }) => rows)].map((rows) => tableOf(rows))
  const valuesOf = (at: number): Set<number> => new Set(tables.flatMap((table) => [...table.read(at, 0, table.rows)]))
  return tables[0].columns.flatMap(({ name }, at) => (valuesOf(at).size === 1 ? [name] : []))
}
