/**
 * A sum over a whole batch that is cut into many more portions than there are ranks. Rank 0 hands them out one by one, so whoever is faster does more. Each
 * rank adds up what it has done and sends the sum when it is asked to: few times, however many portions there are.
 *
 *   rank 0    point, portion 7 ─▸              keep 7, portion 12 ─▸  …              keep 40, send ─▸
 *   another                     ◂─ done: 0.031                        ◂─ done: 0.027              ◂─ sum
 *
 * When all have been handed out, those under way are handed out again: whoever is done first is told to keep it, so it counts once. What a lost rank was at,
 * and what it had not sent yet, others do.
 * @packageDocumentation
 */
import { RankFailedError } from '../../errors.ts'
import type { F32, F64 } from '../../memory/dtype.ts'
import type { Site, Task } from './role.ts'
import { defineMessages, type Received, type TypedMessages } from './typed-messages.ts'
import { upTo } from '../../up-to.ts'

const kinds = {
  ready: {},
  point: { values: 'float32[]' },
  order: { keeps: 'int32', sends: 'int32', portion: 'int32' },
  done: { value: 'float64' },
  sum: { values: 'float64[]' },
  end: {},
} as const
const messages = defineMessages(kinds, 111)

/** What every rank can do with a portion. */
export interface PortionWork {
  /** Where it is done: the same on all ranks. */
  readonly point: F32
  /** What {@link compute} leaves, to be added up. */
  readonly result: F32
  /** @returns a number that is added up as well */
  compute(portion: number): Task<number>
}

/** What rank 0 knows of another rank. */
interface Helper {
  /** It has been told the point of this sum. */
  isInformed: boolean
  /** The portion that it is at; undefined when it waits for an order. One of an earlier sum is negative. */
  portion: number | undefined
  /** It is to keep what it did last. */
  keeps: boolean
  /** Portions that it has kept and not been asked for, and those of each sum that is on its way. */
  held: number[]
  readonly sent: number[][]
  /** Portions that it has done so far: how fast it is. */
  done: number
}

const ofEarlierSum = -1

/** Rank 0's side; the others call {@link workOnPortions}. Close it. */
export class Portions {
  readonly #site: Site
  readonly #messages: TypedMessages<typeof kinds>
  readonly #count: number
  readonly #work: PortionWork
  readonly #helpers = new Map<number, Helper>()
  /** Of the sum that is under way: portions that nobody is at, the numbers that have come back, and how many are in `into`. */
  #left: number[] = []
  #values: F64
  #added = 0

  /** @param work - What rank 0 does itself where it is the only one */
  constructor(site: Site, count: number, work: PortionWork) {
    this.#site = site
    this.#messages = messages.on(site)
    this.#count = count
    this.#work = work
    this.#values = new Float64Array(count)
  }

  /** Adds up all portions at the point of the work. @returns the sum of their numbers @throws {RankFailedError} when no other rank is left */
  *sum(into: F64): Task<number> {
    into.fill(0)
    this.#values.fill(Number.NaN)
    if (this.#site.worldSize === 1) yield* this.#sumAlone(into)
    else {
      this.#left = upTo(this.#count)
      this.#added = 0
      for (const helper of this.#helpers.values()) {
        helper.isInformed = false
        if (helper.portion !== undefined) helper.portion = ofEarlierSum
      }
      while (this.#added < this.#count) {
        for (const [rank, helper] of this.#helpers) if (helper.portion === undefined) yield* this.#order(rank, helper)
        this.#take(yield* this.#messages.receive(['ready', 'done', 'sum', 'lost']), into)
      }
    }
    return this.#values.reduce((sum, value) => sum + value, 0)
  }

  /** Sends the others home. */
  *close(): Task {
    const { worldSize, lost } = this.#site
    for (let to = 1; to < worldSize; to++) if (!lost.has(to)) yield* this.#messages.send(to, 'end')
  }

  *#sumAlone(into: F64): Task {
    for (let portion = 0; portion < this.#count; portion++) {
      this.#values[portion] = yield* this.#work.compute(portion)
      add(this.#work.result, into)
    }
  }

  /** Tells a rank that waits what to do next, if there is anything. */
  *#order(to: number, helper: Helper): Task {
    // Before its last portion a rank sends what it has: nobody is to wait for that while it works. It is the last one if the others do the rest meanwhile.
    const all = [...this.#helpers.values()].reduce((sum, { done }) => sum + done, 0)
    const isLast = this.#left.length * helper.done <= all
    const portion = this.#left.shift() ?? this.#underWay()
    const sends = isLast && helper.held.length > 0
    if (portion === undefined && !sends) return
    if (portion !== undefined && !helper.isInformed) {
      yield* this.#messages.send(to, 'point', { values: this.#work.point })
      helper.isInformed = true
    }
    yield* this.#messages.send(to, 'order', { keeps: Number(helper.keeps), sends: Number(sends), portion: portion ?? -1 })
    helper.keeps = false
    if (sends) helper.sent.push(helper.held.splice(0))
    helper.portion = portion
  }

  /** A portion that others are at, the one that the fewest are. */
  #underWay(): number | undefined {
    const counts = new Map<number, number>()
    for (const { portion = ofEarlierSum } of this.#helpers.values())
      if (portion !== ofEarlierSum && Number.isNaN(this.#values[portion])) counts.set(portion, (counts.get(portion) ?? 0) + 1)
    return [...counts].sort(([, a], [, b]) => a - b)[0]?.[0]
  }

  #take(message: Received<typeof kinds, 'ready' | 'done' | 'sum' | 'lost'>, into: F64): void {
    const { from } = message
    if (message.kind === 'ready') {
      this.#helpers.set(from, { isInformed: false, portion: undefined, keeps: false, held: [], sent: [], done: 0 })
      return
    }
    const helper = this.#helpers.get(from)
    if (message.kind === 'lost') this.#lose(from, helper)
    else if (helper === undefined) return
    else if (message.kind === 'sum') {
      add(message.values, into)
      this.#added += (helper.sent.shift() as number[]).length
    } else {
      const { portion = ofEarlierSum } = helper
      helper.portion = undefined
      helper.done++
      helper.keeps = portion !== ofEarlierSum && Number.isNaN(this.#values[portion])
      if (!helper.keeps) return
      this.#values[portion] = message.value
      helper.held.push(portion)
    }
  }

  #lose(rank: number, helper: Helper | undefined): void {
    this.#helpers.delete(rank)
    if (this.#site.lost.size === this.#site.worldSize - 1)
      throw new RankFailedError('portions: nobody is left to work on them — all other ranks were lost', { lost: 'all' })
    if (helper === undefined) return
    const { portion = ofEarlierSum, held, sent } = helper
    const again = [...held, ...sent.flat()]
    for (const each of again) this.#values[each] = Number.NaN
    const isWithOthers = [...this.#helpers.values()].some((other) => other.portion === portion)
    if (portion !== ofEarlierSum && Number.isNaN(this.#values[portion]) && !isWithOthers) again.push(portion)
    this.#left.push(...again)
  }
}

/** The other ranks' side: work on what rank 0 hands out, until it closes. */
export function* workOnPortions(site: Site, { point, result, compute }: PortionWork): Task {
  const sum = new Float64Array(result.length)
  const { send, receive } = messages.on(site)
  yield* send(0, 'ready')
  for (;;) {
    const message = yield* receive(['point', 'order', 'end'])
    if (message.kind === 'end') return
    if (message.kind === 'point') {
      point.set(message.values)
      continue
    }
    const { keeps, sends, portion } = message
    if (keeps) add(result, sum)
    if (sends) {
      yield* send(0, 'sum', { values: sum })
      sum.fill(0)
    }
    if (portion >= 0) yield* send(0, 'done', { value: yield* compute(portion) })
  }
}

function add(values: ArrayLike<number>, into: F64): void {
  for (let i = 0; i < into.length; i++) into[i] = (into[i] as number) + (values[i] as number)
}
