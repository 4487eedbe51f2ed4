import { koffi } from '../../../base/memory/koffi.ts'
import { withHugePages } from '../../../base/memory/pages.ts'
import { type MemoryPlan, planMemory } from './memory-plan.ts'
import type { Slot, Step } from './step.ts'

const alignment = 64

/** Memory that is aligned to a cache line. */
interface Place {
  readonly buffer: ArrayBuffer
  readonly start: number
  readonly address: bigint
}

function placeOf(bytes: number): Place {
  const buffer = new ArrayBuffer(bytes + alignment)
  const address = koffi.address(withHugePages(new Uint8Array(buffer))) as bigint
  const start = -address & BigInt(alignment - 1)
  return { buffer, start: Number(start), address: address + start }
}

/** The memory that the shared blocks of this thread use. It is allocated on first use, with the size of the largest open block. */
let shared: Place | undefined
const sharers = new Set<Block>()
let sharedBytes = 0

/**
 * One allocation for all intermediate values of an executable. With `isShared`, the executables of a thread use the same allocation. This
 * is safe because they run one at a time, and keep nothing between runs.
 */
export class Block {
  readonly #plan: MemoryPlan
  #own: Place | undefined

  constructor(steps: readonly Step[], isShared: boolean) {
    this.#plan = planMemory(steps)
    if (!isShared) {
      this.#own = placeOf(this.#plan.bytes)
      return
    }
    sharers.add(this)
    if (this.#plan.bytes <= sharedBytes) return
    sharedBytes = this.#plan.bytes
    shared = undefined
  }

  /** Identifies the current allocation. It changes when a larger block starts to share the memory, which moves all slots. */
  get place(): Place {
    if (this.#own !== undefined) return this.#own
    shared ??= placeOf(sharedBytes)
    return shared
  }

  /** The address of a slot. */
  addressOf(slot: Slot): bigint {
    return this.place.address + BigInt(this.#plan.offsetOf(slot))
  }

  /** The memory of a slot. */
  bytesOf(slot: Slot): Uint8Array {
    const { buffer, start } = this.place
    return new Uint8Array(buffer, start + this.#plan.offsetOf(slot))
  }

  /** Releases the memory. Can be called more than once. */
  close(): void {
    this.#own = undefined
    if (!sharers.delete(this) || sharers.size > 0) return
    shared = undefined
    sharedBytes = 0
  }
}
