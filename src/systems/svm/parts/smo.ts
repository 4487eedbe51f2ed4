import { mostTogether } from '../../../base/kernels/svm.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Task } from '../../../engine/roles/role.ts'
import type { KernelValues } from './kernel.ts'
import type { KernelRows } from './kernel-rows.ts'
import { findViolators, solveWithin } from './working-set.ts'
import { largest } from '../../shared/vectors.ts'

/**
 * min ½βᵀKβ − zᵀβ + ε·Σ|β_t|, Σβ_t = 0, low ≤ β ≤ high. For classes, z is 1 or −1, and β_t has its sign. For a regression, z is the target.
 */
export interface DualProblem {
  /** z */
  readonly target: F64
  readonly epsilon: number
  readonly low: F64
  readonly high: F64
}

/** Maximum number of points that join the working set at a time. */
const joining = 32

/**
 * The number of points that join from each side. It starts small, because an easy problem has few support vectors, and the first choices
 * are mostly wrong. Each point costs a row of K.
 */
const perSide = (setSize: number): number => Math.min(joining / 2, 4 + 4 * Math.floor(setSize / 64))

/** Up to this number of points and of columns, all points join at once, because more working sets cost more than their rows of K. */
const tiny = 64

/** Maximum number of pair updates: 4 million, but fewer for few points and more for many. */
const mostTurns = (points: number): number => Math.max(16_000 * Math.min(points, 250), 100 * points)

/**
 * Over this many working sets, enough for every point to join, the objective must fall by the fraction `leastShare`. Otherwise the solver
 * stops.
 */
const setsPerLook = (points: number): number => 64 + Math.ceil(points / joining)
const leastShare = 1e-7

/**
 * Trains kernel SVMs by sequential minimal optimisation with working sets. Each step adds the points that violate the optimality conditions
 * most to the set, solves for the set two multipliers at a time, and then updates e for all points. Rows of K are computed in batches, and
 * only for points that join a set.
 *
 *   e_t = z_t − Σ_s K_ts β_s                                    kept up to date
 *   i   = argmax { rise_t = e_t ∓ ε : β_t < high_t }
 *   j   = argmax { (rise_i − fall_t)² / |φ(x_i) − φ(x_t)|² : β_t > low_t, fall_t = e_t ∓ ε < rise_i }
 *
 * @see Fan, Chen, Lin, Working set selection using second order information for training support vector machines, JMLR 6, 2005
 * @see Wen et al., ThunderSVM, JMLR 19, 2018, for the working sets
 */
export class Smo {
  readonly problem: DualProblem
  /** β */
  readonly coef: F64
  /** e */
  readonly errors: F64
  /** The number of pair updates. Other work counts as the number of updates that take the same time. */
  turns = 0
  /** The number of points that joined the last working set. */
  joined = 0
  #sets = 0
  /** Undefined if β has changed since it was computed. */
  #objective: number | undefined = 0
  #lastObjective = Number.POSITIVE_INFINITY
  readonly #tolerance: number
  /** The working set, the position that is replaced next if it is full, and K within the set, `[256, 256]`. */
  readonly #set: number[] = []
  #next = 0
  #within: KernelValues | undefined

  /** Starts at β = 0. @param tolerance - The allowed violation of the optimality conditions */
  constructor(problem: DualProblem, tolerance: number) {
    const n = problem.target.length
    this.problem = problem
    this.coef = new Float64Array(n)
    this.errors = problem.target.slice()
    this.#tolerance = tolerance
  }

  /** Starts from a given β, which must be feasible. */
  *start(coef: F64, kernel: KernelRows): Task {
    this.#objective = undefined
    this.coef.set(coef)
    this.errors.set(this.problem.target)
    const moved = [...this.coef.keys()].filter((t) => this.coef[t] !== 0)
    for (let first = 0; first < moved.length; first += joining) {
      const some = moved.slice(first, first + joining)
      const factors = some.map((t) => -this.coef[t])
      yield* kernel.addTo(this.errors, some, factors)
    }
  }

  /** The arrays besides `coef` and `errors` from which {@link restore} continues with the same steps. */
  saved(): Record<string, KernelValues> {
    if (!this.#within) return {}
    return {
      within: this.#within.slice(),
      search: Float64Array.of(this.turns, this.#sets, this.#lastObjective, this.#next, ...this.#set),
    }
  }

  /** @param arrayOf - Returns an array of {@link saved} by its name */
  restore(arrayOf: (name: string) => KernelValues | undefined): void {
    // A release may have given this SVM to another worker. It then starts again.
    if (!arrayOf('coef')) return
    this.#objective = undefined
    this.coef.set(arrayOf('coef')!)
    this.errors.set(arrayOf('errors')!)
    const search = arrayOf('search')
    if (!search) return
    this.#within = arrayOf('within')!.slice()
    ;[this.turns, this.#sets, this.#lastObjective, this.#next] = search
    this.#set.push(...search.subarray(4))
  }

  /** Solves for one working set. @returns whether there is more to do */
  *improve(kernel: KernelRows): Task<boolean> {
    const { within, ofSet } = kernel.memory
    // A restored matrix is not yet in the memory of the kernels.
    if (this.#within && this.#within !== within) {
      within.set(this.#within)
      this.#place(this.#set.keys(), ofSet)
    }
    this.#within = within
    this.joined = 0
    const { gap, points } = this.#look(perSide(this.#set.length))
    if (gap > this.#tolerance && this.#mayImprove()) {
      const isWhole = this.#set.length === 0 && Math.max(this.coef.length, kernel.width) <= tiny
      if (isWhole) for (let t = 0; t < this.coef.length; t++) this.#set.push(t)
      const places = isWhole ? this.#set : this.#join(points)
      this.joined = places.length
      this.#place(places, ofSet)
      yield* kernel.join(this.#set, places)
      const { moved, factors } = this.#solve(within, ofSet, Math.max(isWhole ? 0 : 0.1 * gap, 0.5 * this.#tolerance))
      yield* kernel.addTo(this.errors, moved, factors)
      this.#objective = undefined
      if (moved.length > 0) return true
    }
    this.#within = undefined
    this.#set.length = 0
    return false
  }

  /** Copies β and the bounds of new points to these places of the working set, where they stay. */
  #place(places: Iterable<number>, memory: F64): void {
    for (const i of places) {
      memory[i] = this.coef[this.#set[i]]
      memory[2 * mostTogether + i] = this.problem.low[this.#set[i]]
      memory[3 * mostTogether + i] = this.problem.high[this.#set[i]]
    }
  }

  /** Changes β within the working set. @returns the points that moved, and by how much their β fell */
  #solve(k: KernelValues, memory: F64, goal: number): { readonly moved: number[]; readonly factors: number[] } {
    const { coef, problem } = this
    const set = this.#set
    const found = memory.subarray(0, set.length)
    for (let i = 0; i < set.length; i++) memory[mostTogether + i] = this.errors[set[i]]
    const has = set.length === coef.length ? 'all' : 'some'
    this.turns += solveWithin({ epsilon: problem.epsilon, k, coef: found, memory, has }, goal)
    const moved: number[] = []
    const factors: number[] = []
    for (let i = 0; i < set.length; i++) {
      const point = set[i]
      if (found[i] === coef[point]) continue
      moved.push(point)
      factors.push(coef[point] - found[i])
      coef[point] = found[i]
    }
    return { moved, factors }
  }

  /** Whether the last working sets have lowered the objective, and the limit on updates is not reached. */
  #mayImprove(): boolean {
    if (this.turns >= mostTurns(this.coef.length)) return false
    if (this.#sets++ % setsPerLook(this.coef.length) !== 0) return true
    const { objective } = this
    const isFalling = this.#lastObjective - objective > leastShare * Math.abs(objective) || this.#sets === 1
    this.#lastObjective = objective
    return isFalling
  }

  /** Adds points to the working set, replacing the oldest ones. @returns the places of the new points */
  #join(points: readonly number[]): readonly number[] {
    const set = this.#set
    const places: number[] = []
    for (const point of points) {
      if (set.includes(point)) continue
      while (set.length === mostTogether && points.includes(set[this.#next])) this.#next = (this.#next + 1) % mostTogether
      const place = set.length < mostTogether ? set.length : this.#next
      if (set.length === mostTogether) this.#next = (place + 1) % mostTogether
      set[place] = point
      places.push(place)
    }
    return places
  }

  /** The largest possible multiplier. */
  get largest(): number {
    const { low, high } = this.problem
    return Math.max(largest(low), largest(high))
  }

  /** Whether no pair violates the optimality conditions by more than the tolerance. */
  get isOptimal(): boolean {
    return !(this.#look(1).gap > this.#tolerance)
  }

  /** Whether the search has stopped before the optimum, and rounding is not the reason. */
  get isUnfinished(): boolean {
    return !this.isOptimal && this.#look(1).gap > 1e-6 * largest(this.problem.target)
  }

  /** ½βᵀKβ − zᵀβ + ε·Σ|β| */
  get objective(): number {
    if (this.#objective !== undefined) return this.#objective
    const { coef, errors, problem } = this
    let sum = 0
    for (let t = 0; t < coef.length; t++) sum += problem.epsilon * Math.abs(coef[t]) - 0.5 * coef[t] * (problem.target[t] + errors[t])
    this.#objective = sum
    return sum
  }

  /** b of Σ β_t K(x_t, x) + b: the mean of e ∓ ε over the free multipliers, or, if there are none, the middle of its feasible range. */
  get intercept(): number {
    const { coef, errors, problem } = this
    const { low, high, epsilon } = problem
    let free = 0
    let sum = 0
    let most = Number.NEGATIVE_INFINITY
    let least = Number.POSITIVE_INFINITY
    for (let t = 0; t < coef.length; t++) {
      const a = coef[t]
      const e = errors[t]
      // A multiplier within rounding error of its bound does not count as free. This happens with balanced classes, for example.
      const nearly = 1e-12 * (high[t] - low[t])
      const canRise = a < high[t] - nearly
      const canFall = a > low[t] + nearly
      if (canRise) most = Math.max(most, a < -nearly ? e + epsilon : e - epsilon)
      if (canFall) least = Math.min(least, a > nearly ? e - epsilon : e + epsilon)
      if (!canRise || !canFall || Math.abs(a) <= nearly) continue
      free++
      sum += a > 0 ? e - epsilon : e + epsilon
    }
    if (free > 0) return sum / free
    // With a single class, the range has only one end. Without rows, it has none.
    if (Number.isFinite(most)) return Number.isFinite(least) ? (most + least) / 2 : most
    return Number.isFinite(least) ? least : 0
  }

  /** The largest violation of the optimality conditions, and up to `count` points from each side that violate them most. */
  #look(count: number): ReturnType<typeof findViolators> {
    const { coef, errors, problem } = this
    return findViolators([coef, errors, problem.low, problem.high], problem.epsilon, count)
  }
}
