/**
 * Values, arrays and comparisons for the communicator checks. The values are small integers, so their sums are exact in every type and
 * order.
 */
import type { ReduceOp } from '../../src/fabric/communicator.ts'
import type { RankEnvironment } from '../../src/fabric/launch.ts'
import type { NumericArray } from '../../src/base/memory/dtype.ts'

export interface ChecksJob {
  /** Length of the long arrays. */
  readonly long: number
}

/** The types that can be reduced. */
export const dtypes = ['float32', 'float64', 'int32'] as const
/** The types that can be sent. */
export const movable = [...dtypes, 'uint8'] as const
export type Movable = (typeof movable)[number]
/** All reductions. */
export const ops = ['sum', 'max', 'min'] as const satisfies readonly ReduceOp[]

/** Array lengths. Some are smaller than the number of workers. */
export const lengths = [0, 1, 2, 7, 31, 1009]

/** One line for each failed check. */
export type Failures = string[]

/** The values of a worker repeat after so many elements. */
export const period = 101

/** Element `i` of worker `rank`. It is not negative if `like` is an array of bytes. */
export function element(rank: number, i: number, like?: NumericArray): number {
  return ((i * 7 + rank * 13) % period) - (like instanceof Uint8Array ? 0 : 50)
}

/** Fills `array` with the values of worker `rank`, starting with element `first`. */
export function fill(array: NumericArray, rank: number, first = 0): void {
  for (let i = 0; i < Math.min(period, array.length); i++) array[i] = element(rank, first + i, array)
  for (let filled = period; filled < array.length; filled *= 2) array.copyWithin(filled, 0, filled)
}

/** Returns a function that cycles through `values`. */
export function rotation<T>(values: readonly T[]): () => T {
  let turn = 0
  return () => values[turn++ % values.length] as T
}

/** Returns the values for a loop: all of them on `virtual`, and only the next one on other fabrics, where workers compete for cores. */
export function someOf<T>({ comm }: RankEnvironment<ChecksJob>, values: readonly T[]): () => readonly T[] {
  const next = rotation(values)
  return () => (comm.transport === 'virtual' ? values : [next()])
}

/** Element `i`, reduced over all workers. */
export function folded(op: ReduceOp, size: number, i: number): number {
  let value = element(0, i)
  for (let rank = 1; rank < size; rank++) {
    const other = element(rank, i)
    value = op === 'sum' ? value + other : op === 'max' ? Math.max(value, other) : Math.min(value, other)
  }
  return value
}

/** Checks every element, and adds the first wrong one to `failures`. */
export function expect(failures: Failures, what: string, array: NumericArray, wanted: (i: number) => number): void {
  for (let i = 0; i < array.length; i++) {
    if (array[i] === wanted(i)) continue
    failures.push(`${what}: element ${i} is ${array[i]}, expected ${wanted(i)}`)
    return
  }
}

/** Reused arrays of the segment, one for each worker, type and name. */
const pools = new WeakMap<object, Map<string, NumericArray>>()
export function pooled(env: RankEnvironment<ChecksJob>, dtype: Movable, length: number, name = 'a'): NumericArray {
  const own = pools.get(env.segment) ?? new Map<string, NumericArray>()
  pools.set(env.segment, own)
  const key = `${env.rank} ${dtype} ${name}`
  const capacity = dtype === 'float32' && name === 'a' ? env.job.long : 8192
  const array = own.get(key) ?? env.allocate(dtype, capacity, key)
  own.set(key, array)
  return array.subarray(0, length) as NumericArray
}
