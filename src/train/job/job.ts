/**
 * What goes from the driver to the ranks: graphs, Programs, options and references to data, all of it plain data.
 * @packageDocumentation
 */
import type { DatasetSource } from '../../data/dataset.ts'
import type { Recipe } from '../../data/disk/recipe.ts'
import type { ModelJSON } from '../../nn/model.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { ScheduleSpec } from '../../nn/schedule.ts'
import type { LossName } from '../../nn/losses.ts'
import type { MetricName } from '../../nn/metrics.ts'
import type { DatasetArrays } from '../../data/dataset-arrays.ts'
import type { Count, WholeNumber } from '../../option-checks.ts'
import type { DriverPlan } from '../../runtime/choice/driver-plan.ts'
import type { AugmentationSpec } from '../rows/augmentation.ts'
import type { ParameterLayout } from '../parameters/layout.ts'
import type { Program } from '../program/program.ts'
import type { RowPlan } from '../rows/row-plan.ts'
import type { ScoringUnit } from '../sharding/scoring-units.ts'

/** A data set by reference where every process can read it, by value otherwise. */
export type DataReference =
  | { readonly by: 'reference'; readonly source: DatasetSource; readonly hash: string }
  | { readonly by: 'value'; readonly dataset: DatasetArrays; readonly hash: string }
  /** Each process gets only its own rows, and preprocesses them itself. */
  | { readonly by: 'recipe'; readonly features: Recipe; readonly target?: Recipe; readonly hash: string }
  /** Of what learns from no rows. */
  | { readonly by: 'none'; readonly hash: string }

/** Rows of a job: where they are to be had, what they are, and whose. */
export interface JobRows {
  readonly data: DataReference
  readonly rows: RowPlan
}

/** Parts of every job. */
export interface JobBase extends JobRows {
  readonly version: string
  readonly seed: number
  readonly program: Program
  readonly programHash: string
  readonly checkpoint?: CheckpointSpec
}

/** Where and how often to save. */
export interface CheckpointSpec {
  readonly dir: string
  /** Seconds between two periodic checkpoints (default 60). */
  readonly everySeconds: number
  /** Folder to go on from. */
  readonly resume?: string
}

/** How rows are dealt out. `shared`: one shuffle, each rank a slice of every global batch. Otherwise every rank draws from rows of its own. */
export type PartitionSpec =
  | { readonly kind: 'shared' }
  | { readonly kind: 'iid' | 'contiguous' | 'byLabel' }
  | { readonly kind: 'dirichlet'; readonly alpha: number }
  | { readonly kind: 'byGroup'; readonly column: number | string }

/** Options of `train` that the workers receive unchanged. Each needs a default. */
export interface TrainSettings {
  /** Drop or pad the last batch of an epoch if it is incomplete. @default drop */
  readonly lastBatch?: 'drop' | 'pad'
  /**
   * Number of micro-batches in each worker's batch. Their gradients are summed in order, so `solo` with N micro-batches equals N workers to the last bit.
   * @default 1
   */
  readonly microBatches?: Count
  /** Also save the parameters with the best score. @default false */
  readonly keepBest?: boolean
  /** Number of trial passes before the time is measured. Their results are discarded. @default 2 */
  readonly warmUpSteps?: WholeNumber
}

/** A network to train. Short forms of its Program are spelled out. */
export interface TrainJob extends JobBase, Required<TrainSettings> {
  readonly kind: 'train'
  /** Fingerprint of what the Program learns (`learningHash`). */
  readonly learns: string
  /** Floating-point operations of forward and backward for one row. */
  readonly flopsPerRow: number
  readonly model: ModelJSON
  readonly loss: LossName
  /** What evaluations report and stopping rules watch. */
  readonly metric: MetricName
  readonly optimizer: OptimizerSpec
  readonly schedule: ScheduleSpec
  readonly layout: ParameterLayout
  /** In which the model is scored, where no rank holds all of it; absent where one unit is enough. */
  readonly scoringUnits?: readonly ScoringUnit[]
  readonly gradClipNorm?: number
  readonly gradClipValue?: number
  readonly augmentation?: AugmentationSpec
  readonly globalBatchSize: number
  readonly partition: PartitionSpec
  readonly steps: number
  readonly stepsPerEpoch: number
  /** Seconds that a virtual rank takes for one row, forward and backward. */
  readonly virtualSecondsPerRow: number
  readonly evaluateEvery: number
  /** Rows to score on during the run, where they are others than `test`. */
  readonly validation?: JobRows
  /** Evaluation rows of the data set: beside `validation` they are scored once, at the end. */
  readonly test?: JobRows
  /** Stop when the metric reaches the value, or did not improve for `patience` evaluations. */
  readonly stopAt?: { readonly metric: number }
  readonly patience?: number
  readonly intraOpThreads: number
  /** A thread beside each rank sums buckets while the rank computes; otherwise the rank sums them itself when it has computed. */
  readonly sumsBeside: boolean
  /** The ranks are threads that learn in step, and update one replica together. */
  readonly sharesReplica: boolean
  /** What runs the graphs on every rank. */
  readonly driverPlan: DriverPlan
  /** Parameter values to start from, by name; drawn by the seed when absent. */
  readonly initial?: Readonly<Record<string, Float32Array>>
}

/** Where workers find code, which is never sent: in a file of this package, below `systems/`, or in one that the user named. */
export type CodeReference =
  | { readonly id: string; readonly file: string }
  | { readonly path: string; readonly sha256: string; readonly export: string }

/** A system of roles. */
export interface RoleJob extends Omit<JobBase, 'program'> {
  readonly kind: 'roles'
  /** The fingerprint that a checkpoint must have to be resumed (default: `programHash`). */
  readonly learns?: string
  /** What roles are given as `secondsPerRow`. */
  readonly virtualSecondsPerRow: number
  /** Rows to judge a network on. */
  readonly judged?: JobRows & { readonly split: 'validation' | 'test' }
  /** The run ends when the judged metric gets there. */
  readonly stopAt?: { readonly metric: number; readonly better: 'higher' | 'lower' }
  readonly mayLose?: boolean
  /** Sums are added up in a fixed order. */
  readonly reproducible?: boolean
  readonly learner: CodeReference
  readonly options: Readonly<Record<string, unknown>>
  readonly maxSteps: number
}

export type Job = TrainJob | RoleJob

/** Whether ranks load a file of the user's: a learner, roles, or an environment. What it keeps in its variables must not reach the next run. */
export function loadsUserFile(job: Job): boolean {
  if (job.kind === 'train') return false
  return [job.learner, ...Object.values(job.options)].some((value) => typeof value === 'object' && value !== null && 'sha256' in value)
}
