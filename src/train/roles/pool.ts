/**
 * A pool of tasks: rank 0 hands them out, everybody else runs them. A task is plain data (typed arrays too) with a seed in it, so it can be run again: when it
 * fails, when its rank is lost, when the whole run is cut off.
 *
 * What rank 0 does follows from the letters that it gets, one by one. It notes them; a run that goes on reads them again instead of computing, and then waits
 * for new ones. What had come back is not computed again, and decisions (searches) are those that had been taken.
 * @packageDocumentation
 */
import { deserialize, serialize } from 'node:v8'
import { RankFailedError } from '../../errors.ts'
import { type Letter, lostTag } from '../../fabric/communicator.ts'
import type { U8 } from '../../memory/dtype.ts'
import type { Site, Task } from './role.ts'

const tags = { ready: 101, task: 102, result: 103, end: 104 } as const
/** Notes that are no letters: who was free when {@link Pool.run} began, and that workers began anew. */
const notes = { free: 105, anew: 106 } as const

/** Who decides what is done next. The same answers must lead to the same decisions: draws are seeded. */
export interface Tasks<T, R> {
  /** The next task; `wait` when it depends on tasks under way; undefined when there is none, as far as is known. */
  next(): T | 'wait' | undefined
  /** @param number - Of this task among those that `next` gave, from 0 */
  done(task: T, result: R, number: number): void
  /** A task failed, or lost its rank, more than `retries` times. Without it the run ends with a line that names task and cause. */
  failed?(task: T, cause: string, number: number): void
}

/** What runs a task; a generator where it waits. */
export type RunTask<T, R> = (task: T) => R | Task<R>

interface Attempt<T> {
  readonly task: T
  readonly number: number
  /** How often it failed, and how often the rank that ran it was lost: one says nothing about the other. */
  readonly failed: number
  readonly lost: number
}

/** Rank 0's side of a pool; the others call {@link runTasks}. Close it. */
export class Pool<T, R> {
  readonly #site: Site
  readonly #retries: number
  readonly #run: RunTask<T, R> | undefined
  readonly #running = new Map<number, Attempt<T>>()
  #again: Attempt<T>[] = []
  #free: number[] = []
  /** Letters are those of the run that is gone on with. */
  #isReading = true
  /** Tasks that were handed out, and how often one was handed out again. */
  started = 0
  repeated = 0

  /**
   * @param options - `retries`: how often a task is run again when it fails, and when its rank is lost (default 1 each); `run`: how rank 0 runs tasks itself, where it is the only rank
   */
  constructor(site: Site, options: { readonly retries?: number; readonly run?: RunTask<T, R> } = {}) {
    this.#site = site
    this.#retries = options.retries ?? 1
    this.#run = site.worldSize === 1 ? options.run : undefined
    if (site.worldSize === 1 && options.run === undefined)
      throw new RankFailedError('pool: nobody runs tasks — expected a worker beside rank 0, got 1 rank (use --workers 2, or more)')
  }

  /**
   * Hands out tasks until there are none.
   * @returns false when the run is to stop: what was under way has come back, and more was not handed out.
   * @throws {RankFailedError} when a task has failed for good, no worker is left, or the next task waits for one under way and none is.
   */
  *run(tasks: Tasks<T, R>): Task<boolean> {
    yield* this.#begin()
    let drawn = 0
    for (;;) {
      let next: T | 'wait' | undefined
      const isStopped = !this.#isReading && this.#site.stopRequested()
      while (this.#free.length > 0 && !isStopped) {
        let attempt = this.#again.shift()
        if (attempt === undefined) {
          next = tasks.next()
          if (next === undefined || next === 'wait') break
          attempt = { task: next, number: drawn++, failed: 0, lost: 0 }
          this.started++
        }
        yield* this.#give(attempt)
      }
      if (this.#running.size === 0 && (isStopped || this.#free.length > 0)) {
        if (next === 'wait')
          throw new RankFailedError('pool: the next task waits for others — expected one under way, got none (a task would wait for ever)')
        return !isStopped
      }
      const letter = yield* this.#letter()
      if (letter) this.#take(letter, tasks)
    }
  }

  /** Runs a list. @returns results in the order of the tasks, whoever came first; undefined when the run is to stop. */
  *all(list: readonly T[]): Task<readonly R[] | undefined> {
    const results: R[] = []
    const rest = [...list]
    const isDone = yield* this.run({
      next: () => rest.shift(),
      done(_, result, number) {
        results[number] = result
      },
    })
    return isDone ? results : undefined
  }

  /** Sends the workers home. */
  *close(): Task {
    const { worldSize, lost } = this.#site
    for (let to = 1; to < worldSize; to++) if (!lost.has(to)) yield* this.#site.send(to, tags.end, new Uint8Array(0))
  }

  *#begin(): Task {
    const note = this.#read()
    if (note === undefined) this.#note(notes.free, 0, new Uint8Array(Int32Array.from(this.#free).buffer))
    else this.#free = [...new Int32Array(note.bytes.slice().buffer)]
  }

  *#give(attempt: Attempt<T>): Task {
    const to = this.#free.shift() as number
    this.#running.set(to, attempt)
    if (to !== 0 && !this.#isReading) yield* this.#site.send(to, tags.task, serialize(attempt.task))
  }

  /** What has happened next; undefined when workers have begun anew, and are to be given something first. */
  *#letter(): Task<Letter | undefined> {
    const wasReading = this.#isReading
    const known = this.#read()
    if (known !== undefined || wasReading) return known
    const own = this.#running.get(0)
    const letter =
      own === undefined
        ? yield* this.#site.receive([tags.ready, tags.result, lostTag])
        : { from: 0, tag: tags.result, bytes: yield* answerTo(own.task, this.#run as RunTask<T, R>) }
    this.#note(letter.tag, letter.from, letter.bytes)
    return letter
  }

  #take({ from, tag, bytes }: Letter, tasks: Tasks<T, R>): void {
    const attempt = this.#running.get(from)
    this.#running.delete(from)
    if (tag === lostTag) {
      this.#free = this.#free.filter((rank) => rank !== from)
      if (attempt) this.#fail(attempt, 'lost', `rank ${from} was lost`, tasks)
      if (this.#site.lost.size === this.#site.worldSize - 1)
        throw new RankFailedError('pool: no worker is left — all were lost', { lost: 'all' })
      return
    }
    this.#free.push(from)
    if (attempt === undefined) return
    const { result, error } = deserialize(bytes) as Answer<R>
    if (error === undefined) tasks.done(attempt.task, result as R, attempt.number)
    else this.#fail(attempt, 'failed', error, tasks)
  }

  #fail(attempt: Attempt<T>, how: 'failed' | 'lost', cause: string, tasks: Tasks<T, R>): void {
    const { task, number } = attempt
    const count = attempt[how] + 1
    if (count <= this.#retries) {
      this.repeated++
      this.#again.push({ ...attempt, [how]: count })
    } else if (tasks.failed) tasks.failed(task, cause, number)
    else throw new RankFailedError(`pool: task ${number}, ${named(task)}, failed ${count} times — ${cause}`)
  }

  /** The next note that is a letter, or says who was free. When there is none any more, or a run began here before, what was under way is to be run again. */
  #read(): Letter | undefined {
    while (this.#isReading) {
      const note = this.#site.journal.next()
      if (note !== undefined) {
        const [tag = 0, from = 0] = new Int32Array(note.slice(0, 8).buffer)
        if (tag !== notes.anew) return { tag, from, bytes: note.slice(8) }
      } else {
        this.#isReading = false
        this.#note(notes.anew, 0, new Uint8Array(0))
      }
      this.#again = [...this.#running.values(), ...this.#again]
      this.#running.clear()
      this.#free = this.#run === undefined ? [] : [0]
    }
    return undefined
  }

  #note(tag: number, from: number, bytes: Uint8Array): void {
    const note = new Uint8Array(8 + bytes.length)
    note.set(new Uint8Array(Int32Array.of(tag, from).buffer))
    note.set(bytes, 8)
    this.#site.journal.append(note)
  }
}

/** The other ranks' side of a pool: run what they are given, until rank 0 closes it. */
export function* runTasks<T, R>(site: Site, run: RunTask<T, R>): Task {
  yield* site.send(0, tags.ready, new Uint8Array(0))
  for (;;) {
    const { tag, bytes } = yield* site.receive([tags.task, tags.end])
    if (tag === tags.end) return
    yield* site.send(0, tags.result, yield* answerTo(deserialize(bytes) as T, run))
  }
}

interface Answer<R> {
  readonly result?: R
  readonly error?: string
}

/** The result of a task, or why there is none, as bytes. */
function* answerTo<T, R>(task: T, run: RunTask<T, R>): Task<U8> {
  let answer: Uint8Array
  try {
    const result = run(task)
    answer = serialize({ result: isTask(result) ? yield* result : result } satisfies Answer<R>)
  } catch (error) {
    answer = serialize({ error: (error instanceof Error ? error.message : String(error)).split('\n', 1)[0] as string } satisfies Answer<R>)
  }
  return new Uint8Array(answer)
}

function isTask<R>(value: R | Task<R>): value is Task<R> {
  return typeof value === 'object' && value !== null && Symbol.iterator in value && 'next' in value
}

/** A task in a line: numbers of arrays are counted, not shown. */
function named(task: unknown): string {
  const text =
    JSON.stringify(task, (_, value: unknown) => (ArrayBuffer.isView(value) ? `${value.byteLength} bytes` : value)) ?? String(task)
  return text.length > 120 ? `${text.slice(0, 120)}…` : text
}
