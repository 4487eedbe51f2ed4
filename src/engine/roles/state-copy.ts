/**
 * After a loss, a role is in the middle of a step, and its thread may never return from MPI. So each process keeps the state of the last
 * completed step in shared memory, and its control thread saves that copy.
 */
import { arrayConstructor, dtypeOf, type NumericArray, type U8 } from '../../base/memory/dtype.ts'
import type { State } from './role.ts'

/** Steps are left out while the copies have taken more than this fraction of the run, plus `freeMs`. */
const mostShare = 0.005
const freeMs = 10

/** The positions in {@link Kept.words}. */
const [lock, step, ended] = [0, 1, 2] as const

/** An array with spare room. `sizes` has the length in use, followed by the shape. */
interface KeptTensor {
  readonly values: NumericArray
  readonly sizes: NumericArray
}

/** The arrays that a rank shares with its control thread. */
export interface Kept {
  readonly words: Int32Array
  readonly tensors: ReadonlyMap<string, KeptTensor>
}

const appendOnly = new WeakSet<ArrayBufferLike>()
const sharedBuffer = (bytes: number) => new SharedArrayBuffer(bytes) as unknown as ArrayBuffer

/** Allocates bytes that never change once they are part of a state, such as finished trees. A state must view them from 0. */
export function appendOnlyBytes(length: number): U8 {
  const buffer = sharedBuffer(length)
  appendOnly.add(buffer)
  return new Uint8Array(buffer)
}

/** Keeps a copy of one rank's state. */
export class StateCopy {
  readonly #share: (kept: Kept) => void
  readonly #beganAt = performance.now()
  #kept: Kept | undefined
  #spentMs = 0
  #lastMs = 0

  /** @param share - Passes new arrays to the control thread */
  constructor(share: (kept: Kept) => void) {
    this.#share = share
  }

  /** Copies the state after `steps` steps, if there is time for it. */
  take(steps: number, stateOf: () => State, hasEnded = false): void {
    const from = performance.now()
    if (!hasEnded && this.#spentMs > freeMs + mostShare * (from - this.#beganAt)) return
    const state = stateOf()
    // The old arrays stay unchanged, because the control thread uses them until it has received the new ones.
    const kept = this.#kept && fits(state, this.#kept) ? this.#kept : roomFor(state)
    if (!tryLock(kept)) return
    for (const [name, { values, shape }] of Object.entries(state)) {
      const into = kept.tensors.get(name) as KeptTensor
      if (into.values.buffer !== values.buffer) into.values.set(values)
      into.sizes[0] = values.length
      into.sizes.set(shape, 1)
    }
    kept.words[step] = steps
    kept.words[ended] = Number(hasEnded)
    Atomics.store(kept.words, lock, 0)
    if (kept !== this.#kept) this.#share(kept)
    this.#kept = kept
    // The shorter of two times counts, because the thread may have lost its core during one of them.
    const ms = performance.now() - from
    this.#spentMs += Math.min(ms, this.#lastMs)
    this.#lastMs = ms
  }
}

/** Reads a copy on the control thread, and ends its updates. @returns undefined while the rank writes it */
export function seizeCopy(kept: Kept): { readonly step: number; readonly ended: boolean; readonly state: State } | undefined {
  if (!tryLock(kept)) return undefined
  const tensors = Array.from(kept.tensors, ([name, { values, sizes }]) => {
    const [length, ...shape] = sizes
    return [name, { shape, values: values.subarray(0, length) }] as const
  })
  return { step: kept.words[step] as number, ended: kept.words[ended] === 1, state: Object.fromEntries(tensors) }
}

const tryLock = ({ words }: Kept): boolean => Atomics.compareExchange(words, lock, 0, 1) === 0

function fits(state: State, { tensors }: Kept): boolean {
  for (const [name, room] of tensors) {
    const { values, shape = [] } = state[name] ?? {}
    if (values === undefined || dtypeOf(values) !== dtypeOf(room.values) || shape.length + 1 !== room.sizes.length) return false
    if (appendOnly.has(room.values.buffer) ? values.buffer !== room.values.buffer : values.length > room.values.length) return false
  }
  return tensors.size === Object.keys(state).length
}

/** Allocates twice the size of a state, so that it can grow. Unused pages take no memory. */
function roomFor(state: State): Kept {
  const tensors = new Map<string, KeptTensor>()
  for (const [name, { values, shape }] of Object.entries(state)) {
    const buffer = appendOnly.has(values.buffer) ? values.buffer : sharedBuffer(2 * values.byteLength + 1024)
    const sizes = new Float64Array(sharedBuffer(8 * (shape.length + 1)))
    tensors.set(name, { values: new (arrayConstructor(dtypeOf(values)))(buffer), sizes })
  }
  return { words: new Int32Array(sharedBuffer(12)), tensors }
}
