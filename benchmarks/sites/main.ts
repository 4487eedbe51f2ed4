import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { run as scores } from './scores.ts'
import { run as times } from './times.ts'

export { threads, versions } from './times.ts'

/** Measures training between sites against pooled rows and against Flower. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  yield* times(context)
  yield* scores(context)
}
