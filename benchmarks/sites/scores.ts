/** The parts that measure no time, so they may run on a busy machine. */
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { run as intervals } from './intervals.ts'
import { run as pooled } from './pooled.ts'
import { run as privacy } from './privacy.ts'
import { run as unequal } from './unequal.ts'

export { threads } from './times.ts'

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  for (const part of [unequal, privacy, intervals, pooled]) yield* part(context)
}
