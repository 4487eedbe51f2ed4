import type { F64 } from '../../../base/memory/dtype.ts'
import { solvePositive } from '../../../base/solve-positive.ts'

/** ½δᵀHδ + gᵀδ + λ₁|w + δ|₁. The last unknown is not penalised. */
export interface PenalisedQuadratic {
  /** H `[size, size]`, upper triangle; overwritten. */
  readonly curvature: F64
  /** g `[size]` */
  readonly slope: F64
  /** w `[size]` */
  readonly from: F64
  readonly l1: number
  /** Requires w + δ ≥ 0, except for the last unknown. */
  readonly positive: boolean
}

/** The maximum number of sweeps, and the tolerance relative to the change in the first sweep. */
const [mostSweeps, leastShare] = [10_000, 1e-10]

/** {@link moveTogether} runs after this many sweeps, and then whenever their number has doubled. */
const patience = 20

/**
 * Finds the δ that minimises the quadratic, by coordinate descent. The last unknown, an intercept, is eliminated first.
 * @see Friedman, Hastie, Tibshirani, Regularization paths for generalized linear models via coordinate descent, Journal of Statistical
 * Software 33, 2010
 */
export function descendCoordinates({ curvature: H, slope, from, l1, positive }: PenalisedQuadratic): F64 {
  const size = slope.length
  const last = size - 1
  const constant = H[last * size + last]
  const hasConstant = constant > 0
  const border = Float64Array.from({ length: last }, (_, j) => (hasConstant ? H[j * size + last] : 0))
  const rest = Float64Array.from({ length: last }, (_, j) => slope[j] - (hasConstant ? (border[j] * slope[last]) / constant : 0))
  for (let i = 0; i < last; i++) {
    for (let j = i; j < last; j++) {
      H[i * size + j] -= hasConstant ? (border[i] * border[j]) / constant : 0
      H[j * size + i] = H[i * size + j]
    }
  }
  const delta = new Float64Array(size)
  let first = 0
  // Most unknowns do not change, so between two full sweeps only those that moved are updated.
  let moving: number[] = []
  for (let sweep = 0, isWhole = true; sweep < mostSweeps; sweep++) {
    const moved: number[] = []
    let most = 0
    const count = isWhole ? last : moving.length
    for (let i = 0; i < count; i++) {
      const j = isWhole ? i : moving[i]
      const own = H[j * size + j]
      const now = from[j] + delta[j]
      const target = own > 0 ? shrunk(now - rest[j] / own, l1 / own, positive) : shrunk(now, Number.POSITIVE_INFINITY, positive)
      const change = own > 0 || l1 > 0 ? target - now : 0
      if (change === 0) continue
      delta[j] += change
      for (let k = 0, at = j * size; k < last; k++, at++) rest[k] += change * H[at]
      most = Math.max(most, own * change * change)
      moved.push(j)
    }
    if (sweep === 0) first = most
    if (sweep >= patience && Math.log2(sweep / patience) % 1 === 0) moveTogether({ curvature: H, slope: rest, from, l1, positive }, delta)
    const isSettled = most <= leastShare ** 2 * first
    if (isSettled && isWhole) break
    if (isWhole) moving = moved
    isWhole = isSettled
  }
  if (hasConstant) {
    let sum = slope[last]
    for (let j = 0; j < last; j++) sum += border[j] * delta[j]
    delta[last] = -sum / constant
  }
  return delta
}

/**
 * Minimises over all non-zero weights at once, as far as their signs stay the same. Coordinate descent alone needs many thousand sweeps for
 * nearly identical columns. `slope` is the gradient at `delta`, and is kept up to date.
 */
function moveTogether({ curvature: H, slope: rest, from, l1 }: PenalisedQuadratic, delta: F64): void {
  const size = from.length
  const last = size - 1
  const isMoving = (j: number): boolean => from[j] + delta[j] !== 0 && H[j * size + j] > 0
  const moving = Array.from({ length: last }, (_, j) => j).filter(isMoving)
  for (let isBlocked = true; isBlocked && moving.length > 0;) {
    const count = moving.length
    const downhill = Float64Array.from(moving, (j) => -(rest[j] + l1 * Math.sign(from[j] + delta[j])))
    const own = Float64Array.from({ length: count * count }, (_, at) => H[moving[Math.floor(at / count)] * size + moving[at % count]])
    const step = solveDamped(own, downhill)
    if (!step) return
    let [share, stopped] = [1, -1]
    for (const [i, j] of moving.entries()) {
      const now = from[j] + delta[j]
      if (now * (now + share * step[i]) >= 0) continue
      share = -now / step[i]
      stopped = i
    }
    for (const [i, j] of moving.entries()) {
      const change = i === stopped ? -from[j] - delta[j] : share * step[i]
      delta[j] += change
      for (let k = 0, at = j * size; k < last; k++, at++) rest[k] += change * H[at]
    }
    isBlocked = stopped >= 0
    if (isBlocked) moving.splice(stopped, 1)
  }
}

/** Dependent columns, such as one-hot categories, make the matrix singular. Its diagonal is then raised, or the solution would overflow. */
function solveDamped(matrix: F64, right: F64): F64 | undefined {
  const { length } = right
  for (const damping of [0, 1e-12, 1e-9, 1e-6]) {
    const [damped, solution] = [matrix.slice(), right.slice()]
    for (let i = 0; i < length; i++) damped[i * length + i] *= 1 + damping
    if (solvePositive(damped, length, [solution], 1e-14)) return solution
  }
  return undefined
}

function shrunk(value: number, by: number, positive: boolean): number {
  if (value > by) return value - by
  return value < -by && !positive ? value + by : 0
}
