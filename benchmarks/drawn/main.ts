/** Whole commands and scripts on data that is drawn from a seed, against the usual scripts in Python. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BenchContext, type BenchRow, geometricMeanOf } from '../../dist/experiments/bench/bench.js'
import { missingOf, versions as pythonVersions } from '../jobs/python.ts'
import { bothCores, pinned } from '../jobs/sides.ts'
import { measure, type TimedSide } from '../jobs/timing.ts'
import { learners, otherKinds } from './draw.ts'
import type { Job, Place, Side } from './job.ts'
import { otherJob } from './other-jobs.ts'
import { tableJobs } from './table-jobs.ts'

const seed = Number(process.env['TUTTI_BENCH_SEED'] ?? 4)
const packages = ['polars', 'numpy', 'scikit-learn', 'lightgbm', 'shap', 'fastapi', 'uvicorn', 'statsforecast', 'mlxtend']

export const versions = (): Readonly<Record<string, string>> => ({ ...pythonVersions(), seed: `${seed}` })
export const threads = '2 cores'

const sideOf = (name: string, side: Side): TimedSide<Job> => ({
  name,
  missing: () => undefined,
  command: (job) => pinned(bothCores, job[side]),
  scoreOf: (job) => job.scoreOf?.(side),
})

function* jobsOf(place: Place): Generator<Job> {
  const isChosen = (id: string): boolean => process.env['TUTTI_BENCH_MODELS']?.split(',').includes(id) ?? true
  for (const learner of learners) if (isChosen(learner.id)) yield* tableJobs(learner, place)
  for (const kind of otherKinds) if (isChosen(kind)) yield otherJob(kind, place)
}

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const missing = missingOf(packages)
  if (missing) return context.log(`drawn: Python writes the tables, so nothing can run (${missing})`)
  const out = mkdtempSync(join(tmpdir(), 'tutti-drawn-'))
  const rows: BenchRow[] = []
  try {
    for (const job of jobsOf({ ...context, seed, out })) {
      rows.push(...(await measure(job.title, job, [sideOf('tutti', 'ours'), sideOf('Python', 'peer')], context)))
      yield rows.at(-1)!
    }
    if (rows.length > 0) yield geometricMeanOf(rows)
  } finally {
    rmSync(out, { recursive: true, force: true })
  }
}
