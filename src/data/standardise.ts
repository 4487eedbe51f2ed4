import { type DataError, DTypeError, ShapeError } from '../base/errors.ts'
import type { F64 } from '../base/memory/dtype.ts'
import { cellFault } from './cell-fault.ts'
import type { Dataset } from './dataset.ts'
import { denseValues } from './disk/blocks.ts'
import { lazyOf, rowLength } from './disk/lazy-tensor.ts'
import { RowWriter } from './disk/row-writer.ts'
import { changeDataset } from './make-dataset.ts'
import { derived } from './rows/take.ts'
import { faultText } from '../base/text/fault-text.ts'
import { factsOf } from './facts/tensor-facts.ts'
import { sumColumns } from './rows/sum-columns.ts'
import { mapped } from './rows/views.ts'
import { rootOf } from './splits/holders.ts'

/** Mean and standard deviation of every column, `[dims]` each. */
export interface ColumnMoments {
  readonly mean: F64
  /** The population standard deviation (divisor n). */
  readonly std: F64
}

/** Computes the mean and standard deviation of each column after `normalize`, in float64 and two passes. Missing values are ignored. */
export function columnMoments(dataset: Pick<Dataset, 'features' | 'normalize'>): ColumnMoments {
  const { features } = dataset
  const { scale, shift } = dataset.normalize
  const width = rowLength(features)
  const { counts, sums } = sumColumns(features)
  const mean = sums.map((sum, column) => (counts[column] ? sum / counts[column] : 0))
  const std = sumColumns(features, mean).sums
  for (let column = 0; column < width; column++) {
    const count = counts[column]
    const deviation = count ? Math.sqrt(std[column] / count) : 0
    // Rounding of the mean leaves a tiny deviation in a constant column, which must count as 0.
    const isConstant = deviation <= count * Number.EPSILON * Math.abs(mean[column])
    std[column] = isConstant ? 0 : deviation * Math.abs(scale)
    mean[column] = mean[column] * scale + shift
  }
  return { mean, std }
}

/**
 * Returns a copy with mean 0 and standard deviation 1 in every column. Constant columns become 0. The test rows are scaled with the same
 * moments, and their columns are matched by name if they have names.
 * @param moments - The moments to use, such as those of the training rows (default: computed from `dataset`).
 * @throws {DataError} for an infinite number, which would make the mean of its column useless
 */
export function standardise(dataset: Dataset, moments?: ColumnMoments): Dataset {
  const { mean, std } = moments ?? columnMoments(dataset)
  const { features } = dataset
  if (dataset.vocabulary) {
    throw new DTypeError(
      faultText(`standardise: the features of ${dataset.name} are word ids`, 'numbers', 'ids', 'pass them to an embedding instead'),
    )
  }
  const width = rowLength(features)
  if (mean.length !== width || std.length !== width) {
    throw new ShapeError(
      faultText(
        `standardise: the moments do not match ${dataset.name}`,
        `${width} columns`,
        mean.length,
        'compute them from the same columns',
      ),
    )
  }
  const scaled = scaledFeatures(dataset, { mean, std })
  const source = moments ? undefined : derived(dataset.source, 'standardise', {})
  const test = dataset.test && standardise(dataset.test, momentsFor(dataset.test, dataset, { mean, std }))
  return changeDataset(dataset, {
    features: scaled,
    normalize: { scale: 1, shift: 0 },
    scaled: after(dataset.scaled, { mean: [...mean], std: [...std] }),
    source,
    test: test && changeDataset(test, { source: derived(source, 'test', {}) }),
  })
}

/** The workers of a table scale its rows when they need them. Other rows are scaled at once. */
function scaledFeatures(dataset: Dataset, { mean, std }: ColumnMoments): Dataset['features'] {
  const { features, normalize } = dataset
  const dtype = features.dtype === 'float64' || features.dtype === 'int32' ? 'float64' : 'float32'
  const recipe = lazyOf(features)?.recipe
  if (recipe && rootOf(recipe).kind === 'kept') {
    const found = factsOf(features, normalize).find(({ infinite }) => infinite)?.infinite
    if (found) throw infiniteNumber(dataset, found.row, found.column, found.value)
    const divisors = Array.from(std, (deviation) => (deviation > 0 ? deviation : 1))
    return mapped({ dtype, shape: features.shape }, { kind: 'standardise', ...normalize, centres: [...mean], divisors }, features)
  }
  const width = rowLength(features)
  const scaled = new RowWriter(dtype, dataset.rows * width)
  for (const values of denseValues(features))
    for (let i = 0, column = 0; i < values.length; i++, column = column + 1 === width ? 0 : column + 1) {
      const input = values[i] * normalize.scale + normalize.shift
      if (Math.abs(input) === Infinity) throw infiniteNumber(dataset, Math.floor(scaled.length / width), column, input)
      scaled.push(std[column] > 0 ? (input - mean[column]) / std[column] : input - mean[column])
    }
  return scaled.finish(features.shape.slice(1))
}

function infiniteNumber({ name, featureNames }: Dataset, row: number, column: number, value: number): DataError {
  const what = `standardise: column ${featureNames?.[column] ?? column} of ${name} contains an infinite number`
  return cellFault(row, column, what, 'finite numbers', value, 'correct it, or remove the row')
}

/** Reorders the moments to match the column names of another dataset. */
function momentsFor({ featureNames: theirs }: Dataset, { featureNames: ours }: Dataset, { mean, std }: ColumnMoments): ColumnMoments {
  if (!theirs || !ours || theirs.every((name, at) => name === ours[at])) return { mean, std }
  const places = theirs.map((name) => ours.indexOf(name))
  if (places.includes(-1) || new Set(places).size < places.length) return { mean, std }
  return { mean: Float64Array.from(places, (place) => mean[place]), std: Float64Array.from(places, (place) => std[place]) }
}

/** Combines two scalings into one: ((x − m₁)/s₁ − m₂)/s₂. */
function after(first: Dataset['scaled'], second: NonNullable<Dataset['scaled']>): NonNullable<Dataset['scaled']> {
  if (!first) return second
  const std = first.std.map((deviation) => deviation || 1)
  return {
    mean: first.mean.map((mean, column) => mean + std[column] * second.mean[column]),
    std: std.map((deviation, column) => deviation * (second.std[column] || 1)),
  }
}
