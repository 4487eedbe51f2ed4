/** Takes the weights of the rows from a column, which is then no feature. */
import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isNumber, tableOf } from '../../data/preprocessing/table.ts'
import { withoutColumn } from '../../data/rows/without-column.ts'
import { type HeldOut, placeOf } from './hold-out.ts'

/** @throws {ConfigError} for an unknown column; {@link DataError} for invalid weights */
export function splitWeights(data: Dataset, column: string): { readonly rows: Dataset; readonly weights: Float64Array } {
  const at = placeOf(data, column, 'weight')
  const table = tableOf(data)
  const { words, date } = table.columns[at]
  const values = table.read(at, 0, data.rows)
  const weights = words ? values.map((code) => (isNumber(words[code] ?? '') ? Number(words[code]) : Number.NaN)) : values
  const fault = (expected: string, got: string): DataError =>
    new DataError(faultText(`weight: column ${column} of ${data.name} is invalid`, expected, got, 'correct it, or name another column'))
  if (date) throw fault('numbers', 'dates')
  const row = weights.findIndex((weight) => !(weight >= 0 && Number.isFinite(weight)))
  if (row >= 0) {
    const value = Number.isNaN(values[row]) ? 'a missing value' : words ? `'${words[values[row]]}'` : Number(values[row].toPrecision(7))
    throw fault('finite numbers of at least 0', `${value} in row ${row + 1}`)
  }
  if (weights.every((weight) => weight === 0)) throw fault('a weight above 0', '0 in all rows')
  return { rows: withoutColumn(data, at), weights }
}

/** Applies {@link splitWeights} to all parts, if a column is named. */
export function withWeights(parts: HeldOut, column: string | undefined): HeldOut {
  if (column === undefined) return parts
  const all = splitWeights(parts.all, column)
  const train = parts.train === parts.all ? all : splitWeights(parts.train, column)
  const test = parts.test && splitWeights(parts.test, column)
  const weights = { column, all: all.weights, train: train.weights, test: test?.weights }
  return { ...parts, all: all.rows, train: train.rows, ...(test && { test: test.rows }), weights }
}

/** Whether the message of a failed fit says that its estimator takes no weights. That may depend on the system and the options. */
export const refusesWeights = (message: string): boolean => message.includes('expected no sampleWeight')
