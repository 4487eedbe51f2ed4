/** A last row that is called a total is no data if it has the sums of the other rows. Otherwise it may be a mean, or a company. */
import { sumOf } from '../../base/sums.ts'
import type { Dataset } from '../dataset.ts'
import { isNumber, tableOf } from '../preprocessing/table.ts'

/** Each number may have been rounded to this fraction when it was read or printed. */
const precision = 1e-5

/** Whether some column has the sum of all other rows in its last row. */
export function endsWithSums(dataset: Dataset): boolean {
  const { rows, target, classes } = dataset
  const table = tableOf(dataset)
  function isSummed(values: ArrayLike<number>): boolean {
    const others = Float64Array.from(values).subarray(0, -1).filter(Number.isFinite)
    const sum = sumOf(others)
    return others.filter(Boolean).length > 1 && sum !== 0 && Math.abs(values[rows - 1] - sum) <= precision * sumOf(others.map(Math.abs))
  }
  if (table.columns.some(({ words, date }, at) => !words && !date && isSummed(table.read(at, 0, rows)))) return true
  if (!target || classes?.every(isNumber) === false) return false
  return isSummed(classes ? Array.from(target.values, (label) => Number(classes[label])) : target.values)
}
