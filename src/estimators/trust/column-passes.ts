/** The facts about columns for which the warnings need all rows, because a sample would miss single values. */
import type { Dataset } from '../../data/dataset.ts'
import { copiedRows } from '../../data/disk/blocks.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { overSplits, type SplitTask } from '../../data/splits/over-splits.ts'

export type Range = readonly [low: number, high: number]

/** The position of a feature, or the target. */
export type Place = number | 'target'

/** The values of some columns, block by block. `at` is a position in `places`. */
function* columnBlocks(rows: Dataset, places: readonly Place[]): Generator<{ readonly at: number; readonly values: ArrayLike<number> }> {
  const table = tableOf(rows)
  for (const range of cutRange({ start: 0, end: rows.rows }, table.blockRows ?? rows.rows))
    for (const [at, place] of places.entries())
      yield { at, values: place === 'target' ? copiedRows(rows.target!, range).values : table.read(place, range.start, range.end) }
}

/** Positive for a value outside the range. */
export const distance = ([low, high]: Range, value: number): number => Math.max(low - value, value - high)

/** The values on one side of a range whose distances from it differ by less than a factor of 2. So no wide gap is among them. */
export interface Band {
  rows: number
  /** The smallest and the largest few of the different values, in ascending order. */
  readonly ends: number[]
}

const valuesPerEnd = 3

function addToBands(bands: Map<number, Band>, range: Range, value: number, rows: number): void {
  const key = Number.isFinite(value) ? 2 * Math.floor(Math.log2(distance(range, value))) + Number(value > range[1]) : value
  const band = bands.get(key) ?? bands.set(key, { rows: 0, ends: [] }).get(key)!
  band.rows += rows
  if (band.ends.includes(value)) return
  band.ends.splice(band.ends.findLastIndex((other) => other < value) + 1, 0, value)
  if (band.ends.length > 2 * valuesPerEnd) band.ends.splice(valuesPerEnd, 1)
}

type RangeOfColumn = { readonly place: Place; readonly range: Range }

export const findBands: SplitTask<readonly RangeOfColumn[], Band[][]> = {
  module: import.meta.url,
  name: 'findBands',
  start:
    (columns) =>
    ({ rows }) => {
      const bands = columns.map(() => new Map<number, Band>())
      const places = columns.map(({ place }) => place)
      for (const { at, values } of columnBlocks(rows, places)) {
        const { range } = columns[at]
        for (let row = 0; row < values.length; row++)
          if (values[row] < range[0] || values[row] > range[1]) addToBands(bands[at], range, values[row], 1)
      }
      return bands.map((own) => [...own.values()])
    },
}

/** For each column, the values outside its range. */
export function bandsOutside(data: Dataset, columns: readonly RangeOfColumn[]): Band[][] {
  if (columns.length === 0) return []
  const bands = columns.map(() => new Map<number, Band>())
  for (const found of overSplits(data, findBands, columns))
    for (const [at, { range }] of columns.entries())
      for (const { ends, rows } of found[at]) for (const value of ends) addToBands(bands[at], range, value, value === ends[0] ? rows : 0)
  return bands.map((own) => [...own.values()])
}

export const findCounts: SplitTask<number, Map<number, number>> = {
  module: import.meta.url,
  name: 'findCounts',
  start:
    (place) =>
    ({ rows }) => {
      const counts = new Map<number, number>()
      for (const { values } of columnBlocks(rows, [place]))
        for (let row = 0; row < values.length; row++) counts.set(values[row], (counts.get(values[row]) ?? 0) + 1)
      counts.delete(Number.NaN)
      return counts
    },
}

/** The number of rows with each value that is not missing. Use it only for columns whose values repeat. */
export function countValues(data: Dataset, place: number): Map<number, number> {
  const counts = new Map<number, number>()
  for (const own of overSplits(data, findCounts, place)) for (const [value, rows] of own) counts.set(value, (counts.get(value) ?? 0) + rows)
  return counts
}
