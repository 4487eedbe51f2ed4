/** What each worker communicates in a step. The virtual fabric counts this for more workers than the machine has cores. */
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { freshRun } from './fresh-run.ts'
import { figure } from './second-worker.ts'

export async function manyWorkers({ dir }: BenchContext, name: string, flags: string): Promise<BenchRow[]> {
  // All steps of a network send about the same.
  const steps = flags.replace(/--steps \d+/, '--steps 3')
  // Simulating the messages of all trees would take too long.
  const short = flags.includes('gbt-hist') ? `${flags} --steps 2` : steps
  const rows: BenchRow[] = []
  // A batch of this text has only 20 streams.
  for (const workers of flags.includes('/ptb') ? [8] : [8, 32]) {
    const { roundsPerWorkerStep, bytesPerWorkerStep } = await freshRun(dir, `${short} --workers ${workers} --fabric virtual`)
    rows.push(
      figure(`${name}: ${workers} workers`, 'operations per worker and step', roundsPerWorkerStep),
      figure(`${name}: ${workers} workers`, 'bytes per worker and step', bytesPerWorkerStep),
    )
  }
  return rows
}
