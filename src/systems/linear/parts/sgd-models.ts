/** Linear models while stochastic gradient descent changes them. The systems and `partialFit` share this layout. */
import { DataError } from '../../../base/errors.ts'
import { type SgdOutput, schedules, sgdLosses, sgdState } from '../../../base/kernels/sgd-rows.ts'
import type { State } from '../../../engine/roles/role.ts'
import type { OptionValues } from '../../define.ts'
import type { sgdOptions } from './sgd-options.ts'

/** The options of `lin-sgd` that decide its steps. */
export interface SgdOptions extends Omit<OptionValues<typeof sgdOptions>, 'loss' | 'tol' | 'patience'> {
  readonly loss: (typeof sgdLosses)[number]
}

/** The random stream for the order of the rows. */
export const orderStream = 31

/** Number of elements before the weights of an output. The kernel uses the first eight. */
const words = 16

const firstState = (rate: number): number[] => [1, 0, 1, rate, 0, 0, 1, 0]

/** Elements of one output for `d` columns. */
export const outputLength = (d: number): number => words + 3 * d

/** The settings of the kernel. */
export function sgdSettings(options: SgdOptions): number[] {
  const { loss, epsilon, alpha, penalised, l1Ratio, fitIntercept, learningRate, eta0, powerT, average } = options
  // With `optimal`, the first step has the typical size of a weight.
  const first = learningRate === 'optimal' ? 1 / (Math.sqrt(1 / Math.sqrt(alpha)) * alpha) : eta0
  const schedule = [schedules.indexOf(learningRate), powerT, first]
  return [sgdLosses.indexOf(loss), epsilon, alpha, penalised ? l1Ratio : -1, Number(fitIntercept), ...schedule, average]
}

/**
 * Splits an array into outputs and initialises them. As in scikit-learn, the sums of the L1 penalty and the rate of `adaptive` always
 * restart.
 * @param before - A result of {@link stateOfOutputs} from which to continue
 */
export function startOutputs(array: Float64Array, d: number, eta0: number, before?: State): SgdOutput[] {
  const length = outputLength(d)
  array.fill(0)
  return Array.from({ length: array.length / length }, (_, k) => {
    const own = array.subarray(k * length, (k + 1) * length)
    const [state, weights] = [own.subarray(0, words), own.subarray(words)]
    state.set(firstState(eta0))
    if (!before) return { state, weights }
    const { coef, intercept, nextStep, lastCoef, lastIntercept } = before
    state[sgdState.step] = nextStep.values[0]
    weights.set((lastCoef ?? coef).values.subarray(k * d, (k + 1) * d))
    state[sgdState.intercept] = (lastIntercept ?? intercept).values[k]
    if (lastCoef) {
      weights.set(coef.values.subarray(k * d, (k + 1) * d), 2 * d)
      state[sgdState.averageIntercept] = intercept.values[k]
    }
    return { state, weights }
  })
}

/** The learned arrays. If `coef` and `intercept` are averages, the next step starts from `lastCoef` and `lastIntercept`. */
export function stateOfOutputs(outputs: readonly SgdOutput[], d: number, average: number): State {
  const arrays = (from: number) => {
    const coef = new Float64Array(outputs.length * d)
    const intercept = new Float64Array(outputs.length)
    for (const [k, { state, weights }] of outputs.entries()) {
      const isAveraged = from > 0 && from < state[sgdState.step]
      const [scale, a, b] = [state[sgdState.scale], state[sgdState.averageA], state[sgdState.averageB]]
      for (let j = 0; j < d; j++) coef[k * d + j] = isAveraged ? (weights[2 * d + j] + a * weights[j]) / b : scale * weights[j]
      intercept[k] = state[isAveraged ? sgdState.averageIntercept : sgdState.intercept]
    }
    return { coef: { shape: [outputs.length, d], values: coef }, intercept: { shape: [outputs.length], values: intercept } }
  }
  const step = Math.max(...outputs.map(({ state }) => state[sgdState.step]))
  const last = average > 0 && average < step ? arrays(0) : undefined
  const nextStep = { shape: [1], values: Float64Array.of(step) }
  return { ...arrays(average), nextStep, ...(last && { lastCoef: last.coef, lastIntercept: last.intercept }) }
}

/** Writes the next step, the intercept and the weights of an output. With `average`, the averages of the last two follow. */
export function packOutput({ state, weights }: SgdOutput, average: number, into: Float64Array): void {
  const d = weights.length / 3
  into[0] = state[sgdState.step]
  into[1] = state[sgdState.intercept]
  for (let j = 0; j < d; j++) into[2 + j] = state[sgdState.scale] * weights[j]
  if (average === 0) return
  if (average >= state[sgdState.step]) return void into.copyWithin(d + 2, 1, d + 2)
  into[d + 2] = state[sgdState.averageIntercept]
  for (let j = 0; j < d; j++) into[d + 3 + j] = (weights[2 * d + j] + state[sgdState.averageA] * weights[j]) / state[sgdState.averageB]
}

/** Continues an output from the numbers of {@link packOutput}. It keeps its learning rate. */
export function unpackOutput({ state, weights }: SgdOutput, average: number, from: Float64Array): void {
  const d = weights.length / 3
  state.set(firstState(state[sgdState.rate]))
  state[sgdState.step] = Math.round(from[0])
  state[sgdState.intercept] = from[1]
  weights.fill(0).set(from.subarray(2, d + 2))
  if (average === 0 || average >= state[sgdState.step]) return
  state[sgdState.averageIntercept] = from[d + 2]
  weights.set(from.subarray(d + 3), 2 * d)
}

/** The class that output `k` learns against all others; NaN for a regression. */
export function positiveClass(classes: number, k: number): number {
  return classes === 0 ? Number.NaN : classes <= 2 ? 1 : k
}

/** The mean loss with the penalty of an output. @throws {DataError} if it is not finite */
export function objectiveOf({ state, weights }: SgdOutput, meanLoss: number, { penalised, alpha, l1Ratio }: SgdOptions): number {
  const scale = state[sgdState.scale]
  let [squares, sizes] = [0, 0]
  for (let j = 0, d = weights.length / 3; j < d; j++) {
    squares += (scale * weights[j]) ** 2
    sizes += Math.abs(scale * weights[j])
  }
  const objective = meanLoss + (penalised ? alpha : 0) * (((1 - l1Ratio) / 2) * squares + l1Ratio * sizes)
  if (Number.isFinite(objective)) return objective
  throw new DataError(`SGD: the weights grew without bound — expected columns of similar size (scale them, or lower eta0)`)
}
