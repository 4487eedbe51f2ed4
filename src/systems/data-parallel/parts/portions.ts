/**
 * Sums over a batch that is split into many more portions than there are workers. Rank 0 assigns the portions one by one, so faster workers
 * compute more of them. Each worker accumulates its results, and sends their sum only on request (work-on-portions.ts).
 *
 *   rank 0    point, portion 7 ─▸              keep 7, portion 12 ─▸  …              keep 40, send ─▸
 *   worker                      ◂─ done: 0.031                        ◂─ done: 0.027              ◂─ sum
 *
 * With many workers, the fast ones are also *servers*. Each passes one shard of the point on to all workers, and adds up one shard of their
 * sums. So rank 0 sends and receives each vector only once.
 *
 * When no portion is left, unfinished ones are assigned a second time. Only the first worker to finish keeps its result, so each portion
 * counts once. If a worker is lost, the others repeat the sum.
 */
import { blockRange } from '../../../base/block-range.ts'
import { RankFailedError } from '../../../base/errors.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { sumOf } from '../../../base/sums.ts'
import { upTo } from '../../../base/up-to.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import type { Received, TypedMessages } from '../../../engine/roles/typed-messages.ts'
import { add, type kinds, messages } from './portion-messages.ts'
import type { PortionWork } from './work-on-portions.ts'

/** The state of another worker, as rank 0 sees it. */
interface Helper {
  /** Whether the `point` of the current round was sent to it. */
  isInformed: boolean
  /** The portion that it computes; undefined if it is idle, and negative if the portion belongs to an earlier round. */
  portion: number | undefined
  /** Whether it must keep its last result. */
  keeps: boolean
  /** The number of portions that it has kept but not sent. */
  held: number
  /** The number of portions that it has computed, and the time of the last one. The first time does not count, because it has the warm-up. */
  done: number
  seconds?: number
}

/** One attempt at a sum. */
interface Round {
  readonly number: number
  /** The unassigned portions, and the numbers of the finished ones. */
  readonly left: number[]
  readonly values: (number | undefined)[]
  /** They are chosen when the first worker sends its sum, because the speeds are best known then. */
  servers?: readonly number[]
  /** The sums that workers were told to send, and the portions in them. */
  sums: number
  sentPortions: number
  /** The sums or shards that rank 0 has added. */
  added: number
}

const ofEarlierRound = -1

/** With fewer other workers, rank 0 is the only server. */
const leastForShards = 4

/** A worker is slow if its last portion took this many times as long as the median. */
const slowFactor = 1.5

/** The last round of each run. Its messages may still be under way when a role makes another `Portions`. */
const lastRounds = new WeakMap<object, number>()

/** Rank 0's side. The other workers call `workOnPortions`. Call `close` at the end. */
export class Portions {
  readonly #site: Site
  readonly #messages: TypedMessages<typeof kinds>
  readonly #count: number
  readonly #work: PortionWork
  readonly #helpers = new Map<number, Helper>()
  /** The losses whose message was read. */
  readonly #lost: Set<number>

  /** @param work - Rank 0 computes with it if it is the only worker */
  constructor(site: Site, count: number, work: PortionWork) {
    this.#site = site
    this.#messages = messages.on(site)
    this.#count = count
    this.#work = work
    this.#lost = new Set(site.lost)
  }

  /** Sums all portions at `work.point`. @returns the sum of their numbers @throws {RankFailedError} if all other workers are lost */
  *sum(into: F64): Task<number> {
    if (this.#site.worldSize === 1) return yield* this.#sumAlone(into)
    for (let isRepeated = false; ; isRepeated = true) {
      const number = (lastRounds.get(this.#site) ?? 0) + 1
      lastRounds.set(this.#site, number)
      const round: Round = { number, left: upTo(this.#count), values: [], sums: 0, sentPortions: 0, added: 0 }
      into.fill(0)
      if (yield* this.#attempt(round, into, isRepeated)) return sumOf(round.values as number[])
    }
  }

  /** Ends `workOnPortions` on the other workers. */
  *close(): Task {
    const { worldSize, lost } = this.#site
    for (let to = 1; to < worldSize; to++) if (!lost.has(to)) yield* this.#messages.send(to, 'end')
  }

  get #numOthers(): number {
    return this.#site.worldSize - 1 - this.#lost.size
  }

  get #isSharded(): boolean {
    return this.#numOthers >= leastForShards
  }

  *#sumAlone(into: F64): Task<number> {
    into.fill(0)
    let sum = 0
    for (let portion = 0; portion < this.#count; portion++) {
      sum += yield* this.#work.compute(portion)
      add(this.#work.result, into)
    }
    return sum
  }

  /** @returns false if a worker was lost */
  *#attempt(round: Round, into: F64, isRepeated: boolean): Task<boolean> {
    while (this.#isSharded && this.#helpers.size < this.#numOthers) if (!(yield* this.#receive(round, into))) return false
    yield* this.#begin(round, isRepeated)
    for (;;) {
      const fast = this.#fastRanks()
      for (const [rank, helper] of this.#helpers) if (helper.portion === undefined) yield* this.#order(round, rank, fast)
      if (round.sentPortions === this.#count) break
      if (!(yield* this.#receive(round, into))) return false
    }
    const { number, sums, servers = [] } = round
    if (this.#isSharded) for (const to of servers) yield* this.#messages.send(to, 'collect', { round: number, sums })
    while (round.added < (this.#isSharded ? servers.length : sums)) if (!(yield* this.#receive(round, into))) return false
    return true
  }

  /**
   * Sends the point. A worker that has missed a whole round gets it with its next order instead, so that points do not pile up. After a
   * loss, all get it now, because they may be waiting for a shard from the lost worker.
   */
  *#begin(round: Round, isRepeated: boolean): Task {
    const informed: number[] = []
    for (const [rank, helper] of this.#helpers) {
      helper.isInformed = isRepeated || (this.#isSharded && helper.portion !== ofEarlierRound)
      helper.keeps = false
      helper.held = 0
      if (helper.portion !== undefined) helper.portion = ofEarlierRound
      if (helper.isInformed) informed.push(rank)
    }
    const servers = this.#serversAmong(this.#fastRanks().filter((rank) => informed.includes(rank)))
    if (servers.length === 0) for (const to of informed) yield* this.#sendPoint(round, to)
    for (const [shard, to] of servers.entries()) {
      const others = informed.filter((rank) => rank !== to)
      yield* this.#sendPoint(round, to, blockRange(this.#work.point.length, servers.length, shard), others)
    }
  }

  #sendPoint({ number }: Round, to: number, { start, end } = { start: 0, end: this.#work.point.length }, others: number[] = []): Task {
    const values = this.#work.point.subarray(start, end)
    return this.#messages.send(to, 'point', { round: number, start, values, others: Int32Array.from(others) })
  }

  /** The workers for which a sharded sum waits. Without shards, there are none. */
  #fastRanks(): number[] {
    if (!this.#isSharded) return []
    const helpers = [...this.#helpers.values()]
    const usualDone = middleOf(helpers.map(({ done }) => done))
    const usualSeconds = middleOf(helpers.flatMap(({ seconds }) => seconds ?? []))
    const isFast = ({ done, seconds }: Helper): boolean =>
      seconds === undefined ? done + 1 >= usualDone : seconds <= slowFactor * usualSeconds
    return [...this.#helpers].flatMap(([rank, helper]) => (isFast(helper) ? rank : []))
  }

  /** The last rank may be the companion of rank 0, whose link already carries whole vectors. */
  #serversAmong(fast: readonly number[]): readonly number[] {
    return fast.length > 1 ? fast.filter((rank) => rank !== this.#site.worldSize - 1) : fast
  }

  /** Sends the next order to an idle worker, if there is one. */
  *#order(round: Round, to: number, fast: readonly number[]): Task {
    const helper = this.#helpers.get(to)!
    const isFast = fast.includes(to)
    // A worker sends its sum before its last portion, so that rank 0 need not wait for it. A portion is its last if the others can finish
    // the rest in the meantime.
    const isLast = round.left.length * helper.done <= sumOf([...this.#helpers.values()].map(({ done }) => done))
    const portion = round.left.shift() ?? (isFast || !this.#isSharded ? this.#underWay(round, fast) : undefined)
    const sends = helper.held > 0 && (isFast ? portion === undefined : isLast)
    if (portion === undefined && !sends) return
    if (!helper.isInformed) yield* this.#sendPoint(round, to)
    if (sends) {
      round.servers ??= this.#isSharded ? this.#serversAmong(fast) : [0]
      round.sums++
      round.sentPortions += helper.held
      helper.held = 0
    }
    const servers = Int32Array.from(sends ? round.servers! : [])
    yield* this.#messages.send(to, 'order', { round: round.number, keeps: Number(helper.keeps), portion: portion ?? -1, servers })
    helper.isInformed = true
    helper.keeps = false
    helper.portion = portion
  }

  /** Returns the unfinished portion that the fewest workers are computing, and none of the `fast` ones. */
  #underWay({ values }: Round, fast: readonly number[]): number | undefined {
    const counts = new Map<number | undefined, number>()
    for (const { portion = ofEarlierRound } of this.#helpers.values())
      if (portion !== ofEarlierRound && values[portion] === undefined) counts.set(portion, (counts.get(portion) ?? 0) + 1)
    for (const rank of fast) counts.delete(this.#helpers.get(rank)!.portion)
    return [...counts].sort(([, a], [, b]) => a - b)[0]?.[0]
  }

  /** Handles one message. @returns false if a worker was lost */
  *#receive(round: Round, into: F64): Task<boolean> {
    const message = yield* this.#messages.receive(['ready', 'done', 'sum', 'lost'])
    const { from } = message
    if (message.kind === 'lost') this.#lose(from)
    else if (this.#lost.has(from)) return true
    else if (message.kind === 'ready') this.#helpers.set(from, { isInformed: false, portion: undefined, keeps: false, held: 0, done: 0 })
    else if (message.kind === 'done') this.#finish(round, message)
    else if (message.round === round.number) {
      add(message.values, into, message.start)
      round.added++
    }
    return message.kind !== 'lost'
  }

  #finish({ values }: Round, { from, value, seconds }: Received<typeof kinds, 'done'>): void {
    const helper = this.#helpers.get(from)
    if (helper === undefined) return
    const { portion = ofEarlierRound } = helper
    helper.portion = undefined
    if (seconds < 0) return
    if (helper.done > 0) helper.seconds = seconds
    helper.done++
    helper.keeps = portion !== ofEarlierRound && values[portion] === undefined
    if (!helper.keeps) return
    values[portion] = value
    helper.held++
  }

  #lose(rank: number): void {
    this.#helpers.delete(rank)
    this.#lost.add(rank)
    if (this.#numOthers === 0)
      throw new RankFailedError('portions: no worker is left — all workers except rank 0 were lost', { lost: 'all' })
  }
}

const middleOf = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0
