import { mostProducts, outputsOf } from './parts/design.ts'
import { layOutObjective, type Objective, type ObjectiveMemory, openObjective, weightsOf } from './parts/objective.ts'
import { descendCoordinates } from './parts/penalised-quadratic.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import type { Site, State, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { objectiveOptions, shareOfGradient } from './parts/objective-options.ts'
import { linearSystem } from './parts/linear-system.ts'
import { largest } from '../shared/vectors.ts'

interface Memory extends ObjectiveMemory {
  /** `[d + 1, lanes]` */
  readonly point: F64
  /** `[size]`, for one output. */
  readonly solution: F64
}

/** The smallest smoothing width of `hinge` and `epsilon`, as a fraction of the first width. */
const leastBend = 1e-8

/** Newton's method is close to the optimum after a step that gains less than this fraction of the objective. */
const leastGain = 1e-4

/** The gains of the steps are assumed to shrink by at least this fraction in each step. */
const leastDecay = 1e-3

/** A gradient below this fraction of the first one is only rounding, as after the exact step for a squared loss. */
const leastGradient = 1e-12

/**
 * Use this system for the lasso, the elastic net and other linear models whose penalty or loss is not smooth.
 *
 *   repeat:  g = Σ s_i·loss′·x_i,  H = Σ s_i·loss″·x_i·x_iᵀ     each worker for its rows; two all-reduces
 *            δ = argmin ½δᵀHδ + gᵀδ + λ₁|w + δ|₁                 coordinate descent on all workers; Cholesky if λ₁ = 0
 *            w ← w + δ, halving δ until the objective falls
 */
export const linNewton = defineRoleSystem({
  ...linearSystem,
  id: 'lin-newton',
  title: 'Sparse linear models by Newton’s method',
  module: import.meta.url,
  summary: 'All-reduces gradients and Hessians. All workers then solve the same small problem by coordinate descent.',
  reference: {
    authors: 'Friedman, Hastie, Tibshirani',
    title: 'Regularization paths for generalized linear models via coordinate descent',
    venue: 'Journal of Statistical Software 33',
    year: 2010,
    place: 'sections 2 to 4',
  },
  reveals: 'sums',
  rung: '1e-5',
  evaluates: 'the penalised mean loss of the training rows',
  bytesPerStep: '((d+1)² + d + 2)·K·8·2(p−1)/p; the square covers at most 1024 columns',
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: [
    'All classes take their step together. The step is halved until the objective falls.',
    'With more than 1024 columns, a step updates an active set. It is chosen from the columns with non-zero weights and those that violate the optimality conditions most.',
    'The corners of the losses `hinge` and `epsilon` are smoothed, less and less as the search proceeds.',
  ],
  tuning:
    'Raise `l1` to get fewer non-zero weights. The time of a step grows with the square of the number of columns. If the penalty and the loss are smooth, `lin-lbfgs` is faster.',
  replicated: true,
  takesPasses: 'sparse',
  options: {
    ...objectiveOptions,
    l1: option.number({ default: 0, min: 0, doc: 'λ₁, L1 penalty, relative to the sum of the losses' }),
    positive: option.boolean({ default: false, doc: 'constrain the weights to be at least 0' }),
    tol: shareOfGradient,
  },
  metric: { name: 'loss', better: 'lower' },
  layOut: (shape, allocate): Memory => ({
    ...layOutObjective(shape, allocate),
    point: allocate('float64', weightsOf(shape), 'weights'),
    solution: allocate('float64', Math.min(shape.width, mostProducts) + 1, 'solution'),
  }),
  roles: {
    *site(site) {
      const { memory, options } = site
      const objective = yield* openObjective(site)
      const { loss, gradient, design } = objective
      const { point: w } = memory
      const l1 = options.l1 / (options.meanLoss ? 1 : design.weight)
      const hasCorners = loss === 'hinge' || loss === 'epsilon'
      const { outputs, lanes } = outputsOf(site)
      const weightsAlone = w.subarray(0, w.length - lanes)
      const sizes = (): number => (l1 === 0 ? 0 : l1 * weightsAlone.reduce((sum, each) => sum + Math.abs(each), 0))
      function* evaluate(bend: number) {
        return (yield* objective.evaluate(w, bend)) + sizes()
      }
      const isSmooth = l1 === 0 && !options.positive
      const howFarOff = (): number => (isSmooth ? objective.steepness(gradient) : largest(broken()))
      const broken = (): F64 => brokenConditions(w, gradient, weightsAlone.length, l1, options.positive)

      if (site.resumed) w.set(site.resumed['weights:now'].values as F64)
      const kept = site.resumed?.['search:bend']?.values as F64 | undefined
      // The first smoothing width is the initial mean loss, so it scales with the target. The width then shrinks.
      let bend = kept?.[0] ?? 0
      let value = yield* evaluate(bend)
      const firstBend = kept?.[1] ?? (value || 1)
      const start = kept?.[2] ?? howFarOff()
      if (hasCorners && !kept) {
        bend = firstBend
        value = yield* evaluate(bend)
      }
      /** The decrease of the objective in the last step, scaled up if the step was shortened. */
      let gain = kept?.[3] ?? 0
      let gainBefore = kept?.[4] ?? Number.POSITIVE_INFINITY
      // The steps of softmax ignore the other classes, so their gains fall only like a geometric series. This is its sum.
      const gainLeft = (): number => (loss === 'softmax' && gain > 0 ? gain / Math.max(leastDecay, 1 - gain / gainBefore) : gain)
      // A wide column dominates the first gradient, so a small fraction of it can still be far from the optimum.
      const hasConverged = (): boolean => {
        const isLevel = gainLeft() <= Math.max(options.tol, leastGain) * value
        return howFarOff() <= (isLevel ? options.tol : Math.min(options.tol, leastGradient)) * start
      }
      const saved = (): State => ({
        ...objective.state(w),
        'weights:now': { shape: [w.length], values: w },
        'search:bend': { shape: [5], values: Float64Array.of(bend, firstBend, start, gain, gainBefore) },
      })

      const origin = new Float64Array(w.length)
      for (let goesOn = site.firstStep < site.maxSteps; goesOn;) {
        const isNarrow = !hasCorners || bend <= leastBend * firstBend
        if (hasConverged() && isNarrow) break
        const before = value
        const moves = yield* newtonStep(site, objective, broken(), { l1, bend, positive: options.positive })
        origin.set(w)
        gainBefore = gain
        let isDown = false
        // If few rows have curvature, only the penalty limits the step, which can then be too long by many powers of ten.
        const isFarTooLong = (): boolean => value > (1 + (hasCorners ? 1e-12 : leastGain)) * before
        for (let share = 1; !isDown && share > (isFarTooLong() ? 1e-30 : 1e-9); share /= 2) {
          for (let at = 0; at < w.length; at++) w[at] = origin[at] + share * moves[at]
          if (loss === 'softmax' && l1 > 0 && !options.positive)
            for (let at = 0; at < weightsAlone.length; at += lanes) centreClasses(w.subarray(at, at + outputs), l1, objective.l2)
          value = yield* evaluate(bend)
          gain = (before - value) / share
          isDown = value <= before + 1e-14 * Math.abs(before)
        }
        if (!isDown) {
          w.set(origin)
          value = yield* evaluate(bend)
        }
        const isSettled = !isDown || before - value <= 1e-13 * Math.abs(before) || hasConverged()
        if (isSettled && !isNarrow) {
          bend = Math.max(leastBend * firstBend, bend / 10)
          value = yield* evaluate(bend)
        }
        site.endIf(isSettled && isNarrow)
        goesOn = yield* site.step(value, saved)
      }
      return { state: objective.state(w) }
    },
  },
})

/** How much each weight violates the optimality conditions: its gradient, minus what λ₁ and the bound at 0 absorb. */
function brokenConditions(w: F64, gradient: F64, penalised: number, l1: number, positive: boolean): F64 {
  return gradient.map((slope, at) => {
    if (at >= penalised) return slope
    if (w[at] !== 0) return slope + l1 * Math.sign(w[at])
    return positive ? Math.min(0, slope + l1) : Math.sign(slope) * Math.max(0, Math.abs(slope) - l1)
  })
}

/** The step to the minimum of the quadratic model, computed for each output with the other outputs fixed. */
function* newtonStep(
  site: Site<Memory, { readonly epsilon: number }>,
  { design, loss, l2, interceptL2, gradient }: Objective,
  broken: F64,
  { l1, bend, positive }: { readonly l1: number; readonly bend: number; readonly positive: boolean },
): Task<F64> {
  const { width: d, memory, options } = site
  const { point: w, solution } = memory
  const { outputs, lanes } = outputsOf(site)
  const moves = new Float64Array(w.length)
  // The Hessian of each class ignores the other classes, so it is scaled up to avoid overshooting.
  const scale = (loss === 'softmax' ? outputs / (outputs - 1) : 1) / design.weight
  for (let k = 0; k < outputs; k++) {
    const columns = columnsToMove(w, broken, d, lanes, k)
    const size = design.products(design.curvaturesAt({ loss, epsilon: options.epsilon, bend }, w, k), columns)
    const products = memory.products.subarray(0, size * size)
    yield* site.sum(products)
    design.centred(products, columns)
    const last = size - 1
    for (let at = 0; at < products.length; at++) products[at] *= scale
    const places = Int32Array.from({ length: size }, (_, i) => (i < last ? columns[i] : d) * lanes + k)
    const slope = Float64Array.from(places, (at) => gradient[at])
    const far = l1 === 0 && !positive ? design.farColumns : undefined
    if (far) far.curvature(products, l2, interceptL2)
    else {
      design.farColumns?.plain(products)
      for (let i = 0; i < last; i++) {
        products[i * size + i] += l2
        if (interceptL2 === undefined) products[i * size + last] = 0
      }
      products[last * size + last] = interceptL2 === undefined ? 0 : products[last * size + last] + interceptL2
    }
    if (l1 > 0 || positive) {
      const from = Float64Array.from(places, (at) => w[at])
      const found = descendCoordinates({ curvature: products, slope, from, l1, positive })
      for (let i = 0; i < size; i++) moves[places[i]] = found[i]
      continue
    }
    design.kernels.factor(products, size, 1e-13, memory.factor)
    const found = solution.subarray(0, size)
    found.set(slope)
    far?.slopes(found, 1)
    design.kernels.solve(products, size, found, 1, memory.offsets)
    far?.weights(found, 1)
    for (let i = 0; i < size; i++) moves[places[i]] = -found[i]
  }
  return moves
}

/** The active set: all columns if they fit, else those that have or need a weight, with the largest violations first. */
function columnsToMove(w: F64, broken: F64, d: number, lanes: number, k: number): Int32Array {
  const all = Int32Array.from({ length: d }, (_, j) => j)
  if (d <= mostProducts) return all
  const pressing = (j: number): number => Math.abs(broken[j * lanes + k])
  const wanted = all.filter((j) => w[j * lanes + k] !== 0 || pressing(j) > 0)
  if (wanted.length <= mostProducts) return wanted
  return wanted
    .sort((a, b) => pressing(b) - pressing(a))
    .slice(0, mostProducts)
    .sort()
}

/**
 * Subtracts from the weights of one column, one per class, the number that makes their penalty smallest. Softmax does not change with it,
 * and steps for single classes need hundreds of iterations to find it.
 * @see Friedman, Hastie, Tibshirani, Journal of Statistical Software 33, 2010, section 4.1
 */
function centreClasses(weights: F64, l1: number, l2: number): void {
  if (weights.every((weight) => weight === 0)) return
  const shift = bestShift(weights.toSorted(), l1, l2)
  for (let k = 0; k < weights.length; k++) weights[k] -= shift
}

/** The c that minimises l1·Σ|w − c| + ½·l2·Σ(w − c)². */
function bestShift(sorted: Float64Array, l1: number, l2: number): number {
  const count = sorted.length
  // Any median is optimal, so the one nearest to 0 is taken.
  if (l2 === 0) return Math.min(Math.max(0, sorted[(count - 1) >> 1]), sorted[count >> 1])
  const mean = sorted.reduce((a, b) => a + b) / count
  for (let below = 1; below < count; below++) {
    const level = mean + (l1 * (count - 2 * below)) / (l2 * count)
    if (level <= sorted[below]) return Math.max(level, sorted[below - 1])
  }
  return sorted[count - 1]
}
