/**
 * Tokens are parts of a model that move between workers. Only one worker holds a token at a time, so it needs no lock. The holder updates
 * the token and passes it to a random worker. After its last visit, a token returns to rank 0.
 *
 * Each message also has the length of its sender's queue. A worker with a long queue gets fewer tokens, or all would pile up there.
 *
 *     for (let token; (token = yield* tokens.take()); ) { learn(token); yield* tokens.pass(token) }
 */
import type { F32 } from '../../base/memory/dtype.ts'
import type { Rng } from '../../base/rng.ts'
import type { Site, Task } from './role.ts'

/** The values of a token, followed by its number and its count of visits. */
export type Token = F32

const tags = { tokens: 201, home: 202, recall: 203, end: 204 } as const
const all = Object.values(tags)
/** The maximum number of tokens in one message. */
const messageTokens = 100
/** A worker polls for messages after this many tokens. */
const lookEvery = 32
/** A queue is long if it exceeds an equal share of the tokens by this factor. */
const longQueue = 1.5

/** The number, size and lifetime of the tokens. */
export interface Journey {
  /** The number of tokens on all workers. */
  readonly count: number
  /** The number of values in each token. */
  readonly carries: number
  /** The total number of visits that each token makes. */
  readonly visits: number
}

/** A message that is being filled with tokens. */
interface Leaving {
  readonly tag: number
  readonly to: number
  readonly values: Token
  count: number
}

/** One worker's side of the exchange of tokens. Every worker calls `take` until it returns undefined. */
export class Tokens {
  readonly #site: Site
  readonly #journey: Journey
  readonly #width: number
  readonly #random: Rng
  readonly #queue: Token[]
  /** The outgoing message for each rank. The last entry collects the finished tokens for rank 0. */
  readonly #leaving: Leaving[]
  /** The last known length of each other worker's queue. */
  readonly #lengths: Float32Array
  #isRecalled = false
  /** The tokens taken since the last message. */
  #taken = 0
  /** The finished tokens; on rank 0 only. */
  readonly home: Token[] = []

  /** @param own - The tokens that start on this worker, created with {@link token} */
  constructor(site: Site, journey: Journey, own: readonly Token[]) {
    this.#site = site
    this.#journey = journey
    this.#width = journey.carries + 2
    this.#random = site.rng(201)
    this.#queue = [...own]
    const { worldSize } = site
    this.#lengths = new Float32Array(worldSize)
    this.#leaving = Array.from({ length: worldSize + 1 }, (_, to) => ({
      tag: to === worldSize ? tags.home : tags.tokens,
      to: to % worldSize,
      values: new Float32Array(messageTokens * this.#width + 1),
      count: 0,
    }))
  }

  /** Returns the next token for this worker, or undefined when all tokens are finished. */
  *take(): Task<Token | undefined> {
    const { rank, worldSize, receive, poll, send, stopRequested } = this.#site
    for (;;) {
      if (rank === 0 && !this.#isRecalled && stopRequested()) {
        this.#isRecalled = true
        for (let to = 1; to < worldSize; to++) yield* send(to, tags.recall, new Uint8Array(0))
      }
      // In a resumed run, some tokens may have made all their visits already.
      while (this.#queue.length > 0 && (this.#isRecalled || this.#hasEnded(this.#queue[0]!))) yield* this.#goHome(this.#queue.shift()!)
      if (rank === 0 && this.home.length === this.#journey.count) {
        for (let to = 1; to < worldSize; to++) yield* send(to, tags.end, new Uint8Array(0))
        return undefined
      }
      // A worker reads all waiting messages before it continues. Otherwise it would seem idle, and pass its tokens on one by one.
      const isEmpty = this.#queue.length === 0
      const waiting = isEmpty || this.#taken % lookEvery === 0 ? yield* poll(all) : undefined
      if (!waiting && !isEmpty) {
        this.#taken++
        return this.#queue.shift()
      }
      // An idle worker sends its partly filled messages, because other workers may be waiting for these tokens.
      if (!waiting) for (const message of this.#leaving) yield* this.#deliver(message)
      const message = waiting ?? (yield* receive(all))
      this.#taken = 0
      if (message.tag === tags.end) return undefined
      if (message.tag === tags.recall) this.#isRecalled = true
      else this.#unpack(message.bytes, message.from, message.tag === tags.home ? this.home : this.#queue)
    }
  }

  /** Passes a token on to a random worker. */
  *pass(token: Token): Task {
    token[this.#width - 1]!++
    const to = this.#nextHolder()
    if (this.#hasEnded(token)) yield* this.#goHome(token)
    else if (to === this.#site.rank) this.#queue.push(token)
    else yield* this.#put(token, to)
  }

  /** The second draw is final, so even the slowest worker learns from its rows. */
  #nextHolder(): number {
    const { rank, worldSize } = this.#site
    const drawn = this.#random.integer(worldSize)
    const length = drawn === rank ? this.#queue.length : this.#lengths[drawn]!
    return length * worldSize > longQueue * this.#journey.count ? this.#random.integer(worldSize) : drawn
  }

  #hasEnded(token: Token): boolean {
    return token[this.#width - 1]! >= this.#journey.visits
  }

  *#goHome(token: Token): Task {
    if (this.#site.rank === 0) this.home.push(token)
    else yield* this.#put(token, this.#site.worldSize)
  }

  *#put(token: Token, place: number): Task {
    const message = this.#leaving[place]!
    message.values.set(token, message.count++ * this.#width)
    if (message.count === messageTokens) yield* this.#deliver(message)
  }

  *#deliver(message: Leaving): Task {
    if (message.count === 0) return
    const end = message.count * this.#width
    message.values[end] = this.#queue.length
    const bytes = new Uint8Array(message.values.buffer, 0, 4 * (end + 1))
    message.count = 0
    yield* this.#site.send(message.to, message.tag, bytes)
  }

  #unpack(bytes: Uint8Array, from: number, into: Token[]): void {
    const values = new Float32Array(bytes.slice().buffer)
    const end = values.length - 1
    this.#lengths[from] = values[end]!
    for (let at = 0; at < end; at += this.#width) into.push(values.subarray(at, at + this.#width))
  }
}

/** Creates a token. @param carried - `Journey.carries` values @param number - Below 2²⁴ @param visits - The visits that it has made */
export function token(carried: ArrayLike<number>, number: number, visits = 0): Token {
  const made = new Float32Array(carried.length + 2)
  made.set(carried)
  made[carried.length] = number
  made[carried.length + 1] = visits
  return made
}
