import { blockRange } from '../../fabric/communicator.ts'
import { takeOf } from '../../data/take.ts'
import { DataError } from '../../errors.ts'
import type { Site, State, Task } from '../../train/roles/role.ts'
import { ComparedRows, type HeldRows, type Kernel, type KernelValues, readRows, valuesLike } from './kernel.ts'
import { machineState, pairsOf } from './kernel-machine.ts'
import { KernelRows } from './kernel-rows.ts'
import { type DualProblem, Smo } from './smo.ts'

/** The bound of the multipliers, the ε of a regression, and the stopping tolerance. */
export interface MachineOptions extends Readonly<Record<string, unknown>> {
  readonly C: number
  readonly epsilon: number
  readonly tolerance: number
}

/** The SVM for one pair of classes, or for a regression. */
export interface Machine {
  /** Its index among all SVMs. */
  readonly number: number
  /** The numbers of its training rows, ascending. */
  readonly rows: Int32Array
  /** The index of each row's coefficient in the table of all SVMs, `[classes − 1, rows]`. */
  readonly places: Int32Array
  readonly smo: Smo
  /** Whether all workers solve it together. */
  readonly isShared: boolean
}

type OfMachines = Site<unknown, MachineOptions>

/**
 * The SVMs that a worker solves. All workers solve the large pairs together, and the other pairs are divided among them, largest first.
 * @throws {DataError} unless each row has one target
 */
export function machinesOf({ data, rows, classes, options, rank, worldSize: p }: OfMachines): readonly Machine[] {
  const { targets, targetWidth, weight } = data
  const { C, epsilon, tolerance } = options
  if (targetWidth !== 1) throw new DataError(`svm: the target cannot be learned — expected one class or value per row, got ${targetWidth}`)
  const all = Int32Array.from({ length: rows }, (_, row) => row).filter((row) => (weight?.[row] ?? 1) > 0)
  const bound = (row: number): number => C * (weight?.[row] ?? 1)
  const ofValues = (): DualProblem => {
    const high = Float64Array.from(all, bound)
    return { target: Float64Array.from(all, (row) => targets[row]), epsilon, low: high.map((value) => -value), high }
  }
  if (classes === 0) return [{ number: 0, rows: all, places: all, smo: new Smo(ofValues(), tolerance), isShared: p > 1 }]

  const ofClass = Array.from({ length: Math.max(2, classes) }, (_, c) => all.filter((row) => targets[row] === c))
  const pairs = pairsOf(ofClass.length).map(([i, j], number) => {
    const own = new Int32Array(ofClass[i].length + ofClass[j].length)
    own.set(ofClass[i])
    own.set(ofClass[j], ofClass[i].length)
    own.sort()
    return { number, rows: own, places: own.map((row) => (targets[row] === i ? j - 1 : i) * rows + row), second: j }
  })
  const work = pairs.reduce((sum, pair) => sum + pair.rows.length ** 2, 0)
  const isShared = (pair: { readonly rows: Int32Array }): boolean => p > 1 && 2 * p * pair.rows.length ** 2 > work
  const dealt = pairs.filter((pair) => !isShared(pair)).sort((a, b) => b.rows.length - a.rows.length || a.number - b.number)
  return [...pairs.filter(isShared), ...dealt.filter((_, at) => at % p === rank)].map(({ second, ...pair }) => {
    const target = Float64Array.from(pair.rows, (row) => (targets[row] === second ? 1 : -1))
    const signed = target.map((side, at) => side * bound(pair.rows[at]))
    const low = signed.map((value) => Math.min(0, value))
    const high = signed.map((value) => Math.max(0, value))
    return { ...pair, smo: new Smo({ target, epsilon: 0, low, high }, tolerance), isShared: isShared(pair) }
  })
}

/**
 * The kernel matrix of an SVM. If all workers solve it together, each computes some of the columns.
 * @param origin - The same for all SVMs and workers; see {@link ComparedRows}
 */
export function kernelOf(
  { rank, worldSize, gather }: OfMachines,
  { rows, isShared, smo }: Machine,
  held: HeldRows,
  kernel: Kernel,
  origin: Float64Array,
): KernelRows {
  const size = rows.length
  const some = size === held.rows ? held : pick(held, rows)
  if (!isShared) {
    const compared = new ComparedRows(some, kernel, smo.largest, origin)
    return new KernelRows(size, function* (numbers) {
      return steady(compared.compare(readRows(some, numbers), numbers.length), numbers, size)
    })
  }
  const ranges = Array.from({ length: worldSize }, (_, other) => blockRange(size, worldSize, other))
  const { start, end } = ranges[rank]
  const compared = new ComparedRows(
    pick(
      some,
      Int32Array.from({ length: end - start }, (_, i) => start + i),
    ),
    kernel,
    smo.largest,
    origin,
  )
  return new KernelRows(size, function* (numbers) {
    const own = compared.compare(readRows(some, numbers), numbers.length)
    const parts = yield* gather(new Uint8Array(own.slice().buffer))
    const into = valuesLike(own, numbers.length * size)
    const Values = into.constructor as Float64ArrayConstructor
    for (const [other, { buffer }] of parts.entries()) {
      const columns = ranges[other].end - ranges[other].start
      const part = new Values(buffer)
      for (let i = 0; i < numbers.length; i++) into.set(part.subarray(i * columns, (i + 1) * columns), i * size + ranges[other].start)
    }
    return steady(into, numbers, size)
  })
}

/**
 * Raises the diagonal of K by the possible rounding error, in place. Otherwise K can have negative eigenvalues, which large multipliers
 * would exploit if columns differ widely in scale.
 * @param k - Rows of K, `[numbers, size]`
 */
function steady(k: KernelValues, numbers: Int32Array, size: number): KernelValues {
  if (k instanceof Float64Array)
    for (const [i, number] of numbers.entries()) k[i * size + number] *= 1 + 2 * Number.EPSILON * Math.sqrt(size)
  return k
}

function pick(held: HeldRows, rows: Int32Array): HeldRows {
  return { ...held, features: takeOf(held.features, rows), rows: rows.length }
}

/** The state of a worker's SVMs, for a checkpoint. */
export function savedOf(machines: readonly Machine[]): State {
  const named = machines.flatMap(({ number, smo: { coef, errors } }) => [
    [`coef:${number}`, coef] as const,
    [`errors:${number}`, errors] as const,
  ])
  return Object.fromEntries(named.map(([name, values]) => [name, { shape: [values.length], values }]))
}

export function goOn(machines: readonly Machine[], saved: State): void {
  for (const { number, smo } of machines) {
    smo.coef.set(saved[`coef:${number}`].values)
    smo.errors.set(saved[`errors:${number}`].values)
  }
}

/** Combines the SVMs of all workers. `own` are those that this worker contributes. */
export function* joinMachines(
  { data, rows, width, classes, sum }: OfMachines,
  own: readonly Machine[],
  held: HeldRows,
  kernel: Kernel,
  origin: Float64Array,
): Task<State> {
  const numPlaces = Math.max(1, classes - 1)
  const coef = new Float64Array(numPlaces * rows)
  const numMachines = Math.max(1, (classes * (classes - 1)) / 2)
  // The last element counts the SVMs that did not converge.
  const intercepts = new Float64Array(numMachines + 1)
  const { atOrigin } = new ComparedRows(held, kernel, 0, origin)
  for (const machine of own) {
    const { number, places, smo } = machine
    for (const [at, place] of places.entries()) coef[place] = smo.coef[at]
    intercepts[number] = machine.rows.reduce((sum, row, at) => sum - smo.coef[at] * atOrigin[row], smo.intercept)
    if (smo.isUnfinished) intercepts[numMachines]++
  }
  yield* sum(coef)
  yield* sum(intercepts)
  const offsets = Array.from({ length: numPlaces }, (_, place) => place * rows)
  const support = Int32Array.from({ length: rows }, (_, row) => row).filter((row) => offsets.some((offset) => coef[offset + row] !== 0))
  if (classes > 0) support.sort((a, b) => data.targets[a] - data.targets[b] || a - b)
  const counts = new Int32Array(classes)
  if (classes > 0) for (const row of support) counts[data.targets[row]]++
  const vectors = readRows(held, support)
  const unfinished = intercepts.subarray(numMachines)
  const state = machineState({
    ...kernel,
    vectors: data.features instanceof Float64Array || data.sparse?.values instanceof Float64Array ? vectors : Float32Array.from(vectors),
    width,
    coef: Float64Array.from(offsets.flatMap((offset) => Array.from(support, (row) => coef[offset + row]))),
    intercepts: intercepts.slice(0, numMachines),
    support,
    ...(classes > 2 && { counts }),
  })
  return unfinished[0] > 0 ? { ...state, unfinished: { shape: [1], values: unfinished } } : state
}
