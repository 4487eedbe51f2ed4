/** The jobs that the driver sends to the workers. They are plain data: graphs, Programs, options and references to datasets. */
import type { CostTable } from './virtual-costs.ts'
import type { DatasetSource } from '../../data/dataset.ts'
import type { Recipe } from '../../data/disk/recipe.ts'
import type { ModelJSON } from '../../nn/model.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { ScheduleSpec } from '../../nn/schedule.ts'
import type { LossName } from '../../nn/losses.ts'
import type { MetricName } from '../../nn/metrics.ts'
import type { DatasetArrays } from '../../data/dataset-arrays.ts'
import type { Count, WholeNumber } from '../../base/option-checks.ts'
import type { DriverPlan } from '../../nn/runtime/choice/driver-plan.ts'
import type { AugmentationSpec } from '../rows/augmentation.ts'
import type { SumPlan } from '../exchange/sum-plan.ts'
import type { ParameterLayout } from '../parameters/layout.ts'
import type { Program } from '../program/program.ts'
import type { RowPlan } from '../rows/row-plan.ts'
import type { ScoringUnit } from '../sharding/scoring-units.ts'
import type { ScratchRef } from '../../data/disk/scratch-file.ts'

/** How workers get a dataset: by reference if every process can read it, otherwise by value. */
export type DataReference =
  | { readonly by: 'reference'; readonly source: DatasetSource; readonly hash: string }
  | { readonly by: 'value'; readonly dataset: DatasetArrays; readonly hash: string }
  /** Each process gets only its own rows, and preprocesses them itself. */
  | { readonly by: 'recipe'; readonly features: Recipe; readonly target?: Recipe; readonly hash: string }
  /** For systems that use no rows. */
  | { readonly by: 'none'; readonly hash: string }

/** A dataset of a job: where workers get it, and which rows each worker has. */
export interface JobRows {
  readonly data: DataReference
  readonly rows: RowPlan
}

/** The fields that all jobs have. */
export interface JobBase extends JobRows {
  readonly version: string
  readonly seed: number
  readonly program: Program
  readonly programHash: string
  /** The fingerprint that a checkpoint gets, and must have to be resumed. */
  readonly learns: string
  /** Another fingerprint that the resumed checkpoint may have, such as that for the workers that wrote it. */
  readonly resumedHash?: string
  readonly checkpoint?: CheckpointSpec
}

/** Where and how often to save checkpoints. */
export interface CheckpointSpec {
  readonly dir: string
  /** Time between checkpoints, in seconds. */
  readonly everySeconds: number
  /** The user did not choose `everySeconds`, so slow saves may be rarer. */
  readonly isDefaultInterval?: true
  /** The run may continue with fewer workers. */
  readonly mayShrink?: true
  /** The checkpoint folder to resume from. */
  readonly resume?: string
  /** The run restarts after a loss, so the workers keep the saved state recent. */
  readonly survives?: true
  /** Only restarts read the folder, so a run that reaches its end saves nothing there. The first write creates the folder. */
  readonly isTemporary?: true
  /** Each worker has its own `dir`, and writes every checkpoint to a new folder in it. The caller removes old ones. */
  readonly isOwn?: true
  /** The number of earlier starts of the workers by this driver, plus 1 after `resume: 'auto'`. */
  readonly attempt?: number
}

/**
 * How to assign rows to workers. With `shared`, each worker takes a slice of every global batch of one common shuffle. Otherwise each has
 * its own rows.
 */
export type PartitionSpec =
  | { readonly kind: 'shared' }
  | { readonly kind: 'iid' | 'contiguous' | 'byLabel' }
  | { readonly kind: 'dirichlet'; readonly alpha: number }
  /** `groups` has the values of the column if the workers' rows lack it, as rows of tokens do. tutti sets it. */
  | { readonly kind: 'byGroup'; readonly column: number | string; readonly groups?: Float64Array }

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
  /** Number of trial passes before the time is measured. Their results are discarded. Steps of over 25 GFLOP per worker have none by default. @default 2 */
  readonly warmUpSteps?: WholeNumber
}

/** A network to train. The short forms in its Program have been expanded. */
export interface TrainJob extends JobBase, Required<TrainSettings> {
  readonly kind: 'train'
  /** The number of workers for which the system scaled the batch size and the learning rate. */
  readonly recipeWorkers?: number
  /** Floating-point operations of the forward and backward pass, per row. */
  readonly flopsPerRow: number
  readonly model: ModelJSON
  readonly loss: LossName
  /** The metric for evaluations and stopping rules. */
  readonly metric: MetricName
  readonly optimizer: OptimizerSpec
  readonly schedule: ScheduleSpec
  readonly layout: ParameterLayout
  /** If no worker holds the whole model, evaluations gather it in these parts. Absent if one part is enough. */
  readonly scoringUnits?: readonly ScoringUnit[]
  readonly gradClipNorm?: number
  readonly gradClipValue?: number
  readonly augmentation?: AugmentationSpec
  readonly globalBatchSize: number
  readonly partition: PartitionSpec
  readonly steps: number
  readonly stepsPerEpoch: number
  /** The time that instructions take on a simulated clock. Absent on real fabrics. */
  readonly costs?: CostTable
  readonly evaluateEvery: number
  /** The rows for evaluations during the run (default: `test`). */
  readonly validation?: JobRows
  /** The test rows of the dataset. If there are `validation` rows, these are scored only once, at the end. */
  readonly test?: JobRows
  /** The run stops when the score reaches `metric`, or has not improved for `patience` evaluations. */
  readonly stopAt?: { readonly metric: number }
  readonly patience?: number
  readonly intraOpThreads: number
  /** Whether a second thread per worker all-reduces the buckets during the backward pass. Otherwise the worker does so afterwards. */
  readonly sumsBeside: boolean
  /** Whether the workers are synchronous threads that update one shared replica. */
  readonly sharesReplica: boolean
  /** Present if each worker gets only the parts of the summed gradient that it updates. */
  readonly sumPlan?: SumPlan
  /** The backend that all workers use. */
  readonly driverPlan: DriverPlan
  /** A single worker runs each step as one program on its GPU. */
  readonly isOneStep?: true
  /** Present if the Program can exchange from GPU to GPU. The workers find out whether their machines can. */
  readonly onDevices?: { readonly isForced: boolean; readonly trustsNetwork: boolean }
  /** The fingerprint of the frozen values in `initial`, if there are any. */
  readonly frozenHash?: string
  /** Initial parameter values, by name (default: random, from the seed). */
  readonly initial?: Readonly<Record<string, Float32Array>>
  /** For a large model: where the ranks read the initial values that `initial` lacks, and where they write their results. */
  readonly stored?: {
    readonly initial: WeightPlaces
    readonly trained: WeightPlaces
    readonly best?: WeightPlaces
    /** All workers are on the driver's host. */
    readonly isLocal: boolean
  }
}

/** The position of a parameter in a scratch file of the driver, in bytes. */
export interface WeightPlace {
  readonly file: ScratchRef
  readonly at: number
}

export type WeightPlaces = Readonly<Record<string, WeightPlace>>

/** The file from which workers load code: a file of this package below `systems/`, or a file of the user. */
export type CodeReference =
  { readonly id: string; readonly file: string } | { readonly path: string; readonly sha256: string; readonly export: string }

/** The job of a system with roles. */
export interface RoleJob extends Omit<JobBase, 'program'> {
  readonly kind: 'roles'
  /** Plain data that the driver needs to resume the run. Each checkpoint has it in its `state`. */
  readonly remembered?: Readonly<Record<string, unknown>>
  /** Whether the limits of memory leave room for arrays that only save time. Each host also checks its own memory. */
  readonly hasSpareMemory?: boolean
  /** The Program of a statistic system. */
  readonly program?: Program
  /** The value that roles receive as `secondsPerRow`. */
  readonly virtualSecondsPerRow: number
  /** The rows on which a network is scored. */
  readonly judged?: JobRows & { readonly split: 'validation' | 'test' }
  /** The run stops when the score on `judged` reaches `metric`. */
  readonly stopAt?: { readonly metric: number; readonly better: 'higher' | 'lower' }
  readonly mayLose?: boolean
  /** Whether the run has one rank more than workers. It is the last, and a thread beside rank 0. */
  readonly hasCompanion?: boolean
  /** Whether the workers keep their arrays with one value per row, because the driver does not need them. */
  readonly omitsRows?: boolean
  /** Present if the network runs on a GPU. */
  readonly driverPlan?: DriverPlan
  /** The ranks whose workers are replaced if they fail. */
  readonly replaces?: readonly number[]
  /** Whether sums are added in a fixed order. */
  readonly reproducible?: boolean
  readonly learner: CodeReference
  readonly options: Readonly<Record<string, unknown>>
  /** The value that roles receive as `input`. */
  readonly input: object
  readonly maxSteps: number
}

export type Job = TrainJob | RoleJob

/**
 * The hashes of the user's files that workers load, by their purpose, such as `system` or `environment`. The variables of such a file must
 * not survive into the next run.
 */
export function userFilesOf(job: Job): Record<string, string> {
  return Object.fromEntries(userExportsOf(job).map(([what, { sha256 }]) => [what, sha256]))
}

type UserFile = { readonly path: string; readonly sha256: string }

/** The user's files in a job, each with its purpose. */
export function userExportsOf(job: Job): [what: string, file: UserFile][] {
  if (job.kind === 'train') return []
  const named: [string, unknown][] = [['system', job.learner], ...Object.entries(job.input)]
  return named.filter((entry): entry is [string, UserFile] => isUserFile(entry[1]))
}

function isUserFile(value: unknown): value is UserFile {
  return typeof value === 'object' && value !== null && 'sha256' in value
}
