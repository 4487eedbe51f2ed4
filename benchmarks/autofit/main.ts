import { delimiter } from 'node:path'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { timeFirstModels } from './first-model.ts'
import { compareOnMixed } from './mixed.ts'
import { mixedTables } from './mixed-tables.ts'
import { cores, seenVersions } from './peers.ts'
import { compareOnPlain } from './plain.ts'
import { plainIds } from './plain-tables.ts'

export const versions = () => seenVersions
export const threads = `${cores} each`

const groups = new Map([
  ['plain', plainIds],
  ['mixed', [...mixedTables.keys()]],
])

/** Compares the held-out scores of `autofit` with those of other libraries. `--rounds` is the number of seeds. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const seeds = Array.from({ length: context.rounds ?? (context.quick ? 1 : 3) }, (_, at) => at + 1)
  const defaults = context.quick ? ['sonar', 'housing', 'titanic'] : [...groups.keys(), 'first']
  const ids = (process.env['TUTTI_BENCH_TABLES']?.split(delimiter) ?? defaults).flatMap((id) => groups.get(id) ?? id)
  const plain = ids.filter((id) => !mixedTables.has(id) && id !== 'first')
  const mixed = ids.filter((id) => mixedTables.has(id))
  if (plain.length > 0) yield* compareOnPlain(context, plain, seeds)
  if (mixed.length > 0) yield* compareOnMixed(context, mixed, seeds)
  if (ids.includes('first')) yield* timeFirstModels(context, seeds)
}
