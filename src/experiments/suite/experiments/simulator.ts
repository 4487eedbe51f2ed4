/** Compares the cost model with real steps. No constant of the model is fitted to these runs. */
import { groupBy } from '../../../base/group-by.ts'
import { median } from '../../../base/statistics.ts'
import { formatSeconds, formatShare } from '../../../base/text/format.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { systems } from '../../../systems/index.ts'
import type { CompareCase } from '../../compare/spec.ts'
import type { Case, Cell } from '../../compare/verdict/case.ts'
import { entry, tableOf } from '../../publish/section.ts'
import { type Experiment, isInGroup, needed, pointOf } from './experiment.ts'

/** The errors that the simulator may have, and the difference of two real times whose order it must keep: the margin of all verdicts. */
export const tolerance = { median: 0.1, largest: 0.25, order: 0.2 }

const links = [
  { hosts: 2, megabits: 100 },
  { hosts: 2, megabits: 1000 },
  { hosts: 4, megabits: 100 },
]
const networks = ['lenet-5/mnist', 'mlp/mnist'].flatMap((workload) =>
  ['bsp', 'hvd', 'asp', 'local', 'topk', 'gpipe'].map((system) => ({ workload, system, forecast: true })),
)
const classical = [
  { workload: 'kmeans/mnist', system: 'km-lloyd' },
  { workload: 'boosting/ringnorm', system: 'gbt-hist' },
]

function casesOnThreads(): CompareCase[] {
  const ofLeNet = Object.values(systems)
    .filter(({ kind, isSerial, workloads }) => kind === 'deep' && !isSerial && workloads.includes('lenet-5/mnist'))
    .map(({ id }) => ({ workload: 'lenet-5/mnist', system: id, steps: 160 }))
  const ofTransformer = ['bsp', 'hvd', 'gpipe', 'pdream', 'tp', 'mpl'].map((system) => ({
    workload: 'transformer-lm/shakespeare',
    system,
    steps: 24,
  }))
  return [...ofLeNet, ...ofTransformer].flatMap(({ steps, ...job }) => {
    const common = { ...job, workers: 2, until: { steps }, train: { evaluateEvery: steps }, group: 'two threads' }
    return [
      { ...common, fabric: 'virtual', forecast: true },
      { ...common, fabric: 'threads' },
    ]
  })
}

function casesOnHosts(): CompareCase[] {
  return links.flatMap((emulate) =>
    [...networks, ...classical].flatMap((job) => {
      const { hosts, megabits } = emulate
      // The perceptron has only three layers for the stages.
      if (systems[job.system]!.family === 'pipeline' && job.workload === 'mlp/mnist' && hosts > 3) return []
      const isNetwork = 'forecast' in job
      // The measured part must contain whole periods of `local`. At 100 Mbit/s, a step of the perceptron takes a fifth of a second.
      const steps = isNetwork ? (megabits === 100 && job.workload === 'mlp/mnist' ? 32 : 128) : 16
      const common = {
        workers: hosts,
        until: { steps },
        group: `${hosts} hosts at ${megabits} Mbit/s`,
        ...(isNetwork && { train: { evaluateEvery: steps } }),
      }
      return [
        { ...job, ...common, fabric: 'virtual', network: { bandwidthBytesPerS: (megabits * 1e6) / 8 } },
        { ...job, ...common, fabric: 'mpi', emulate, forecast: false },
      ] satisfies CompareCase[]
    }),
  )
}

/** The simulated and the real step of a system. */
export interface Check {
  readonly of: Case
  readonly real: Cell
  readonly expected: number
  readonly taken: number
}

export const stepOf = (run: RunRow): number => run.warmStepSeconds || run.trainSeconds / run.steps

export function checksIn(cases: readonly Case[]): Check[] {
  return cases
    .filter(({ group }) => isInGroup(group, 'simulator'))
    .flatMap((of) =>
      groupBy(of.cells, ({ system }) => system).flatMap((cells) => {
        const [real, simulated] = cells.filter(({ done }) => done.length > 0)
        return real && simulated ? [{ of, real, expected: median(simulated.done.map(stepOf)), taken: median(real.done.map(stepOf)) }] : []
      }),
    )
}

/** The relative errors, the differences between identical real runs, and whether each pair of unequal systems is in the right order. */
export function accuracyOf(checks: readonly Check[]): { errors: number[]; noise: number[]; orders: boolean[] } {
  return {
    errors: checks.map(({ expected, taken }) => Math.abs(expected / taken - 1)),
    noise: checks.flatMap(({ real: { done } }) => done.slice(1).map((run, at) => Math.abs(stepOf(run) / stepOf(done[at]!) - 1))),
    orders: checks.flatMap((a) =>
      checks.filter((b) => a.of === b.of && b.taken > (1 + tolerance.order) * a.taken).map((b) => b.expected > a.expected),
    ),
  }
}

/** The median error of the simulator. Undefined if it was not measured. */
export function simulatorError(cases: readonly Case[]): number | undefined {
  const checks = checksIn(cases)
  return checks.length === 0 ? undefined : median(accuracyOf(checks).errors)
}

export const simulator: Experiment = {
  id: 'simulator',
  statement: 'Simulated times agree with real ones.',
  surveys: [],
  method: `Forecasts of a step are compared with real steps, on two threads and on two or four emulated hosts. These hosts share the cores of one machine, and nothing above four hosts was checked. The simulator passes if its median error is at most ${formatShare(tolerance.median)}, its largest at most ${formatShare(tolerance.largest)}, and it keeps the order of systems that differ by ${formatShare(tolerance.order)}.`,
  basis: 'measured',
  part: 'simulator',
  secondsPerRun: 4,
  cases: () => [...casesOnThreads(), ...casesOnHosts()],
  views({ cases }) {
    const checks = checksIn(cases).toSorted((a, b) => `${a.of.group} ${a.of.workload}`.localeCompare(`${b.of.group} ${b.of.workload}`))
    const caption = 'A worker without a core was ready, but waited for other threads of this machine.'
    const about = { name: 'simulator', title: 'Forecast against measured step', caption, runs: checks.flatMap(({ real }) => real.runs) }
    const queued = ({ real }: Check): number => median(real.done.map((run) => run.queuedShare ?? 0))
    const table = tableOf(about, checks, [
      { title: 'System', read: ({ real }) => real.system },
      { title: 'Workload', read: ({ of }) => of.workload },
      { title: 'Workers', read: ({ of }) => pointOf(of) },
      { title: 'Forecast', unit: 's', basis: 'simulated', read: ({ expected }) => entry(expected, formatSeconds) },
      { title: 'Step', unit: 's', basis: 'measured', read: ({ taken }) => entry(taken, formatSeconds) },
      { title: 'Error', unit: 'fraction', read: (check) => entry(check.expected / check.taken - 1, formatShare) },
      { title: 'Without a core', unit: 'fraction', basis: 'measured', read: (check) => entry(queued(check), formatShare) },
    ])
    const lines = groupBy(checks, ({ of }) => of.group).map((alike) => ({
      ...{ name: pointOf(alike[0].of), basis: 'measured' as const },
      points: alike.map(({ taken, expected }) => [taken, expected] as const),
    }))
    const axes = { x: { label: 'measured step (s)', isLog: true }, y: { label: 'forecast (s)', isLog: true } }
    return {
      tables: [table],
      figures: [{ ...about, ...axes, caption: 'On the dashed line, a forecast is exact.', lines, isScatter: true, guide: 'equal' }],
    }
  },
  judge({ cases }) {
    const { errors, noise, orders } = accuracyOf(checksIn(cases))
    const [middle, largest] = [needed(simulatorError(cases)), Math.max(...errors)]
    const sentence = `The forecasts miss by a median of ${formatShare(middle)} and by up to ${formatShare(largest)}, while identical real runs differ by ${formatShare(median(noise))} and by up to ${formatShare(Math.max(...noise))}; ${orders.filter(Boolean).length} of ${orders.length} pairs of systems are in the right order`
    return { truths: [middle <= tolerance.median, largest <= tolerance.largest, orders.every(Boolean)], sentence }
  },
}
