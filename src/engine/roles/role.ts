/**
 * The contract of systems whose workers have roles. A role is a generator that yields whenever it waits, so the same code runs on every
 * fabric. A statistic system only defines a sum, but a role decides which worker sends what to whom.
 *
 * A role receives a {@link Site}, with its identity ({@link Place}), its rows, {@link Messages}, collectives ({@link Sums}), and the
 * {@link Progress} of the run.
 *
 *   *site(site) {
 *     const model = site.resumed ?? start()
 *     for (let step = site.firstStep; step < site.maxSteps; step++) {
 *       learn(model, site.data, site.range)                        // this worker's rows
 *       yield* site.sum(model.gradient)                            // over all workers
 *       if (!(yield* site.step(model.loss, () => model))) break    // reports, saves if a checkpoint is due, and stops on request
 *     }
 *     return { state: model }
 *   }
 */
import type { WorkerDevice } from '../device/worker-device.ts'
import type { FeatureDType } from '../../data/dataset.ts'
import type { AllReduceAlgorithm, Letter, Tags } from '../../fabric/communicator.ts'
import type { RankTask, Transfer } from '../../fabric/launch.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F64, NumericArray, U8 } from '../../base/memory/dtype.ts'
import type { Acting, PrivacySpent, RoleFacts } from '../records/record.ts'
import type { Rng } from '../../base/rng.ts'
import type { PlacedRows } from '../rows/batch-source.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import type { PartitionSpec } from '../job/job.ts'
import type { RoleRows, RowBlock, RowOwners, TakesPasses } from '../rows/row-plan.ts'
import type { ReadSplit } from '../rows/split-reader.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import type { BasicInstruction } from '../program/instructions/table.ts'

type Options = Readonly<Record<string, unknown>>

/** An operation that may wait. Call it with `yield*`: `const message = yield* site.receive()`. */
export type Task<R = void> = RankTask<R>

/** Named arrays that a role saves, resumes from and returns. `defineRecord` converts tables of records to and from a state. */
export type State = Readonly<Record<string, NamedTensor>>

/** The sizes of a run, which are known before the rows are loaded. */
export interface RoleShape<O extends Options = Options, Input = object> {
  /** The number of rows and columns of the whole dataset. */
  readonly rows: number
  readonly width: number
  /** The number of classes; 0 for regression, or if there is no target. */
  readonly classes: number
  readonly worldSize: number
  /** The maximum number of steps. It equals {@link Progress.firstStep} if a resumed run has nothing left to do. */
  readonly maxSteps: number
  readonly options: O
  /** The data that the caller passed, such as initial centres or a network. The system declares its type with `defineInput`. */
  readonly input: Input
  /** The largest number of rows that one worker owns. Use it to size arrays with one element per row. */
  readonly ownRows: number
  /** For training in passes: the maximum number of rows in memory. */
  readonly windowRows?: number | undefined
  /** Whether `layOut` may add arrays that only save time. It is false if they do not fit, so it may differ between processes. */
  readonly hasSpareMemory?: boolean
  /** Whether the rows are stored in `data.sparse`. */
  readonly isSparse: boolean
  /** The element type of the stored features. */
  readonly featureDtype?: FeatureDType | undefined
  /** Present if the workers are the sites of a group. They can then only sum, and no sum may show the rows of one worker. */
  readonly owners?: RowOwners | undefined
}

/** The identity, random numbers and clock of a worker. */
export interface Place {
  readonly rank: number
  readonly role: string
  /** The number of workers that had this rank before, in a system with {@link RoleCode.replaces}. */
  readonly life: number
  /** The ranks that have this role, in ascending order. */
  ranksOf(role: string): readonly number[]
  readonly seed: number
  /** Whether the user asked for identical results in repeated runs. Otherwise, secret random numbers must not come from `seed`. */
  readonly reproducible: boolean
  /**
   * Creates a random number generator that differs for each worker, also a replacement, and each `purpose`, which is any integer.
   * @param step - Gives each step its own numbers, so that a resumed run draws the same ones
   */
  rng(purpose: number, step?: number): Rng
  /** Like {@link rng}, but every worker draws the same numbers. */
  sharedRng(purpose: number, step?: number): Rng
  /** The time on this worker's clock, in seconds. On `virtual`, it is simulated and does not include measured computing time. */
  now(): number
  /**
   * States how long a computation takes on `virtual`; it does nothing on other fabrics. Most roles need not call it, because their
   * computing is measured. Once any worker calls it, only stated costs count, and they also decide the order of messages.
   */
  advance(seconds: number): void
  /** The time to learn from one row on `virtual`. For a network, this is one forward and one backward pass. */
  readonly secondsPerRow: number
}

/**
 * Messages of any length between two workers. Messages from one sender to one receiver keep their order. A worker receives messages
 * whenever it waits for anything, so two workers can send to each other before either reads. See also `defineMessages`.
 */
export interface Messages {
  /** Sends a copy of `bytes`, and waits only if the outbox is full. @param tag - The kind of message, an integer from 0 */
  send(to: number, tag: number, bytes: Uint8Array): Task
  /** Waits for the next message with one of these tags from this sender (default: any). It does not time out while any worker is active. */
  receive(tags?: Tags, from?: number): Task<Letter>
  /** Like `receive`, but returns undefined if no such message has arrived. */
  poll(tags?: Tags, from?: number): Task<Letter | undefined>
  /** Like `receive`, but returns undefined if no such message arrives in time. */
  receiveWithin(seconds: number, tags: readonly number[]): Task<Letter | undefined>
  /** The ranks of lost workers, in a system with {@link RoleCode.mayLose}. */
  readonly lost: ReadonlySet<number>
}

/** Collectives. All workers must make the same calls in the same order. Between sites, only those that sum are allowed. */
export interface Sums {
  /** Sums over all workers, in place. */
  sum(values: NumericArray): Task
  /** Sums one number over all workers. */
  sumOf(value: number): Task<number>
  /** Sums in place on the worker `root` (default: 0). It may overwrite the values of the others. */
  sumTo(values: NumericArray, root?: number): Task
  /**
   * Reduce-scatter: `values` has one block per worker, and each worker receives the sum of its block in `into`. It overwrites `values`.
   * @param lengths - The elements in each block, the same on all workers; 0 is allowed (default: as `blockRange` divides them)
   */
  sumBlocks(values: NumericArray, into: NumericArray, lengths?: readonly number[]): Task
  /** All-gather in place: each worker has filled its own block of `values`, and receives the others. `lengths` is as in `sumBlocks`. */
  gatherBlocks(values: NumericArray, lengths?: readonly number[]): Task
  /** Like `gatherBlocks` without `lengths`, but only the worker `root` (default: 0) receives the blocks. */
  gatherTo(values: NumericArray, root?: number): Task
  /** Copies the values of the worker `root` (default: 0) to all others. */
  broadcast(values: NumericArray, root?: number): Task
  /** Replaces each value with its minimum over all workers. No value may be NaN. */
  min(values: NumericArray): Task
  /** Sends to the worker `distance` ranks ahead on a ring, and receives from the one as far behind. Both ends of a message pass its exact length. */
  shift(distance: number, sent: Uint8Array, received: Uint8Array): Task
  /** For two workers: exchanges `length` bytes, which both must agree on. The arrays may be shorter. */
  swap(sent: Uint8Array, received: Uint8Array, length: number): Task
  /** Returns the bytes of all workers, by rank. Their lengths may differ. */
  gather(bytes: Uint8Array): Task<readonly U8[]>
}

/** The loss and the metric of a model on validation or test rows. */
export interface Judged {
  readonly split: 'test' | 'validation'
  readonly loss?: number
  readonly metric: number
  /** For an agent: the number of episodes. */
  readonly episodes?: number
  /** The time that the evaluation took on the train clock. */
  readonly seconds?: number
  /** For an agent: the parameters by name, if this is its best evaluation so far. */
  readonly parameters?: Readonly<Record<string, Float32Array>>
}

/** Reports, checkpoints and the end of a run. */
export interface Progress {
  /** The saved state of a resumed run; undefined in a new run. */
  readonly resumed: State | undefined
  /** The number of steps before the run was resumed; 0 in a new run. */
  readonly firstStep: number
  /**
   * Ends a step of all workers: reports the score of rank 0, and returns whether the run continues. All workers get the same result.
   * @param state - What this worker needs to resume. It is saved if a checkpoint is due, if the run stops, and when the role ends.
   * A function is called only then, or after each step with {@link RoleCode.replicated}. Each worker gets its own state back. If a role ends
   * before `maxSteps`, a resumed run gives it no more steps.
   * @param judged - Rank 0's loss and metric on validation or test rows, if there are any; `until.metric` uses them
   */
  step(score: number, state?: State | (() => State), judged?: Judged | 'later'): Task<boolean>
  /** Ends a step without any message, so the run cannot stop or save here. All workers call it, and end their last step with `step`. */
  passStep(score: number): void
  /** Makes the next `step` or `save` return false if `isDone`, so that a restart never continues a converged run. All workers pass the same value. */
  endIf(isDone: boolean): void
  /** Reports a score for the last step, if `step` was called with `'later'` or the model has changed since. Only rank 0's score counts. */
  evaluate(score: number): void
  /** Waits for all workers and restarts the train clock. Call it after a warm-up, but before the first message that learning needs. */
  startClock(): Task
  /** An array of {@link RoleCode.statisticLength} elements for `sumStatistic`. */
  readonly statistic: F64
  /**
   * Sums `statistic` over all workers, in place and without a copy. The same all-reduce decides whether to stop or to save, so the next `step` needs
   * no all-reduce of its own.
   * @param length - Sums only this many leading elements (default: all)
   * @returns false if the user asked for a stop
   */
  sumStatistic(algorithm: AllReduceAlgorithm, length?: number): Task<boolean>
  /** Executes an instruction that communicates, such as `broadcast` or `send`, on `statistic`. */
  exchangeStatistic(instruction: BasicInstruction): Task
  /**
   * For asynchronous systems: reports a step without waiting for other workers. `step` counts all steps of the run so far.
   * @param judged - The loss and metric on validation or test rows, if there are any; `later` if this step is not evaluated
   * @param acting - The policy lag and the training return of an agent
   */
  report(step: number, score: number, judged?: Judged | 'later', acting?: Acting): void
  /**
   * For asynchronous systems: like `step`, but rank 0 saves alone. On resuming, every worker gets this state.
   * @param collect - Fetches more state from other workers. It runs only for the periodic checkpoints of a run that may restart.
   */
  save(state: State | (() => State), collect?: () => Task<State>): Task<boolean>
  /** Makes the next `step` or `save` write a checkpoint, if the run has a folder. Only the call of rank 0 counts. */
  saveAtNextStep(): void
  /** For streams and batches: states the number of rows so far. The next reports give it as their samples. */
  countSamples(rows: number): void
  /** Whether the user has asked for a stop. If so, the role should end. `step` and `save` also check this. */
  stopRequested(): boolean
  /** Rank 0's journal of events between two checkpoints. */
  readonly journal: Journal
}

/** Notes since the last checkpoint, for rank 0 only. A role that replays them on the saved state continues exactly where it stopped. */
export interface Journal {
  /** Returns the next note of a resumed run, or undefined after the last one. */
  next(): Uint8Array | undefined
  /**
   * Writes a note to disk, if the run saves checkpoints.
   * @param waits - Return only when no lost worker can lose the note. The run ends rather than restart without it.
   */
  append(note: Uint8Array, waits?: boolean): void
}

/** Everything that a role can use. You can destructure its methods: `const { sum, step } = site`. */
export interface Site<Memory = unknown, O extends Options = Options, Input = object>
  extends RoleShape<O, Input>,
    Place,
    Messages,
    Sums,
    Progress {
  /** Present if `train` runs the network on a GPU. @internal */
  readonly device?: WorkerDevice | undefined
  readonly data: PlacedRows
  /** The validation or test rows, if `train` was given any. */
  readonly judged: (PlacedRows & Pick<Judged, 'split'>) | undefined
  /** The positions of this worker's rows in `data`, `[start, end)`. Add `data.firstRow` to get the row numbers that `blocks` uses. */
  readonly range: { readonly start: number; readonly end: number }
  /** The columns in `data`, `[start, end)`: all of them, or this worker's block with `rows: 'columns'`. `data.width` is their number. */
  readonly columns: { readonly start: number; readonly end: number }
  /**
   * With `rows: 'stream'`, reads `count` rows from row `start` on. The next call overwrites the arrays. A generated dataset never ends, and
   * is not stored. Any other dataset ends with its last row, so the result may have fewer rows.
   */
  readRows(
    start: number,
    count: number,
  ): Task<Pick<PlacedRows, 'rows' | 'width' | 'features' | 'targets' | 'targetWidth' | 'scale' | 'shift'>>
  /** With `rows: 'splits'`, reads a range or an ascending list of rows, or only their `targets` and weights. The result counts them from 0. */
  readonly readSplit: ReadSplit
  /** For rank 0: lets the run end without the workers that are still busy a second after its role. They count as lost. */
  leaveStragglers(): void
  /** For rank 0: adds fields to the summary of the run. */
  addToSummary(facts: RoleFacts): void
  /** The number of categories of each text column, and 0 for other columns. It is empty if the dataset has no text. */
  readonly categories: readonly number[]
  /** Sends plain data to the driver of `stream`, and waits for its answer. The wait has no timeout, and does not count as training. */
  askDriver(question: unknown): Task<unknown>
  /** Adds bytes that did not use the fabric, such as those of a broker, to the traffic in the record. */
  countTraffic(transfer: Transfer, phase: string): Task
  /** The row range of every worker, with its total weight. */
  readonly blocks: readonly RowBlock[]
  /** The result of {@link RoleCode.layOut}, and the kernels that can access it and the rows. */
  readonly memory: Memory
  readonly kernels: Kernels
  /**
   * Present if the workers are threads that may read each other's `memory`. The arrays of the next rank lie `stride` bytes further.
   * `meet` blocks until all workers have called it, and counts what each of the others reads from this worker as traffic.
   */
  readonly inPlace?: { readonly stride: number; meet(bytes: number, messages: number): void } | undefined
  /** The result of {@link RoleCode.layOutShared}, which all workers of this process share, and the kernels that can access it. */
  readonly shared: { readonly memory: unknown; readonly kernels: Kernels }
}

/** The result of a role. The state of rank 0 becomes the state of the run. */
export interface Outcome {
  readonly state?: State
  /** Arrays with one value for each row of this worker. */
  readonly ofRows?: Readonly<Record<string, Int32Array>>
  /** The privacy that the run has spent. Rank 0's value goes into the record. */
  readonly privacy?: PrivacySpent
}

/** Worker code of one role. */
export type Role<Memory = unknown, O extends Options = Options, Input = object> = (
  site: Site<Memory, O, Input>,
) => Task<Outcome | undefined> | Task

/** Worker code of a system of roles. */
export interface RoleCode<Memory = unknown, O extends Options = Options, Input = object> {
  /** The metric of the scores that `step` and `report` receive. */
  readonly metric: { readonly name: string; readonly better: 'higher' | 'lower' }
  readonly roles: Readonly<Record<string, Role<Memory, O, Input>>>
  /** Returns the role of a worker (default: the first role). */
  roleOf?(rank: number, shape: RoleShape<O, Input>): string
  /**
   * Return true if rank 0 only assigns work. With several workers, it then gets a second thread, which needs no slot. Roles see that
   * companion as one more rank, the last, and the record counts it as rank 0. It needs the `rows` `all`, `splits` or `none`.
   */
  hasCompanion?(options: O): boolean
  /** Allocates arrays in the data segment, next to the rows, so that kernels can access them. */
  layOut?(shape: RoleShape<O, Input>, allocate: Allocate): Memory
  /** Allocates arrays that all workers of a process share. */
  layOutShared?(shape: RoleShape<O, Input>, allocate: Allocate): unknown
  /** Length of {@link Progress.statistic} (default: 0). */
  statisticLength?(shape: RoleShape<O, Input>): number
  /** A role that ended before `maxSteps` gets more steps if its run is resumed (default: false). */
  readonly resumesAfterEnd?: boolean
  /** How often a step visits each row, on average (default: 1). @param rows - The number of rows of all workers */
  epochsPerStep?(options: O, rows: number, input: Input): number
  /** All workers pass the same state to `step`. Any survivor can then save it, and any number of workers can resume from it (default: false). */
  readonly replicated?: boolean
  /**
   * Lets another number of workers resume although the states differ. With `rank 0`, only that state is saved, and all workers get it. With
   * `any rank`, each worker gets its own state, and an added worker gets that of another.
   */
  readonly stateFrom?: 'rank 0' | 'any rank'
  /** The run continues if a worker is lost, except on `mpi`. The others receive a message with `lostTag`, and must not use collectives. */
  readonly mayLose?: boolean
  /**
   * The roles whose workers are replaced if they fail, except rank 0. The new worker starts its role without a saved state, and the others
   * receive a message with `replacedTag`. No role may use collectives.
   */
  readonly replaces?: readonly string[]
  /**
   * The rows that a worker gets: its `own` block (default), `all`, `none`, all on rank 0 only (`single`), its block of the `columns` of all
   * rows, a `stream` for {@link Site.readRows}, or `splits` for {@link Site.readSplit}. A process stores only the rows that its workers need.
   */
  readonly rows?: RoleRows
  /** Replaces `rows` in `fit`, if the rows that a worker gets depend on the options or on the size of the table. */
  rowsOf?(options: O, size?: Pick<RoleShape, 'rows' | 'width'>): RoleRows
  /** The partition if the user names none (default: one block of consecutive rows per worker). */
  readonly partition?: PartitionSpec
  /** The system uses `data.weight`. Without this, `sampleWeight` is rejected. */
  readonly takesWeights?: boolean
  /** The system uses `data.sparse` for sparse datasets. Without this, the rows are made dense. */
  readonly takesSparse?: boolean
  /** Set it if the learner reads its rows with `partsOf` or `placeOf`, so that they can stay on the disk (default: they must fit into memory). */
  readonly takesPasses?: TakesPasses
  /** The system accepts missing values (NaN). Without this, such rows are rejected. */
  readonly takesMissing?: boolean
  /** The system learns from rows without a label, whose class is −1. Without this, `fit` rejects such rows. */
  readonly takesUnlabelled?: boolean
  /** The columns are ids, such as user numbers. Without this, tutti warns if categories are used as numbers. */
  readonly takesCodes?: boolean
  /** The size of a worker's outbox, in bytes. With 0 there are no messages, which makes `sumStatistic` faster on `mpi` (default: 1 MiB). */
  readonly outboxBytes?: number
  /** Whether a run of this shape needs its outbox (default: true). */
  sendsMessages?(shape: RoleShape<O, Input>): boolean
}

/** Waits for a promise in a role, such as the next item of an async iterator. On `virtual`, the other workers wait, too. */
export function* waitFor<T>(promise: Promise<T>): Task<T> {
  return (yield Promise.resolve(promise)) as T
}
