/** A wide table of numbers. */
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { compare } from './compare.ts'
import { lightGbm, oneCore, scikitLearn, spark } from './sides.ts'
import { wide } from './tables.ts'

export { threads } from './compare.ts'
export { versions } from './python.ts'

export function run(context: BenchContext): AsyncGenerator<BenchRow> {
  return compare(context, wide(context), { logistic: [scikitLearn, spark, oneCore], boosting: [lightGbm, oneCore] })
}
