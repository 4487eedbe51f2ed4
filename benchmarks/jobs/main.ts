/** Runs all parts. Each of them is also a benchmark of its own. */
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import * as cores from './cores.ts'
import * as driver from './driver.ts'
import * as flights from './flights.ts'
import * as forest from './forest.ts'
import * as media from './media.ts'
import * as spark from './spark.ts'
import * as tickets from './tickets.ts'
import * as wide from './wide.ts'

export { threads } from './compare.ts'
export { versions } from './python.ts'

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  for (const part of [flights, spark, forest, wide, tickets, cores, driver, media]) yield* part.run(context)
}
