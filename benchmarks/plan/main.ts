import { systems } from 'tutti'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import {
  accuracyOf,
  type Check,
  type CompareCase,
  casesOf,
  checksIn,
  learnsAsOne,
  simulator,
  stepOf,
} from '../../dist/experiments/suite/for-scripts.js'
import { groupBy } from '../../src/base/group-by.ts'
import { figure } from '../scaling/second-worker.ts'
import { runCases } from '../suite/run-cases.ts'

const wanted = new RegExp(process.env['TUTTI_BENCH_CASES'] ?? '')

function titleOf({ group = '', workload }: Pick<CompareCase, 'group' | 'workload'>, system: string): string {
  const [, hosts, link] = /(\d+ hosts) at (.*)/.exec(group) ?? []
  return `${hosts ? `${hosts}, ${link}: ` : ''}${workload} with ${system}`
}

/** The part `simulator` of the suite, which compares simulated steps with real ones. */
export async function run(context: BenchContext): Promise<BenchRow[]> {
  const cases = casesOf(simulator).filter((one) => wanted.test(titleOf(one, one.system as string)))
  const checks = cases.length === 0 ? [] : checksIn((await runCases('plan', cases, 3, context)).cases)
  if (checks.length === 0) return []
  const groups = groupBy(checks, ({ of }) => of)
  return [...groups.flatMap((group) => [...group.flatMap(rowsOf), ...recommended(group)]), ...summary(checks)]
}

function rowOf(title: string, ours: number, { real, taken }: Check, peerName: string): BenchRow {
  const spread = relativeSpread(real.done.map(stepOf))
  return { case: title, unit: 'ms a step', ours: 1000 * ours, peer: 1000 * taken, peerName, ratio: ours / taken, spread }
}

function rowsOf(check: Check): BenchRow[] {
  const { system, done } = check.real
  const title = titleOf(check.of, system)
  return [
    rowOf(title, check.expected, check, `a run of ${system}`),
    figure(title, '% without a core', 100 * median(done.map(({ queuedShare = 0 }) => queuedShare))),
    figure(title, '% waiting', 100 * median(done.map(({ waitShare }) => waitShare))),
  ]
}

/** The real step of the system that a plan would recommend, beside that of the fastest one. */
function recommended(group: readonly Check[]): BenchRow[] {
  const alike = group.filter(({ real }) => learnsAsOne(systems[real.system]!))
  if (alike.length < 2) return []
  const [chosen, best] = (['expected', 'taken'] as const).map((by) => alike.toSorted((a, b) => a[by] - b[by])[0]!)
  return [rowOf(titleOf(chosen!.of, 'the first of the plan, as run'), chosen!.taken, best!, 'the best way, as run')]
}

function summary(checks: readonly Check[]): BenchRow[] {
  const { errors, noise, orders } = accuracyOf(checks)
  const plain = { ratio: null, spread: 0 }
  const rows = Object.entries({ median, largest: (values: number[]) => Math.max(...values) }).map(([name, of]) => ({
    ...{ ...plain, case: `${name} error`, unit: '%', ours: 100 * of(errors) },
    ...{ peer: noise.length > 0 ? 100 * of(noise) : null, peerName: 'a repeated run' },
  }))
  const pairs = { unit: 'pairs', ours: orders.filter(Boolean).length, peer: orders.length, peerName: 'pairs that differ by 20 %' }
  return [...rows, { ...plain, case: 'pairs in the right order', ...pairs }]
}
