/** Explanations mix the values of different rows, so all rows first get the same columns and the same category codes. */
import { concatenate } from '../../base/memory/concatenate.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { textOfDays } from '../../data/dates/day-count.ts'
import { changeDataset, makeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import type { RawRows } from '../pipeline.ts'
import { countRows, pickRows } from '../model-selection/rows.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { type ColumnInfo, matchColumns, type Table, type TableRows, tableOf } from '../../data/preprocessing/table.ts'
import { rng } from '../../base/rng.ts'
import { columnFields, valuesIn } from '../seen.ts'

/** A value as the user wrote it: a number, the text of a category or a date, or null if it is missing. */
export type ShownValue = number | string | null

/** The columns of aligned rows, as plain data. */
export interface RowLayout extends Pick<Table, 'columns' | 'isNamed' | 'dtype'> {
  readonly scaled?: Dataset['scaled']
}

/** Maximum number of values in the rows of one call. An explanation has an object for each. */
export const mostValues = 2 ** 23

/** The random stream for samples of rows. */
const sampleStream = 12

/** Draws at most `count` rows, and keeps their order. */
export function sampleRows<R extends RawRows>(rows: R, count: number, seed = 1): R {
  const all = countRows(rows)
  if (all <= count) return rows
  const random = rng(seed, sampleStream)
  const drawn = new Set<number>()
  while (drawn.size < count) drawn.add(random.integer(all))
  return pickRows(rows, Int32Array.from(drawn).sort()) as R
}

/** Makes a dense dataset from values in row-major order. */
export function datasetOf({ columns, isNamed, dtype, scaled }: RowLayout, values: ArrayLike<number>): Dataset {
  const stored = dtype === 'float32' ? new Float32Array(values) : new Float64Array(values)
  return makeDataset({
    name: 'the rows',
    features: { dtype, shape: [values.length / columns.length, columns.length], values: stored } as Dataset['features'],
    normalize: { scale: 1, shift: 0 },
    ...columnFields({ columns, isNamed }),
    missingTexts: columns.find(({ missing }) => missing)?.missing,
    scaled,
  })
}

/** The inverse of {@link datasetOf}, without the values. */
export function layoutOf(rows: Dataset): RowLayout {
  const { columns, isNamed, dtype } = tableOf(rows)
  return { columns, isNamed, dtype, ...(rows.scaled && { scaled: rows.scaled }) }
}

/** Other rows with the columns of `like`. They use `values` without a copy, so it must have the type of the features of `like`. */
export function withValues(like: Dataset, values: Dataset['features']['values']): Dataset {
  const { dtype, shape } = like.features
  const features = { dtype, shape: [values.length / widthOf(like), ...shape.slice(1)], values } as Dataset['features']
  return changeDataset(like, { features, target: undefined, classes: undefined, source: undefined, test: undefined })
}

/** Joins sets of aligned rows. */
export function joinAligned(sets: readonly Dataset[]): Dataset {
  const parts = sets.map(({ features }) => features.values as Float64Array)
  return withValues(sets[0], concatenate(parts[0].constructor as Float64ArrayConstructor, parts))
}

/** A view of the rows `[start, end)` of dense rows. */
export function rowRange(rows: Dataset, start: number, end: number): Dataset {
  const width = widthOf(rows)
  return withValues(rows, rows.features.values.subarray(start * width, end * width))
}

/**
 * Converts sets of rows to dense datasets with equal columns. A named column that one set lacks is left out, so the model itself reports
 * it if it is needed.
 * @param known - The named columns that the model uses (default: the columns of the last set that has names)
 * @throws {DataError} for text in a numeric column; {@link ShapeError} if columns without names differ in number
 * @throws {ConfigError} for more than {@link mostValues} values
 */
export function alignRows(who: string, sets: readonly TableRows[], known?: readonly ColumnInfo[]): Dataset[] {
  const tables = sets.map((rows) => tableOf(rows))
  const named = tables.filter(({ isNamed }) => isNamed)
  const isNamed = known !== undefined || named.length > 0
  const all = known ?? (named.at(-1) ?? tables[0]).columns
  const places = named.map((table) => columnPlaces(table.columns, all))
  let columns = all.filter((_, at) => places.every((own) => own[at] >= 0))
  if (columns.length === 0) columns = [...all]
  const read = tables.map((table) => {
    const { rows } = table
    const width = columns.length
    if (rows * width > mostValues) {
      const most = Math.floor(mostValues / width)
      throw new ConfigError(`${who}: too many rows for one call — expected at most ${most} of ${width} columns, got ${rows} (split them)`)
    }
    const matched = matchColumns(table, { columns, isNamed })
    const values = valuesIn(matched)
    // Reading may have added categories, which keep their codes in the next set.
    columns = matched.columns.map((column) => (column.words ? { ...column, words: [...column.words] } : column))
    return values
  })
  const [scaled, ...others] = sets.map((rows) => (isDataset(rows) ? rows.scaled : undefined))
  if (others.some((other) => !other !== !scaled))
    throw new ConfigError(`${who}: only some of the rows are standardised — expected the rows and the background in the same form`)
  const dtype = tables.every((table) => table.dtype === 'float32') ? 'float32' : 'float64'
  return read.map((values) => datasetOf({ columns, isNamed, dtype, scaled }, values))
}

/** Converts a stored value to the form that the user wrote. */
export function shownValue({ words, date }: ColumnInfo, value: number, dtype: Table['dtype']): ShownValue {
  if (Number.isNaN(value)) return null
  if (words) return words[value]
  if (date) return textOfDays(dtype === 'float32' ? roundestTime(value) : value, date === 'time')
  if (Number.isInteger(value) || Math.fround(value) !== value) return value
  // The number 0.1 is stored as the float32 0.10000000149.
  const short = Number(value.toPrecision(7))
  return Math.fround(short) === value ? short : value
}

/** float32 stores a date only to about three minutes. This is the roundest time that is stored as `days`. */
function roundestTime(days: number): number {
  const times = [24, 96, 288, 1440, 86_400, 86_400_000].map((perDay) => Math.round(days * perDay) / perDay)
  return times.find((time) => Math.fround(time) === days) ?? days
}
