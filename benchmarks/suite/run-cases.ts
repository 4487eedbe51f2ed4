/** Runs cases of the suite for the benchmarks that it has replaced. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type BenchContext, cacheFolder } from '../../dist/experiments/bench/bench.js'
import { type CompareCase, distinct, groupCases, Results, runComparison, seeded } from '../../dist/experiments/suite/for-scripts.js'

/** Runs each case with the seeds 1 to `numSeeds`. The records stay in the cache until all have ended, so that the next call resumes. */
export async function runCases(name: string, cases: readonly CompareCase[], numSeeds: number, context: BenchContext): Promise<Results> {
  const out = join(cacheFolder(), 'bench', context.quick ? `${name}-quick` : name)
  const seeds = Array.from({ length: context.rounds ?? (context.quick ? 1 : numSeeds) }, (_, at) => at + 1)
  const { rows } = await runComparison(
    { cases: seeded(distinct(cases), seeds), out, resume: true },
    {
      signal: context.signal,
      onProgress({ run, runs, case: { workload, system }, event }) {
        const title = `${name}: [${run}/${runs}] ${system as string} on ${workload}`
        if (event.type === 'begin') context.log(title)
        if (event.type === 'skipped') context.log(`${title} is skipped: ${event.reason}`)
      },
    },
    { deadline: Number.POSITIVE_INFINITY, isSuite: true },
  )
  rmSync(out, { recursive: true, force: true })
  return new Results(groupCases(rows), [], 0)
}
