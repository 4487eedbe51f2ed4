/**
 * The flags of `tutti run` and `plan`. Most take their help and parser from the declaration of the library option (see
 * `flags-of.ts`). Configuration files are read with the same rows, so a key and its flag always mean the same.
 */
import { type Command, Option } from 'commander'
import { ConfigError } from '../../base/errors.ts'
import { declarePath, type PathUse } from '../files/declared-paths.ts'
import { fabricNames } from '../../fabric/launch.ts'
import { ending, trainSpec } from '../../run/options/option-table.ts'
import type { Ending, TrainSpec } from '../../run/options/spec.ts'
import { ownDefaults } from '../../experiments/workloads/own-defaults.ts'
import { fineTuning } from './fine-tuning-options.ts'
import { flagsOf, inLibrary, type ValuesOf } from './flags-of.ts'
import { optimizerNames } from './optimizers.ts'
import {
  argument,
  parseBoolean,
  parseBytes,
  parseCells,
  parseCount,
  parseNotNegative,
  parseNumber,
  parseOneOf,
  parseSetting,
  parseSize,
  parseUntil,
  repeatable,
} from '../terminal/parse.ts'
import { parseFault, parseHosts, parseNetwork, parsePartition, parseSchedule } from './parse-experiment.ts'
import { workerOptionNames } from '../../base/worker-option-names.ts'
import { parsePorts } from '../../fabric/hosts/ports.ts'
import { allLossNames } from '../../nn/losses.ts'
import type { RowRules } from '../../data/row-rules.ts'
import { kebabCase } from '../../workflows/flags.ts'

/** One flag. */
export interface RunOption {
  /** The key in configuration files. The flag is the same name in kebab-case. */
  readonly name: string
  /** The placeholder for the value in the help. Absent for switches. */
  readonly value?: string
  readonly doc: string
  parse(text: string): unknown
  /** May be given several times; the values form a list. */
  readonly repeatable?: true
  /** The switch is `--no-NAME`, and sets the option to false. */
  readonly negated?: true
  /** Present if the value may be a path. */
  readonly path?: PathUse
  /** Heading in the help. */
  readonly group: string
}

/** The parsed values of the flags that were given, by name. They are plain data. */
export type Settings = Readonly<Record<string, unknown>>

function parseClipping(text: string): number | 'none' {
  if (text === 'none') return text
  if (Number(text) > 0 && Number(text) < Number.POSITIVE_INFINITY) return Number(text)
  throw new ConfigError(`expected none or a number above 0, got '${text}'`)
}
/** @throws {ConfigError} if the number is so small that the user must have forgotten its unit */
function parseMemory(text: string): number {
  const bytes = parseBytes(text)
  if (bytes >= 100_000) return bytes
  throw new ConfigError(`expected a size with its unit, such as 500MB or 2GB, got '${text}'`)
}

function parsePortRange(text: string): string {
  parsePorts(text)
  return text
}

export const ofTrain = flagsOf<TrainSpec>(trainSpec)

const rows = {
  system: {
    path: { kind: 'input' },
    value: 'id',
    doc: 'id from `tutti systems`, your own file (./my-system.ts), or auto for the fastest system',
    parse: String,
  },
  workload: {
    value: 'id',
    doc: "id from `tutti workloads` (default: the system's default workload)",
    parse: String,
  },
  environment: {
    path: { kind: 'input' },
    value: 'id',
    doc: 'train an agent in this environment: an id from `tutti environment`, your own file (./my-environment.ts), or gym:ID',
    parse: String,
  },
  data: {
    path: { kind: 'table', keepsAddress: true },
    value: 'file',
    doc: 'your table: a file such as my.csv, an address, - for standard input, or a folder with one subfolder of images per class',
    parse: String,
  },
  edges: {
    path: { kind: 'table', keepsAddress: true },
    value: 'file',
    doc: 'list of edges between the rows of --data',
    parse: String,
  },
  nodes: { value: 'column', doc: 'with --edges: column that names the nodes (default: id or node, or else the first)', parse: String },
  frame: {
    value: 'upright|stored',
    doc: 'whether the boxes of a rotated photo belong to it as a viewer shows it, or to its stored pixels (default: detected)',
    parse: parseOneOf(['upright', 'stored'] as const),
  },
  masks: {
    value: 'classes|objects',
    doc: 'whether the values of a mask are classes, or number its objects (default: detected)',
    parse: parseOneOf(['classes', 'objects'] as const),
  },
  target: { value: 'column', doc: 'column to predict: name, or number from 0 (default: the last column)', parse: String },
  task: {
    value: 'classes|values',
    doc: 'type of the target (default: values if it has many different numbers)',
    parse: parseOneOf(['classes', 'values']),
  },
  split: {
    value: 'rule',
    doc: 'rows to hold out for scoring: random, distinct (with their copies), by:COLUMN, last[:COLUMN], after:COLUMN=DATE, or two as in last:day,by:customer (default: auto:20%, which looks for groups, copies and times)',
    parse: String,
  },
  model: {
    path: { kind: 'input' },
    value: 'model',
    doc: `hidden layer sizes, such as mlp:64,32, cnn for images, a file that exports a model, or one to fine-tune: hf:NAME, a folder or an .onnx file (default: ${ownDefaults.network.name})`,
    parse: String,
  },
  loss: {
    value: 'name',
    doc: 'cross-entropy, binary-cross-entropy, mean-squared-error, or model for the output loss of an .onnx file (default: by the model and the target)',
    parse: parseOneOf(allLossNames),
  },
  augment: { negated: true, doc: 'do not flip and shift the recordings or images of a collection in training', parse: parseBoolean },
  rows: { value: 'n', doc: 'use only the first n training rows (500, 10k, 1M)', parse: parseSize },
  ...ofTrain({ seed: {} }),
  set: {
    value: 'key=value',
    doc: 'option of the system (tutti systems ID lists them); may be repeated',
    parse: parseSetting,
    repeatable: true,
  },
} as const

/** Flags for reading tables. */
const reading = {
  query: { value: 'sql', doc: 'the rows to read from a postgres:// address', parse: String },
  sheet: { value: 'name', doc: 'sheet of an Excel workbook: name, or number from 1 (default: the first with a table)', parse: String },
  headerRow: { value: 'n', doc: 'line or Excel row with the column names, from 1 (default: detected)', parse: parseCount },
  encoding: { value: 'name', doc: 'encoding of a text file, such as windows-1250 (default: detected)', parse: String },
  detect: {
    value: 'basic|full',
    doc: 'basic reads 02134 as a number and 1/13/99 as text, and rejects a stray word among numbers (default: full)',
    parse: parseOneOf(['basic', 'full']),
  },
  guessTypes: { doc: 'find numbers and missing values in the text columns of Parquet, Arrow and PostgreSQL', parse: parseBoolean },
  ignore: { value: 'a,b', doc: 'columns to leave out: names, or numbers from 0', parse: parseCells, repeatable: true },
  numeric: {
    value: 'a,b',
    doc: 'columns to use as numbers, even if they look like ids or codes; $1,200 is read as 1200',
    parse: parseCells,
    repeatable: true,
  },
  categorical: {
    value: 'a,b',
    doc: 'columns to read as categories, in addition to the detected ones',
    parse: parseCells,
    repeatable: true,
  },
  text: {
    value: 'a,b',
    doc: 'columns of free text, in addition to the detected ones; a pretrained model reads only this column, or these two',
    parse: parseCells,
    repeatable: true,
  },
  missingValues: {
    value: 'a,b',
    doc: 'texts that mean a missing value, like an empty field (default: ?, NA, NaN, null, None); for masks, the unlabelled value',
    parse: parseCells,
    repeatable: true,
  },
  decimal: {
    value: '.|,',
    doc: 'decimal separator of a text file (default: detected)',
    parse: parseOneOf(['.', ',']),
  },
  dtype: {
    value: 'float32|float64',
    doc: 'type of the numbers; float64 keeps all digits of timestamps (default: float32, unless dates have times)',
    parse: parseOneOf(['float32', 'float64']),
  },
  dates: { value: 'day|month', doc: 'which part comes first in dates such as 03/04/2024', parse: parseOneOf(['day', 'month']) },
  zones: {
    value: 'utc|local',
    doc: 'read 08:15+01:00 as 07:15 or as 08:15 (default: local if the offsets of a feature differ)',
    parse: parseOneOf(['utc', 'local']),
  },
} as const

const ofWorkload = 'set by the workload'
export const networks = 'lan, 10gbit, 100mbit, wan, or DELAY:BYTES_PER_SECOND such as 5ms:12.5mb'
export const fabric = { value: 'name', takes: fabricNames.join(', '), parse: parseOneOf(fabricNames) } as const

const spreading = ofTrain({
  fabric,
  workers: {},
  threadsPerProcess: {},
  hosts: { value: 'a:8,b:8', parse: parseHosts },
  hostsFrom: { path: { kind: 'input' }, value: 'file', parse: String },
  ports: { value: 'first-last', parse: parsePortRange },
  kit: { negated: true, doc: 'do not send Node, tutti, Open MPI and oneDNN to hosts that lack them' },
  trustedNetwork: {},
  minWorkers: {},
  restarts: {},
  memory: { value: 'bytes', takes: 'such as 2GB; larger data is read from the disk in passes', parse: parseMemory },
  reproducible: {},
  timeoutMs: { value: 'ms' },
  network: { value: 'profile', takes: networks, parse: parseNetwork },
  mpirunArg: { of: 'mpirunArgs', value: 'arg', parse: String, repeatable: true },
  fault: {
    of: 'faults',
    value: 'kind:rank@n',
    takes: 'crash, throw, hang or slow, as in slow:1@100x2',
    parse: parseFault,
    repeatable: true,
  },
})

const budget = flagsOf<Ending>(ending)({
  epochs: { value: 'n', default: ofWorkload },
  steps: {},
  until: { of: 'metric', value: 'metric=value', takes: 'such as accuracy=0.98 or return=475', parse: parseUntil },
})

const training = ofTrain({
  globalBatchSize: { default: ofWorkload },
  microBatches: {},
  lastBatch: {},
  partition: {
    value: 'kind',
    takes: 'shared, iid, contiguous, by-label, dirichlet:ALPHA, by-group:COLUMN',
    parse: parsePartition,
  },
  optimizer: {
    value: 'name',
    takes: `${optimizerNames.join(', ')}, with default options; sgd and lars need --learning-rate`,
    default: ofWorkload,
    parse: parseOneOf(optimizerNames),
  },
  learningRate: { value: 'x', doc: 'base learning rate', parse: (text: string) => parseNumber(text, { above: 0 }) },
  momentum: { value: 'x', doc: 'momentum of sgd, rmsprop or lars', parse: (text: string) => parseNumber(text, { min: 0, below: 1 }) },
  weightDecay: { value: 'x', doc: 'weight decay of the optimiser', parse: parseNotNegative },
  schedule: {
    value: 'kind',
    takes: 'constant, cosine[:FLOOR], step:EVERY[:FACTOR], polynomial[:POWER] or inverse-sqrt:STEPS',
    default: ofWorkload,
    parse: parseSchedule,
  },
  warmup: { value: 'steps', doc: 'steps over which the learning rate grows from 0', parse: parseCount },
  gradClipNorm: { value: 'x|none', takes: 'a number, or none for no clipping', default: ofWorkload, parse: parseClipping },
  gradClipValue: {},
  validation: {
    value: 'share',
    takes: 'the fraction of the training rows to hold out',
    parse: (text: string) => parseNumber(text, { above: 0, below: 1 }),
  },
  evaluateEvery: { value: 'steps', default: '10 to 40 evaluations per run, or one if --steps is less than an epoch' },
  evaluationEpisodes: {
    value: 'n',
    doc: 'episodes per evaluation of an agent (default: 10, and 100 for the final result)',
    parse: parseCount,
  },
  patience: { value: 'n', doc: 'stop after n evaluations without improvement', parse: parseCount },
  keepBest: {},
  checkpointEverySeconds: { value: 's' },
  intraOpThreads: {},
  driver: { value: 'name', doc: 'backend that executes the model: auto, measured (times the alternatives first), onnxruntime or onednn' },
  backend: { value: 'name' },
  device: {},
  precision: {},
  recompute: {},
  exchange: {},
  costs: { value: 'name', takes: 'fixed or measured', parse: parseOneOf(['fixed', 'measured'] as const) },
})

/** Only `tutti run` accepts the task `text`. Readers never get it, so `RunSettings` lacks it; test for it with {@link isTextTask}. */
export const taskOfRun = {
  value: 'classes|values|text',
  doc: 'type of the target; with text, the model learns to write it (default: values if it has many different numbers)',
  parse: parseOneOf(['classes', 'values', 'text']),
}

/** The settings of `tutti run`. */
export type RunSettings = ValuesOf<
  typeof rows & typeof fineTuning & typeof reading & typeof spreading & typeof budget & typeof training
> & {
  /** Those of a resumed run (default: the usual ones). */
  readonly rowRules?: RowRules
}

/** The settings for training and stopping, which `run` and `compare` share. */
export type TrainingSettings = ValuesOf<typeof budget & typeof training>

/** The names of the training flags. */
export const trainingNames = Object.keys(training) as readonly (keyof typeof training)[]

/** The flags for workers and fabric, as library options. */
export const spreadOf = (settings: Settings) => inLibrary(spreading, settings)
/** The training flags that are also library options. */
export const trainingOf = (settings: Settings) => inLibrary(training, settings)

export const tableOf = (group: string, entries: Readonly<Record<string, Omit<RunOption, 'name' | 'group'>>>): RunOption[] =>
  Object.entries(entries).map(([name, entry]) => ({ name, group, ...entry }))

/** The flags that `tutti compare` shares with `tutti run`. */
export const sharedFlags = { rows, spreading, budget, training }

/** The flags that say where workers run, for commands that do not train. */
export const workerOptions: readonly RunOption[] = tableOf(
  'Workers and fabric:',
  Object.fromEntries(Object.entries(spreading).filter(([, { of }]) => workerOptionNames.some((name) => name === of))),
)

/** The flags for reading the user's table, in every command that reads one. */
export const readingOptions: readonly RunOption[] = tableOf('Reading a table:', reading)

/** Options of `tutti run`. */
export const runOptions: readonly RunOption[] = [
  ...tableOf('What to run:', {
    ...rows,
    data: { ...rows.data, doc: `${rows.data.doc}; also recordings, clips, masks or boxes, as below` },
    task: taskOfRun,
  }),
  ...tableOf('Fine-tuning:', fineTuning),
  ...readingOptions,
  ...tableOf('Workers and fabric:', spreading),
  ...tableOf('When to stop:', budget),
  ...tableOf('Training of networks (overrides the workload):', training),
]

/** The flags that apply only with `--data`. */
export const ownOptions = [
  ...runOptions.filter(({ name }) =>
    ['target', 'task', 'split', 'model', 'loss', 'augment', 'edges', 'nodes', 'frame', 'masks'].includes(name),
  ),
  ...readingOptions,
]

/** Adds the options to a command, under their headings. */
export function addOptions(command: Command, options: readonly RunOption[]): Command {
  for (const option of options) {
    const flag = `--${option.negated ? 'no-' : ''}${kebabCase(option.name)}`
    const made = new Option(option.value === undefined ? flag : `${flag} <${option.value}>`, option.doc).helpGroup(option.group)
    if (option.value !== undefined) made.argParser(parserOf(option))
    if (option.path) declarePath(made, option.path)
    // Without a default, commander would set true, which would override a configuration file or a resumed run.
    command.addOption(option.negated ? made.default(null) : made)
    if (option.negated) delete command.opts()[option.name]
  }
  return command
}

/** Picks the given options from the values that commander parsed. */
export function settingsOf(parsed: Readonly<Record<string, unknown>>, options: readonly RunOption[]): Settings {
  return Object.fromEntries(options.flatMap(({ name }) => (parsed[name] === undefined ? [] : [[name, parsed[name]]])))
}

/**
 * Merges two sets of settings; `later` wins. `epochs` and `steps` exclude each other, so either one in `later` removes the other.
 * @throws {ConfigError} if `later` has both
 */
export function settingsOver<T extends Settings>(earlier: T, later: T): T {
  const { epochs, steps } = later
  if (epochs !== undefined && steps !== undefined)
    throw new ConfigError(`--epochs, --steps: these flags exclude each other — expected --epochs or --steps, got ${epochs} and ${steps}`)
  const replaced = epochs !== undefined ? 'steps' : steps !== undefined ? 'epochs' : undefined
  return { ...Object.fromEntries(Object.entries(earlier).filter(([name]) => name !== replaced)), ...later } as T
}

function parserOf({ parse, repeatable: isRepeatable }: RunOption): (text: string, earlier: unknown) => unknown {
  return isRepeatable ? (text, earlier) => repeatable(parse)(text, earlier as unknown[] | undefined) : argument(parse)
}
