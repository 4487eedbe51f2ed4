/** The options, events and result of `stream`. */
import { csvOptions, type CsvOptions } from '../../data/readers/csv-options.ts'
import type { StreamTask } from '../../systems/streams/parts/block.ts'
import { mostCategories } from '../../systems/streams/parts/running-preparation.ts'
import { integerIn, kinds, type KnownOptions, oneOf } from '../../base/option-checks.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import type { RunEvent } from '../options/events.ts'
import { spreadOptions } from '../options/known-options.ts'
import type { SpreadOptions } from '../options/spec.ts'
import type { StreamPrediction } from './predictions.ts'
import type { RowIterable } from './sources/iterable-source.ts'
import type { StreamModel } from './stream-model.ts'
import { badRowRules, type BadRows } from './rows/row-batch.ts'

/** The part of a writable Node stream that tutti uses. It is declared here, so that programs compile without the types of Node. */
export interface TextStream {
  write(text: string, done: (error?: Error | null) => void): unknown
  on(event: 'error', listener: () => void): unknown
}

/** The names of the tasks for users. */
export const taskNames = {
  classes: 'classification',
  values: 'regression',
  clusters: 'clustering',
  anomalies: 'anomalies',
} as const satisfies Readonly<Record<string, StreamTask>>

/** The options of `data.readFile` that a stream has too. */
export const readingNames = [
  'ignore',
  'categorical',
  'numeric',
  'text',
  'missingValues',
  'dates',
  'decimal',
  'delimiter',
  'header',
  'headerRow',
  'columns',
] as const

/** The options of `stream`. A resumed run remembers all that are plain data, except `rows` and the URL of a broker. */
export interface StreamSpec extends Omit<SpreadOptions, 'memory' | 'passes'>, Pick<CsvOptions, (typeof readingNames)[number]> {
  /**
   * The path or address of a CSV or JSON Lines file, `-` for standard input, the URL of an AMQP broker, a Node stream, or any iterable of objects,
   * arrays, lines or bytes.
   */
  readonly source?: string | RowIterable
  /** Wait for more rows at the end of the file, also after it is truncated or replaced (default: false). */
  readonly follow?: boolean
  /** The queue to read, if the source is a broker. */
  readonly queue?: string
  /** The SQL whose result is read, if the source is a `postgres://` address. */
  readonly query?: string
  /** The column to predict: a name, a number from 0, or `none` (default: the last column, or `none` for clusters and anomalies). */
  readonly target?: string | number
  /** The kind of prediction (default: what suits the target and the system). */
  readonly task?: keyof typeof taskNames
  /** Columns to copy in front of the predictions, such as an id. The model does not use them. */
  readonly keep?: readonly (string | number)[]
  /** The number of codes for a text column, 2 to 256. The first texts get their own, and later ones are hashed (default: 50, or 256 for many texts). */
  readonly maxCategories?: number
  /** Whether a row that cannot be read ends the stream, gets an `empty` prediction, or gets none (default: `stop` for a file, else `empty`). */
  readonly badRows?: BadRows
  /** Stop after this many more rows. The last message of a queue is always read to its end. */
  readonly rows?: number
  /** After drift, `report` keeps the model, and `reset` starts a new one (default: `report`). */
  readonly onDrift?: 'report' | 'reset'
  /** The number of recent rows in the window score (default: 1000). */
  readonly window?: number
  /** A file or a Node stream for the predictions. The run ends quietly if the reader of a pipe closes it. */
  readonly output?: string | TextStream
  /** The format of `output` (default: `jsonl` for a file that ends in .jsonl, and otherwise `csv`). */
  readonly format?: 'csv' | 'jsonl'
  /** Write text cells of CSV unchanged, even if a spreadsheet would run them as formulas (default: false). */
  readonly exact?: boolean
  /** Time between checkpoints, in seconds (default: 10). */
  readonly checkpointEverySeconds?: number
  /** Called for each row, in order. If it returns a promise or another object with `then`, the stream waits for it. */
  readonly onPrediction?: (prediction: StreamPrediction) => unknown
  readonly onEvent?: (event: StreamEvent) => void
  /** Stops reading. The run learns the rows that it has read, saves, and resolves with `endedBy: 'signal'`. Prefer the second argument of `stream`. */
  readonly signal?: AbortSignal
}

/** The state of a stream. A score is null until there are enough rows for it. */
export interface StreamProgress {
  /** The number of all rows so far, including the bad ones. */
  readonly rows: number
  readonly badRows: number
  readonly drifts: number
  /** The score of all predictions so far: accuracy, R², the mean squared distance from the centre, or the AUC of anomaly scores. */
  readonly score: number | null
  /** The score of the last `window` rows. */
  readonly windowScore: number | null
  /** For classes: Cohen's kappa, which is 0 if the predictions are no better than chance. */
  readonly kappa: number | null
  /** For classes and values: the score of always predicting the most frequent class, or the mean, of the rows so far. */
  readonly baselineScore: number | null
}

/** The events of a stream. Row numbers count from 1. */
export type StreamEvent =
  | {
      readonly type: 'start'
      readonly system: string
      readonly task: keyof typeof taskNames
      readonly metric: string
      readonly target: string | null
      readonly features: readonly string[]
    }
  /** An assumption about the rows, an extreme value, a change of the file, or a checkpoint that could not be written. */
  | { readonly type: 'note'; readonly message: string }
  | { readonly type: 'badRow'; readonly row: number; readonly line?: number; readonly message: string }
  | { readonly type: 'drift'; readonly row: number; readonly action: 'report' | 'reset' }
  | Extract<RunEvent, { type: 'restarted' | 'waiting' }>
  /** At most one per second. */
  | ({ readonly type: 'progress'; readonly rowsPerSecond: number } & StreamProgress)
  /** The rows up to this number are saved, and their predictions are delivered. */
  | { readonly type: 'checkpoint'; readonly rows: number }

/** The result of `stream`: its record, its last state and its model. */
export interface StreamRun extends RunRecord, StreamProgress {
  readonly model: StreamModel
  /** For values: the number of rows that were predicted and scored, but not learned, because they have an extreme value. */
  readonly extremeRows: number
  /** `source`: it has no more rows. `rows`: the limit was reached. `output`: its reader has closed it. */
  readonly endedBy: 'source' | 'rows' | 'signal' | 'output'
  readonly dir?: string
}

const hasMember = (value: unknown, ...names: readonly PropertyKey[]): boolean =>
  typeof value === 'object' && value !== null && names.some((name) => name in value)
const { memory: _, passes: __, ...spread } = spreadOptions

/** The check of each option. */
export const streamChecks: KnownOptions = {
  source: {
    expected: 'a path, a URL, a stream or an iterable of rows',
    fits: (value) => typeof value === 'string' || hasMember(value, Symbol.asyncIterator, Symbol.iterator),
  },
  follow: kinds.flag,
  queue: kinds.text,
  query: kinds.text,
  target: csvOptions['target']!,
  task: oneOf(...Object.keys(taskNames)),
  keep: csvOptions['ignore']!,
  maxCategories: integerIn(2, mostCategories),
  badRows: oneOf(...badRowRules),
  rows: kinds.count,
  onDrift: oneOf('report', 'reset'),
  window: kinds.count,
  output: { expected: 'a path or a writable stream', fits: (value) => typeof value === 'string' || hasMember(value, 'write') },
  format: oneOf('csv', 'jsonl'),
  exact: kinds.flag,
  checkpointEverySeconds: kinds.notNegative,
  onPrediction: kinds.callback,
  onEvent: kinds.callback,
  signal: kinds.signal,
  ...Object.fromEntries(readingNames.map((name) => [name, csvOptions[name]!])),
  ...spread,
}
