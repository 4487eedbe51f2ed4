/** Times whole commands in fresh processes. All baselines of a job share the rounds of tutti, and no round is spent on warming up. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { type Job, type Side, tutti } from './sides.ts'
import type { Table } from './tables.ts'
import { measure } from './timing.ts'

/** The baselines of each job, in the order of the jobs. */
type Baselines = Partial<Record<Job['kind'], readonly Side[]>>

export const threads = '2 cores, unless a row says otherwise'

const titles = {
  logistic: 'logistic regression',
  boosting: 'boosting',
  forest: 'forest',
  predict: 'predictions into Parquet',
  speech: 'transcripts',
  masks: 'masks',
  boxes: 'boxes',
}

export async function* compare(context: BenchContext, table: Table | undefined, baselines: Baselines): AsyncGenerator<BenchRow> {
  if (!table) return
  const out = mkdtempSync(join(tmpdir(), 'tutti-jobs-'))
  const keptOf = (kind: Job['kind']): BenchRow[] =>
    context.kept.filter((row) => row.case === titleOf({ table, kind }) && baselines[kind]?.some(({ name }) => name === row.peerName))
  const isDone = (kind: Job['kind']): boolean => keptOf(kind).length === (baselines[kind]?.length ?? 0)
  try {
    for (const [kind, peers] of Object.entries(baselines) as [Job['kind'], Side[]][]) {
      // Predictions need the models, which an interrupted benchmark does not keep.
      const isKept = isDone(kind) && (kind !== 'boosting' || isDone('predict'))
      yield* isKept
        ? keptOf(kind)
        : await measure(titleOf({ table, kind }), { kind, table, dir: context.dir, out }, [tutti, ...peers], context)
    }
  } finally {
    rmSync(out, { recursive: true, force: true })
  }
}

const titleOf = ({ table, kind }: Pick<Job, 'table' | 'kind'>): string => `${table.name}, ${titles[kind]}`
