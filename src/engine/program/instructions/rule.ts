/**
 * A rule defines one kind of instruction: its fields, how its time is booked, and what it does in training, in the deadlock check and in a
 * simulation. The interfaces here list what rules need from each kind of rank. `table.ts` lists all rules.
 */
import type { AllReduceAlgorithm, Request } from '../../../fabric/communicator.ts'
import type { RankTask } from '../../../fabric/launch.ts'
import type { Kernels } from '../../../base/kernels/kernels.ts'
import type { F32, F64, I32, NumericArray } from '../../../base/memory/dtype.ts'
import type { CodecSpec } from '../../compression/table.ts'
import type { DeviceAlgebra } from '../../device/device-algebra.ts'
import type { DiskTable } from '../../disk/disk-table.ts'
import type { OverlapQueue } from '../../exchange/overlap.ts'
import type { StoreClocks } from '../../parameter-server/store-clocks.ts'
import type { StoreClient } from '../../parameter-server/store.ts'
import type { Exchanges } from '../exchanges.ts'
import type { TrainJob } from '../../job/job.ts'
import type { ParameterRange } from '../../parameters/layout.ts'
import type { Charge } from '../../job/virtual-costs.ts'
import type { Spelling } from '../short-forms.ts'
import type { Activity, StepClock } from '../step-clock.ts'
import type { Factor } from './algebra.ts'
import type { Batch, Run } from './batches.ts'
import type { Agree } from './control.ts'
import type { FieldsOf } from './fields.ts'
import type { BasicInstruction } from './table.ts'

/** The result of an instruction. The executor waits for it. */
export type Work = RankTask | Promise<void> | void

/** The part that all kinds of rank share, so that they can communicate with the same code. */
export interface AnyRank {
  readonly exchanges: Exchanges
  /** An array by name. For a value of a frame, `ago` selects an earlier batch. */
  array(name: string, where?: { readonly bucket?: number | undefined; readonly ago?: number | undefined }): NumericArray
  /** Writes this rank's flags to stop and to save into the tail of an array, just before it is summed. */
  beforeSum(name: string): void
  /** Whether the last `combine` into an array changed it. */
  isNews(name: string): boolean
  /** The position of this rank's shard of a parameter in its flat arrays. */
  rangeOf?(name: string): ParameterRange
  /** A whole flat array, including any frozen parameters. */
  flat?(name: string): F32
  /** This rank's shard of a table, if it is on disk. */
  diskOf?(name: string): DiskTable | undefined
  /** Computes compressed sums. */
  readonly coded?: CodedSums | undefined
  /** Replaces the all-reduce of the gradients, if the job has a `sumPlan`. */
  readonly gradientSum?: { run(): RankTask } | undefined
  /** The rank's service thread, if the fabric has one. */
  readonly overlap?: OverlapQueue | undefined
}

/** data ← Σ decode(encode(data of rank r)). */
export interface CodedSums {
  sum(comm: Exchanges['comm'], spec: CodecSpec, data: F32, algorithm: AllReduceAlgorithm): RankTask
}

/** A rank that trains a network. `Trainer` implements it. */
export interface WorkingRank extends AnyRank {
  readonly job: TrainJob
  readonly kernels: Kernels
  readonly clock: StepClock
  readonly frames: { readonly number: number; begin(batch: Batch, step: number): void }
  readonly store: StoreClient | undefined
  /** Computes in the place of `kernels` if the arrays stay on a device. */
  readonly algebra: DeviceAlgebra | undefined
  /** The arrays that their last `combine` changed. */
  readonly news: Set<string>
  /** Whether clipping needs the norm of a gradient that is sharded over several ranks. */
  readonly sharesNorm: boolean
  /** Scratch for small all-reduces. */
  readonly sums: F64
  /** The parameters that this rank contributes to a global norm. Each parameter belongs to exactly one rank. */
  readonly ownRanges: readonly ParameterRange[]
  step: number
  /** The steps that the other ranks took without this one. */
  skipped: number
  /** This rank's clock at the parameter server: `step`, or with turns the steps that it took itself. */
  readonly storeClock: number
  /** The rank that computes each portion of the global batch. */
  owners: readonly number[]
  /** The array whose tail holds the flags to stop and to save. */
  lastSummed: string
  diskOf(name: string): DiskTable | undefined
  /** A flat array with its tail and its frozen parameters. */
  flat(name: string, ago?: number): F32
  /** A value of a frame, or the trainable part of a flat array. */
  elements(name: string, ago?: number): F32
  factor(factor: Factor): number
  run(instruction: Run): Promise<void>
  /** Clips the gradient, unless its norm is shared, and applies the optimiser. */
  update(): RankTask | undefined
  agree(by: Agree['by']): Work
  report(): Work
  evaluate(of: string): Work
  checkpoint(always: boolean): Work
}

/** A rank that computes nothing. It only counts pushes to the parameter server, and waits for other ranks. */
export interface DryRank extends AnyRank {
  readonly rank: number
  readonly clocks: StoreClocks
  /** A request that completes when `test` returns true. */
  until(label: string, test: () => boolean): Request
}

/** A rank in the search for deadlocks. `IdleRank` implements it. */
export interface CheckedRank extends DryRank {
  /** Whether the last exchange summed the tail. */
  hasSummed: boolean
  /** Whether a checkpoint needs all ranks. */
  readonly savesTogether: boolean
  /** Synchronises with all other ranks. */
  meet(what: string): RankTask
  agree(instruction: Agree): Work
}

/** A rank in the forecast of a step's time. `SimulatedRank` implements it. */
export interface TimedRank extends DryRank, ChargedRank, Pick<WorkingRank, 'step' | 'skipped' | 'sharesNorm' | 'sums' | 'report'> {
  /** The rows of a batch on the rank that has the fewest. */
  readonly leastRows: number
  readonly wishes: I32
  /** Transfers the parameters to or from all shards of the parameter server. */
  carry(phase: 'push' | 'pull'): Request
}

/** A rank on a simulated clock, which either trains on `virtual` or only forecasts. */
export interface ChargedRank extends AnyRank {
  readonly job: TrainJob
  /** The rows of a batch on this rank. */
  readonly rows: number
}

/** The fields that all rules have. */
interface AnyRule<I extends { readonly do: string }> {
  readonly fields: FieldsOf<I>
  readonly activity: Activity
  /** The instruction's contribution to `learningHash`, or undefined for none (default: the instruction itself). */
  learned?(instruction: I): unknown
}

/** The rule for one kind of instruction. `R` is the interface that `perform` needs. */
export interface InstructionRule<I extends { readonly do: string }, R = AnyRank> extends AnyRule<I> {
  /** Executes the instruction in training. */
  perform(instruction: I, rank: R): Work
  /** Executes it in the deadlock check (default: nothing). */
  checked?(instruction: I, rank: CheckedRank): Work
  /** Its computation, for which a simulated clock advances before the instruction (default: none). */
  charge?(instruction: I, rank: ChargedRank): Charge | undefined
  /** Executes it in a simulation (default: nothing). */
  simulated?(instruction: I, rank: TimedRank): Work
}

/** An instruction that is replaced by others before the ranks start (see `short-forms.ts`). */
export interface ShortForm<I extends { readonly do: string }> extends AnyRule<I> {
  standsFor(instruction: I, spelling: Spelling): readonly BasicInstruction[]
}

/** The rule for an instruction that communicates in the same way on all kinds of rank. */
export function exchange<I extends { readonly do: string }>(
  rule: Omit<InstructionRule<I>, 'activity' | 'checked' | 'simulated'>,
): InstructionRule<I> {
  return { ...rule, activity: 'exchange', checked: rule.perform, simulated: rule.perform }
}

/** For {@link InstructionRule.learned}. */
export const nothing = (): undefined => undefined
