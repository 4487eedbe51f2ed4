/** The command of each tool for a job. A fit prints a JSON object with its accuracy. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { missingOf, python } from './python.ts'
import type { Table } from './tables.ts'

export interface Job {
  /** `predict` applies the model that `boosting` has saved. */
  readonly kind: keyof typeof estimators | 'predict'
  readonly table: Table
  /** The folder of the benchmark. */
  readonly dir: string
  /** The folder for models and predictions. */
  readonly out: string
}

export interface Side {
  readonly name: string
  /** Says what to install, if the side cannot run. */
  missing(): string | undefined
  command(job: Job): readonly string[]
}

const estimators = {
  logistic: ['logistic-regression'],
  boosting: ['hist-gradient-boosting', '--set', 'early-stopping=false'],
  forest: ['random-forest', '--set', 'n-estimators=20', '--set', 'max-depth=10'],
}

const has = (program: string, flag: string): boolean => spawnSync(program, [flag]).status === 0
const canPin = existsSync('/proc/self/status') && has('taskset', '--version')

/** Keeps a command on the first cores that this process may use, so that its helper threads get no others. */
function pinned(cores: number, command: readonly string[]): readonly string[] {
  if (!canPin) return command
  const ranges = /Cpus_allowed_list:\s*(\S+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1]!.split(',')
  const allowed = ranges.flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, at) => first + at)
  })
  return ['taskset', '-c', allowed.slice(0, cores).join(), ...command]
}

function tuttiCommand({ kind, table, dir, out }: Job, cores: number, fabric = 'threads'): readonly string[] {
  const args =
    kind === 'predict'
      ? ['predict', join(out, 'boosting'), table.path, '-o', join(out, 'tutti.parquet')]
      : [
          'fit',
          table.path,
          '--target',
          table.target,
          '--estimator',
          ...estimators[kind],
          '--no-refit',
          '--force',
          '--json',
          '--out',
          join(out, kind),
        ]
  return pinned(cores, [process.execPath, join(dir, '../../dist/cli/main.js'), ...args, '--fabric', fabric, '--workers', `${cores}`])
}

const pythonCommand = (script: string, { kind, table, dir, out }: Job): readonly string[] =>
  pinned(2, [python, join(dir, 'peers', script), kind, JSON.stringify(table), out])

export const tutti: Side = { name: 'tutti', missing: () => undefined, command: (job) => tuttiCommand(job, 2) }

export const oneCore: Side = {
  name: 'tutti on one core',
  missing: () => (canPin ? undefined : 'needs Linux with taskset'),
  command: (job) => tuttiCommand(job, 1),
}

export const onMpi: Side = {
  name: 'tutti on MPI',
  missing: () => (canPin && has('mpirun', '--version') ? undefined : 'needs Linux with taskset and Open MPI'),
  command: (job) => tuttiCommand(job, 2, 'mpi'),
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
