/** Decides which columns get a missing indicator. */
import { isDataset } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { sparseOf } from '../sparse.ts'
import { sampleOf } from './column-kinds.ts'
import type { FitTarget } from './fit-target.ts'
import type { Table, TableRows } from './table.ts'

/** The target that automatic preprocessing may use. */
export interface AutomaticTarget {
  readonly hasClasses: boolean
  /** Loads one value per row. Tables of plain numbers never need it. */
  read(): FitTarget
}

/** A quick test that spares most tables the search for gaps in each column. */
export function mayHaveGaps(rows: TableRows): boolean {
  if (!isDataset(rows) || rows.missingValues) return true
  return !lazyOf(rows.features) && (sparseOf(rows.features) ?? rows.features).values.includes(Number.NaN)
}

/** The columns whose gaps go with the target, or are all that varies, as in a box that is ticked or empty. */
export function tellingGaps(table: Table, places: readonly number[], target: AutomaticTarget | null): number[] {
  let outputs: Float64Array[] | undefined
  return places.filter((at) => {
    const sample = sampleOf(table, at)
    const first = sample.find((value) => !Number.isNaN(value))
    if (first === undefined || !sample.includes(Number.NaN)) return false
    if (sample.every((value) => value === first || Number.isNaN(value))) return true
    outputs ??= target ? sampledOutputs(table, target) : []
    return outputs.some((output) => differsInGaps(sample, output))
  })
}

/** The target in the rows of `sampleOf`: its values, or for each of the first 20 classes whether a row has it. */
export function sampledOutputs(table: Table, { hasClasses, read }: AutomaticTarget): Float64Array[] {
  const rows = sampleOf({ ...table, read: (_, start, end) => new Float64Array(end - start).map((_, i) => start + i) }, 0)
  const y = read()
  if (!hasClasses) return [rows.map((row) => Number(y[row]))]
  return [...new Set(Array.from(rows, (row) => y[row]))].slice(0, 20).map((label) => rows.map((row) => Number(y[row] === label)))
}

/** Whether the mean of `y` in at least five gaps is more than 2.5 standard errors from its mean in all rows. */
function differsInGaps(values: Float64Array, y: Float64Array): boolean {
  const meanOf = (numbers: Float64Array): number => numbers.reduce((sum, value) => sum + value, 0) / numbers.length
  const inGaps = y.filter((_, row) => Number.isNaN(values[row]))
  const mean = meanOf(y)
  const variance = meanOf(y.map((value) => (value - mean) ** 2)) * (1 / inGaps.length - 1 / y.length)
  return inGaps.length >= 5 && Math.abs(meanOf(inGaps) - mean) > 2.5 * Math.sqrt(variance)
}
