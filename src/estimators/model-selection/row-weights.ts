/** Takes the weights of the rows from a column, which is then no feature. */
import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isNumber, tableOf } from '../../data/preprocessing/table.ts'
import { withoutColumn } from '../../data/rows/without-column.ts'
import type { HeldOut, PartWeights } from './hold-out.ts'
import { placeOf } from './place-of.ts'
import { asSampleWeight, loadWeights, sumWeights, type Weights } from '../../data/rows/lazy-weights.ts'
import { columnOf, mapped } from '../../data/rows/views.ts'

/** Separates a table from its weights, without checking them. @throws {ConfigError} for an unknown column */
export function splitWeights(data: Dataset, column: string): { readonly rows: Dataset; readonly weights: Float64Array } {
  const at = placeOf(data, column, 'weight')
  return { rows: withoutColumn(data, at), weights: loadWeights(weightsIn(data, at)) }
}

function weightsIn({ features, categories }: Dataset, at: number): Weights {
  const values = columnOf(features, at)
  const table = categories?.[at]?.map((word) => (isNumber(word) ? Number(word) : Number.NaN))
  return table ? mapped(values, { kind: 'lookup', table }, values) : values
}

/** @throws {ConfigError} for an unknown column; {@link DataError} for invalid weights */
function checkedWeights(data: Dataset, column: string) {
  const at = placeOf(data, column, 'weight')
  const fault = (expected: string, got: string): DataError =>
    new DataError(faultText(`weight: column ${column} of ${data.name} is invalid`, expected, got, 'correct it, or name another column'))
  if (data.dates?.[at]) throw fault('numbers', 'dates')
  const tensor = weightsIn(data, at)
  const forFit = asSampleWeight(tensor)
  const { total, invalid } = sumWeights(forFit)
  if (invalid) {
    const [words, [cell]] = [data.categories?.[at], tableOf(data).read(at, invalid.row, invalid.row + 1)]
    const value = Number.isNaN(cell) ? 'a missing value' : words ? `'${words[cell]}'` : Number(cell.toPrecision(7))
    throw fault('finite numbers of at least 0', `${value} in row ${invalid.row + 1}`)
  }
  if (total === 0) throw fault('a weight above 0', '0 in all rows')
  return { rows: withoutColumn(data, at), tensor, forFit }
}

/** Takes the weights out of all parts, if a column is named. @throws {DataError} for invalid weights */
export function withWeights(parts: HeldOut, column: string | undefined): HeldOut {
  if (column === undefined) return parts
  const all = checkedWeights(parts.all, column)
  const train = parts.train === parts.all ? all : checkedWeights(parts.train, column)
  const test = parts.test && checkedWeights(parts.test, column)
  const weights: PartWeights = {
    column,
    forFit: { all: all.forFit, train: train.forFit, test: test?.forFit },
    tables: { all: parts.all, train: parts.train, test: parts.test },
    get all() {
      return loadWeights(all.tensor)
    },
    get train() {
      return loadWeights(train.tensor)
    },
    get test() {
      return test && loadWeights(test.tensor)
    },
  }
  return { ...parts, all: all.rows, train: train.rows, ...(test && { test: test.rows }), weights }
}

/** Whether the message of a failed fit says that its estimator takes no weights. That may depend on the system and the options. */
export const refusesWeights = (message: string): boolean => message.includes('expected no sampleWeight')
