import { deserialize, serialize } from 'node:v8'
import { inflateRawSync } from 'node:zlib'
import { errorFromJSON } from '../../base/errors.ts'
import type { TaskAddress, TaskOptions } from '../../data/splits/task.ts'
import type { Outcome } from './messages.ts'

/** An item that has no result yet. */
export interface OpenItem {
  readonly call: Call
  readonly index: number
  readonly bytes: Uint8Array
  /** The number of workers that were lost while they ran it. */
  losses: number
}

/** The workers pause while the results that the caller has not taken exceed this size. With places, most results arrive early. */
const mostHeldBytes = { anywhere: 2 ** 25, placed: 2 ** 28 } as const
/** The number of items that are taken ahead from an iterator, for each worker. */
const itemsAhead = 3
/** Quick items are sent in bunches of at most this size and duration, because each message costs the driver time. */
const largestBunch = { items: 16, ms: 400 } as const

export interface CallLimits {
  /** Maximum number of workers that run items at the same time. */
  readonly workers: number
  /** Maximum time for which a worker with an item may be silent, in ms. */
  readonly timeoutMs: number
}

let numCalls = 0

/** One task with its items. It hands out each item until it has one result, and returns the results in order. */
export class Call {
  readonly id = numCalls++
  readonly task: TaskAddress
  readonly input: Uint8Array
  readonly limits: CallLimits
  /** The mean time of the items that were finished last. */
  itemMs = Infinity
  readonly #places: TaskOptions['places']
  readonly #takesAll: boolean
  /** The items that no worker has, in order. */
  readonly #waiting: OpenItem[] = []
  readonly #outcomes = new Map<number, Outcome | { readonly thrown: unknown }>()
  #heldBytes = 0
  #numAdded = 0
  #numTaken = 0
  #hasAll = false
  #hadLoss = false

  constructor(
    { module, name }: TaskAddress,
    input: unknown,
    isList: boolean,
    places: TaskOptions['places'],
    limits: CallLimits = { workers: Infinity, timeoutMs: Infinity },
  ) {
    this.task = { module, name }
    this.input = serialize(input)
    this.limits = limits
    this.#places = places
    this.#takesAll = isList || places !== undefined
  }

  get isDone(): boolean {
    return this.#hasAll && this.#numTaken === this.#numAdded
  }

  get hasResult(): boolean {
    return this.#outcomes.has(this.#numTaken)
  }

  wantsItem(numWorkers: number): boolean {
    return !this.#hasAll && (this.#takesAll || this.#numAdded - this.#numTaken < itemsAhead * numWorkers)
  }

  add({ done, value }: IteratorResult<unknown>): void {
    if (done) this.#hasAll = true
    else this.#waiting.push({ call: this, bytes: serialize(value), index: this.#numAdded++, losses: 0 })
  }

  /** Ends the items with an error of their source, which the caller gets after the earlier results. */
  addError(thrown: unknown): void {
    this.#outcomes.set(this.#numAdded++, { thrown })
    this.#hasAll = true
  }

  /** Makes the next result an error. */
  fail(thrown: unknown): void {
    this.#outcomes.set(this.#numTaken, { thrown })
  }

  /**
   * Removes and returns the next items for a worker. A busy worker gets none of the last items, because another may become idle first.
   * @param ids - The ids of all workers
   */
  bunchFor(id: number, ids: readonly number[], isBusy: boolean): OpenItem[] {
    const quickItems = Math.min(largestBunch.ms, this.limits.timeoutMs / 10) / this.itemMs
    // The bunches shrink towards the end, so that the workers finish together. After a loss, single items show which one is the cause.
    const most = this.#hadLoss ? 1 : Math.min(largestBunch.items, quickItems, this.#waiting.length / (3 * ids.length))
    const bunch: OpenItem[] = []
    do {
      const item = this.#itemFor(id, ids, isBusy)
      if (!item) break
      bunch.push(item)
    } while (bunch.length + 1 <= most)
    return bunch
  }

  #itemFor(id: number, ids: readonly number[], isBusy: boolean): OpenItem | undefined {
    const places = this.#places
    if (places ? !this.#hasAll : isBusy && this.#waiting.length < ids.length) return undefined
    const alive = new Set(ids)
    const placeOf = ({ index }: OpenItem): number | undefined => {
      const wanted = places === 'blocks' ? -1 : (places?.[index] ?? -1)
      return alive.has(wanted) ? wanted : ids[Math.floor((index * ids.length) / this.#numAdded)]
    }
    const at = places ? this.#waiting.findIndex((item) => placeOf(item) === id) : 0
    const isFull = this.#heldBytes > mostHeldBytes[places ? 'placed' : 'anywhere']
    return at < 0 || (isFull && this.#waiting[at]?.index !== this.#numTaken) ? undefined : this.#waiting.splice(at, 1)[0]
  }

  /** Takes back the item of a lost worker. */
  retry(item: OpenItem): void {
    this.#hadLoss = true
    this.#waiting.push(item)
    this.#waiting.sort((a, b) => a.index - b.index)
  }

  settle({ index }: OpenItem, outcome: Outcome): void {
    this.#outcomes.set(index, outcome)
    if ('bytes' in outcome) this.#heldBytes += outcome.bytes.length
  }

  /** Returns or throws the next result. */
  take(): unknown {
    const outcome = this.#outcomes.get(this.#numTaken)!
    this.#outcomes.delete(this.#numTaken++)
    if ('thrown' in outcome) throw outcome.thrown
    if ('error' in outcome) throw errorFromJSON(outcome.error)
    this.#heldBytes -= outcome.bytes.length
    return deserialize(outcome.isDeflated ? inflateRawSync(outcome.bytes) : outcome.bytes)
  }
}
