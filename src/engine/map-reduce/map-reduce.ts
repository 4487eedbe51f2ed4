/**
 * MapReduce (Dean and Ghemawat 2004). Rank 0 is the master, and the other ranks run its tasks. With `hasCompanion`, these are as many as
 * the workers. A single worker does both.
 *
 * `examples/my-map-reduce.ts` is a complete system with one job, and `backups.ts` has the variant with backup tasks.
 *
 * The outputs depend on the number of splits, but not on the workers, the partitions or any failure. A mapper stores its pairs, and sends
 * them directly to the reducers. If it is lost before the job ends, its finished map tasks therefore run again. Finished reduce tasks do
 * not. Do not use collectives such as `site.sum` or `site.step` inside `mapReduce`.
 *
 * With w workers that run tasks, S splits and R partitions, a job without failures sends this number of bytes:
 *
 *     w·(28 + 4S + 4R + broadcast) + 20S + 12R + 8SR + pairs + outputs
 *
 * The last three names are the sizes of the records (see `records.ts`); each output includes its key. The pairs include those that a worker
 * sends to itself, unless they exceed 64 KiB for one split. The end of `mapReduce` adds 8 bytes for each worker besides the master.
 * A single worker sends nothing. If the workers relay the broadcast (`relay.ts`), that adds 24w − 4 bytes.
 */
import { ConfigError, RankFailedError } from '../../base/errors.ts'
import { shown } from '../../base/option-checks.ts'
import { upTo } from '../../base/up-to.ts'
import type { MapReduceJob } from './job.ts'
import { BackupScheduler, runBackedUpTasks } from './backups.ts'
import { isWorthRelaying, sendRelayed, treeOf } from './relay.ts'
import { type Failure, failureOf, finalErrors, messages, nobody, taskRunner } from './worker.ts'
import type { Site, Task } from '../roles/role.ts'

/** The options of one run of a job. */
export interface MapReduceOptions<Broadcast> {
  /** The number of map tasks. `map` gets the numbers 0 to `splits` − 1, and idle workers take them in this order. */
  readonly splits: number
  /** The value for `map` and `reduce`, if the job declares one. */
  readonly broadcast?: Broadcast
  /** The number of reduce tasks. An integer key k belongs to partition |k| mod `partitions` (default: one per worker). */
  readonly partitions?: number
  /** A split runs on the same worker in all pinned jobs, until that worker is lost. So `map` can keep data between jobs (default: false). */
  readonly pinned?: boolean
  /** How often a task runs again after it throws. A `ConfigError` or `DataError` ends the run at once (default: 2). */
  readonly retries?: number
}

/**
 * Runs `lead` on rank 0, and the tasks of its jobs on the other workers. All workers call it with the same list of jobs.
 * @param options - With `masterWorks`, rank 0 runs tasks too. It assigns none meanwhile, so use one split per worker (default: false).
 * With `backups`, idle workers repeat late tasks. The master then runs none, and the role must not communicate afterwards (default: false).
 * @returns the result of `lead` on rank 0, and undefined elsewhere
 */
export function* mapReduce<R>(
  site: Site,
  jobs: readonly MapReduceJob[],
  lead: (master: MapReduceMaster) => Task<R>,
  options: { readonly masterWorks?: boolean; readonly backups?: boolean } = {},
): Task<R | undefined> {
  if (options.backups) {
    if (site.rank !== 0) return yield* runBackedUpTasks(site, jobs)
    const scheduler = new BackupScheduler(site)
    const result = yield* lead(new MapReduceMaster(site, jobs, false, scheduler))
    yield* scheduler.close()
    return result
  }
  if (site.rank !== 0) {
    const runNext = taskRunner(site, jobs)
    for (let continues = true; continues;) continues = yield* runNext()
    return undefined
  }
  const result = yield* lead(new MapReduceMaster(site, jobs, options.masterWorks))
  for (let to = 1; to < site.worldSize; to++) yield* messages.on(site).send(to, 'end')
  return result
}

/** The state of the job that is running. */
interface Running {
  readonly name: string
  readonly retries: number
  /** The rank that stores the pairs of each split. */
  readonly holders: Int32Array
  /** The encoded outputs of each finished partition. */
  readonly outputs: (Uint8Array | undefined)[]
  /** The number of failures of each task, by its name. */
  readonly failures: Map<string, number>
}

/** Assigns the tasks of jobs to the workers. */
export class MapReduceMaster {
  readonly #site: Site
  readonly #jobs: readonly MapReduceJob[]
  /** The ranks that run tasks and are not lost. */
  #workers: number[]
  /** Executes the next message that the master has sent to itself. It is the last of `#workers`, so the others already have their tasks. */
  readonly #runOwn: (() => Task<boolean>) | undefined
  readonly #backups: BackupScheduler | undefined
  readonly #lostInShuffle: number[] = []
  /** The rank of each split in pinned jobs. */
  readonly #homes: number[] = []
  /** The number of tasks that were started, including those that ran again. */
  readonly started = { map: 0, reduce: 0 }

  constructor(site: Site, jobs: readonly MapReduceJob[], works = false, backups?: BackupScheduler) {
    this.#backups = backups
    this.#site = site
    this.#jobs = jobs
    this.#workers = upTo(site.worldSize).slice(1)
    if (!works || site.worldSize === 1) return
    this.#workers.push(0)
    this.#runOwn = taskRunner(site, jobs, (rank) => this.#lostInShuffle.push(rank))
  }

  /**
   * Runs a job to its end.
   * @returns the output of each key, by ascending key
   * @throws {RankFailedError} if a task has no retries left, or all workers are lost
   */
  *run<Key, Output, Broadcast>(
    job: MapReduceJob<Key, Output, Broadcast>,
    options: MapReduceOptions<NoInfer<Broadcast>>,
  ): Task<Map<Key, Output>> {
    const { name } = job
    const { splits, partitions = Math.max(1, this.#workers.length), pinned = false, retries = 2 } = options
    const number = this.#jobs.indexOf(job)
    if (number < 0) throw new ConfigError(`mapReduce: unknown job '${name}' (add it to the list of jobs)`)
    for (const [option, count] of Object.entries({ splits, partitions }))
      if (!(Number.isInteger(count) && count >= 1))
        throw new ConfigError(`${name}: invalid ${option} — expected an integer of at least 1, got ${shown(count)}`)
    const broadcast = job.encodeBroadcast(options.broadcast as Broadcast).slice()
    const outputs = Array.from<Uint8Array | undefined>({ length: partitions })
    const running: Running = { name, retries, holders: new Int32Array(splits).fill(nobody), outputs, failures: new Map() }

    if (this.#backups) {
      const start = { job: number, partitions, broadcast }
      const phase = (kind: 'map' | 'reduce') => ({
        name,
        start,
        onStart: () => this.started[kind]++,
        onFailure: (failure: Failure) => countFailure(running, kind, failure),
      })
      const stored = yield* this.#backups.run<Uint8Array[]>({ ...phase('map'), inputs: upTo(splits) })
      const inputs = upTo(partitions).map((partition) => stored.map((parts) => parts[partition]!))
      return job.decodeOutputs(yield* this.#backups.run<Uint8Array>({ ...phase('reduce'), inputs }))
    }
    if (this.#site.worldSize === 1) {
      const tasks = job.tasksOf(broadcast)
      const stored = upTo(splits).map((split) => this.#alone(running, 'map', split, () => tasks.map(split, partitions)))
      for (const partition of outputs.keys())
        outputs[partition] = this.#alone(running, 'reduce', partition, () => tasks.reduce(stored.map((parts) => parts[partition]!.slice())))
    }
    yield* this.#start(running, { job: number, partitions }, broadcast)
    while (outputs.includes(undefined)) {
      yield* this.#map(running, pinned)
      yield* this.#reduce(running)
    }
    return job.decodeOutputs(outputs as Uint8Array[])
  }

  /** Gives every worker the job and its broadcast. */
  *#start(running: Running, header: Readonly<{ job: number; partitions: number }>, broadcast: Uint8Array): Task {
    const { send } = messages.on(this.#site)
    const others = this.#workers.filter((rank) => rank !== 0)
    const tree = treeOf(isWorthRelaying(others.length, broadcast.length) ? others : [])
    for (const to of this.#workers) {
      const branch = tree.get(to)
      yield* branch ? send(to, 'relay', { ...header, ...branch }) : send(to, 'start', { ...header, broadcast })
    }
    if (tree.size > 0) yield* sendRelayed(this.#site, tree, broadcast, (rank) => this.#lose(running, rank))
    if (this.#runOwn) yield* this.#runOwn()
  }

  /** Runs map tasks until a worker stores the pairs of every split. */
  *#map(running: Running, pinned: boolean): Task {
    const { send, receive } = messages.on(this.#site)
    const { holders } = running
    /** The split of each busy worker. */
    const busy = new Map<number, number>()
    while (holders.includes(nobody)) {
      for (const worker of this.#workers) {
        if (busy.has(worker)) continue
        const taken = new Set(busy.values())
        const split = holders.findIndex((holder, each) => holder === nobody && !taken.has(each) && (!pinned || this.#home(each) === worker))
        if (split < 0) continue
        busy.set(worker, split)
        this.started.map++
        yield* send(worker, 'map', { split })
        if (worker === 0) yield* this.#runOwn!()
      }
      const message = yield* receive(['mapped', 'failed', 'lost'])
      if (message.kind === 'mapped') holders[busy.get(message.from) as number] = message.from
      else if (message.kind === 'failed') countFailure(running, 'map', message)
      else this.#lose(running, message.from)
      busy.delete(message.from)
    }
  }

  /** Tries each unfinished reduce task once. */
  *#reduce(running: Running): Task {
    const { send, receive } = messages.on(this.#site)
    const { holders, outputs } = running
    const workers = this.#workers
    /** The reducer of each task whose answer is outstanding. */
    let awaited: number[] = []
    const reducers = Int32Array.from(outputs, (output) => {
      if (output !== undefined) return nobody
      awaited.push(workers[awaited.length % workers.length] as number)
      return awaited.at(-1) as number
    })
    this.started.reduce += awaited.length
    for (const to of workers) yield* send(to, 'reduce', { holders, reducers })
    if (this.#runOwn) yield* this.#runOwn()
    while (awaited.length > 0) {
      const from = this.#lostInShuffle.pop()
      const message = from === undefined ? yield* receive(['reduced', 'missed', 'failed', 'lost']) : ({ kind: 'lost', from } as const)
      if (message.kind === 'lost') {
        this.#lose(running, message.from)
        awaited = awaited.filter((rank) => rank !== message.from)
        continue
      }
      awaited.splice(awaited.indexOf(message.from), 1)
      if (message.kind === 'reduced') outputs[message.partition] = message.outputs
      else if (message.kind === 'failed') countFailure(running, 'reduce', message)
    }
  }

  /** Forgets a lost worker and the pairs that it stored. */
  #lose({ name, holders }: Running, rank: number): void {
    this.#workers = this.#workers.filter((each) => each !== rank)
    if (this.#workers.length === 0) throw new RankFailedError(`${name}: no worker is left — all were lost`, { lost: 'all' })
    for (const [split, holder] of holders.entries()) if (holder === rank) holders[split] = nobody
  }

  #home(split: number): number {
    const workers = this.#workers
    if (!workers.includes(this.#homes[split] ?? nobody)) this.#homes[split] = workers[split % workers.length] as number
    return this.#homes[split] as number
  }

  /** Runs a task on the master, which is the only worker. */
  #alone<R>(running: Running, phase: 'map' | 'reduce', task: number, compute: () => R): R {
    for (;;) {
      this.started[phase]++
      try {
        return compute()
      } catch (thrown) {
        countFailure(running, phase, failureOf(task, thrown))
      }
    }
  }
}

/** @throws if the task must not run again */
function countFailure({ name, retries, failures }: Running, phase: string, { task, error, cause }: Failure): void {
  if (error !== '') throw new finalErrors[error as keyof typeof finalErrors](cause)
  const what = `${phase} task ${task}`
  const count = (failures.get(what) ?? 0) + 1
  failures.set(what, count)
  if (count > retries) throw new RankFailedError(`${name}: ${what} failed ${count === 1 ? 'once' : `${count} times`} — ${cause}`)
}
