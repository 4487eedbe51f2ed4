/**
 * Moshpit all-reduce: many workers average in small groups. The workers form a grid M^d. In round t, each line along axis t mod d averages.
 *
 *     p = 9, d = 2     axis 0   0 1 2 │ 3 4 5 │ 6 7 8
 *                      axis 1   0 3 6 │ 1 4 7 │ 2 5 8
 *
 * After d rounds, every worker has the global mean. A lost worker affects only one line per round. If p does not fill the grid, rank 0
 * still gets the global mean, because it represents the first M^k workers before axis k, and each of its partners represents as many.
 */
import { concatenate } from '../../base/memory/concatenate.ts'
import { blockRange } from '../../base/block-range.ts'
import { type Letter, lostTag } from '../../fabric/communicator.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import type { Site, Task } from './role.ts'

type Peer = Pick<Site, 'rank' | 'worldSize' | 'send' | 'receive' | 'poll' | 'lost'>

/** Each group average has two tags of its own: one for the parts, and one for their averages. */
const tags = { end: 0, part: (meeting: number) => 2 * meeting + 1, average: (meeting: number) => 2 * meeting + 2 } as const

/** Rank 0 asks for the result of a round, and each worker answers. No average reaches these tags. */
const [askTag, answerTag] = [2 ** 31 - 2, 2 ** 31 - 1]

/** One worker's side of the averages. */
export class GridAverage {
  readonly #site: Peer
  /** d: the requested number of axes, or fewer if they are enough for all workers. */
  readonly #axes: number = 1
  /** M: the maximum number of workers in a line. */
  readonly #side: number
  /** The last round, which ends with the global mean. */
  last: number
  /** The results of the last d rounds, by round. No worker can be further ahead of rank 0. */
  readonly #results = new Map<number, F32>()
  /** The round whose result rank 0 waits for. */
  #asked = -1

  /**
   * @param axes - d; the size of a group is the d-th root of the number of workers
   * @param rounds - The number of rounds; the last one ends with the global mean
   */
  constructor(site: Peer, axes: number, rounds: number) {
    this.#site = site
    this.#side = sideOf(site.worldSize, axes)
    while (this.#side ** this.#axes < site.worldSize) this.#axes++
    this.last = rounds - 1
  }

  /**
   * Averages `arrays` in place in round `t`, counted from 0. The last round averages over all workers.
   * @param weight - The weight of this worker
   */
  *average(t: number, arrays: readonly F32[], weight: number): Task {
    const message = yield* this.#site.poll(tags.end)
    if (message) this.#noteEnd(message)
    const axes = this.#axes
    const x = concatenate(Float32Array, arrays)
    if (t < this.last) yield* this.#meet(axes + t, x, weight)
    // The final averages have their own numbers, because workers may reach them from different rounds.
    let together = weight
    if (t >= this.last) for (let axis = 0; axis < axes; axis++) together = yield* this.#meet(axis, x, together)
    splitInto(arrays, x)
    this.#results.set(t, x).delete(t - axes)
    yield* this.#answer()
  }

  /**
   * Rank 0 collects the joined arrays of the other workers, right after round `t`.
   * @returns them by rank, or none if they equal its own or a worker is lost
   */
  *collect(t: number): Task<ReadonlyMap<number, F32>> {
    const { worldSize, lost, send, receive } = this.#site
    const results = new Map<number, F32>()
    if (this.#axes === 1 || t >= this.last || lost.size > 0) return results
    for (let to = 1; to < worldSize; to++) yield* send(to, askTag, bytesOf(Int32Array.of(t)))
    while (results.size < worldSize - 1) {
      const { tag, from, bytes } = yield* receive([answerTag, lostTag])
      if (tag === lostTag) return new Map()
      results.set(from, new Float32Array(bytes.slice().buffer))
    }
    return results
  }

  *#answer(): Task {
    const result = this.#results.get(this.#asked)
    if (result === undefined) return
    this.#asked = -1
    yield* this.#site.send(0, answerTag, bytesOf(result))
  }

  /** Rank 0 announces that round `t` is the last. A worker that has reached or passed it waits for no other round. */
  *endWith(t: number): Task {
    if (t >= this.last) return
    this.last = t
    for (let to = 1; to < this.#site.worldSize; to++) yield* this.#site.send(to, tags.end, bytesOf(Int32Array.of(t)))
  }

  /**
   * Butterfly all-reduce: each worker of the line receives one part of x from all others, averages it, and sends it back. The part of a
   * lost worker stays unchanged, so the parts rotate by one worker each time.
   * @returns the total weight of the workers that took part
   */
  *#meet(meeting: number, x: F32, weight: number): Task<number> {
    const { rank, send } = this.#site
    const line = this.#line(meeting % this.#axes)
    const others = line.filter((peer) => peer !== rank)
    const partOf = (peer: number): F32 => {
      const { start, end } = blockRange(x.length, line.length, (line.indexOf(peer) + Math.floor(meeting / this.#axes)) % line.length)
      return x.subarray(start, end)
    }
    const own = partOf(rank)
    for (const to of others) yield* send(to, tags.part(meeting), bytesOf(concatenate(Float32Array, [Float32Array.of(weight), partOf(to)])))
    const parts = yield* this.#messages(others, meeting, tags.part(meeting))
    if (parts === undefined) return weight
    parts.set(rank, concatenate(Float32Array, [Float32Array.of(weight), own]))
    const met = line.map((peer) => parts.get(peer)).filter((part) => part !== undefined)
    const together = average(met, own)
    for (const to of others) yield* send(to, tags.average(meeting), bytesOf(own))
    for (const [from, part] of (yield* this.#messages(others, meeting, tags.average(meeting))) ?? []) partOf(from).set(part)
    return together
  }

  /** Receives one message from each worker that is not lost. Returns undefined if the run ended before this round. */
  *#messages(from: readonly number[], meeting: number, tag: number): Task<Map<number, F32> | undefined> {
    const { receive, lost } = this.#site
    const messages = new Map<number, F32>()
    while (from.some((peer) => !messages.has(peer) && !lost.has(peer))) {
      const message = yield* receive([tag, tags.end, askTag, lostTag])
      if (message.tag === tag) messages.set(message.from, new Float32Array(message.bytes.slice().buffer))
      else if (message.tag === tags.end) this.#noteEnd(message)
      else if (message.tag === askTag) {
        this.#asked = roundIn(message)
        yield* this.#answer()
      }
      if (meeting >= this.#axes + this.last) return undefined
    }
    return messages
  }

  #noteEnd(message: Letter): void {
    this.last = Math.min(this.last, roundIn(message))
  }

  /** The workers that differ from this one only along `axis`. */
  #line(axis: number): readonly number[] {
    const { rank, worldSize } = this.#site
    const stride = this.#side ** axis
    const first = rank - (Math.floor(rank / stride) % this.#side) * stride
    return Array.from({ length: this.#side }, (_, coordinate) => first + coordinate * stride).filter((peer) => peer < worldSize)
  }
}

const roundIn = ({ bytes }: Letter): number => new Int32Array(bytes.slice().buffer)[0] as number

/** Fills `arrays` with consecutive parts of `joined`. */
export function splitInto(arrays: readonly F32[], joined: F32): void {
  let start = 0
  for (const array of arrays) {
    array.set(joined.subarray(start, start + array.length))
    start += array.length
  }
}

/** The smallest M with M^d ≥ p. */
function sideOf(p: number, d: number): number {
  let M = 1
  while (M ** d < p) M++
  return M
}

/** into ← Σ n·part / Σ n, where each element of `parts` is `[n | part]`. @returns Σ n */
function average(parts: readonly F32[], into: F32): number {
  const sum = new Float64Array(into.length)
  let together = 0
  for (const part of parts) {
    const n = part[0] as number
    together += n
    for (let i = 0; i < sum.length; i++) sum[i] = (sum[i] as number) + n * (part[i + 1] as number)
  }
  for (let i = 0; i < sum.length; i++) into[i] = (sum[i] as number) / together
  return together
}
