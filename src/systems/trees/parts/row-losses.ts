/**
 * Losses that are computed row by row without a kernel: Poisson, gamma, exponential (AdaBoost), quantile and Huber.
 * For the last two, trees are fitted to bounded gradients, and each leaf then steps to a quantile of its rows' residuals.
 * @see Friedman, Greedy function approximation: a gradient boosting machine, Annals of Statistics 29, 2001
 */
import { DataError } from '../../../base/errors.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { commonUnit, exactSums, finestUnit } from './exact-sums.ts'
import type { FinishedLeaf, Loss, LossMemory } from './losses.ts'
import { quantileOf, type RankedValues, rankValues } from './ranked-values.ts'

/** Writes the loss and its first and second derivative to `into`, for a row with score F and target y. */
type Bend = (score: number, target: number, into: Float64Array, power: number) => void

interface RowLoss {
  /** The condition that targets must meet. */
  readonly fits?: { readonly expected: string; readonly test: (target: number) => boolean }
  /** F₀, given the mean target. Absent for quantile losses, whose scores are residuals F − y and need no target. */
  readonly prior?: (mean: number) => number
  readonly isLog?: true
  /** The expensive term of `bend`, which is computed once per round. */
  readonly power?: (score: number, target: number) => number
  readonly bend: Bend
}

const smooth = {
  exponential: {
    // Scores are log-odds, which are twice the scores of AdaBoost.
    prior: (mean) => Math.log(Math.max(mean, 1e-9) / Math.max(1 - mean, 1e-9)),
    power: (score, target) => Math.exp(target > 0 ? -score / 2 : score / 2),
    bend(_, target, into, loss) {
      into[0] = loss
      into[1] = target > 0 ? -loss / 2 : loss / 2
      into[2] = loss / 4
    },
  },
  poisson: {
    fits: { expected: 'counts, 0 or more', test: (target) => target >= 0 },
    prior: (mean) => Math.log(Math.max(mean, 1e-9)),
    isLog: true,
    power: (score) => Math.exp(score),
    bend(score, target, into, mean) {
      into[0] = mean - target * score
      into[1] = mean - target
      into[2] = mean
    },
  },
  gamma: {
    fits: { expected: 'amounts above 0', test: (target) => target > 0 },
    prior: Math.log,
    isLog: true,
    power: (score, target) => target * Math.exp(-score),
    bend(score, _, into, ratio) {
      into[0] = score + ratio
      into[1] = 1 - ratio
      into[2] = ratio
    },
  },
} as const satisfies Readonly<Record<string, RowLoss>>

/** The names of the losses other than `auto`. */
export const rowLosses = ['exponential', 'poisson', 'gamma', 'quantile', 'huber'] as const
export type RowLossName = (typeof rowLosses)[number]

/** The inputs that {@link openRowLoss} shares with other losses. */
export interface Weighed {
  readonly memory: LossMemory
  readonly targets: ArrayLike<number>
  /** 0 for a row that is not held out. */
  readonly heldOutWeight: (row: number) => number
  /** Lists the rows that the trees learn from. Do not call it while a tree grows. */
  readonly usedRows: () => Int32Array
  /** The total weight of the training rows, and of the held-out rows. */
  readonly sums: readonly [learned: number, heldOut: number]
  readonly weightUnit: number
  /** All rows weigh the same. */
  readonly areEqual: boolean
  /** Whether splits use the row weights instead of the hessians, which only the leaf steps use then. */
  readonly isEven: boolean
}

/** @param quantile - The quantile to predict. For `huber`, the fraction of rows that are not outliers. */
export function* openRowLoss(
  site: Site,
  name: RowLossName,
  quantile: number,
  { memory, targets, heldOutWeight, usedRows, sums, weightUnit, areEqual, isEven }: Weighed,
): Task<Loss> {
  const { scores, pairs, learned } = memory
  const { start, end } = site.range
  const isWeighted = site.data.weight !== undefined
  const rows = end - start
  const [sumLearned, sumHeldOut] = sums
  const loss: RowLoss = name === 'quantile' || name === 'huber' ? { bend: bendAt(quantile) } : smooth[name]
  for (let i = 0; i < rows && loss.fits; i++) {
    const target = targets[i]
    if (!loss.fits.test(target))
      throw new DataError(
        `boosting: the target does not fit the loss ${name} — expected ${loss.fits.expected}, got ${target} (remove such rows, or use another loss)`,
      )
  }
  const weights = areEqual ? undefined : learned
  const targetOf = (i: number): number => targets[i]

  let prior: number
  if (loss.prior) {
    const [sum] = yield* exactSums(site, 1, (add) => {
      for (let i = 0; i < rows; i++) add(0, learned[i] * targetOf(i))
    })
    prior = loss.prior(sum / sumLearned)
    scores.fill(prior)
  } else {
    const [values] = yield* rankValues(site, [usedRows()], targetOf, weights, Float64Array)
    prior = quantileOf(values, name === 'huber' ? 0.5 : quantile, isWeighted)
    for (let i = 0; i < rows; i++) scores[i] = prior - targetOf(i)
  }

  /** One number for each row, in the memory of the gradients while no tree needs them. */
  const cached = new Float64Array(pairs.buffer, pairs.byteOffset, rows)
  const { power } = loss
  const ofRow = new Float64Array(3)
  const units = { gradient: 1, hessian: 1 }
  let limit = 0
  const rowsOf = ({ rows }: FinishedLeaf): Int32Array => rows

  /** Caches the powers. Returns the largest weighted loss, and the largest weighted slope or curvature. */
  function largestTerms(bend: Bend): readonly [number, number] {
    let ofLosses = 0
    let ofSlopes = 0
    for (let i = 0; i < rows; i++) {
      if (power) cached[i] = power(scores[i], targets[i])
      bend(scores[i], targets[i], ofRow, cached[i])
      const weight = learned[i]
      ofLosses = Math.max(ofLosses, Math.abs((weight || heldOutWeight(i)) * ofRow[0]))
      ofSlopes = Math.max(ofSlopes, Math.abs(weight * ofRow[1]), weight * ofRow[2])
    }
    return [ofLosses, ofSlopes]
  }

  /** Integer sums, as in {@link exactSums}: the reported loss, the absolute gradients, and the hessians. */
  function totalsOf(bend: Bend, lossUnit: number, slopeUnit: number): F64 {
    const totals = new Float64Array(3)
    for (let i = 0; i < rows; i++) {
      bend(scores[i], targets[i], ofRow, cached[i])
      const weight = learned[i]
      totals[0] += Math.round((sumHeldOut > 0 ? heldOutWeight(i) : weight) * ofRow[0] * lossUnit)
      totals[1] += Math.round(Math.abs(weight * ofRow[1]) * slopeUnit)
      totals[2] += Math.round(weight * ofRow[2] * slopeUnit)
    }
    return totals
  }

  function fillPairs(bend: Bend): void {
    for (let i = 0; i < rows; i++) {
      bend(scores[i], targets[i], ofRow, cached[i])
      const weight = learned[i]
      pairs[2 * i] = Math.round((isEven ? weight : weight * ofRow[2]) * units.hessian)
      pairs[2 * i + 1] = Math.round(weight * ofRow[1] * units.gradient)
    }
  }

  return {
    prior: Float64Array.of(prior),
    weightUnit,
    isEven: areEqual && (isEven || !loss.prior),
    ...(loss.isLog && { isLog: true }),
    get hessianUnit() {
      return units.hessian
    },
    get gradientUnit() {
      return units.gradient
    },
    *gradients() {
      let { bend } = loss
      if (name === 'huber') {
        const [distances] = yield* rankValues(site, [usedRows()], (i) => Math.abs(scores[i]), weights)
        limit = quantileOf(distances, quantile, true)
        bend = bendWithin(limit)
      }
      const [largestLoss, largestSlope] = largestTerms(bend)
      const lossUnit = (yield* commonUnit(site, largestLoss)) ?? 0
      const slopeUnit = (yield* commonUnit(site, largestSlope)) ?? 0
      const totals = totalsOf(bend, lossUnit, slopeUnit)
      yield* site.sum(totals)
      units.gradient = finestUnit(slopeUnit && totals[1] / slopeUnit, site.rows)
      units.hessian = finestUnit(isEven ? sumLearned : slopeUnit && totals[2] / slopeUnit, site.rows)
      fillPairs(bend)
      return totals[0] / (lossUnit || 1) / (sumHeldOut > 0 ? sumHeldOut : sumLearned)
    },
    stepFactor: 1,
    ...(power
      ? isEven && {
          *steps(leaves, l2) {
            for (let i = 0; i < rows; i++) {
              loss.bend(scores[i], targets[i], ofRow, power(scores[i], targets[i]))
              cached[i] = learned[i] * ofRow[2]
            }
            const hessians = yield* exactSums(site, leaves.length, (add) => {
              for (const [leaf, own] of leaves.map(rowsOf).entries()) for (const i of own) add(leaf, cached[i])
            })
            return hessians.map((hessian, leaf) => (hessian > 0 ? -leaves[leaf].gradient / units.gradient / (hessian + l2) : 0))
          },
        }
      : {
          *steps(leaves) {
            const ofLeaves = yield* rankValues(site, leaves.map(rowsOf), (i) => -scores[i], weights, Float32Array, site.rank)
            const steps = Float64Array.from(ofLeaves, (left) =>
              name === 'huber' ? huberStep(left, limit) : quantileOf(left, quantile, isWeighted || isEven),
            )
            // The steps of the others' leaves are 0. A sum of the bits keeps every value as it is.
            yield* site.sum(new Int32Array(steps.buffer))
            return steps
          },
        }),
  }
}

/** The pinball loss of residuals. A target above the score has weight q, and one below it 1 − q. */
function bendAt(q: number): Bend {
  return (residual, _, into) => {
    const slope = residual > 0 ? 1 - q : -q
    into[0] = slope * residual
    into[1] = slope
    into[2] = 1
  }
}

/** The Huber loss of residuals: quadratic up to `limit`, and linear beyond. */
function bendWithin(limit: number): Bend {
  return (residual, _, into) => {
    const size = Math.abs(residual)
    const slope = Math.min(size, limit)
    into[0] = slope * (size - slope / 2)
    into[1] = Math.sign(residual) * slope
    into[2] = 1
  }
}

/** The median, plus the mean of the deviations from it, each clamped to `limit`. */
function huberStep(left: RankedValues, limit: number): number {
  const median = quantileOf(left, 0.5, true)
  let [sum, all] = [0, 0]
  for (const [i, value] of left.values.entries()) {
    const weight = left.weights?.[i] ?? 1
    sum += weight * Math.min(Math.max(value - median, -limit), limit)
    all += weight
  }
  return all > 0 ? median + sum / all : 0
}
