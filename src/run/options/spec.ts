import type { Dataset } from '../../data/dataset.ts'
import type { FabricName, FaultSpec, LinkShape } from '../../fabric/launch.ts'
import type { Model } from '../../nn/model.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { ScheduleSpec } from '../../nn/schedule.ts'
import type { LossName } from '../../nn/losses.ts'
import type { MetricName } from '../../nn/metrics.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { DriverPlan } from '../../runtime/choice/driver-plan.ts'
import type { Transformer } from '../../preprocessing/transformer.ts'
import type { AugmentationSpec } from '../../train/rows/augmentation.ts'
import type { PartitionSpec } from '../../train/job/job.ts'
import type { RunEvent } from './events.ts'
import type { TrainedModel } from '../../inference/trained-model.ts'

/** How work is spread: the same options for `train`, `fit` and the command line (`--workers`, `--fabric`, …). */
export interface SpreadOptions {
  /** System by id, or a system of your own. `auto` (networks only): the fastest here that learns what one worker learns, by `plan`. */
  readonly system?: string | AnySystem
  /** Options of the system, by name. */
  readonly systemOptions?: Readonly<Record<string, unknown>>
  /** Default `threads`. */
  readonly fabric?: FabricName
  /** Ranks (default 1). */
  readonly workers?: number
  /** `hybrid`: rank threads in each process (default 2, or the workers divided over the hosts). */
  readonly threadsPerProcess?: number
  /** Hosts as mpirun takes them: `['a:8', 'b:8']`. */
  readonly hosts?: readonly string[]
  /** Further arguments for mpirun. */
  readonly mpirunArgs?: readonly string[]
  /**
   * Most memory that all processes of the run may use on one host, in bytes or as a text such as `'2GB'`. Rows that do not fit are read from
   * the disk in passes (default: the free memory).
   */
  readonly memory?: number | string
  /** Reads the rows from the disk in passes even if they would fit into memory (default: false). */
  readonly passes?: boolean
  /** Same bits for the same ranks, seed and plan (default false): our own collectives in a fixed order. */
  readonly reproducible?: boolean
  /** Longest wait for another rank (default 60,000). */
  readonly timeoutMs?: number
  /** Limits on every link, for experiments. */
  readonly network?: LinkShape
  /** Faults to inject, for experiments: `[{ rank: 1, kind: 'crash', afterOperations: 100 }]`. */
  readonly faults?: readonly FaultSpec[]
  /** Folder for the record; nothing is written when absent. A record that lies there is kept, in `earlier/`. */
  readonly out?: string
  /** Remove the record that lies in `out` instead of keeping it (default false). */
  readonly overwrite?: boolean
  /** Folder of a run to go on from. */
  readonly resume?: string
  /** Default 1. */
  readonly seed?: number
}

/** Listeners and the way to stop. */
export interface RunOptions {
  /** Aborting it stops all workers at the same step, which is saved. The run then resolves with `summary.status` `interrupted`, and warns. */
  readonly signal?: AbortSignal
  /** Steps, evaluations, checkpoints and losses as they happen. */
  readonly onEvent?: (event: RunEvent) => void
  /** Name in records (`lenet-5/mnist`); default model/data. */
  readonly workload?: string
}

/** What to train, on what, how. */
export interface TrainSpec extends SpreadOptions {
  /**
   * A model, or what makes one for so many columns (those that come out of `prepare`, in all and of each part) and outputs (classes, or values a row). Several inputs
   * share the columns of a row in their order.
   */
  readonly model: Model | TrainedModel | ((columns: number, outputs: number, parts: Readonly<Record<string, number>>) => Model)
  /** A data set, or your own arrays. */
  readonly data: Dataset
  /**
   * What is done with the columns of a table first: learned from the training rows, applied to all others, kept with the model, which then takes raw rows.
   * `auto`: numbers without gaps and scaled, words one-hot, columns that number the rows left out. Default: the rows as they are, or as a trained model has them.
   */
  readonly prepare?: 'auto' | Transformer
  /** Rows to score on during training: a share of `data` that is held out, or rows of their own. Default: the data set's test rows. */
  readonly validation?: number | Dataset
  /** Default `cross-entropy` where the rows have classes, otherwise `mean-squared-error`. */
  readonly loss?: LossName
  /** What to report and watch (default: accuracy, rmse, or the loss itself). */
  readonly metric?: MetricName
  /** `optim.sgd({ learningRate: 0.1 })`, `optim.adam()`, … */
  readonly optimizer: OptimizerSpec
  /** Default constant. */
  readonly schedule?: ScheduleSpec
  /** Vary training images: `{ flip: true, shift: 4 }` (default: as they are). */
  readonly augmentation?: AugmentationSpec
  /** Rows of all ranks in one step (default 64, or all rows if they are fewer). */
  readonly globalBatchSize?: number
  /** What becomes of an epoch's last, partial batch (default `drop`). */
  readonly lastBatch?: 'drop' | 'pad'
  /** How rows are dealt out (default: one shuffle for all; several processes divide large data into contiguous blocks). */
  readonly partition?: PartitionSpec
  /** Parts of each rank's batch that are computed one after another (default 1). */
  readonly microBatches?: number
  /** When to end; `metric` as soon as the score reaches it. Give epochs or steps. */
  readonly until: { readonly epochs?: number; readonly steps?: number; readonly metric?: number }
  /** End when the score did not improve for so many evaluations. */
  readonly earlyStopping?: { readonly patience: number }
  /** Steps between two evaluations (default: one epoch). */
  readonly evaluateEvery?: number
  /** Longest gradient: a longer one is shortened to this norm. */
  readonly gradClipNorm?: number | undefined
  /** Largest entry of the gradient, either way. */
  readonly gradClipValue?: number
  /** Seconds between two periodic checkpoints (default 60). */
  readonly checkpointEverySeconds?: number
  /** Keep the parameters with the best score too (default false). */
  readonly keepBest?: boolean
  /** Discarded passes before the clock starts (default 2). */
  readonly warmUpSteps?: number
  /**
   * What runs the graphs (default `auto`: the fastest by a measurement that is made once for each graph and machine). With the same driver, the same ranks give
   * the same bits.
   */
  readonly driver?: 'auto' | DriverPlan['driver']
  /** Threads inside one operator (default 1: parallelism comes from ranks); `auto`: the cores of a machine over its workers. */
  readonly intraOpThreads?: number | 'auto'
}
