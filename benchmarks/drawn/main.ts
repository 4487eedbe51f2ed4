/** Whole commands on tables that are drawn from a seed, against Polars with scikit-learn or LightGBM. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { missingOf, python, versions as pythonVersions } from '../jobs/python.ts'
import { bothCores, pinned } from '../jobs/sides.ts'
import { cached } from '../jobs/tables.ts'
import { measure, type TimedSide } from '../jobs/timing.ts'
import { type DrawnTable, drawTable, type Learner, learners } from './draw.ts'

const seed = Number(process.env['TUTTI_BENCH_SEED'] ?? 1)

export const versions = (): Readonly<Record<string, string>> => ({ ...pythonVersions(), seed: `${seed}` })
export const threads = '2 cores'

interface Job {
  readonly command: 'fit' | 'predict' | 'evaluate'
  readonly learner: Learner
  readonly file: string
  /** The folder of the benchmark, and the one for models and predictions. */
  readonly dir: string
  readonly out: string
}

function argumentsOf({ command, learner, file, out }: Job): readonly string[] {
  const model = join(out, 'model')
  if (command === 'predict') return [model, file, '-o', join(out, 'tutti.parquet')]
  if (command === 'evaluate') return [model, file, '--json', '--out', join(out, 'scores')]
  const target = learner.learns === 'nothing' ? [] : ['--target', 'y']
  const options = learner.options?.flatMap((option) => ['--set', option]) ?? []
  return [file, ...target, '--estimator', learner.id, ...options, '--no-refit', '--force', '--json', '--out', model]
}

const tutti: TimedSide<Job> = {
  name: 'tutti',
  missing: () => undefined,
  command: (job) =>
    pinned(bothCores, [process.execPath, join(job.dir, '../../dist/cli/main.js'), job.command, ...argumentsOf(job), '--workers', '2']),
}

const polars: TimedSide<Job> = {
  name: 'Polars with scikit-learn or LightGBM',
  missing: () => undefined,
  command: ({ command, learner, file, dir, out }) =>
    pinned(bothCores, [python, join(dir, 'peers/with_polars.py'), command, learner.id, file, out]),
}

function fileOf(table: DrawnTable, context: BenchContext): string {
  const name = `rows.${table.format}`
  const write = (folder: string) =>
    execFileSync(python, [join(context.dir, 'peers/write_table.py'), JSON.stringify(table), join(folder, name)])
  return join(cached(`drawn-${Object.values(table).join('-')}`, context, write), name)
}

function shapeOf({ rows, numbers, categories, texts, format }: DrawnTable): string {
  const others = [categories > 0 && `${categories} of categories`, texts > 0 && 'one of texts'].filter(Boolean)
  const columns = (numbers + categories + texts).toLocaleString('en')
  return `${rows.toLocaleString('en')} × ${columns}${others.length > 0 ? ` (${others.join(', ')})` : ''}, ${format}`
}

function meanOf(rows: readonly BenchRow[]): BenchRow {
  const mean = (pick: (row: BenchRow) => number): number => Math.exp(rows.reduce((sum, row) => sum + Math.log(pick(row)), 0) / rows.length)
  const figures = { ours: mean(({ ours }) => ours), peer: mean(({ peer }) => peer!), ratio: mean(({ ratio }) => ratio!) }
  return { case: 'geometric mean', unit: 's', peerName: polars.name, ...figures, spread: mean(({ spread }) => 1 + spread) - 1 }
}

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const missing = missingOf(['polars', 'numpy', 'scikit-learn', 'lightgbm'])
  if (missing) return context.log(`drawn: Python writes the tables, so nothing can run (${missing})`)
  const chosen = process.env['TUTTI_BENCH_MODELS']?.split(',')
  const out = mkdtempSync(join(tmpdir(), 'tutti-drawn-'))
  const rows: BenchRow[] = []
  try {
    for (const learner of learners.filter(({ id }) => chosen?.includes(id) ?? true)) {
      const table = drawTable(learner, seed, context.quick)
      const file = fileOf(table, context)
      for (const command of ['fit', 'predict', 'evaluate'] as const) {
        if (command === 'evaluate' && learner.learns === 'nothing') continue
        const title = `${command} ${learner.id}, ${shapeOf(table)}`
        rows.push(...(await measure(title, { command, learner, file, dir: context.dir, out }, [tutti, polars], context)))
        yield rows.at(-1)!
      }
    }
    if (rows.length > 0) yield meanOf(rows)
  } finally {
    rmSync(out, { recursive: true, force: true })
  }
}
