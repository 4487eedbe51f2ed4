/**
 * The contract of systems whose ranks play roles. A role is a generator that runs on its ranks and yields what it waits for, so one text serves
 * `virtual`, `threads` and `mpi`. Where a statistic system says *what* is summed, a role says *who tells whom what*: hypotheses between sites, support
 * vectors along a graph, tokens, tasks for a pool.
 *
 * A role is given a {@link Site}: who it is ({@link Place}), its rows, letters to one rank ({@link Messages}), sums over all ({@link Sums}), and how
 * far the run has come ({@link Progress}).
 *
 *   *site(site) {
 *     const model = site.resumed ?? start()
 *     for (let step = site.firstStep; step < site.maxSteps; step++) {
 *       learn(model, site.data, site.range)                        // this rank's rows
 *       yield* site.sum(model.gradient)                            // over all ranks
 *       if (!(yield* site.step(model.loss, () => model))) break    // reports, saves when that is due, and stops when somebody asks for it
 *     }
 *     return { state: model }
 *   }
 *
 * @packageDocumentation
 */
import type { FeatureDType } from '../../data/dataset.ts'
import type { AllReduceAlgorithm, Letter, Tags } from '../../fabric/communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import type { Kernels } from '../../kernels/kernels.ts'
import type { F64, NumericArray, U8 } from '../../memory/dtype.ts'
import type { Rng } from '../../rng.ts'
import type { PlacedRows } from '../rows/batch-source.ts'
import type { Allocate } from '../../memory/allocate.ts'
import type { PartitionSpec } from '../job/job.ts'
import type { RoleRows, RowBlock, TakesPasses } from '../rows/row-plan.ts'
import type { NamedTensor } from '../checkpoint/safetensors.ts'

type Options = Readonly<Record<string, unknown>>

/** What a generator that can be waited for gives back: `const letter = yield* site.receive()`. */
export type Task<R = void> = RankTask<R>

/** Named arrays: what a role saves, is given back, and hands over at its end. */
export type State = Readonly<Record<string, NamedTensor>>

/** What is known before rows are there. */
export interface RoleShape<O extends Options = Options> {
  /** Rows of all ranks, and columns of each. */
  readonly rows: number
  readonly width: number
  /** Classes of the target; 0 where it holds values, or is absent. */
  readonly classes: number
  readonly worldSize: number
  /** No more than {@link Progress.firstStep} where a run is gone on with that has nothing left to do. */
  readonly maxSteps: number
  readonly options: O
  /** Most rows that a rank has of its own: what arrays with one element for each of them need. */
  readonly ownRows: number
  /** For training in passes: the most rows that are in memory at a time. */
  readonly windowRows?: number | undefined
  /** Rows come without their zeros. */
  readonly isSparse: boolean
  /** Element kind in which the features are stored. */
  readonly featureDtype?: FeatureDType | undefined
}

/** Who a rank is. */
export interface Place {
  readonly rank: number
  readonly role: string
  /** Ranks of a role, rising. */
  ranksOf(role: string): readonly number[]
  readonly seed: number
  /**
   * Random numbers of this rank's own, one after the other, for one purpose (any whole number).
   * @param step - Begins anew with every step, so that a resumed run draws what it would have drawn
   */
  rng(purpose: number, step?: number): Rng
  /** Like {@link rng}, but every worker draws the same numbers. */
  sharedRng(purpose: number, step?: number): Rng
  /** Seconds on this rank's clock; virtual ones on `virtual`. */
  now(): number
  /**
   * On `virtual`, adds to this rank's clock what a computation takes; elsewhere nothing. If a role never calls it, its computing is measured, and each
   * {@link Progress.step} adds what the slowest rank needed to the times in the record.
   */
  advance(seconds: number): void
  /** What learning from one row takes on `virtual`: a network once forward and backward. */
  readonly secondsPerRow: number
}

/** Bytes of any length from one rank to another. They are taken in whenever a rank waits for anything: nobody has to read before others can go on. */
export interface Messages {
  /** Sends a copy of `bytes`; goes on as soon as there is room for it. @param tag - Kind of the letter, a whole number from 0 */
  send(to: number, tag: number, bytes: Uint8Array): Task
  /** The next letter: of one kind, of several or any, from one rank or anybody. It may take as long as any rank has something to do. */
  receive(tags?: Tags, from?: number): Task<Letter>
  /** The same, if one has come. */
  poll(tags?: Tags, from?: number): Task<Letter | undefined>
  /** The next letter, if one comes within so many seconds. */
  receiveWithin(seconds: number, tags: readonly number[]): Task<Letter | undefined>
  /** Ranks that are lost, in systems that go on without them ({@link RoleCode.mayLose}). */
  readonly lost: ReadonlySet<number>
}

/** The released name of {@link Messages}. */
export type Letters = Messages

/** What all ranks do together, each the same calls in the same order. */
export interface Sums {
  /** Sums over all ranks, in place. */
  sum(values: NumericArray): Task
  /** The sum of one number of each rank. */
  sumOf(value: number): Task<number>
  /** Sums over all ranks of which each gets its block, `into`; `values` has as many blocks of that length as there are ranks, and is scratch afterwards. */
  sumBlocks(values: NumericArray, into: NumericArray): Task
  /** What every rank says, by rank; lengths may differ. */
  gather(bytes: Uint8Array): Task<readonly U8[]>
}

/** What a model is worth on rows that it did not learn from. */
export interface Judged {
  readonly split: 'test' | 'validation'
  readonly loss?: number
  readonly metric: number
}

/** How far a run has come, and where it goes on from. */
export interface Progress {
  /** What was saved when the run was interrupted, or lost a rank; undefined in a new run. */
  readonly resumed: State | undefined
  /** Steps that had been taken by then; 0 in a new run. */
  readonly firstStep: number
  /**
   * Ends a step that all ranks take together: reports the score of rank 0, and tells all alike whether to go on.
   * @param state - What this rank needs to go on from here. It is saved when that is due, when the run is stopped, and when the role ends; a function is
   * called only then. Every rank gets back its own ({@link RoleCode.replicated} where all have the same). A role that ends before `maxSteps` has learned
   * all that it can: gone on with, it is given no more steps.
   * @param judged - Rank 0's loss and metric on rows that are not learned from, where there are some: `until.metric` ends the run by them
   */
  step(score: number, state?: State | (() => State), judged?: Judged | 'later'): Task<boolean>
  /** Reports a score for the last step, if `step` was called with `'later'` or the model has changed since. Only rank 0's score counts. */
  evaluate(score: number): void
  /** Waits for all workers and restarts the train clock. Call it before the first step, so that the setup does not count as training. */
  startClock(): Task
  /** An array of {@link RoleCode.statisticLength} elements for `sumStatistic`. */
  readonly statistic: F64
  /**
   * Sums `statistic` over all workers, in place and without a copy. The same all-reduce decides whether to stop or to save, so the next `step` needs
   * no all-reduce of its own. On `mpi` it blocks, so no messages may be in flight.
   * @returns false if the user asked for a stop
   */
  sumStatistic(algorithm: AllReduceAlgorithm): Task<boolean>
  /**
   * For ranks that do not keep pace: reports a step, of all those that the run has taken so far.
   * @param judged - Loss and metric on rows that are not learned from, where there are some; `later` for a step that is not judged
   */
  report(step: number, score: number, judged?: Judged | 'later'): void
  /** For ranks that do not keep pace: the same, by rank 0 for all. Every rank gets back this state. */
  save(state: State | (() => State)): Task<boolean>
  /** Somebody has asked for a stop. A role that looks here ends by itself; `step` and `save` say the same. */
  stopRequested(): boolean
  /** What rank 0 notes between two checkpoints. */
  readonly journal: Journal
}

/** Notes since the last checkpoint: whoever takes the same decisions from the same state and notes goes on where the run was cut off. Rank 0 only. */
export interface Journal {
  /** The next note of the run that is gone on with; undefined when all have been read. */
  next(): Uint8Array | undefined
  /** Keeps a note on disk, where the run saves at all. */
  append(note: Uint8Array): void
}

/** What a rank is given to play its role. Its methods can be taken out: `const { sum, step } = site`. */
export interface Site<Memory = unknown, O extends Options = Options> extends RoleShape<O>, Place, Messages, Sums, Progress {
  readonly data: PlacedRows
  /** Rows that are not learned from, where `train` gave a system of networks some to judge it on. */
  readonly judged: (PlacedRows & Pick<Judged, 'split'>) | undefined
  /** The places of this rank's rows in `data`, `[start, end)`. Add `data.firstRow` to get the numbers that `blocks` uses. */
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
  /** The rows of every rank, and what they weigh together. */
  readonly blocks: readonly RowBlock[]
  /** What {@link RoleCode.layOut} made, beside the rows, and the kernels that work on both. */
  readonly memory: Memory
  readonly kernels: Kernels
  /** What {@link RoleCode.layOutShared} made, the same bytes for all ranks of this process, and the kernels that work on it. */
  readonly shared: { readonly memory: unknown; readonly kernels: Kernels }
}

/** What a role hands back. The state of rank 0 is that of the run. */
export interface Outcome {
  readonly state?: State
  /** One value for each row of this rank. */
  readonly ofRows?: Readonly<Record<string, Int32Array>>
}

/** Worker code of one role. */
export type Role<Memory = unknown, O extends Options = Options> = (site: Site<Memory, O>) => Task<Outcome | undefined> | Task

/** Worker code of a system of roles. */
export interface RoleCode<Memory = unknown, O extends Options = Options> {
  /** What `step` and `report` are told. */
  readonly metric: { readonly name: string; readonly better: 'higher' | 'lower' }
  readonly roles: Readonly<Record<string, Role<Memory, O>>>
  /** Which role a rank plays (default: the first, all). */
  roleOf?(rank: number, shape: RoleShape<O>): string
  /** Arrays in the data segment, beside the rows, where kernels can work on them. */
  layOut?(shape: RoleShape<O>, allocate: Allocate): Memory
  /** Arrays that all ranks see, where they share memory; each rank may have parts of its own in it. */
  layOutShared?(shape: RoleShape<O>, allocate: Allocate): unknown
  /** Length of {@link Progress.statistic} (default: 0). */
  statisticLength?(shape: RoleShape<O>): number
  /** A role that ended before `maxSteps` gets more steps if its run is resumed (default: false). */
  readonly resumesAfterEnd?: boolean
  /** How often a step visits each row, on average (default 1). @param rows - Of all ranks */
  epochsPerStep?(options: O, rows: number): number
  /** All ranks give `step` the same state: it is written once, and any number of workers goes on from it (default: as many as wrote it). */
  readonly replicated?: boolean
  /** The run goes on without ranks that are lost; a letter with `lostTag` says so. Such a system sums over nobody it cannot miss. Not on `mpi`. */
  readonly mayLose?: boolean
  /** Which rows are there: those of the rank's own range (default: a process then reads or makes no others), all of them, or no data set at all. */
  readonly rows?: RoleRows
  /** How rows are dealt out where nobody says (default: a block for each rank, as they stand). */
  readonly partition?: PartitionSpec
  /** It counts rows by `data.weight`; for other systems weights are refused. */
  readonly takesWeights?: boolean
  /** It works on `data.sparse` where rows are mostly zeros; for other systems a rank's rows are made dense. */
  readonly takesSparse?: boolean
  /** Set it if the learner reads its rows with `partsOf` or `placeOf`, so that they can stay on the disk (default: they must fit into memory). */
  readonly takesPasses?: TakesPasses
  /** It learns from rows with missing values (NaN) as they are; for other systems such rows are refused. */
  readonly takesMissing?: boolean
  /** Its columns are numbers of things, such as users: others are warned that words count by their numbers. */
  readonly takesCodes?: boolean
  /** Bytes of letters that a rank can have on their way (default 1 MiB). */
  readonly outboxBytes?: number
}
