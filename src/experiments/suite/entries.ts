/** The rows of the suite's table: which system runs which workload, beside which baseline. */
import type { AnySystem } from '../../systems/define.ts'
import { findSystem, systems } from '../../systems/index.ts'
import type { CompareCase } from '../compare/spec.ts'
import { findWorkload, workloads } from '../workloads/index.ts'
import { optionsTakenBy } from '../workloads/workload.ts'
import { sizeOf } from './sizes.ts'

/** The group of the runs in the table. */
export const tableGroup = 'systems'

export interface Entry {
  readonly system: AnySystem
  readonly workload: string
}

const all: readonly AnySystem[] = Object.values(systems)
const listing = (workload: string, families?: readonly string[]): string[] =>
  all.filter((system) => system.workloads.includes(workload) && families?.includes(system.family) !== false).map(({ id }) => id)

/** The workloads on which several systems meet, with their baseline first. Every other system runs its default workload. */
const shared: Readonly<Record<string, readonly string[]>> = {
  'lenet-5/mnist': ['solo', ...listing('lenet-5/mnist', ['data-parallel', 'pipeline', 'model-parallel'])],
  'ctr-dnn/ctr': ['solo', 'bsp', 'plx', 'drps'],
  'fed/mnist': ['solo', 'fl-fedavg', 'fl-fedprox', 'fl-secagg'],
  'kmeans/mnist': listing('kmeans/mnist'),
  'linear/a9a': ['lin-lbfgs', 'lin-newton', 'lin-newton-cg', 'lin-sgd', 'sgd-avg', 'lin-terascale'],
  'linear-svm/waveform': ['lin-dual', 'svm-ke'],
  'ols/linear': ['lin-ols', 'la-tsqr'],
  'pca/mnist': listing('pca/mnist'),
  'svm/mnist': ['svm-smo', 'svm-dks', 'svm-mrsmo'],
  'boosting/waveform': ['boost-adaboost', 'boost-lo-dist', 'boost-lo-par', 'boost-preweak', 'boost-adasampling'],
  'gbt/friedman': ['gbt-hist'],
  'forest/covtype': ['rf-dist'],
  'hoeffding/waveform': ['st-vfdt', 'st-vht', 'st-hht'],
  'anomalies/blobs': ['ad-hst', 'ad-iforest'],
}

/** One entry for each system, and a second one for `solo` and `bsp` where they are baselines. */
export function standardEntries(): Entry[] {
  const meeting = Object.entries(shared).flatMap(([workload, ids]) => ids.map((id) => ({ system: findSystem(id), workload })))
  const others = all.filter((system) => !meeting.some((entry) => entry.system === system))
  return [...meeting, ...others.map((system) => ({ system, workload: system.workloads[0]! }))]
}

/** Also every workload with a target, for each system that lists it. */
export function longEntries(): Entry[] {
  const standard = standardEntries()
  const listed = all.flatMap((system) => system.workloads.filter((id) => workloads[id]?.target).map((workload) => ({ system, workload })))
  const isNew = ({ system, workload }: Entry): boolean => !standard.some((other) => other.system === system && other.workload === workload)
  const game = { system: findSystem('rl-apex'), workload: 'rl/minatar/breakout' }
  return [...standard, ...listed.filter(isNew), game]
}

/** The first system of each family. */
export const familyHeads = (): AnySystem[] => all.filter((system) => all.find(({ family }) => family === system.family) === system)

/** Baselines that the other rules do not give, by the id of a system or of a workload. */
const baselines: Readonly<Record<string, string>> = {
  'fl-dp': 'fl-fedavg',
  'ad-iforest': 'ad-iforest',
  'tune/svm': 'automl-random',
  'rl/cart-pole': 'rl-ppo',
  'rl/pendulum': 'rl-ppo',
}

/** These agents learn action values from a replay buffer, as `rl-dqn` does. It needs discrete actions. */
const offPolicy = ['rl-dqn', 'rl-gorila', 'rl-apex', 'rl-acme']

/** The system that runs the workload of an entry on one worker. */
export function baselineOf({ system, workload: id }: Entry): AnySystem {
  if (id === 'rl/cart-pole' && offPolicy.includes(system.id)) return findSystem('rl-dqn')
  const named = baselines[system.id] ?? baselines[id]
  if (named !== undefined) return findSystem(named)
  if (findWorkload(id).kind === 'deep' && system.family !== 'few-labels') return findSystem('solo')
  return findSystem(shared[id]?.[0] ?? (id.startsWith('kmeans/') ? 'km-lloyd' : system.id))
}

/** Two, unless the system needs another number. */
export const workersOf = ({ isSerial, exampleWorkers = 2 }: AnySystem): number => (isSerial ? 1 : exampleWorkers)

/** A system with its workload for quick tests, at that size. */
export function quickCase(system: AnySystem, run: AnySystem = system): CompareCase {
  const workload = system.workloads.map(findWorkload).find(({ quickTest }) => quickTest) ?? findWorkload(system.workloads[0]!)
  const { rows = workload.quickTest ? undefined : 200, steps = 8, systemOptions = {} } = workload.quickTest ?? {}
  const own = optionsTakenBy(run, systemOptions)
  return {
    ...{ workload: workload.id, system: run.id, fabric: 'threads', workers: workersOf(run), until: { steps } },
    ...(rows !== undefined && { rows }),
    ...(Object.keys(own).length > 0 && { systemOptions: own }),
  }
}

/** Where the defaults do not suit a workload: the best of three settings on seed 100. */
const chosenOptions: Readonly<Record<string, CompareCase['systemOptions']>> = {
  'fcm-dist kmeans/mnist': { fuzziness: 1.1 },
  'mlp-adam perceptron/waveform': { learningRate: 'cosine', learningRateInit: 0.01, alpha: 1 },
}

function settingOf({ id }: AnySystem, workload: string): Pick<CompareCase, 'system' | 'systemOptions'> {
  const systemOptions = chosenOptions[`${id} ${workload}`]
  return { system: id, ...(systemOptions && { systemOptions }) }
}

/** The runs of an entry and of its baseline. Classical systems, except searches, also run on `mpi`. */
export function casesOfEntry(entry: Entry, moreWorkers: readonly number[] = []): CompareCase[] {
  const { system, workload: id } = entry
  const { kind } = findWorkload(id)
  const common = { workload: id, group: tableGroup, ...sizeOf(id, system.id) }
  const least = workersOf(system)
  const counts = [least, ...(system.exampleWorkers === undefined && least > 1 ? moreWorkers : [])]
  const hasProcesses = kind === 'statistic' && system.family !== 'automl' && least > 1 && system.fabrics.includes('mpi')
  const fabrics = hasProcesses ? (['threads', 'mpi'] as const) : (['threads'] as const)
  return [
    { ...common, ...settingOf(baselineOf(entry), id), fabric: 'threads', workers: 1 },
    ...counts.flatMap((workers) => fabrics.map((fabric) => ({ ...common, ...settingOf(system, id), fabric, workers }))),
  ]
}
