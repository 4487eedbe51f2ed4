/**
 * Declares the options of training. `npm run docs` generates their checks (`option-table.ts`), their help and their manual page from this file.
 * The first sentence of a comment is the help of the flag, `@default` is the default, and a type such as {@link Count} is the check.
 */
import type { Dataset } from '../../data/dataset.ts'
import type { FabricName, FaultSpec, LinkShape } from '../../fabric/launch.ts'
import type { Model } from '../../nn/model.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { ScheduleSpec } from '../../nn/schedule.ts'
import type { LossName } from '../../nn/losses.ts'
import type { MetricName } from '../../nn/metrics.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { Count, LocalPath, NotNegative, Positive, WholeNumber } from '../../base/option-checks.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import type { AugmentationSpec } from '../../engine/rows/augmentation.ts'
import type { PartitionSpec, TrainSettings } from '../../engine/job/job.ts'
import type { RunEvent } from './events.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { WorkerOptionName } from '../../base/worker-option-names.ts'
import type { LossFunction } from '../../nn/trace-loss.ts'

/** The value of `system` or `workers` that leaves the choice to tutti. */
export const automatic = 'auto'

/** Options that `train`, `fit` and the command line share: the system, the workers and the run folder. */
export interface SpreadOptions {
  /** The id of a system, or a custom system. For networks, `auto` lets `plan` choose the fastest system that learns the same as one worker. */
  readonly system?: string | AnySystem
  /** Options of the system, by name. */
  readonly systemOptions?: Readonly<Record<string, unknown>>
  /** Where workers run. @default threads, or mpi with hosts */
  readonly fabric?: FabricName
  /** Number of workers, or `auto` for the fastest number that changes only rounding errors. @default 1, or the slots of hosts without a fabric */
  readonly workers?: Count | 'auto'
  /** Worker threads in each process, for the fabric `hybrid`. On `virtual`, it is the number of workers of a simulated host. @default one process per host, and at least two processes */
  readonly threadsPerProcess?: Count
  /** Hosts that ssh reaches, with optional slots; a name alone means all its cores, but one slot if you set a fabric. For example, `['a', 'user@b:8']`. */
  readonly hosts?: readonly string[]
  /** A file that lists the hosts, or a program that prints them. It is read again during the run, which grows or shrinks with the list. */
  readonly hostsFrom?: LocalPath
  /** Continue on the remaining hosts, if they have at least this many workers. @default all workers, or 1 if the hosts come from a file */
  readonly minWorkers?: Count
  /**
   * Maximum number of restarts after lost workers. With 0, a lost worker ends the run, unless its system continues without it.
   * @default 10 in 5 minutes if the run makes progress, but 0 with injected faults
   */
  readonly restarts?: WholeNumber
  /** Extra arguments for mpirun. */
  readonly mpirunArgs?: readonly string[]
  /** The ports that a firewall leaves open between the hosts, such as `50000-50100`. @default all */
  readonly ports?: string
  /** Send Node, tutti, Open MPI and oneDNN to hosts that lack them. @default true */
  readonly kit?: boolean
  /** Do not encrypt the messages between workers, because only you can use their network. @default false */
  readonly trustedNetwork?: boolean
  /**
   * Maximum memory of the run on each host. Give bytes, or a string such as `'2GB'`. Rows that do not fit are read from the disk in passes.
   * @default the free memory
   */
  readonly memory?: number | string
  /** Read the rows from the disk in passes, even if they fit into memory. @default false */
  readonly passes?: boolean
  /** Make repeated runs identical to the last bit. Collectives then add in a fixed order. The workers, seed and backend must be the same. @default false */
  readonly reproducible?: boolean
  /** Maximum time to wait for another worker, in ms. On a GPU, the default is 15 minutes. @default 60000 */
  readonly timeoutMs?: Positive
  /** Simulate a network. Sets the latency and bandwidth of every link. */
  readonly network?: LinkShape
  /** Make a worker fail after n communications. For example, `[{ rank: 1, kind: 'crash', afterOperations: 100 }]`. */
  readonly faults?: readonly FaultSpec[]
  /** The run folder. Without it, no files are kept. An existing record in the folder is moved to `earlier/`. */
  readonly out?: LocalPath
  /** Delete an existing record in `out` instead of keeping it. @default false */
  readonly overwrite?: boolean
  /** Resume the run in this folder. With `auto`, resume the run in `out` if it has a checkpoint, and otherwise start it. */
  readonly resume?: LocalPath
  /** Seed of all random numbers. @default 1 */
  readonly seed?: WholeNumber
}

/** The options that say where workers run. */
export type WorkerOptions = Pick<SpreadOptions, WorkerOptionName>

/** Callbacks and cancellation. */
export interface RunOptions {
  /** Stops all workers at the same step, and saves a checkpoint. The run then prints a warning, and resolves with `summary.status` `interrupted`. */
  readonly signal?: AbortSignal
  /** Called for steps, evaluations, checkpoints and lost workers. */
  readonly onEvent?: (event: RunEvent) => void
  /** Name of the workload in the record, such as `lenet-5/mnist`. @default model/data */
  readonly workload?: string
}

/** When a run stops. */
export interface Ending {
  /** Number of passes over the training rows. */
  readonly epochs?: Positive
  /** Number of steps, instead of epochs. */
  readonly steps?: Count
  /** Stop when a metric reaches a value. */
  readonly metric?: number
}

/** The model, the data and the hyperparameters of a run. */
export interface TrainSpec extends SpreadOptions, TrainSettings {
  /**
   * A model, or a function `(columns, outputs, parts) => model`. The function is called after `prepare`, with the number of columns, the number of
   * classes or target values, and the number of columns of each part. Its fourth argument is the preprocessed training rows. A model with
   * several inputs splits the columns among them, in order.
   */
  readonly model:
    | Model
    | TrainedModel
    | ((columns: number, outputs: number, parts: Readonly<Record<string, number>>, rows: Dataset) => Model)
  /** The dataset. Use `data.fromArrays` for your own arrays. */
  readonly data: Dataset
  /**
   * Preprocessing for the columns of a table. It is fitted on the training rows and saved with the model, so the model accepts raw rows.
   * `auto` fills missing values, scales numbers, one-hot encodes categories and drops ID columns.
   * @default none, or that of a trained model
   */
  readonly prepare?: 'auto' | Transformer
  /** Rows to score during training. Give the fraction of `data` to hold out, or a dataset. @default the test rows of the dataset */
  readonly validation?: number | Dataset
  /**
   * The loss: a name, or a function `(output, target) => loss of each row` that uses layers. `model` is the output `loss` of an ONNX file.
   * @default `model` if the model has a loss, `cross-entropy` for classes, otherwise `mean-squared-error`
   */
  readonly loss?: LossName | LossFunction
  /** The metric for evaluations and stopping rules. @default accuracy, rmse or the loss, depending on the loss */
  readonly metric?: MetricName
  /** The optimiser. For example, `optim.sgd({ learningRate: 0.1 })` or `optim.adam()`. */
  readonly optimizer: OptimizerSpec
  /** Schedule of the learning rate. @default constant */
  readonly schedule?: ScheduleSpec
  /** Random changes to the training images, such as `{ flip: true, shift: 4 }`. @default none */
  readonly augmentation?: AugmentationSpec
  /** Rows that all workers together process in one step. @default 64, or all rows if there are fewer */
  readonly globalBatchSize?: Count
  /** How to assign rows to workers. @default shared, or contiguous for large data in several processes */
  readonly partition?: PartitionSpec
  /** When to stop. Give `epochs` or `steps`. With `metric`, the run stops earlier if the score reaches that value. */
  readonly until: Ending
  /** Stop after `patience` evaluations without improvement. */
  readonly earlyStopping?: { readonly patience: Count }
  /** Steps between evaluations. @default one epoch */
  readonly evaluateEvery?: Count
  /** Maximum L2 norm of the gradient. A larger gradient is scaled down. */
  readonly gradClipNorm?: Positive | undefined
  /** Maximum absolute value of each element of the gradient. */
  readonly gradClipValue?: Positive
  /** Time between checkpoints, in seconds. @default 60 */
  readonly checkpointEverySeconds?: NotNegative
  /**
   * Backend that executes the model; `auto` is the faster one for this processor. `measured` times the backends and their kernels instead, once per
   * model and machine, which takes seconds. Results are identical to the last bit only with the same backend.
   * @default auto
   */
  readonly driver?: 'auto' | 'measured' | 'onnxruntime' | 'onednn'
  /** Another name for `driver`. */
  readonly backend?: 'auto' | 'measured' | 'onnxruntime' | 'onednn'
  /**
   * Processor that computes the network. `gpu` needs `tutti install gpu`; each worker uses one GPU.
   * @default cpu
   */
  readonly device?: 'cpu' | 'gpu'
  /**
   * Number format in which large products and convolutions read their operands. On the CPU, `bfloat16` needs oneDNN and a processor that supports it.
   * Only a GPU has `tf32`; the CPU then uses `float32`. Parameters, gradients and sums stay float32.
   * @default float32; on a GPU, bfloat16 for images and Transformer models, and otherwise tf32
   */
  readonly precision?: 'float32' | 'tf32' | 'bfloat16'
  /**
   * On a GPU, computes the activations again in the backward pass, which saves most of their memory and takes about a third longer.
   * @default if they may not fit into the GPU
   */
  readonly recompute?: boolean
  /**
   * How workers on GPUs exchange their arrays: with NCCL from `device` to device, or through the memory of the `host`. `auto` is `device`
   * wherever the system and the machines allow it.
   * @default auto
   */
  readonly exchange?: 'auto' | 'device' | 'host'
  /**
   * Times of computations on `virtual`. `fixed` times are the same in every run. `measured` times are those of this machine, as in `plan`.
   * The record keeps them as `config.options.costs`; pass that table to repeat the run.
   * @default fixed
   */
  readonly costs?: 'fixed' | 'measured' | Readonly<Record<string, { readonly perCall: number; readonly perUnit: number }>>
  /** Threads within one operator; `auto` divides the cores among the workers. More workers are usually faster than more threads. @default 1 */
  readonly intraOpThreads?: Count | 'auto'
}
