/** Adds a block of rows to a naive Bayes model, in the calling thread. */
import type { Dataset } from '../../../data/dataset.ts'
import { denseValues, tensorBlocks, valueReader } from '../../../data/disk/blocks.ts'
import { sparseOf, widthOf } from '../../../data/sparse.ts'
import { type ClassScores, negativeCount, scoresOfCounts, scoresOfVariances } from './class-scores.ts'

/** The same options as `nb-sums`. */
interface BlockOptions {
  readonly smoothing: number
  readonly prior: ArrayLike<number>
  readonly sampleWeight?: ArrayLike<number> | undefined
}

/**
 * Updates means and variances by Welford's method. As in scikit-learn, each block is smoothed by a fraction of that block's largest variance.
 */
export function addMeasures(data: Dataset, before: ClassScores | undefined, { smoothing, prior, sampleWeight }: BlockOptions): ClassScores {
  const [d, classes] = [widthOf(data), data.classes!.length]
  const { scale, shift } = data.normalize
  const classOf = valueReader(data.target!)
  const counts = before?.counts.slice() ?? new Float64Array(classes)
  const center = before?.center.slice() ?? new Float64Array(classes * d)
  const squares = new Float64Array(classes * d)
  const [blockMean, blockSquares] = [new Float64Array(d), new Float64Array(d)]
  let row = 0
  for (const values of denseValues(data.features))
    for (let first = 0; first < values.length; first += d, row++) {
      const c = classOf(row, 0)
      const weight = sampleWeight?.[row] ?? 1
      counts[c] += weight
      const share = weight && weight / counts[c]
      const blockShare = 1 / (row + 1)
      for (let j = 0, at = c * d; j < d; j++, at++) {
        const value = values[first + j] * scale + shift
        const fromClass = value - center[at]
        center[at] += share * fromClass
        squares[at] += weight * (1 - share) * fromClass * fromClass
        const fromBlock = value - blockMean[j]
        blockMean[j] += blockShare * fromBlock
        blockSquares[j] += (1 - blockShare) * fromBlock * fromBlock
      }
    }
  const epsilon = (smoothing * blockSquares.reduce((a, b) => Math.max(a, b))) / data.rows
  const variances = squares.map((square, at) => {
    const c = Math.floor(at / d)
    const old = before ? 1 / (2 * before.curve[at]) : epsilon
    if (counts[c] === 0) return old
    const oldShare = (before?.counts[c] ?? 0) / counts[c]
    return oldShare * old + (1 - oldShare) * epsilon + square / counts[c]
  })
  return scoresOfVariances(counts, center, variances, prior)
}

/** Adds counts. The earlier counts are exp(slope) · totals, so `before` must have `totals`. @throws {DataError} for a negative value */
export function addCounts(data: Dataset, before: ClassScores | undefined, options: BlockOptions, fitPrior: boolean): ClassScores {
  const [d, classes] = [widthOf(data), data.classes!.length]
  const { scale, shift } = data.normalize
  const classOf = valueReader(data.target!)
  const counts = before?.counts.slice() ?? new Float64Array(classes)
  const oldTotals = before?.totals ?? new Float64Array(classes).fill(options.smoothing * d)
  const oldSlope = before?.slope ?? new Float64Array(classes * d).fill(-Math.log(d))
  const totals = oldTotals.slice()
  // `slope` first holds the counts of the block.
  const slope = new Float64Array(classes * d)
  for (const { first, block } of tensorBlocks(data.features)) {
    const sparse = sparseOf(block)
    const { values } = sparse ?? block
    for (let row = 0; row < block.shape[0]; row++) {
      const c = classOf(first + row, 0)
      const weight = options.sampleWeight?.[first + row] ?? 1
      const from = sparse ? sparse.starts[row] : row * d
      const to = sparse ? sparse.starts[row + 1] : from + d
      counts[c] += weight
      for (let at = from; at < to; at++) {
        const value = values[at] * scale + shift
        if (value < 0) throw negativeCount(value)
        slope[c * d + (sparse ? sparse.columns[at] : at - from)] += weight * value
        totals[c] += weight * value
      }
    }
  }
  for (let c = 0; c < classes; c++) {
    const change = Math.log(oldTotals[c] / totals[c])
    for (let at = c * d; at < (c + 1) * d; at++)
      slope[at] = slope[at] === 0 ? oldSlope[at] + change : Math.log(Math.exp(oldSlope[at] + change) + slope[at] / totals[c])
  }
  return scoresOfCounts({ counts, slope, totals }, options.prior, fitPrior)
}
