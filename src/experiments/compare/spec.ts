import type { FabricName, FaultSpec } from '../../fabric/launch.ts'
import type { Count, Positive } from '../../base/option-checks.ts'
import type { SpreadOptions } from '../../run/options/spec.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { WorkloadOptions } from '../workloads/workload.ts'
import type { Skipped } from './verdict/missing.ts'

/** One run of a comparison. */
export interface CompareCase {
  readonly workload: string
  /** The id of a system, or a custom system. */
  readonly system: string | AnySystem
  readonly fabric: FabricName
  readonly workers: number
  readonly threadsPerProcess?: number
  readonly rows?: number
  readonly until?: WorkloadOptions['until']
  readonly seed?: number
  /** Faults to inject. A slowed run is compared like any other. A run that loses a worker counts only for the verdict on lost workers. */
  readonly faults?: readonly FaultSpec[]
  /** Overrides `restarts` of the comparison. */
  readonly restarts?: number
}

/** The runs to compare: a list of `cases`, or every combination of the other lists. */
export interface CompareSpec extends Pick<SpreadOptions, 'network' | 'hosts' | 'mpirunArgs' | 'timeoutMs' | 'reproducible' | 'restarts'> {
  /** The individual runs, instead of combinations. */
  readonly cases?: readonly CompareCase[]
  /** Runs that were left out of `cases`, with the reasons. The report lists them. */
  readonly skipped?: readonly Skipped[]
  /** Systems to compare. Give ids or custom systems. @default the workload's systems */
  readonly systems?: readonly (string | AnySystem)[]
  /** Workloads to run. */
  readonly workloads?: readonly string[]
  /** Where workers run. @default threads */
  readonly fabrics?: readonly FabricName[]
  /** Numbers of workers. @default 1,2 */
  readonly workers?: readonly number[]
  /** Numbers of training rows. @default set by the workload */
  readonly rows?: readonly number[]
  /** Repeat each run that has several workers with these faults. Set `restarts` to measure how it recovers. */
  readonly faults?: readonly FaultSpec[]
  /** Runs per combination, with seeds 1, 2, … @default 1 */
  readonly repeat?: Count
  /** When to stop. @default set by the workload */
  readonly until?: WorkloadOptions['until']
  /** Compare the time until this score, without stopping the runs. It applies to the workloads that have this metric. */
  readonly reach?: { readonly metric: string; readonly value: number }
  /** Skip runs that need more memory than this on this machine. */
  readonly memoryLimitBytes?: Positive
  /** Options of the systems, by name. Each system receives those that it has. */
  readonly systemOptions?: Readonly<Record<string, unknown>>
  /** Options of `train` that override those of the workloads. */
  readonly train?: WorkloadOptions['train']
  /** Folder for the records, with one subfolder per run. Without it, the records stay in memory. */
  readonly out?: string
}
