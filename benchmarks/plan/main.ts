import { systems } from 'tutti'
import { type BenchContext, type BenchRow, median, relativeSpread } from 'tutti/bench'
import { fabricRequirements } from '../../dist/fabric/index.js'
import { SimulatedHosts } from '../../tests/hosts/simulated-hosts.ts'
import { figure } from '../scaling/second-worker.ts'
import { type Group, groups, titleOf } from './cases.ts'
import { forecast, realRun } from './steps.ts'

const wanted = new RegExp(process.env['TUTTI_BENCH_CASES'] ?? '')
const allSystems = Object.values(systems).flatMap(({ id, kind, isSerial, workloads }) =>
  kind === 'deep' && !isSerial && workloads.includes('lenet-5/mnist') ? [id] : [],
)

/** The seconds of a step in each round. */
interface Found {
  readonly expected: number[]
  readonly taken: number[]
  /** The share of each real run in which a worker had no core. */
  readonly queued: number[]
  /** The share of each real run in which a worker waited for another or for the link. */
  readonly waiting: number[]
  readonly learnsAsOne: boolean
}

/** Compares simulated steps with real ones. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const { namespacesProblem } = await fabricRequirements()
  const measured: Found[][] = []
  for (const group of groups) {
    const ids = (group.systems === 'all' ? allSystems : group.systems).filter((id) => wanted.test(titleOf(group, id)))
    if (ids.length === 0) continue
    if (group.megabits && namespacesProblem) {
      context.log(`plan: skipped ${titleOf(group, ids.join(', '))}: ${namespacesProblem}`)
      continue
    }
    const found = await measure(group, ids, context)
    measured.push([...found.values()])
    for (const [system, each] of found) {
      yield rowOf(titleOf(group, system), each, `a run of ${system}`)
      yield figure(titleOf(group, system), '% without a core', 100 * median(each.queued))
      yield figure(titleOf(group, system), '% waiting', 100 * median(each.waiting))
    }
    const alike = [...found.values()].filter(({ learnsAsOne }) => learnsAsOne)
    if (alike.length < 2) continue
    const fastest = (by: 'expected' | 'taken') => alike.toSorted((a, b) => median(a[by]) - median(b[by]))[0]!.taken
    const chosen = { expected: fastest('expected'), taken: fastest('taken') }
    yield rowOf(titleOf(group, 'the first of the plan, as run'), chosen, 'the best way, as run')
  }
  if (measured.length > 0) yield* summary(measured)
}

/** Each real run directly follows its own forecast, because the speed of a machine drifts. */
async function measure(group: Group, ids: readonly string[], context: BenchContext): Promise<Map<string, Found>> {
  const { workers, megabits } = group
  const hosts = megabits ? new SimulatedHosts(workers, { rate: `${megabits}mbit` }) : undefined
  const found = new Map<string, Found>()
  try {
    for (let round = 0; round < (context.rounds ?? (context.quick ? 1 : 3)); round++) {
      for (const system of ids) {
        const planned = await forecast(group, system, context)
        if (!planned) continue
        const { warmStepSeconds: seconds = 0, queuedShare = 0, waitShare } = await realRun(group, system, planned.steps, hosts, context)
        context.log(`plan: ${titleOf(group, system)}: forecast ${planned.seconds.toPrecision(3)} s, real ${seconds.toPrecision(3)} s`)
        const each = found.get(system) ?? { expected: [], taken: [], queued: [], waiting: [], learnsAsOne: planned.learnsAsOne }
        each.expected.push(planned.seconds)
        each.taken.push(seconds)
        each.queued.push(queuedShare)
        each.waiting.push(waitShare)
        found.set(system, each)
      }
    }
  } finally {
    hosts?.close()
  }
  return found
}

type Times = Pick<Found, 'expected' | 'taken'>
const ratiosOf = ({ expected, taken }: Times): number[] => expected.map((value, round) => value / taken[round]!)

function rowOf(title: string, times: Times, peerName: string): BenchRow {
  const [ours, peer, ratios] = [1000 * median(times.expected), 1000 * median(times.taken), ratiosOf(times)]
  return { case: title, unit: 'ms a step', ours, peer, peerName, ratio: median(ratios), spread: relativeSpread(ratios) }
}

/** The errors of all cases, beside the differences between identical real runs. */
function* summary(measured: readonly Found[][]): Generator<BenchRow> {
  const errors = measured.flat().map((each) => 100 * Math.abs(median(ratiosOf(each)) - 1))
  const noise = measured.flat().flatMap(({ taken }) => taken.slice(1).map((value, round) => 100 * Math.abs(value / taken[round]! - 1)))
  const plain = { ratio: null, spread: 0 }
  for (const [name, of] of Object.entries({ median, largest: (values: number[]) => Math.max(...values) }))
    yield {
      ...plain,
      case: `${name} error`,
      unit: '%',
      ours: of(errors),
      peer: noise.length > 0 ? of(noise) : null,
      peerName: 'a repeated run',
    }
  const isKept = measured.flatMap((group) =>
    group.flatMap((a) => group.filter((b) => median(b.taken) > 1.2 * median(a.taken)).map((b) => median(b.expected) > median(a.expected))),
  )
  const ours = isKept.filter(Boolean).length
  yield { ...plain, case: 'pairs in the right order', unit: 'pairs', ours, peer: isKept.length, peerName: 'pairs that differ by 20 %' }
}
