import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { gramScratchBytes } from '../../../base/kernels/scratch.ts'
import { mostTogether } from '../../../base/kernels/svm.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { workbench } from '../../../data/metrics/workbench.ts'
import { solvePositive } from '../../../base/solve-positive.ts'
import type { KernelValues } from './kernel.ts'

/** The subproblem of a working set. Its arrays lie where the kernel `movePairs` expects them. */
export interface WorkingSet {
  readonly epsilon: number
  /** K, `[256, 256]` */
  readonly k: KernelValues
  /** β, a view of `memory`. */
  readonly coef: F64
  /** `[4, 256]`: β and e, which are changed in place, and the lower and upper bounds. */
  readonly memory: F64
  /** Whether the set contains all points, or only some. */
  readonly has: 'all' | 'some'
}

/** This view of the workbench is kept, because making it takes longer than searching a small SVM. */
let memory: F64 = new Float64Array(0)

/** Finds the points that should join a working set. @param arrays - β, e, and the lower and upper bounds */
export function findViolators(arrays: readonly F64[], epsilon: number, count: number): { readonly gap: number; readonly points: number[] } {
  const n = arrays[0].length
  if (memory.length < 4 * (count + n)) memory = workbench((allocate) => allocate('float64', 4 * (count + n), 'violations'))
  for (let i = 0; i < 4; i++) memory.set(arrays[i], 4 * count + i * n)
  exportsOn(memory).rankViolators(memory.byteOffset + 32 * count, n, epsilon, count, memory.byteOffset)
  const rise = memory[0]
  const fall = memory[2 * count]
  const points: number[] = []
  for (let i = 0; i < 2 * count; i++) if (memory[2 * i] > -(i < count ? fall : rise)) points.push(memory[2 * i + 1] | 0)
  return { gap: rise + fall, points }
}

/** Maximum operations of {@link moveFree}: a few tenths of a second if the set has all points, and less if it is one of many sets. */
const mostWork = { all: 3e8, some: 2e7 }

/** Maximum work on a set per point, counted in pair updates. */
const workPerPoint = { all: 200, some: 40 }

/**
 * Solves for a working set until no pair violates the optimality conditions by more than `goal`. If columns differ widely in scale, pair
 * updates alone would need millions of steps, so all free multipliers are also moved together.
 * @returns the work, in pair updates
 */
export function solveWithin(set: WorkingSet, goal: number): number {
  const { coef, k, epsilon } = set
  const n = Math.max(32, coef.length)
  let work = 0
  // float32 values come from `rbf`, for which a joint move costs as much as many pair updates.
  const patience = k instanceof Float64Array ? 10 : 100
  for (let pairs = patience * n; work < workPerPoint[set.has] * n;) {
    const moved = exportsOn(k).movePairs(coef.byteOffset, k.byteOffset, k.BYTES_PER_ELEMENT, coef.length, epsilon, goal, pairs)
    work += moved
    if (moved < pairs) break
    const cost = moveFree(set)
    work += cost
    pairs = Math.ceil(cost / 16)
  }
  return work
}

/**
 * Minimises over all free multipliers at once, by Newton's method. A multiplier that reaches a bound stays there, and the others continue.
 * The Hessian of the differences from one point is GGᵀ, and G has few columns if the rows have few features.
 * @returns the work, in pair updates
 */
function moveFree({ epsilon, k, coef: a, memory, has }: WorkingSet): number {
  const [e, low, high] = [1, 2, 3].map((row) => memory.subarray(row * mostTogether))
  const n = a.length
  // The slope of |β| changes at 0, so a multiplier keeps its sign.
  const bottomOf = (t: number): number => (epsilon > 0 && a[t] > 0 ? 0 : low[t])
  const topOf = (t: number): number => (epsilon > 0 && a[t] < 0 ? 0 : high[t])
  const free = Int32Array.from(a.keys()).filter((t) => a[t] > low[t] && a[t] < high[t] && (a[t] !== 0 || epsilon === 0))
  const { factor, rank, ridge } = factorOf(k, free)
  const along = new Float64Array(n)
  let work = free.length * rank ** 2
  // Limit the work. If G has many columns, pair updates are faster than solving again for each multiplier that reaches a bound.
  for (let size = free.length; size > 1 && work < mostWork[has]; size--) {
    const slopes = Float64Array.from({ length: size }, (_, i) => e[free[i]] - (epsilon === 0 ? 0 : epsilon * Math.sign(a[free[i]])))
    const step = newtonStep(factor, rank, ridge, slopes)
    along.fill(0)
    for (let i = 0; i < size; i++) for (let s = 0, at = free[i] * mostTogether; s < n; s++) along[s] += step[i] * k[at + s]
    let [slope, curve] = [0, 0]
    for (let i = 0; i < size; i++) {
      slope += step[i] * slopes[i]
      curve += step[i] * along[free[i]]
    }
    work += size * (rank ** 2 + n)
    if (!(slope > 0)) break
    let [share, stopped] = [curve > 0 ? slope / curve : Number.POSITIVE_INFINITY, -1]
    for (let i = 0; i < size; i++) {
      const t = free[i]
      const room = (step[i] > 0 ? topOf(t) : bottomOf(t)) - a[t]
      if (!(step[i] * share > room === step[i] > 0) || step[i] === 0) continue
      share = room / step[i]
      stopped = i
    }
    if (!Number.isFinite(share)) break
    for (let i = 0; i < size; i++) {
      const t = free[i]
      const end = step[i] > 0 ? topOf(t) : bottomOf(t)
      a[t] = i === stopped ? end : a[t] + share * step[i]
    }
    for (let s = 0; s < n; s++) e[s] -= share * along[s]
    if (stopped < 0) break
    free[stopped] = free[size - 1]
    factor.copyWithin(stopped * rank, (size - 1) * rank, size * rank)
  }
  return 20 + Math.ceil(work / (6 * n))
}

/**
 * G `[points, rank]` with GGᵀ = ⟨φ(x_i) − φ(x_0), φ(x_j) − φ(x_0)⟩, by a pivoted Cholesky factorisation. `ridge` is the rounding error of
 * GGᵀ.
 */
function factorOf(k: KernelValues, points: Int32Array): { readonly factor: F64; readonly rank: number; readonly ridge: number } {
  const n = points.length
  const from = (points[0] ?? 0) * mostTogether
  const own = k[from + (points[0] ?? 0)]
  const between = (i: number, j: number): number =>
    k[points[i] * mostTogether + points[j]] - k[from + points[i]] - (k[from + points[j]] - own)
  const left = Float64Array.from({ length: n }, (_, i) => between(i, i))
  const ridge =
    4 * n * (k instanceof Float64Array ? Number.EPSILON : 2 ** -23) * left.reduce((most, each) => Math.max(most, each), Number.MIN_VALUE)
  const columns = new Float64Array(n * n)
  const isDone = new Uint8Array(n)
  let rank = 0
  for (; rank < n; rank++) {
    let pivot = 0
    for (let i = 1; i < n; i++) if (left[i] > left[pivot]) pivot = i
    if (!(left[pivot] > ridge)) break
    const root = Math.sqrt(left[pivot])
    for (let i = 0, at = 0, other = pivot * n; i < n; i++, at += n) {
      // The rest of an earlier pivot's row is 0.
      if (isDone[i]) continue
      let sum = between(i, pivot)
      for (let c = 0; c < rank; c++) sum -= columns[at + c] * columns[other + c]
      columns[at + rank] = sum / root
      left[i] -= (sum / root) ** 2
    }
    left[pivot] = 0
    isDone[pivot] = 1
  }
  const factor = new Float64Array(n * rank)
  for (let i = 0; i < n; i++) factor.set(columns.subarray(i * n, i * n + rank), i * rank)
  return { factor, rank, ridge }
}

/** Solves (GGᵀ + ridge)·x = slopes + c, where c makes the sum of x 0. */
function newtonStep(factor: F64, rank: number, ridge: number, slopes: F64): F64 {
  const n = slopes.length
  const { rows, targets, products, sums, scratch } = workbench((allocate) => ({
    rows: allocate('float64', n * rank, 'factor'),
    targets: allocate('float64', n, 'slopes'),
    products: allocate('float64', (rank + 1) ** 2, 'products').fill(0),
    sums: allocate('float64', rank + 1, 'sums').fill(0),
    scratch: allocate('uint8', gramScratchBytes(rank), 'scratch'),
  }))
  rows.set(factor.subarray(0, n * rank))
  targets.set(slopes)
  exportsOn(rows).gramFloat64(rows.byteOffset, targets.byteOffset, 0, n, rank, products.byteOffset, sums.byteOffset, scratch.byteOffset)
  const [gram, ofSlopes, ofOnes] = [new Float64Array(rank * rank), new Float64Array(rank), sums]
  for (let c = 0; c < rank; c++) {
    ofSlopes[c] = products[c * (rank + 1) + rank]
    for (let d = 0; d <= c; d++) gram[c * rank + d] = products[d * (rank + 1) + c]
  }
  for (let c = 0; c < rank; c++) gram[c * rank + c] += ridge
  solvePositive(gram, rank, [ofSlopes, ofOnes], 0)
  const [x, ones] = [slopes.slice(), new Float64Array(n).fill(1)]
  let [sum, sumOfOnes] = [0, 0]
  for (let i = 0, at = 0; i < n; i++) {
    for (let c = 0; c < rank; c++, at++) {
      x[i] -= factor[at] * ofSlopes[c]
      ones[i] -= factor[at] * ofOnes[c]
    }
    sum += x[i]
    sumOfOnes += ones[i]
  }
  for (let i = 0; i < n; i++) x[i] = (x[i] - (sum / sumOfOnes) * ones[i]) / ridge
  // Subtract the mean again. If few points are left, x is mostly rounding error.
  const mean = x.reduce((total, each) => total + each, 0) / n
  return x.map((each) => each - mean)
}
