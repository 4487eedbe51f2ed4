/** The command of each tool for a job. A fit prints a JSON object with its accuracy, or with another `score`. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { missingOf, python } from './python.ts'
import type { Table } from './tables.ts'
import type { TimedSide } from './timing.ts'

export interface Job {
  /** `predict` applies the model that `boosting` has saved. */
  readonly kind: keyof typeof estimators | keyof typeof collections | 'predict'
  readonly table: Table
  /** The folder of the benchmark. */
  readonly dir: string
  /** The folder for models and predictions. */
  readonly out: string
}

export type Side = TimedSide<Job>

const estimators = {
  logistic: ['logistic-regression'],
  boosting: ['hist-gradient-boosting', '--set', 'early-stopping=false'],
  forest: ['random-forest', '--set', 'n-estimators=20', '--set', 'max-depth=10'],
}

/** The file that lists each collection, and its flags. */
const collections = { speech: ['list.csv', '--task', 'text'], masks: ['masks.csv'], boxes: ['annotations.json'] } as const

const has = (program: string, flag: string): boolean => spawnSync(program, [flag]).status === 0
const canPin = existsSync('/proc/self/status') && has('taskset', '--version')

export const bothCores = [0, 1]

/** The numbers of the cores that this process may use. */
export function allowedCores(): number[] {
  const ranges = /Cpus_allowed_list:\s*(\S+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1]!.split(',')
  return ranges.flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, at) => first + at)
  })
}

/** Keeps a command and its helper threads on some cores. @param cores - Their positions among those that this process may use */
export function pinned(cores: readonly number[], command: readonly string[]): readonly string[] {
  if (!canPin) return command
  const allowed = allowedCores()
  return ['taskset', '-c', cores.map((at) => allowed[at % allowed.length]).join(), ...command]
}

function argumentsOf({ kind, table, out }: Job, suffix: string): readonly string[] {
  if (kind === 'predict') return ['predict', join(out, 'boosting'), table.path, '-o', join(out, `tutti${suffix}.parquet`)]
  const saving = ['--force', '--json', '--out', join(out, kind + suffix)]
  if (kind === 'logistic' || kind === 'boosting' || kind === 'forest')
    return ['fit', table.path, '--target', table.target, '--estimator', ...estimators[kind], '--no-refit', ...saving]
  const [list, ...flags] = collections[kind]
  return ['run', '--data', join(table.path, list), ...flags, '--epochs', `${table.epochs}`, ...saving]
}

function tuttiCommand(job: Job, cores: readonly number[], fabric = 'threads'): readonly string[] {
  const args = argumentsOf(job, cores.includes(0) ? '' : '-beside')
  return pinned(cores, [
    process.execPath,
    join(job.dir, '../../dist/cli/main.js'),
    ...args,
    '--fabric',
    fabric,
    '--workers',
    `${cores.length}`,
  ])
}

const pythonCommand = (script: string, { kind, table, dir, out }: Job): readonly string[] =>
  pinned(bothCores, [python, join(dir, 'peers', script), kind, JSON.stringify(table), out])

export const tutti: Side = { name: 'tutti', missing: () => undefined, command: (job) => tuttiCommand(job, bothCores) }

export const oneCore: Side = {
  name: 'tutti on one core',
  missing: () => (canPin ? undefined : 'needs Linux with taskset'),
  command: (job) => tuttiCommand(job, [0]),
}

/** Two independent commands show what the machine allows, because its cores may share their caches or their arithmetic units. */
export const twoApart: Side = { ...oneCore, name: 'two such commands at once', beside: (job) => tuttiCommand(job, [1]) }

export const onMpi: Side = {
  name: 'tutti on MPI',
  missing: () => (canPin && has('mpirun', '--version') ? undefined : 'needs Linux with taskset and Open MPI'),
  command: (job) => tuttiCommand(job, bothCores, 'mpi'),
}

const pandasWith = (library: string): Side => ({
  name: `pandas with ${library}`,
  missing: () => missingOf(['pandas', 'pyarrow', 'scikit-learn', 'lightgbm']),
  command: (job) => pythonCommand('with_pandas.py', job),
})

export const scikitLearn = pandasWith('scikit-learn')
export const lightGbm = pandasWith('LightGBM')

export const spark: Side = {
  name: 'Spark MLlib',
  missing: () => (has('java', '-version') ? missingOf(['pyspark', 'numpy']) : 'apt-get install default-jre-headless'),
  command: (job) => pythonCommand('with_spark.py', job),
}

export const pyTorch: Side = {
  name: 'PyTorch with a DataLoader',
  missing: () => missingOf(['torch', 'pillow', 'jiwer', 'pycocotools']),
  command: (job) => pythonCommand('with_pytorch.py', job),
}
