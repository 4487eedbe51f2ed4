/** A forest on the flights against Spark and Python. */
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { compare } from './compare.ts'
import { oneCore, scikitLearn, spark } from './sides.ts'
import { flights } from './tables.ts'

export { threads } from './compare.ts'
export { versions } from './python.ts'

export function run(context: BenchContext): AsyncGenerator<BenchRow> {
  return compare(context, flights(context), { forest: [spark, scikitLearn, oneCore] })
}
