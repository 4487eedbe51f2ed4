/** One CSV file with dates and text. */
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { compare } from './compare.ts'
import { oneCore, scikitLearn, spark } from './sides.ts'
import { tickets } from './tables.ts'

export { threads } from './compare.ts'
export { versions } from './python.ts'

export function run(context: BenchContext): AsyncGenerator<BenchRow> {
  return compare(context, tickets(context), { logistic: [scikitLearn, spark, oneCore] })
}
