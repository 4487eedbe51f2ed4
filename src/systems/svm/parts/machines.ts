import { concatenate } from '../../../base/memory/concatenate.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { withHugePages } from '../../../base/memory/pages.ts'
import type { State, Task } from '../../../engine/roles/role.ts'
import { type ComparedRows, type KernelValues, readRows } from './kernel.ts'
import { machineState } from './kernel-machine.ts'
import type { KernelRows } from './kernel-rows.ts'
import { interceptsIn, kernelOf, type Machine, type MachineSite, startMachine } from './machine.ts'
import { placesOf, type PlannedSvm } from './svm-rows.ts'

/** The number of working sets that a worker solves per step, at least. */
const setsPerStep = 8

/** With many SVMs, a step lasts for a number of kernel values instead, so that all workers reach its end together. */
const valuesPerStep = (svms: readonly PlannedSvm[]): number =>
  svms.length < 16 ? 0 : Math.min(2 ** 23, 16 * svms.reduce((sum, svm) => sum + svm.size, 0))

/** With fewer rows per worker, solving one of many SVMs together is slower than leaving some workers idle. */
const leastShare = 250

/** The SVMs that a worker solves. All workers solve the large SVMs together, and the others are divided among them, largest first. */
export class Machines {
  readonly #site: MachineSite
  readonly #space: ComparedRows
  readonly #count: number
  readonly #valuesPerStep: number
  readonly #machines: readonly Machine[]
  /** The SVMs that this worker contributes to sums. */
  readonly #own: readonly Machine[]
  /** The SVMs that are not solved yet; the last one is next. */
  readonly #left: Machine[]
  /** The kernel matrix of the next SVM. */
  #kernel: KernelRows | undefined

  /** @param saved - A result of {@link saved} from which to continue */
  constructor(site: MachineSite, svms: readonly PlannedSvm[], space: ComparedRows, saved?: State) {
    const { rank, worldSize: p } = site
    const work = svms.reduce((sum, svm) => sum + svm.size ** 2, 0)
    const isShared = ({ size: n }: PlannedSvm): boolean => p > 1 && 2 * p * n ** 2 > work && (8 * n ** 2 > work || n >= leastShare * p)
    const others = svms.filter((svm) => !isShared(svm)).sort((a, b) => b.size - a.size)
    const mine = [...svms.filter(isShared), ...others.filter((_, at) => at % p === rank)]
    this.#site = site
    this.#space = space
    this.#count = svms.length
    this.#valuesPerStep = valuesPerStep(svms)
    this.#machines = mine.map((svm) => startMachine(site, svm.list(), isShared(svm)))
    this.#own = this.#machines.filter((machine) => rank === 0 || !machine.isShared)
    if (saved) this.#restore(saved)
    this.#left = this.#machines.filter(({ smo }) => !smo.isOptimal).reverse()
  }

  /** Solves a few working sets. @returns the dual objective of the SVMs of all workers, and whether all are solved */
  *improve(): Task<{ readonly objective: number; readonly isSolved: boolean }> {
    const left = this.#left
    for (let sets = 0, values = 0; (sets < setsPerStep || values < this.#valuesPerStep) && left.length > 0; sets++) {
      const machine = left[left.length - 1]
      this.#kernel ??= kernelOf(this.#site, machine, this.#space)
      const hasMore = yield* machine.smo.improve(this.#kernel)
      values += (machine.smo.joined + 1) * machine.rows.length
      if (hasMore) continue
      left.pop()
      this.#kernel.close()
      this.#kernel = undefined
    }
    const sums = Float64Array.of(
      left.length,
      this.#own.reduce((sum, { smo }) => sum + smo.objective, 0),
    )
    yield* this.#site.sum(sums)
    return { objective: sums[1], isSolved: sums[0] === 0 }
  }

  /** The state of this worker's SVMs, for a checkpoint. */
  saved(): State {
    const state: Record<string, State[string]> = {}
    const add = (name: string, values: KernelValues) => (state[name] = { shape: [values.length], values: values as F64 })
    // Hundreds of classes have tens of thousands of SVMs, so they share one array.
    const points = this.#machines.flatMap(({ smo }) => [smo.coef, smo.errors])
    add('points:all', concatenate(Float64Array, points))
    for (const { number, smo } of this.#machines) for (const [name, values] of Object.entries(smo.saved())) add(`${name}:${number}`, values)
    return state
  }

  /** Releases have saved `coef` and `errors` for each SVM. */
  #restore(saved: State): void {
    let points = saved['points:all']?.values as F64 | undefined
    for (const { number, smo, rows } of this.#machines) {
      const n = rows.length
      const own: Record<string, F64 | undefined> = { coef: points?.subarray(0, n), errors: points?.subarray(n, 2 * n) }
      smo.restore((name) => own[name] ?? (saved[`${name}:${number}`]?.values as KernelValues))
      points = points?.subarray(2 * n)
    }
  }

  /** Combines the SVMs of all workers into the learned state, which only rank 0 needs. */
  *join(): Task<State> {
    const coef = new Float64Array(placesOf(this.#site))
    // The last element counts the SVMs that did not converge.
    const intercepts = new Float64Array(this.#count + 1)
    const interceptOf = interceptsIn(this.#space)
    for (const machine of this.#own) {
      const { number, places, smo } = machine
      scatter(smo.coef, places, coef)
      intercepts[number] = interceptOf(machine)
      if (smo.isUnfinished) intercepts[this.#count]++
    }
    yield* this.#site.sum(coef)
    yield* this.#site.sum(intercepts)
    if (this.#site.rank > 0) return {}
    return learnedMachines(this.#site, this.#space, { coef, intercepts: intercepts.slice(0, -1), unfinished: intercepts[this.#count] })
  }
}

/** This loop is a separate function, so that V8 need not compile its caller. */
function scatter(values: Float64Array, places: Int32Array, into: F64): void {
  for (let at = 0; at < places.length; at++) into[places[at]] = values[at]
}

/** The results of all SVMs. */
interface Solutions {
  /** `[classes − 1, rows]` */
  readonly coef: F64
  readonly intercepts: F64
  /** The number of SVMs that did not converge. */
  readonly unfinished: number
}

/** The learned state, which has only the rows that are support vectors. */
export function learnedMachines(
  { data, rows, width, classes }: MachineSite,
  { held, kernel }: ComparedRows,
  { coef, intercepts, unfinished }: Solutions,
  read = (support: Int32Array, into: KernelValues) => readRows(held, support, into),
): State {
  const isSupport = new Uint8Array(rows)
  for (let at = 0; at < coef.length; at++) if (coef[at] !== 0) isSupport[at % rows] = 1
  const ofClass = Array.from({ length: Math.max(1, classes) }, (): number[] => [])
  for (let row = 0; row < rows; row++) if (isSupport[row]) ofClass[classes === 0 ? 0 : data.targets[row]].push(row)
  const support = new Int32Array(ofClass.flat())
  const kept = new Float64Array((coef.length / rows) * support.length)
  for (let at = 0, first = 0; at < kept.length; first += rows)
    for (let i = 0; i < support.length; i++) kept[at++] = coef[first + support[i]]
  const Values = data.features instanceof Float64Array || data.sparse?.values instanceof Float64Array ? Float64Array : Float32Array
  const state = machineState({
    ...kernel,
    vectors: read(support, withHugePages(new Values(support.length * width))),
    width,
    coef: kept,
    intercepts,
    support,
    ...(classes > 2 && { counts: Int32Array.from(ofClass, (own) => own.length) }),
  })
  return unfinished > 0 ? { ...state, unfinished: { shape: [1], values: Float64Array.of(unfinished) } } : state
}
