/**
 * The effects of columns that are known in advance, such as prices. A robust regression explains the change between two seasons by the
 * change of the columns, so the level and the season cancel out.
 */
import { dot } from '../../../base/sums.ts'
import { solvePositive } from '../../../base/solve-positive.ts'
import { meanOver, type Past, quantileOver, weekOf } from '../past.ts'

/** Each value is its plain value × its factor + its shift. */
export interface ColumnEffects {
  readonly factors: Float64Array
  readonly shifts: Float64Array
}

/** The indices of two values at the same point of the season. */
type Pair = readonly [earlier: number, later: number]

const mostPairs = 10_000

/** Learns from a past, and returns the effects on `length` steps from its first value. They add or multiply, whichever fits better. */
export function columnEffects(past: Past, length: number): ColumnEffects {
  const none = { factors: new Float64Array(length).fill(1), shifts: new Float64Array(length) }
  if (past.known.length === 0) return none
  const closing = past.known.map((column) => closingValue(column, past.values))
  const open = none.factors.map((_, at) => Number(past.known.every((column, index) => column[at] !== closing[index])))
  const values = past.values.map((value, at) => (open[at] ? value : Number.NaN))
  const inputs = past.known.flatMap((column) => inputsOf(column.subarray(0, length), values))
  const stride = values.length < 2 * weekOf(past) ? 1 : weekOf(past)
  const effectOn = (targets: Float64Array): Float64Array => {
    const weights = regress(targets, inputs, pairsOf(targets, stride))
    return open.map((_, at) => inputs.reduce((sum, input, index) => sum + weights[index] * input[at], 0))
  }
  const added = { factors: open, shifts: effectOn(values).map((shift, at) => shift * open[at]) }
  const multiplied = { ...none, factors: effectOn(values.map(Math.log)).map((logarithm, at) => Math.exp(logarithm) * open[at]) }
  const pairs = pairsOf(values, stride)
  const [first, second] = [added, multiplied].map((effects) => changesLeft(values, pairs, effects))
  const limit = 3 * quantileOver(pairs.length, 0.9, (at) => Math.max(first[at], second[at]) || Number.NaN)
  return meanOver(pairs.length, (at) => Math.min(limit, second[at]) - Math.min(limit, first[at])) < 0 ? multiplied : added
}

/** The value of a column of 0 and 1 at which the series is always 0, such as that of a column `open`. */
function closingValue(column: Float64Array, values: Float64Array): number | undefined {
  return [0, 1].find((state) => {
    const own = values.filter((value, at) => column[at] === state && !Number.isNaN(value))
    const zerosElsewhere = meanOver(values.length, (at) => (column[at] === state ? Number.NaN : Number(values[at] === 0)))
    return own.every((value) => value === 0) && zerosElsewhere ** own.length < 1e-3
  })
}

/** Centres and scales a column. With enough values, a second input lets the effect bend in the middle. A constant column gives none. */
function inputsOf(column: Float64Array, values: Float64Array): Float64Array[] {
  const seen = column.subarray(0, values.length).filter((_, at) => !Number.isNaN(values[at]))
  const sorted = seen.sort()
  const margin = Math.ceil(sorted.length / 50)
  const [low, high] = sorted[margin] < sorted.at(-1 - margin)! ? [sorted[margin], sorted.at(-1 - margin)!] : [sorted[0], sorted.at(-1)!]
  if (!(low < high)) return []
  const middle = (sorted[sorted.length >> 1] - low) / (high - low)
  const scaled = column.map((value, at) => {
    const distance = (value - low) / (high - low) - middle
    // A wild cell of the past would decide the regression, and no effect is known far beyond the seen range.
    return at < values.length && Math.abs(distance) > 20 ? 0 : Math.max(-4, Math.min(4, distance))
  })
  const mayBend = sorted.length >= 60 && new Set(sorted).size > 2
  return mayBend ? [scaled, scaled.map((value) => Math.min(1, Math.abs(value + middle - 0.5)) - Math.abs(middle - 0.5))] : [scaled]
}

function pairsOf(values: Float64Array, stride: number): Pair[] {
  const pairs: Pair[] = []
  for (let later = values.length - 1; later > 0 && pairs.length < mostPairs; later--)
    for (const earlier of [later - stride, later - 2 * stride])
      if (Number.isFinite(values[later] - values[earlier])) pairs.push([earlier, later])
  return pairs
}

/** The changes that the effects do not explain, in the units of the values. */
function changesLeft(values: Float64Array, pairs: readonly Pair[], { factors, shifts }: ColumnEffects): number[] {
  const plain = values.map((value, at) => (value - shifts[at]) / factors[at])
  return pairs.map(([earlier, later]) => Math.abs(plain[later] - plain[earlier]) * Math.sqrt(factors[earlier] * factors[later]))
}

/** Huber's regression by reweighted least squares. The last weight is that of the trend. */
function regress(targets: Float64Array, inputs: readonly Float64Array[], pairs: readonly Pair[]): Float64Array {
  let weights: Float64Array = new Float64Array(inputs.length + 1)
  if (inputs.length === 0 || pairs.length < 3 * weights.length) return weights
  const rows = pairs.map(([earlier, later]) => new Float64Array([...inputs.map((input) => input[later] - input[earlier]), later - earlier]))
  const changes = pairs.map(([earlier, later]) => targets[later] - targets[earlier])
  const least = 1e-3 * quantileOver(changes.length, 0.5, (at) => Math.abs(changes[at]) || Number.NaN) || 1
  for (let round = 0; round < 8; round++) {
    const errors = rows.map((row, at) => Math.abs(changes[at] - dot(row, weights)))
    // The many equal values of intermittent demand say nothing about its noise.
    const limit = Math.max(least, 3 * quantileOver(errors.length, 0.5, (at) => (changes[at] === 0 ? Number.NaN : errors[at])) || 0)
    const shares = errors.map((error) => Math.min(1, limit / error))
    weights = leastSquares(rows, changes, shares)
  }
  return weights
}

function leastSquares(rows: readonly Float64Array[], targets: readonly number[], shares: readonly number[]): Float64Array {
  const size = rows[0].length
  const [products, weights] = [new Float64Array(size * size), new Float64Array(size)]
  for (const [at, row] of rows.entries())
    for (let i = 0; i < size; i++) {
      if (row[i] === 0) continue
      weights[i] += shares[at] * targets[at] * row[i]
      for (let j = 0; j <= i; j++) products[i * size + j] += shares[at] * row[i] * row[j]
    }
  // With this penalty, columns that always change together share their effect, and a column that hardly changes gets none.
  for (let i = 0; i < size - 1; i++) products[i * size + i] = 1.002 * products[i * size + i] + 0.05
  solvePositive(products, size, [weights], 1e-9)
  return weights
}
