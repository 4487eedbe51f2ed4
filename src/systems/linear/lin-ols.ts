import { placeOf, visibleRows } from '../../engine/rows/row-window.ts'
import { packAboutMean, solveNormalEquations } from './parts/normal-equations.ts'
import type { Learner, LearnerShape, StatisticLearner } from '../statistic-learner.ts'
import { DataError } from '../../base/errors.ts'
import { gramScratchBytes } from '../../base/kernels/scratch.ts'
import { MomentSum, slotsOf } from '../shared/moments/moment-sum.ts'
import { copyFloats } from '../shared/float-rows.ts'
import { option, defineStatisticSystem } from '../define.ts'
import { allReduceOption, chooseAllReduce } from '../data-parallel/parts/all-reduce-option.ts'
import { statisticProgram } from '../statistic-program.ts'
import type { Allocate } from '../../base/memory/allocate.ts'

/** Number of rows to read at a time. */
const blockRows = 256

const layOut = ({ width: d }: LearnerShape, allocate: Allocate) => ({
  /** Σ w·[x, y][x, y]ᵀ, `[(d+1), (d+1)]`, upper triangle. */
  gram: allocate('float64', (d + 1) * (d + 1), 'gram'),
  sums: allocate('float64', d + 1, 'sums'),
  scratch: allocate('uint8', gramScratchBytes(d), 'kernel scratch'),
  /** A block of rows and its targets, minus the first row, times √w. */
  block: allocate('float64', blockRows * d, 'block of rows'),
  blockTargets: allocate('float64', blockRows, 'targets of a block'),
})

/** The statistic is the {@link MomentSum} of [x, y]. */
const learner: StatisticLearner<ReturnType<typeof layOut>> = {
  metric: { name: 'rmse', better: 'lower' },
  rows: 'own',
  takesWeights: true,
  takesPasses: 'ordered',
  statisticLength: ({ width: d, ...workers }) => ((d + 1) * (d + 2)) / 2 + slotsOf(workers) * (d + 2),
  layOut,
  open({ data, range, blocks, rank, kernels, memory, statistic, options, width: d, worldSize, owners }): Learner {
    const { features, targets, targetWidth, scale, shift } = visibleRows(data)
    const { weight: weights } = data
    if (targetWidth !== 1 || targets instanceof Int32Array) {
      const got = targetWidth === 0 ? 'none' : targetWidth > 1 ? `${targetWidth} values` : 'a class'
      throw new DataError(`lin-ols: the target cannot be learned — expected one value per row, got ${got} (use a regression dataset)`)
    }
    const lambda = options.alpha as number
    const fitIntercept = options.fitIntercept as boolean
    const coefficients = new Float64Array(d)
    const intercept = new Float64Array(1)
    const total = new MomentSum({ rank, worldSize, owners }, statistic, d + 1)
    let score = Number.NaN

    /** Writes √w·([x, y] − origin) of `count` rows to the block, and adds w·([x, y] − origin) to `sums`. */
    function fillBlock(start: number, place: number, count: number, origin: Float64Array, sums: Float64Array): void {
      const { block, blockTargets } = memory
      for (let i = 0, at = 0, from = place * d; i < count; i++) {
        const weight = weights === undefined ? 1 : weights[start + i]
        const root = Math.sqrt(weight)
        for (let j = 0; j < d; j++, at++) {
          const value = features[from + at] * scale + shift - origin[j]
          sums[j] += weight * value
          block[at] = root * value
        }
        const target = targets[place + i] - origin[d]
        sums[d] += weight * target
        blockTargets[i] = root * target
      }
    }

    /**
     * Adds the products of the local rows to `gram`. The first row is subtracted, so that columns far from 0, such as timestamps, keep
     * their precision.
     * @returns that row, and Σ w·([x, y] − that row)
     */
    function addRows(): { readonly origin: Float64Array; readonly sums: Float64Array } {
      const { gram, scratch, block, blockTargets } = memory
      const firstWeighted = weights?.findIndex((w, row) => row >= range.start && w > 0) ?? -1
      const origin = new Float64Array(d + 1)
      const ofOrigin = placeOf(data, Math.max(range.start, firstWeighted))
      copyFloats(features.subarray(ofOrigin * d, (ofOrigin + 1) * d), scale, shift, origin)
      origin[d] = targets[ofOrigin]
      const sums = new Float64Array(d + 1)
      for (let start = range.start; start < range.end; start += blockRows) {
        const count = Math.min(blockRows, range.end - start)
        fillBlock(start, placeOf(data, start, start + count, range.end), count, origin, sums)
        kernels.gram(block, blockTargets, 0, count, d, gram, memory.sums, scratch)
      }
      return { origin, sums }
    }

    return {
      localStat() {
        statistic.fill(0)
        const { weight } = blocks[rank]
        if (weight === 0) return
        memory.gram.fill(0)
        const { origin, sums } = addRows()
        packAboutMean(memory.gram, sums, weight, statistic)
        total.groups[0].ownSlot.set([weight, ...origin.map((value, j) => value + sums[j] / weight)])
      },
      beforeSum: ({ sum }) => total.prepare(sum),
      summedLength: total.summed.length,
      nextState() {
        total.complete()
        const solution = solveNormalEquations(statistic, d, { lambda, fitIntercept })
        coefficients.set(solution.coefficients)
        intercept[0] = solution.intercept
        score = solution.rmse
        return true
      },
      get score() {
        return score
      },
      state: {
        coef: { shape: [d], values: coefficients },
        intercept: { shape: [1], values: intercept },
      },
      restore(state) {
        coefficients.set(state.coef?.values as Float64Array)
        intercept.set(state.intercept?.values as Float64Array)
      },
    }
  },
}

/**
 * Use this system for exact least squares or ridge regression with many rows and a moderate number of columns.
 *
 *   X_j, y_j: the rows of worker j, minus their mean m_j
 *   A = Σ_j X_jᵀX_j + n_j·(m_j − m)(m_j − m)ᵀ, and b likewise      all-reduce
 *   (A + λI)·w = b                                                 by Cholesky; the intercept follows from m
 */
export const linOls = defineStatisticSystem({
  id: 'lin-ols',
  title: 'Least squares by all-reduce',
  family: 'linear',
  learns: 'linear',
  module: import.meta.url,
  summary: 'Each worker computes the Gram matrix of its rows. Their sum and a Cholesky solve give the exact solution.',
  reference: { authors: 'Gauss', title: 'Theoria combinationis observationum', venue: 'normal equations', year: 1823 },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  reveals: 'sums',
  rung: '1e-9',
  maxStaleness: '0',
  evaluates: 'the solution',
  bytesPerStep: '((d+1)(d+2)/2 + 2(d+2))·8·2(p−1)/p, once',
  faultOutcome: 2,
  workloads: ['ols/linear', 'ols/linear-small'],
  deviations: [
    'More than two workers first agree on the mean, with two small all-reduces.',
    'The condition number of XᵀX is the square of that of X. Ill-conditioned data needs a QR decomposition, which this system does not use.',
  ],
  tuning: 'There is little to tune. Set `alpha` above 0 (ridge) if a column is nearly a linear combination of others.',
  options: {
    alpha: option.number({ default: 0, min: 0, doc: 'λ of ridge regression (0: least squares); the intercept is not regularised' }),
    fitIntercept: option.boolean({ default: true, doc: 'whether to fit an intercept' }),
    allReduce: allReduceOption,
  },
  build: ({ reproducible }, { allReduce }) => statisticProgram(chooseAllReduce(allReduce, reproducible), { maxSteps: 1 }),
  learner: learner as StatisticLearner,
})
