/** The sums of a step of expectation–maximisation. Rows are measured from the current means, so that no precision is lost far from 0. */
import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { padded, scatterBytes } from '../../../base/kernels/products.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { blockRows, type CovarianceType, isDiagonal, layOutMixture, type Mixture } from './mixture.ts'

/** The arrays of one worker. */
export type SumsMemory = ReturnType<typeof layOutSums>

const squaresOf = (type: CovarianceType, d: number): number => (isDiagonal(type) ? d : padded(d) ** 2)

export function layOutSums(type: CovarianceType, k: number, d: number, allocate: Allocate) {
  return {
    ...layOutMixture(type, k, d, allocate),
    /** The log-likelihood, then for each component Σ r, Σ r·(x − mean) and the squares or products of these differences. */
    statistic: allocate('float64', 1 + k * (1 + d + squaresOf(type, d)), 'statistic'),
    scratch: allocate('uint8', Math.max(scatterBytes(d), 16 * blockRows), 'kernel scratch'),
  }
}

/** The statistic of one kind of covariance. */
export type MixtureSums = ReturnType<typeof mixtureSums>

/** As in scikit-learn, a component without rows keeps this weight, so that nothing is divided by 0. */
const leastWeight = 10 * Number.EPSILON

export function mixtureSums(memory: SumsMemory, type: CovarianceType) {
  const { block, means, shares, scores, scratch } = memory
  const k = memory.offsets.length
  const d = means.length / k
  const length = 1 + d + squaresOf(type, d)
  const statistic = memory.statistic.subarray(0, 1 + k * length)
  const addRows = exportsOn(block)['mixtureSums']
  const arrays = addressesOf(block, means, shares, scores, statistic, scratch)
  const layout = [...arrays, d, k, blockRows, length, Number(isDiagonal(type))] as const
  const components = Array.from({ length: k }, (_, c) => {
    const own = statistic.subarray(1 + c * length, 1 + (c + 1) * length)
    const moments = { counts: own.subarray(0, 1), sums: own.subarray(1, 1 + d), squares: own.subarray(1 + d) }
    return { ...moments, mean: means.subarray(c * d, (c + 1) * d) }
  })
  return {
    /** The part of `memory.statistic` that is in use. */
    statistic,
    /** Adds the first `count` rows of `block` to each component, with the weights in `shares`, and their `scores` to the log-likelihood. */
    add: (count: number): void => addRows(count, ...layout),
    /** Moves the means, and replaces the weights and covariances. @returns the total weight of the rows */
    maximise({ weights, covariances }: Pick<Mixture, 'weights' | 'covariances'>, regCovar: number): number {
      const total = components.reduce((sum, { counts }) => sum + counts[0] + leastWeight, 0)
      covariances.fill(0)
      for (const [c, { counts, sums, squares, mean }] of components.entries()) {
        const count = counts[0] + leastWeight
        weights[c] = count / total
        for (let i = 0; i < d; i++) {
          const shift = sums[i] / count
          mean[i] += shift
          if (isDiagonal(type)) {
            const variance = Math.max(0, squares[i] / count - shift * shift) + regCovar
            if (type === 'diag') covariances[c * d + i] = variance
            else covariances[c] += variance / d
            continue
          }
          const first = type === 'full' ? c * d * d : 0
          const part = type === 'full' ? 1 : weights[c]
          for (let j = i; j < d; j++) {
            const covariance = (squares[i * padded(d) + j] - shift * sums[j]) / count + (i === j ? regCovar : 0)
            covariances[first + j * d + i] = covariances[first + i * d + j] += part * covariance
          }
        }
      }
      return total
    },
  }
}
