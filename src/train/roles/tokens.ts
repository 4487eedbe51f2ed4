/**
 * Tokens that travel: each has one holder at a time, so what it carries is changed without locks. Who holds one works on it and passes it to a rank drawn
 * at random; after its last visit it goes home, to rank 0, which ends the journey when all are there.
 *
 *     for (let token; (token = yield* tokens.take()); ) { learn(token); yield* tokens.pass(token) }
 *
 * @packageDocumentation
 */
import type { F32 } from '../../memory/dtype.ts'
import type { Rng } from '../../rng.ts'
import type { Site, Task } from './role.ts'

/** What it carries, then its number and its visits. */
export type Token = F32

const tags = { tokens: 201, home: 202, recall: 203, end: 204 } as const
const all = Object.values(tags)
/** Tokens of one letter. */
const letterTokens = 100
/** Tokens that are worked on between two looks for letters. */
const lookEvery = 32

/** How a journey goes. */
export interface Journey {
  /** Tokens of all ranks. */
  readonly count: number
  /** Numbers that each carries. */
  readonly carries: number
  /** Visits of each in all, to any rank. */
  readonly visits: number
}

/** A letter that is not full. */
interface Leaving {
  readonly tag: number
  readonly to: number
  readonly words: Token
  count: number
}

/** A rank's side of a journey. All ranks take until they are given nothing. */
export class Tokens {
  readonly #site: Site
  readonly #journey: Journey
  readonly #width: number
  readonly #random: Rng
  readonly #queue: Token[]
  /** Tokens that wait for a letter to be full, by the rank that they go to; rank 0's others are on their way home. */
  readonly #leaving: Leaving[]
  #isRecalled = false
  #taken = 0
  /** Tokens at home; on rank 0 only. */
  readonly home: Token[] = []

  /** @param own - Where they start: `token(…)`s of this rank */
  constructor(site: Site, journey: Journey, own: readonly Token[]) {
    this.#site = site
    this.#journey = journey
    this.#width = journey.carries + 2
    this.#random = site.rng(201)
    this.#queue = [...own]
    const { worldSize } = site
    this.#leaving = Array.from({ length: worldSize + 1 }, (_, to) => ({
      tag: to === worldSize ? tags.home : tags.tokens,
      to: to % worldSize,
      words: new Float32Array(letterTokens * this.#width),
      count: 0,
    }))
  }

  /** The next token, which this rank now holds; undefined when all are home. */
  *take(): Task<Token | undefined> {
    const { rank, worldSize, receive, poll, send, stopRequested } = this.#site
    for (;;) {
      if (rank === 0 && !this.#isRecalled && stopRequested()) {
        this.#isRecalled = true
        for (let to = 1; to < worldSize; to++) yield* send(to, tags.recall, new Uint8Array(0))
      }
      // Those of a run that is gone on with may have made all their visits.
      while (this.#queue.length > 0 && (this.#isRecalled || this.#hasEnded(this.#queue[0]!))) yield* this.#goHome(this.#queue.shift()!)
      if (rank === 0 && this.home.length === this.#journey.count) {
        for (let to = 1; to < worldSize; to++) yield* send(to, tags.end, new Uint8Array(0))
        return undefined
      }
      const isIdle = this.#queue.length === 0
      // What is held back for a full letter may be what the others wait for.
      if (isIdle) for (const letter of this.#leaving) yield* this.#deliver(letter)
      const letter = isIdle ? yield* receive(all) : this.#taken++ % lookEvery === 0 ? yield* poll(all) : undefined
      if (letter === undefined) return this.#queue.shift()
      if (letter.tag === tags.end) return undefined
      if (letter.tag === tags.recall) this.#isRecalled = true
      else this.#unpack(letter.bytes, letter.tag === tags.home ? this.home : this.#queue)
    }
  }

  /** Gives a token away. */
  *pass(token: Token): Task {
    const { rank, worldSize } = this.#site
    token[this.#width - 1]!++
    const to = this.#random.integer(worldSize)
    if (this.#hasEnded(token)) yield* this.#goHome(token)
    else if (to === rank) this.#queue.push(token)
    else yield* this.#put(token, to)
  }

  #hasEnded(token: Token): boolean {
    return token[this.#width - 1]! >= this.#journey.visits
  }

  *#goHome(token: Token): Task {
    if (this.#site.rank === 0) this.home.push(token)
    else yield* this.#put(token, this.#site.worldSize)
  }

  *#put(token: Token, place: number): Task {
    const letter = this.#leaving[place]!
    letter.words.set(token, letter.count++ * this.#width)
    if (letter.count === letterTokens) yield* this.#deliver(letter)
  }

  *#deliver(letter: Leaving): Task {
    if (letter.count === 0) return
    const bytes = new Uint8Array(letter.words.buffer, 0, 4 * letter.count * this.#width)
    letter.count = 0
    yield* this.#site.send(letter.to, letter.tag, bytes)
  }

  #unpack(bytes: Uint8Array, into: Token[]): void {
    const words = new Float32Array(bytes.slice().buffer)
    for (let at = 0; at < words.length; at += this.#width) into.push(words.subarray(at, at + this.#width))
  }
}

/** A token. @param carried - As many numbers as its journey says. @param number - Below 2²⁴. @param visits - That it has made */
export function token(carried: ArrayLike<number>, number: number, visits = 0): Token {
  const made = new Float32Array(carried.length + 2)
  made.set(carried)
  made[carried.length] = number
  made[carried.length + 1] = visits
  return made
}
