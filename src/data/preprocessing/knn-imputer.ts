import { faultText } from '../../base/text/fault-text.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { gapDistances, mostStoredValues, storedValuesOf } from '../../base/kernels/gap-distances.ts'
import { integerIn, oneOf } from '../../base/option-checks.ts'
import { remembered } from './remembered.ts'
import { type DenseBlock, type Floats, floatsLike, valuesOf, zerosLike } from './row-block.ts'
import type { LearnedRows, RowFact, RowRule } from './row-rule.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link KNNImputer}. */
export interface KNNImputerOptions {
  /** Number of neighbours, up to 1000 (default: 5). */
  readonly nNeighbors?: number
  /** `uniform` takes the mean of the neighbours, and `distance` weights each by the inverse of its distance (default: `uniform`). */
  readonly weights?: 'uniform' | 'distance'
}

/** The training rows, and the mean of each column. It is null for a column without any values, which is dropped. */
interface Donors extends RowFact {
  readonly means: readonly (number | null)[]
  readonly dtype: 'float32' | 'float64'
  /** The bytes of the rows in base64, which is shorter and faster than a list of numbers. */
  readonly rows: string
}

/** Maximum number of differences that filling the training rows may take. This is about a minute on one core. */
const mostDifferences = 1e11
const mostNeighbours = 1000

const rowsOf = remembered(({ rows, dtype }: Donors): Floats => {
  const { buffer } = new Uint8Array(Buffer.from(rows, 'base64'))
  return dtype === 'float64' ? new Float64Array(buffer) : new Float32Array(buffer)
})

function tooLarge(expected: string, got: string): DataError {
  return new DataError(faultText('KNNImputer: the table is too large', expected, got, 'fit on fewer rows, or use SimpleImputer'))
}

/** @throws {DataError} if there are too many values */
function allRows({ columns: { length: width }, count, blocks }: LearnedRows): Floats {
  if (storedValuesOf(count, width) > mostStoredValues) throw tooLarge(`at most ${mostStoredValues} values`, `${count} rows × ${width}`)
  let all: Floats | undefined
  let end = 0
  for (const block of blocks()) {
    const values = valuesOf(block)
    all ??= floatsLike(values, count * width)
    all.set(values, end)
    end += values.length
  }
  return all!
}

const imputing: RowRule<KNNImputerOptions, Donors> = {
  kind: 'KNNImputer',
  takesSparse: false,

  learn(rows) {
    const [all, { columns, count }] = [allRows(rows), rows]
    const [sums, counts] = [new Float64Array(columns.length), new Int32Array(columns.length)]
    for (let at = 0; at < all.length; at++) {
      if (Number.isNaN(all[at])) continue
      sums[at % columns.length] += all[at]
      counts[at % columns.length]++
    }
    const means = Array.from(sums, (sum, at) => (counts[at] > 0 ? sum / counts[at] : null))
    const names = columns.flatMap(({ name }, at) => (means[at] === null ? [] : [name]))
    if (names.length === 0) throw new DataError('KNNImputer: all values are missing — expected at least one number, got none')
    let incomplete = 0
    for (let start = 0; start < all.length; start += columns.length)
      if (means.some((mean, at) => mean !== null && Number.isNaN(all[start + at]))) incomplete++
    const most = Math.floor(mostDifferences / all.length)
    if (incomplete > most)
      throw tooLarge(`at most ${most} rows with missing values among ${count} rows × ${columns.length}`, `${incomplete}`)
    return { names, means, dtype: all instanceof Float64Array ? 'float64' : 'float32', rows: Buffer.from(all.buffer).toString('base64') }
  },

  transform(block, fact, { nNeighbors = 5, weights = 'uniform' }) {
    const [{ matrix: from, width }, { names, means }] = [block as DenseBlock, fact]
    const kept = means.flatMap((mean, at) => (mean === null ? [] : [at]))
    const matrix = zerosLike(block, kept.length)
    const distancesTo = gapDistances(rowsOf(fact), width)
    const nearest = new NearestDonors(rowsOf(fact), width, nNeighbors)
    const gaps: number[] = []
    for (let start = 0, to = 0; start < from.length; start += width) {
      gaps.length = 0
      for (const column of kept) if (Number.isNaN(from[start + column])) gaps.push(column)
      if (gaps.length > 0) nearest.find(distancesTo(from, start), gaps)
      let gap = 0
      for (const column of kept)
        matrix[to++] = Number.isNaN(from[start + column]) ? (nearest.mean(gap++, weights) ?? means[column]!) : from[start + column]
    }
    return { width: names.length, matrix }
  },

  lower() {
    throw new ConfigError('KNNImputer: cannot be written as ONNX — expected a path that ends in .safetensors, or a SimpleImputer instead')
  },
}

/**
 * Fills each missing value with the mean of the nearest training rows that have this column, as in scikit-learn. Distances use the columns
 * that both rows have, so scale the columns first. A column without any values in `fit` is dropped.
 */
export class KNNImputer extends Transformer {
  constructor(options: KNNImputerOptions = {}) {
    super([{ rule: imputing, options }], { nNeighbors: integerIn(1, mostNeighbours), weights: oneOf('uniform', 'distance') })
  }
}

/** For each missing value of a row, finds the `k` nearest stored rows that have a value in its column. In a tie, the earlier row wins. */
class NearestDonors {
  readonly #rows: Floats
  readonly #width: number
  readonly #k: number
  /** For each missing value, `k` ascending squared distances. Unused ones are infinite. */
  #distances = new Float64Array(0)
  /** The values of these donors. */
  #values = new Float64Array(0)

  constructor(rows: Floats, width: number, k: number) {
    this.#rows = rows
    this.#width = width
    this.#k = Math.min(k, rows.length / width)
  }

  /** @param squares - The squared distance to each stored row, or NaN @param gaps - The columns of the missing values */
  find(squares: Float64Array, gaps: readonly number[]): void {
    const k = this.#k
    if (this.#values.length < gaps.length * k) {
      this.#distances = new Float64Array(gaps.length * k)
      this.#values = new Float64Array(gaps.length * k)
    }
    this.#distances.fill(Number.POSITIVE_INFINITY, 0, gaps.length * k)
    let farthest = Number.POSITIVE_INFINITY
    for (let row = 0; row < squares.length; row++) if (squares[row] < farthest) farthest = this.#offer(row, squares[row], gaps)
  }

  /** The mean of the donors of `gaps[gap]`. Undefined if no donor shares a column with the row. */
  mean(gap: number, weights: 'uniform' | 'distance'): number | undefined {
    const [distances, first] = [this.#distances, gap * this.#k]
    let [sum, total] = [0, 0]
    for (let at = first; at < first + this.#k && distances[at] < Number.POSITIVE_INFINITY; at++) {
      // Donors at distance 0 would have an infinite weight, so only they count.
      const weight = weights === 'uniform' ? 1 : distances[first] === 0 ? Number(distances[at] === 0) : 1 / Math.sqrt(distances[at])
      sum += weight * this.#values[at]
      total += weight
    }
    return total > 0 ? sum / total : undefined
  }

  /** Inserts a row where it is among the nearest. Returns the largest distance that is still in use. */
  #offer(row: number, distance: number, gaps: readonly number[]): number {
    const distances = this.#distances
    const values = this.#values
    let farthest = 0
    for (let gap = 0; gap < gaps.length; gap++) {
      const first = gap * this.#k
      const last = first + this.#k - 1
      const value = this.#rows[row * this.#width + gaps[gap]]
      if (distance < distances[last] && !Number.isNaN(value)) {
        let at = last
        for (; at > first && distances[at - 1] > distance; at--) {
          distances[at] = distances[at - 1]
          values[at] = values[at - 1]
        }
        distances[at] = distance
        values[at] = value
      }
      farthest = Math.max(farthest, distances[last])
    }
    return farthest
  }
}
