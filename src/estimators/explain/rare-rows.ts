/** A sample of 100 rows misses rare values, such as a flag in one row of 500. A few extra rows represent them, with their true frequency. */
import { rng } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { type Table, tableOf } from '../../data/preprocessing/table.ts'
import { take } from '../../data/rows/take.ts'
import { widthOf } from '../../data/sparse.ts'
import { alignRows, sampleRows } from './aligned-rows.ts'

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

/** Adds at most 100 rare rows of `all` to a sample of them. */
export function withRareRows(given: Dataset, all: Dataset): Background {
  const [sample, pool] = alignRows('background', [given, sampleRows(all, searchedRows(all))])
  const [usual, table] = [tableOf(sample), tableOf(pool)]
  const rows = upTo(pool.rows)
  const found = table.columns.map(({ name }, at) => {
    const [isRare, values] = [rarityOf(usual, at), table.read(at, 0, pool.rows)]
    return { column: name, places: rows.filter((row) => isRare(values[row])) }
  })
  // A row with several rare values goes to the column with the fewest such rows.
  const taken = new Set<number>()
  const groups = found
    .sort((a, b) => a.places.length - b.places.length)
    .map(({ column, places }) => ({ column, places: places.filter((row) => !taken.has(row) && taken.add(row)) }))
    .filter(({ places }) => places.length > 0)
    .slice(-most.rows)
  const count = Math.min(most.rowsOfColumn, Math.floor(most.rows / groups.length))
  const rare = groups.map(({ column, places }) => ({
    column,
    share: places.length / pool.rows,
    rows: take(pool, rng(1).shuffle(Int32Array.from(places)).subarray(0, count)),
  }))
  return { sample, rare }
}

/** A value is rare if the sample has nothing like it: a missing value, one of few categories, or a number far outside its range. */
function rarityOf(sample: Table, column: number): (value: number) => boolean {
  const seen = new Set(sample.read(column, 0, sample.rows))
  if (sample.columns[column].words) return (value) => seen.size <= most.categories && !seen.has(value)
  const numbers = [...seen].filter((value) => !Number.isNaN(value))
  const [low, high] = [Math.min(...numbers), Math.max(...numbers)]
  return (value) => !(value >= 2 * low - high && value <= 2 * high - low) && !seen.has(value)
}

/** The columns that have a single value in all rows of a background, so that it cannot show their effect. */
export function constantColumns({ sample, rare }: Background): string[] {
  const tables = [sample, ...rare.map(({ rows }) => rows)].map((rows) => tableOf(rows))
  const valuesOf = (at: number): Set<number> => new Set(tables.flatMap((table) => [...table.read(at, 0, table.rows)]))
  return tables[0].columns.flatMap(({ name }, at) => (valuesOf(at).size === 1 ? [name] : []))
}
