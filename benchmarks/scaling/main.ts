import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { jobs } from './jobs.ts'
import { largerBatch } from './larger-batch.ts'
import { manyWorkers } from './many-workers.ts'
import { meanSpeedUps, mpiLosses, secondWorker } from './second-worker.ts'

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const only = (process.env['TUTTI_BENCH_CASES'] ?? '').split(';')
  const parts = Object.entries({ times: secondWorker, losses: mpiLosses, counts: manyWorkers }).flatMap(([kind, measure]) =>
    jobs.map(([system, workload]) => ({
      title: `${kind} of ${system}, ${workload}`,
      measure: () => measure(context, `${system}, ${workload}`, `--system ${system} --workload ${workload}`),
    })),
  )
  const chosen = [{ title: 'larger batch', measure: () => largerBatch(context) }, ...parts].filter(({ title }) =>
    only.some((part) => title.includes(part)),
  )
  if (chosen.length === 0) throw new Error(`bench: TUTTI_BENCH_CASES — expected times, losses, counts, larger batch or a job, got ${only}`)
  const rows: BenchRow[] = []
  for (const { title, measure } of context.quick ? chosen.slice(0, 2) : chosen) {
    context.log(`scaling: ${title}`)
    try {
      const kept = context.kept.filter((row) => partOf(row) === title)
      const measured = kept.length > 0 ? kept : await measure()
      rows.push(...measured)
      yield* measured
    } catch (error) {
      // A missing dataset must not end the other jobs.
      context.log(`scaling: left out, because ${(error as Error).message}`)
    }
  }
  if (rows.length === 0) throw new Error('bench: no job could run')
  yield* meanSpeedUps(rows)
}

/** The title of the part that measured a row. */
function partOf(row: BenchRow): string {
  const [job, detail] = row.case.split(': ')
  if (detail === undefined) return 'larger batch'
  return `${detail.endsWith('workers') ? 'counts' : detail.endsWith('on MPI') ? 'losses' : 'times'} of ${job}`
}
