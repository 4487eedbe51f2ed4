/** A row is no data if it has the sums of the other rows. One that is only called a total may be a mean, or a company. */
import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Dataset } from '../dataset.ts'
import { changeDataset } from '../make-dataset.ts'
import { isNumber, tableOf } from '../preprocessing/table.ts'
import type { ReadOptions } from './reader.ts'

/** Each number may have been rounded to this fraction when it was read or printed. */
const precision = 1e-5
/** Of a wide table, only the first columns of numbers are examined. */
const mostColumns = 20
/** Its nearest rows rule out most totals, so that an ordinary table needs no pass over all rows. */
const sampledRows = 64

/** The sum of the values of a column. */
export class ColumnSum {
  #sum = 0
  #magnitudes = 0
  #largest = 0

  add(value: number): void {
    if (Number.isNaN(value)) return
    this.#sum += value
    this.#magnitudes += Math.abs(value)
    this.#largest = Math.max(this.#largest, Math.abs(value))
  }

  /** Whether a value is the sum of several values. */
  equals(value: number): boolean {
    return this.#sum !== 0 && this.#magnitudes > this.#largest && Math.abs(value - this.#sum) <= precision * this.#magnitudes
  }

  /** Whether a value is far larger than each one so far. An ordinary value can equal a sum by chance, but such a value cannot. */
  isBelow(value: number): boolean {
    return Math.abs(value) > 3 * this.#largest
  }
}

/** Whether most numbers of a row are totals. The others may be means. */
export function hasTotals(row: readonly number[], isTotal: (value: number, at: number) => boolean): boolean {
  let present = 0
  let totals = 0
  for (let at = 0; at < row.length; at++) {
    if (Number.isNaN(row[at])) continue
    present++
    if (isTotal(row[at], at)) totals++
  }
  return totals > 0 && 2 * totals >= present
}

type ColumnReader = (start: number, end: number) => ArrayLike<number>

/** The columns of numbers, including the target. */
function numberColumns(dataset: Dataset): ColumnReader[] {
  const { target, classes } = dataset
  const table = tableOf(dataset)
  const places = [...table.columns.keys()].filter((at) => !table.columns[at].words && !table.columns[at].date)
  const readers = places.slice(0, mostColumns).map(
    (at): ColumnReader =>
      (start, end) =>
        table.read(at, start, end),
  )
  if (!target || classes?.every(isNumber) === false) return readers
  const targets = tableOf(changeDataset(dataset, { features: target }))
  return [...readers, (start, end) => targets.read(0, start, end).map((value) => (classes ? Number(classes[value]) : value))]
}

/** The sum of the values of a column from `start` to `end`, without the one at `place`. */
function sumWithout(read: ColumnReader, start: number, end: number, place: number): ColumnSum {
  const sum = new ColumnSum()
  const values = read(start, end)
  for (let row = start; row < end; row++) if (row !== place) sum.add(values[row - start])
  return sum
}

/** Whether a row has the totals of the others, whatever it is called. */
function isTotalRow(columns: readonly ColumnReader[], rows: number, place: number): boolean {
  const row = columns.map((read) => read(place, place + 1)[0])
  const start = Math.max(0, place - sampledRows)
  const end = Math.min(rows, place + sampledRows)
  if (!hasTotals(row, (value, at) => sumWithout(columns[at], start, end, place).isBelow(value))) return false
  return hasTotals(row, (value, at) => {
    const sum = sumWithout(columns[at], 0, rows, place)
    return sum.isBelow(value) && sum.equals(value)
  })
}

/**
 * Reads a table again without its first or last row, if that has the totals.
 * @throws {DataError} if the last row is called a total, but has no sums
 */
export async function withoutTotal(all: Dataset, read: (range: ReadOptions) => Promise<Dataset>): Promise<Dataset | undefined> {
  const { name, rows } = all
  const columns = numberColumns(all)
  const named = all.assumed?.find((each) => each.totals)?.totals ?? 0
  const last = rows - 1
  if (named > 1 || (named === 1 && !columns.some((column) => sumWithout(column, 0, rows, last).equals(column(last, rows)[0])))) {
    const fix = `rows: ${rows - named} leaves it out, and rows: ${rows} reads it`
    throw new DataError(faultText(`data: the last row of ${name} is called a total`, 'the sums of the other rows', 'other numbers', fix))
  }
  const end = named === 1 || isTotalRow(columns, rows, last) ? 'last' : isTotalRow(columns, rows, 0) ? 'first' : undefined
  if (end === undefined) return undefined
  const dataset = await read(end === 'first' ? { skipRows: 1 } : { rows: last })
  // Rows without a target may be above the total.
  if (dataset.rows !== last)
    throw new DataError(faultText(`data: ${name} has a row of totals`, 'only rows of data', 'that row', 'remove it'))
  const note = { kind: 'rows', text: `the ${end} row has the sums of the others, so it is left out; rows: ${rows} reads it` } as const
  return changeDataset(dataset, { assumed: [...(dataset.assumed ?? []), note] })
}
