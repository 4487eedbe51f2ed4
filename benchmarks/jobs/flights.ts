/** The flights against Python, and two cores against one. */
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { compare } from './compare.ts'
import { lightGbm, oneCore, scikitLearn, twoApart } from './sides.ts'
import { flights } from './tables.ts'

export { threads } from './compare.ts'
export { versions } from './python.ts'

export function run(context: BenchContext): AsyncGenerator<BenchRow> {
  return compare(context, flights(context), {
    logistic: [scikitLearn, oneCore, twoApart],
    boosting: [lightGbm, oneCore, twoApart],
    predict: [lightGbm, oneCore, twoApart],
  })
}
