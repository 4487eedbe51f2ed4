/**
 * A pool of tasks: rank 0 assigns them, and the other ranks run them. A task is plain data and includes its seed, so it can run again if
 * it fails, if its worker is lost, or if the run is interrupted.
 *
 * The decisions of rank 0 depend only on the messages that it receives, so it writes them to the journal. A resumed run replays the
 * journal first. It therefore takes the same decisions, and does not compute finished tasks again.
 */
import { deserialize, serialize } from 'node:v8'
import { RankFailedError, messageOf } from '../../base/errors.ts'
import { type Letter, lostTag } from '../../fabric/communicator.ts'
import type { U8 } from '../../base/memory/dtype.ts'
import type { Site, Task } from './role.ts'
import { concatenate } from '../../base/memory/concatenate.ts'

const tags = { ready: 101, task: 102, result: 103, end: 104 } as const
/** Journal entries that are not messages: the idle workers when {@link Pool.run} began, a restart of the workers, and the time. */
const notes = { free: 105, anew: 106, time: 107 } as const

/** Decides which task is next. The same results must lead to the same decisions, so use seeded random numbers. */
export interface Tasks<T, R> {
  /** Returns the next task, `wait` if it depends on running tasks, or undefined if there is currently none. */
  next(): T | 'wait' | undefined
  /** @param number - The position of the task among those that `next` returned, from 0 */
  done(task: T, result: R, number: number): void
  /** Called if a task fails or loses its worker more than `retries` times. Without this function, the run fails. */
  failed?(task: T, cause: string, number: number): void
}

/** Runs a task. Use a generator if the task must wait. */
export type RunTask<T, R> = (task: T) => R | Task<R>

interface Attempt<T> {
  readonly task: T
  readonly number: number
  /** Failures and lost workers are counted separately, because their causes are unrelated. */
  readonly failed: number
  readonly lost: number
}

/** Rank 0's side of a pool. The other workers call {@link runTasks}. Call `close` at the end. */
export class Pool<T, R> {
  readonly #site: Site
  readonly #retries: number
  readonly #run: RunTask<T, R> | undefined
  readonly #running = new Map<number, Attempt<T>>()
  #again: Attempt<T>[] = []
  #free: number[] = []
  /** Whether messages still come from the journal of a resumed run. */
  #isReading = true
  /** The number of tasks that were started, and the number of retries. */
  started = 0
  repeated = 0
  /** With `isTimed`: the time of the last message, in seconds since the start. A resumed run sees the same times, and continues them. */
  seconds = 0
  /** The value of `performance.now()` that corresponds to 0 `seconds`; undefined if the pool is not timed. */
  #startMs: number | undefined

  /**
   * @param options - `retries`: how often a task runs again after it fails, and how often after its worker is lost (default: 1 each).
   * `run`: how rank 0 runs the tasks if it is the only worker. `isTimed`: keep {@link seconds}, for decisions that depend on the time.
   */
  constructor(site: Site, options: { readonly retries?: number; readonly run?: RunTask<T, R>; readonly isTimed?: boolean } = {}) {
    if (options.isTimed) this.#startMs = performance.now()
    this.#site = site
    this.#retries = options.retries ?? 1
    this.#run = site.worldSize === 1 ? options.run : undefined
    if (site.worldSize === 1 && options.run === undefined)
      throw new RankFailedError('pool: no worker runs the tasks — expected at least 2 workers, got 1 (use --workers 2 or more)')
  }

  /**
   * Assigns tasks until there are no more.
   * @returns false if the run must stop; the running tasks have then finished
   * @throws {RankFailedError} if a task has no retries left, all workers are lost, or `next` returns `wait` while no task is running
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
          throw new RankFailedError(
            'pool: the next task waits for others — expected a running task, got none (return undefined from next if no task is left)',
          )
        return !isStopped
      }
      const message = yield* this.#message()
      if (message) this.#take(message, tasks)
    }
  }

  /** Runs a list of tasks. @returns the results in the order of the tasks, or undefined if the run must stop */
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

  /** Ends {@link runTasks} on the other workers. */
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

  /** Returns the next message, or undefined if the workers have restarted and need tasks first. */
  *#message(): Task<Letter | undefined> {
    const wasReading = this.#isReading
    const known = this.#read()
    if (known !== undefined || wasReading) return known
    const own = this.#running.get(0)
    // A single worker also reports that it is ready, so that the journal can be replayed with any number of workers.
    let message: Letter = { from: 0, tag: tags.ready, bytes: new Uint8Array(0) }
    if (this.#run === undefined) message = yield* this.#site.receive([tags.ready, tags.result, lostTag])
    else if (own) message = { from: 0, tag: tags.result, bytes: yield* answerTo(own.task, this.#run) }
    if (this.#startMs !== undefined) {
      this.seconds = (performance.now() - this.#startMs) / 1000
      this.#note(notes.time, 0, new Uint8Array(Float64Array.of(this.seconds).buffer))
    }
    this.#note(message.tag, message.from, message.bytes)
    return message
  }

  #take({ from, tag, bytes }: Letter, tasks: Tasks<T, R>): void {
    const attempt = this.#running.get(from)
    this.#running.delete(from)
    if (tag === lostTag) {
      this.#free = this.#free.filter((rank) => rank !== from)
      if (attempt) this.#fail(attempt, 'lost', `rank ${from} was lost`, tasks)
      if (!this.#isReading && this.#site.lost.size === this.#site.worldSize - 1)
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

  /** Replays the next journal entry. At the end of the journal, and at each earlier restart, the running tasks are queued again. */
  #read(): Letter | undefined {
    while (this.#isReading) {
      const note = this.#site.journal.next()
      if (note !== undefined) {
        const [tag = 0, from = 0] = new Int32Array(note.slice(0, 8).buffer)
        if (tag === notes.time) {
          this.seconds = new Float64Array(note.slice(8).buffer)[0] as number
          continue
        }
        if (tag !== notes.anew) return { tag, from, bytes: note.slice(8) }
      } else {
        this.#isReading = false
        if (this.#startMs !== undefined) this.#startMs = performance.now() - 1000 * this.seconds
        this.#note(notes.anew, 0, new Uint8Array(0))
      }
      this.#again = [...this.#running.values(), ...this.#again]
      this.#running.clear()
      this.#free = []
    }
    return undefined
  }

  #note(tag: number, from: number, bytes: Uint8Array): void {
    this.#site.journal.append(concatenate(Uint8Array, [new Uint8Array(Int32Array.of(tag, from).buffer), bytes]))
  }
}

/** The workers' side of a pool: runs the assigned tasks until rank 0 closes the pool. */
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

/** Runs a task, and serialises its result or its error. */
function* answerTo<T, R>(task: T, run: RunTask<T, R>): Task<U8> {
  let answer: Uint8Array
  try {
    const result = run(task)
    answer = serialize({ result: isTask(result) ? yield* result : result } satisfies Answer<R>)
  } catch (error) {
    answer = serialize({ error: messageOf(error).split('\n', 1)[0] as string } satisfies Answer<R>)
  }
  return new Uint8Array(answer)
}

function isTask<R>(value: R | Task<R>): value is Task<R> {
  return typeof value === 'object' && value !== null && Symbol.iterator in value && 'next' in value
}

/** Describes a task in one line, with the sizes of its arrays in place of their contents. */
function named(task: unknown): string {
  const text =
    JSON.stringify(task, (_, value: unknown) => (ArrayBuffer.isView(value) ? `${value.byteLength} bytes` : value)) ?? String(task)
  return text.length > 120 ? `${text.slice(0, 120)}…` : text
}
