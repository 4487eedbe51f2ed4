/** The interface that the algorithm of a system for streams implements. See `define-stream.ts` for its use. */
import type { StreamBlock, StreamTask } from './block.ts'
import type { StreamTakes } from './running-preparation.ts'
import type { NumericArray } from '../../../base/memory/dtype.ts'
import type { Messages, Place, RoleCode, State, Sums, Task } from '../../../engine/roles/role.ts'
import { option, type OptionValues } from '../../define.ts'

export type { StreamBlock, StreamTakes, StreamTask }

type Options = Readonly<Record<string, unknown>>

/** The facts about a stream that never change. */
export interface StreamShape<O extends Options = Options> {
  readonly task: StreamTask
  /** The number of features in a row of a block. */
  readonly width: number
  /** For each feature, 0 if it is a number. Otherwise it is a category code below this limit, which needs `takes: 'codes and gaps'`. */
  readonly categories: readonly number[]
  readonly options: O
}

/** Everything that the learner of one worker can use. */
export interface StreamSite<O extends Options = Options, Input = object> extends StreamShape<O>, Place, Messages, Sums {
  /** The `input` of `fit`. */
  readonly input: Input
  readonly worldSize: number
}

/** The algorithm on one worker. All workers get the same calls in the same order. */
export interface StreamLearner {
  /** Predicts each row of a block, and then learns from it. */
  process(block: StreamBlock): Task
  /** With `predictedBy: 'turns'`: whether the next block needs the features of other workers' rows, too (default: false). */
  readsAllRows?(): boolean
  /** Changes the predictions of a block after those of all workers were combined, for example to normalise them. */
  finish?(block: StreamBlock): void
  /** The arrays that this worker needs to resume. Names that start with `stream:` are reserved. */
  state(): State
  /** The result for `predict`, on rank 0 (default: its `state`). It may gather from other workers, but must not change what they learn. */
  model?(): Task<State>
}

/** The algorithm of a system for streams. */
export interface StreamCode<O extends Options = Options, Input = object> {
  /** The tasks that the system can do. On a dataset, it takes the first task that suits the target. */
  readonly tasks: readonly StreamTask[]
  /** The features of a block. With `scaled`, regression targets are standardised too. */
  readonly takes: StreamTakes
  /**
   * The workers that predict a row. By default, the predictions of `all` are summed. With `turns`, row i of the stream belongs to rank
   * i mod p, and the other workers do not get its `scaled` features.
   */
  readonly predictedBy?: 'all' | 'turns' | 'rank 0'
  /**
   * Creates the learner of a worker. It is called again if drift resets the model.
   * @param saved - This worker's `state`, if the run is resumed
   */
  open(site: StreamSite<O, Input>, saved: State | undefined): StreamLearner
  /** Fills in the predictions and details of a block from a finished `model`, without learning. */
  predict(model: State, block: StreamBlock, shape: StreamShape<O>): void
}

/** A state of one-dimensional arrays. @param prefix - The start of all their names */
export function vectors(arrays: Readonly<Record<string, NumericArray>>, prefix = ''): State {
  return Object.fromEntries(Object.entries(arrays).map(([name, values]) => [prefix + name, { shape: [values.length], values }]))
}

/** The options that all systems for streams have. */
export const streamOptions = {
  prepare: option.boolean({ default: true, doc: 'scale numbers, fill missing values and encode text as the model needs, row by row' }),
  clip: option.boolean({ default: true, doc: 'with prepare, clip extreme features and skip extreme targets' }),
  window: option.integer({ default: 1000, min: 1, max: 100_000, doc: 'number of recent rows in the window score' }),
  driftDelta: option.number({ default: 0.002, min: 0, max: 1, doc: 'δ of ADWIN; lower values report less drift, and 0 reports none' }),
  onDrift: option.choice(['report', 'reset'], { default: 'report', doc: 'keep the model after drift, or start a new one after the block' }),
  blockRows: option.integer({
    default: 250,
    min: 1,
    max: 100_000,
    doc: 'number of rows after which the workers combine their predictions',
  }),
}

export type StreamOptions = OptionValues<typeof streamOptions>

/** The metric of each task. */
export const streamMetrics: Readonly<Record<StreamTask, RoleCode['metric']>> = {
  classification: { name: 'accuracy', better: 'higher' },
  regression: { name: 'r2', better: 'higher' },
  clustering: { name: 'distance', better: 'lower' },
  anomalies: { name: 'auc', better: 'higher' },
}
