/**
 * Averages of many peers by small groups: Moshpit all-reduce. Peers stand in a grid M^d, and those of a line average: in round t the line along axis t mod d.
 *
 *     p = 9, d = 2     axis 0   0 1 2 │ 3 4 5 │ 6 7 8
 *                      axis 1   0 3 6 │ 1 4 7 │ 2 5 8
 *
 * After all axes in turn everybody has the mean of all, and who is lost is missed by one line at a time. Where p fills no grid, rank 0 has that mean: before
 * axis k it stands for the M^k peers from 0 on, and those that it meets for as many each.
 * @packageDocumentation
 */
import { blockRange } from '../../data/block-range.ts'
import { type Letter, lostTag } from '../../fabric/communicator.ts'
import { bytesOf } from '../../memory/bytes-of.ts'
import type { F32 } from '../../memory/dtype.ts'
import type { Site, Task } from './role.ts'

type Peer = Pick<Site, 'rank' | 'worldSize' | 'send' | 'receive' | 'poll' | 'lost'>

/** Every meeting has two tags of its own: for parts on their way to who averages them, and for their averages. */
const tags = { end: 0, part: (meeting: number) => 2 * meeting + 1, average: (meeting: number) => 2 * meeting + 2 } as const

/** One peer's side of the averages. */
export class GridAverage {
  readonly #site: Peer
  /** d: as many as were asked for, or fewer that hold all peers as well. */
  readonly #axes: number = 1
  /** M, the most peers of a line. */
  readonly #side: number
  /** The last round, which ends with the mean of all. */
  last: number

  /** @param axes - d: groups have the d-th root of the peers @param rounds - Of which the last ends with the mean of all */
  constructor(site: Peer, axes: number, rounds: number) {
    this.#site = site
    this.#side = sideOf(site.worldSize, axes)
    while (this.#side ** this.#axes < site.worldSize) this.#axes++
    this.last = rounds - 1
  }

  /**
   * Round `t`, from 0: averages `arrays` in place, in the last round over all peers.
   * @param weight - What this peer counts
   */
  *average(t: number, arrays: readonly F32[], weight: number): Task {
    const word = yield* this.#site.poll(tags.end)
    if (word) this.#hear(word)
    const axes = this.#axes
    const x = joined(arrays)
    if (t < this.last) yield* this.#meet(axes + t, x, weight)
    // The last meetings have numbers of their own, since peers may come to them from different rounds.
    let together = weight
    if (t >= this.last) for (let axis = 0; axis < axes; axis++) together = yield* this.#meet(axis, x, together)
    let start = 0
    for (const array of arrays) {
      array.set(x.subarray(start, start + array.length))
      start += array.length
    }
  }

  /** Rank 0 says that round `t` is the last. Who is there, or farther, waits for no other round. */
  *endWith(t: number): Task {
    if (t >= this.last) return
    this.last = t
    for (let to = 1; to < this.#site.worldSize; to++) yield* this.#site.send(to, tags.end, bytesOf(Int32Array.of(t)))
  }

  /**
   * Butterfly all-reduce: every peer of the line has a part of x, gets it from all, averages, and returns it. Without a peer that is lost its part stays as it
   * is; parts move on by one each time.
   * @returns the weight of those who met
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
    for (const to of others) yield* send(to, tags.part(meeting), bytesOf(joined([Float32Array.of(weight), partOf(to)])))
    const parts = yield* this.#letters(others, meeting, tags.part(meeting))
    if (parts === undefined) return weight
    parts.set(rank, joined([Float32Array.of(weight), own]))
    const met = line.map((peer) => parts.get(peer)).filter((part) => part !== undefined)
    const together = average(met, own)
    for (const to of others) yield* send(to, tags.average(meeting), bytesOf(own))
    for (const [from, part] of (yield* this.#letters(others, meeting, tags.average(meeting))) ?? []) partOf(from).set(part)
    return together
  }

  /** One letter of each who is not lost; undefined where the run has ended before this meeting. */
  *#letters(from: readonly number[], meeting: number, tag: number): Task<Map<number, F32> | undefined> {
    const { receive, lost } = this.#site
    const letters = new Map<number, F32>()
    while (from.some((peer) => !letters.has(peer) && !lost.has(peer))) {
      const letter = yield* receive([tag, tags.end, lostTag])
      if (letter.tag === tag) letters.set(letter.from, new Float32Array(letter.bytes.slice().buffer))
      else if (letter.tag === tags.end) this.#hear(letter)
      if (meeting >= this.#axes + this.last) return undefined
    }
    return letters
  }

  #hear({ bytes }: Letter): void {
    this.last = Math.min(this.last, new Int32Array(bytes.slice().buffer)[0] as number)
  }

  /** Peers that differ from this one in one coordinate at most. */
  #line(axis: number): readonly number[] {
    const { rank, worldSize } = this.#site
    const stride = this.#side ** axis
    const first = rank - (Math.floor(rank / stride) % this.#side) * stride
    return Array.from({ length: this.#side }, (_, coordinate) => first + coordinate * stride).filter((peer) => peer < worldSize)
  }
}

/** The smallest M with M^d ≥ p. */
function sideOf(p: number, d: number): number {
  let M = 1
  while (M ** d < p) M++
  return M
}

/** into ← Σ n·part / Σ n, of `[n | part]`, in their order. @returns Σ n */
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

function joined(arrays: readonly F32[]): F32 {
  const whole = new Float32Array(arrays.reduce((sum, { length }) => sum + length, 0))
  let start = 0
  for (const array of arrays) {
    whole.set(array, start)
    start += array.length
  }
  return whole
}
