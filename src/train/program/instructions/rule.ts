/**
 * What one kind of instruction is: its fields, what it counts as, what a rank does for it, and what of that happens on ranks that compute
 * nothing, together in one place. The table of all of them is `table.ts`.
 * @packageDocumentation
 */
import type { AllReduceAlgorithm } from '../../../fabric/communicator.ts'
import type { RankTask } from '../../../fabric/launch.ts'
import type { NumericArray, F32 } from '../../../memory/dtype.ts'
import type { CodecSpec } from '../../compression/table.ts'
import type { DiskTable } from '../../disk/disk-table.ts'
import type { Exchanges, OverlapChannel } from '../../exchange/exchanges.ts'
import type { IdleRank } from '../../dry-run/idle-rank.ts'
import type { ParameterRange } from '../../parameters/layout.ts'
import type { Spelling } from '../short-forms.ts'
import type { SimulatedRank } from '../../dry-run/simulated-rank.ts'
import type { Activity } from '../step-clock.ts'
import type { FieldsOf } from './fields.ts'
import type { BasicInstruction } from './table.ts'

/** What an instruction has begun: it is waited for. */
export type Work = RankTask | Promise<void> | void

/**
 * What every rank has: one that works, one that is checked before the start, one that is simulated. So exchanges are the same code on all.
 */
export interface AnyRank {
  readonly exchanges: Exchanges
  /** An array by its name; of the frame of `ago` batches before the last, where frames have one each. */
  array(name: string, where?: { readonly bucket?: number | undefined; readonly ago?: number | undefined }): NumericArray
  /** Called just before an array is summed: puts this rank's wishes into its tail. */
  beforeSum(name: string): void
  /** Whether the last `combine` into an array changed it. */
  isNews(name: string): boolean
  /** Where this rank's part of a parameter lies in its flat arrays. */
  rangeOf?(name: string): ParameterRange
  /** This rank's part of a table that lies on disk. */
  diskOf?(name: string): DiskTable | undefined
  /** Sums that travel as codes. */
  readonly coded?: CodedSums | undefined
  /** The thread beside the rank, where the fabric has one. */
  readonly overlap?: OverlapChannel | undefined
}

/** data ← Σ decode(encode(data of rank r)). */
export interface CodedSums {
  sum(comm: Exchanges['comm'], spec: CodecSpec, data: F32, algorithm: AllReduceAlgorithm): RankTask
}

/** A rank at work: what it does between its steps. */
export interface WorkingRank extends AnyRank {
  agree(by: 'tail' | 'exchange' | 'alone'): Work
  report(): void
  evaluate(of: string): Work
  checkpoint(always: boolean): Work
}

/** What the rule of any instruction says. */
interface AnyRule<I extends { readonly do: string }> {
  readonly fields: FieldsOf<I>
  readonly activity: Activity
  /** What the fingerprint of what is learned says of it: default the instruction as it stands; undefined: nothing. */
  learned?(instruction: I): unknown
}

/** Everything about one kind of instruction. `R`: the ranks that know it. */
export interface InstructionRule<I extends { readonly do: string }, R = AnyRank> extends AnyRule<I> {
  /** What a rank does; what it returns is waited for. */
  perform(instruction: I, rank: R): Work
  /** What of it happens before the start, on ranks that only find out whether they meet; default nothing. */
  checked?(instruction: I, rank: IdleRank): Work
  /** What of it happens on ranks that only know what things cost; default nothing. */
  simulated?(instruction: I, rank: SimulatedRank): Work
}

/** An instruction that others take the place of before ranks start (see `short-forms.ts`). */
export interface ShortForm<I extends { readonly do: string }> extends AnyRule<I> {
  standsFor(instruction: I, spelling: Spelling): readonly BasicInstruction[]
}

/** An exchange that ranks make whether they compute or not. */
export function exchange<I extends { readonly do: string }>(
  rule: Omit<InstructionRule<I>, 'activity' | 'checked' | 'simulated'>,
): InstructionRule<I> {
  return { ...rule, activity: 'exchange', checked: rule.perform, simulated: rule.perform }
}

/** For {@link InstructionRule.learned}. */
export const nothing = (): undefined => undefined
