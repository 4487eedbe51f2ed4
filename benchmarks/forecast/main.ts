import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import * as m3 from './m3.ts'
import * as tables from './tables.ts'

export const versions = () => ({ ...m3.versions(), ...tables.versions() })
export const threads = 'all cores for M3, and otherwise 1 each'

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  yield* m3.run(context)
  yield* tables.run(context)
}
