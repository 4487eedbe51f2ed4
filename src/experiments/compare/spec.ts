import type { Dataset } from '../../data/dataset.ts'
import type { PartitionOptions } from '../../data/rows/partition.ts'
import type { FabricName, FaultSpec } from '../../fabric/launch.ts'
import type { Count, Positive } from '../../base/option-checks.ts'
import type { SpreadOptions, TrainSpec } from '../../run/options/spec.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { WorkloadOptions } from '../workloads/workload.ts'
import type { Skipped } from './verdict/missing.ts'

/** A system with settings of its own, so that one system can appear several times. */
export interface SystemVariant {
  readonly system: string | AnySystem
  readonly systemOptions: Readonly<Record<string, unknown>>
}

/** Hosts that are network namespaces of this machine. They need root and iproute2. */
export interface Emulation {
  readonly hosts: number
  /** The rate of each link, in Mbit/s (default: no limit). */
  readonly megabits?: number
  /** Kills the last host when the run stalls. Combine it with the fault `hang`, which decides the step. */
  readonly losesHost?: boolean
}

/** One run of a comparison. Its `network`, `train` and `systemOptions` override those of the comparison. */
export interface CompareCase extends Pick<WorkloadOptions, 'network' | 'train' | 'systemOptions' | 'memory'> {
  readonly workload: string
  /** The id of a system, or a custom system. */
  readonly system: string | AnySystem
  readonly fabric: FabricName
  readonly workers: number
  readonly threadsPerProcess?: number
  readonly rows?: number
  readonly until?: WorkloadOptions['until']
  readonly seed?: number
  /**
   * Faults to inject. A slowed run is compared like any other. A run that loses a worker counts only for the verdict on lost workers.
   * Rank −1 is the last worker. An `afterOperations` between 0 and 1 is a fraction of the communications of a whole run. A rehearsal counts
   * them first.
   */
  readonly faults?: readonly FaultSpec[]
  /** Overrides `restarts` of the comparison. */
  readonly restarts?: number
  /** Overrides the value of the comparison's `reach`, in the metric of the workload. */
  readonly reach?: number
  /** Runs are compared only within their group. */
  readonly group?: string
  /** Overrides `forecast` of the comparison. */
  readonly forecast?: boolean
  readonly emulate?: Emulation
  /** Divides the training rows among owners, and keeps those of one. Seed 1 takes the first owner, seed 2 the second, and so on. */
  readonly oneOwner?: { readonly owners: number; readonly partition: PartitionOptions }
}

/** The runs to compare: a list of `cases`, or every combination of the other lists. */
export interface CompareSpec
  extends Pick<
    SpreadOptions,
    'network' | 'hosts' | 'mpirunArgs' | 'ports' | 'kit' | 'trustedNetwork' | 'timeoutMs' | 'reproducible' | 'restarts'
  > {
  /** The individual runs, instead of combinations. */
  readonly cases?: readonly CompareCase[]
  /** Runs that were left out of `cases`, with the reasons. The report lists them. */
  readonly skipped?: readonly Skipped[]
  /** Systems to compare. Give ids, custom systems, or `{ system, systemOptions }`. @default the workload's systems */
  readonly systems?: readonly (string | AnySystem | SystemVariant)[]
  /** Workloads to run. */
  readonly workloads?: readonly string[]
  /** Your own dataset, instead of `workloads`. A fifth of it is held out for scoring, unless it has test rows. */
  readonly data?: Dataset
  /** The network for `data`: a model as for `train`, a name such as `mlp:64,32`, or the file that exports it. @default as for `runWorkload` */
  readonly model?: string | TrainSpec['model']
  /** Where workers run. @default threads */
  readonly fabrics?: readonly FabricName[]
  /** Numbers of workers. @default 1,2 */
  readonly workers?: readonly number[]
  /** Workers of each process on `hybrid`, and of each simulated host on `virtual`. */
  readonly threadsPerProcess?: Count
  /** Rows that each worker of a network processes in a step, so that the global batch grows with the workers. */
  readonly workerBatchSize?: Count
  /** Take the times of networks from `plan`, without learning. It suits thousands of workers. @default false */
  readonly forecast?: boolean
  /** Numbers of training rows, or `all` for those of the workload. @default all */
  readonly rows?: readonly (number | 'all')[]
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
  /** Keep the runs that have ended in `out`, and run only the others. @default false */
  readonly resume?: boolean
  /** When resuming, also repeat the runs that failed. @default false */
  readonly retryFailed?: boolean
  /** Start no further run after this many minutes. */
  readonly minutes?: Positive
}
