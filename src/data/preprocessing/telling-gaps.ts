/** Decides which columns get a missing indicator. */
import { type Dataset, isDataset } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { sparseOf } from '../sparse.ts'
import { sampleOf } from './column-kinds.ts'
import type { FitTarget } from './fit-target.ts'
import { addSums, noSums } from './passes/spread.ts'
import { remembered } from './remembered.ts'
import { upTo } from '../../base/up-to.ts'
import { sampledColumn, sampledRuns } from './sampled-rows.ts'
import type { Table, TableRows } from './table.ts'

/** The target that automatic preprocessing may use. */
export interface AutomaticTarget {
  readonly hasClasses: boolean
  /** Loads one value per row. Tables of plain numbers never need it. */
  read(): FitTarget
  /** The dataset, if the target is its own and is too large to load. */
  readonly large?: Dataset | undefined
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
export function sampledOutputs(table: Table, target: AutomaticTarget): Float64Array[] {
  const y = sampledTarget(table, target)
  if (!target.hasClasses) return [new Float64Array(y.map(Number))]
  return [...new Set(y)].slice(0, 20).map((label) => new Float64Array(y.map((own) => Number(own === label))))
}

function sampledTarget({ rows }: Table, { large, read }: AutomaticTarget): (number | string)[] {
  if (lazyOf(large?.target)) return Array.from(sampledColumn(large!.target!, 0, sampledRuns(rows)))
  const y = read()
  return sampledRuns(rows).flatMap(({ start, end }) => upTo(end - start).map((i) => y[start + i]))
}

/** Whether the mean of `y` in at least five gaps is more than 2.5 standard errors from its mean in all rows. */
function differsInGaps(values: Float64Array, y: Float64Array): boolean {
  let [count, sum] = [0, 0]
  for (let row = 0; row < y.length; row++) {
    if (!Number.isNaN(values[row])) continue
    count++
    sum += y[row]
  }
  const { mean, variance } = momentsOf(y)
  return count >= 5 && Math.abs(sum / count - mean) > 2.5 * Math.sqrt(variance * (1 / count - 1 / y.length))
}

const momentsOf = remembered((y: Float64Array) => {
  const mean = y.reduce((sum, value) => sum + value, 0) / y.length
  return { mean, variance: addSums(noSums, y, mean).squares / y.length }
})
