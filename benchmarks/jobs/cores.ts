/** Two cores against one on ten times the flights, where the warm-up of each thread matters less. */
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { compare } from './compare.ts'
import { oneCore } from './sides.ts'
import { flights } from './tables.ts'

export { threads } from './compare.ts'

export function run(context: BenchContext): AsyncGenerator<BenchRow> {
  const table = flights(context, 160)
  return compare(context, table && { ...table, name: 'ten times the flights' }, { logistic: [oneCore] })
}
