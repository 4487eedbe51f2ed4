/**
 * MapReduce with backup tasks: an idle worker repeats a task that is late, and the first answer counts. No worker may wait for a straggler, so
 * the master stores the pairs. It also sends a task in pieces, each on request, because unread messages would fill its outbox.
 */
import { deserialize, serialize } from 'node:v8'
import { ConfigError, RankFailedError } from '../../base/errors.ts'
import { concatenate } from '../../base/memory/concatenate.ts'
import { median } from '../../base/quantile.ts'
import { upTo } from '../../base/up-to.ts'
import type { Site, Task } from '../roles/role.ts'
import { defineMessages } from '../roles/typed-messages.ts'
import type { JobTasks, MapReduceJob } from './job.ts'
import { type Failure, failureOf } from './worker.ts'

const messages = defineMessages({ piece: { isLast: 'boolean', bytes: 'uint8[]' }, end: {}, more: {}, answer: { bytes: 'uint8[]' } }, 131)
const replies = ['more', 'answer', 'lost'] as const

/** A task is late after this multiple of the median time of the finished tasks. Before the first has finished, it is late after `seconds`. */
const late = { factor: 1.5, seconds: 0.5 }
/** The bytes of one piece for each worker, together. It is half of the default outbox. */
const piecesBytes = 2 ** 19

/** The map tasks or the reduce tasks of a job. */
interface Phase {
  readonly name: string
  /** Each worker gets it with its first task of the job. */
  readonly start: { readonly job: number; readonly partitions: number; readonly broadcast: Uint8Array }
  /** For each task: its split, or the pairs that it reduces. */
  readonly inputs: readonly (number | readonly Uint8Array[])[]
  onStart(): void
  onFailure(failure: Failure): void
}

interface Attempt {
  readonly phase: Phase
  readonly task: number
  readonly since: number
  unsent: Uint8Array
}

/** A second scheduler would mistake the late answers to the first one for its own. */
const scheduled = new WeakSet<Site>()

/** The master's side. */
export class BackupScheduler {
  readonly #site: Site
  /** By worker. A straggler may still be busy with an earlier phase. */
  readonly #busy = new Map<number, Attempt>()
  readonly #lastStart = new Map<number, Phase['start']>()
  #workers: number[]
  #backupTasks = 0

  constructor(site: Site) {
    if (site.worldSize < 3) throw new ConfigError('backups: too few workers — expected at least 2 that run tasks, got 1 (raise workers)')
    if (scheduled.has(site)) throw new ConfigError('backups: mapReduce was called twice — expected one call that runs all jobs')
    scheduled.add(site)
    this.#site = site
    this.#workers = upTo(site.worldSize).slice(1)
  }

  /** Returns the result of each task. */
  *run<R>(phase: Phase): Task<R[]> {
    const { now } = this.#site
    const { receive, receiveWithin } = messages.on(this.#site)
    const [results, seconds, open]: [R[], number[], Set<number>] = [[], [], new Set(phase.inputs.keys())]
    while (open.size > 0) {
      const { task, dueAt } = this.#next(phase, open, seconds)
      const worker = [this.#workers[task % this.#workers.length]!, ...this.#workers].find((each) => !this.#busy.has(each))
      const waitSeconds = dueAt - now()
      const message = worker === undefined ? yield* receive(replies) : waitSeconds > 0 && (yield* receiveWithin(waitSeconds, replies))
      if (!message) yield* this.#assign(worker!, phase, task)
      else if (message.kind === 'more') yield* this.#sendPiece(message.from)
      else if (message.kind === 'lost') this.#lose(phase, message.from)
      else {
        const attempt = this.#busy.get(message.from)
        this.#busy.delete(message.from)
        if (attempt?.phase !== phase || !open.has(attempt.task)) continue
        const { result, failure } = deserialize(message.bytes) as { result: R; failure?: Failure }
        if (failure) phase.onFailure(failure)
        else {
          results[attempt.task] = result
          seconds.push(now() - attempt.since)
          open.delete(attempt.task)
        }
      }
    }
    return results
  }

  /** Ends {@link runBackedUpTasks} on the other workers. */
  *close(): Task {
    for (const to of this.#workers) yield* messages.on(this.#site).send(to, 'end')
    this.#site.addToSummary({ backupTasks: this.#backupTasks })
    this.#site.leaveStragglers()
  }

  /** A task that is not running, or else the one that is late first. Each further backup of a task waits four times as long. */
  #next(phase: Phase, open: ReadonlySet<number>, seconds: readonly number[]): { task: number; dueAt: number } {
    const running = [...this.#busy.values()].filter((attempt) => attempt.phase === phase && open.has(attempt.task))
    for (const task of open) if (!running.some((attempt) => attempt.task === task)) return { task, dueAt: 0 }
    const patience = seconds.length > 0 ? late.factor * median(seconds) : late.seconds
    const due = Array.from(open, (task) => {
      const copies = running.filter((attempt) => attempt.task === task)
      return { task, dueAt: copies.at(-1)!.since + patience * 4 ** (copies.length - 1) }
    })
    return due.reduce((a, b) => (b.dueAt < a.dueAt ? b : a))
  }

  *#assign(worker: number, phase: Phase, task: number): Task {
    if ([...this.#busy.values()].some((other) => other.phase === phase && other.task === task)) this.#backupTasks++
    const start = this.#lastStart.get(worker) === phase.start ? undefined : phase.start
    this.#lastStart.set(worker, phase.start)
    this.#busy.set(worker, { phase, task, since: this.#site.now(), unsent: serialize({ start, task, input: phase.inputs[task] }) })
    phase.onStart()
    yield* this.#sendPiece(worker)
  }

  *#sendPiece(worker: number): Task {
    const attempt = this.#busy.get(worker)
    if (attempt === undefined) return
    const bytes = attempt.unsent.subarray(0, Math.ceil(piecesBytes / this.#site.worldSize))
    attempt.unsent = attempt.unsent.subarray(bytes.length)
    yield* messages.on(this.#site).send(worker, 'piece', { isLast: attempt.unsent.length === 0, bytes })
  }

  #lose({ name }: Phase, worker: number): void {
    this.#busy.delete(worker)
    this.#workers = this.#workers.filter((each) => each !== worker)
    if (this.#workers.length === 0) throw new RankFailedError(`${name}: no worker is left — all were lost`, { lost: 'all' })
  }
}

/** The side of the other workers. */
export function* runBackedUpTasks(site: Site, jobs: readonly MapReduceJob[]): Task<undefined> {
  const { send, receive } = messages.on(site)
  const pieces: Uint8Array[] = []
  let tasks!: JobTasks
  let partitions = 0
  for (;;) {
    const message = yield* receive(['piece', 'end'], 0)
    if (message.kind === 'end') return undefined
    pieces.push(message.bytes)
    yield* message.isLast ? send(0, 'answer', { bytes: answerTo(concatenate(Uint8Array, pieces.splice(0))) }) : send(0, 'more')
  }

  function answerTo(bytes: Uint8Array): Uint8Array {
    const { start, task, input } = deserialize(bytes) as { start?: Phase['start']; task: number; input: Phase['inputs'][number] }
    if (start) [tasks, partitions] = [jobs[start.job]!.tasksOf(start.broadcast), start.partitions]
    try {
      return serialize({ result: typeof input === 'number' ? tasks.map(input, partitions) : tasks.reduce(input) })
    } catch (thrown) {
      return serialize({ failure: failureOf(task, thrown) })
    }
  }
}
