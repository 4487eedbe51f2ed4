import { rng } from '../../src/base/rng.ts'
import { systems } from '../../dist/systems/index.js'
import { workloads as listed } from '../../dist/index.js'
import type { AnySystem } from 'tutti/systems'

/** The failures that a trial can cause. */
export const failures = ['Ctrl-C', 'SIGTERM', 'SIGKILL', 'a killed rank', 'a killed mpirun', 'a second run', 'a damaged file'] as const
export type Failure = (typeof failures)[number]

export interface Trial {
  readonly title: string
  readonly system: AnySystem
  readonly fabric: string
  readonly failure: Failure
  /** Arguments of `tutti run`. */
  readonly args: readonly string[]
  /** When the failure happens, as a fraction of the time of an undisturbed run. */
  readonly moment: number
  /** Selects the worker or the file, from 0 to 1. */
  readonly choice: number
}

/** Arguments for systems that train networks. All of them use the first workload. */
const ofPrograms = ['--steps', '600', '--global-batch-size', '48', '--evaluate-every', '200', '--schedule', 'cosine']
/** Workloads with arguments for a run of about one second. */
const workloads: Readonly<Record<string, readonly string[]>> = {
  'mlp/waveform': ['--steps', '20'],
  'kmeans/blobs-small': ['--steps', '400'],
  'kmeans/blobs': ['--steps', '60', '--rows', '10k'],
  'ols/linear-small': [],
  'boosting/waveform': ['--steps', '20', '--rows', '2000'],
  'forest/waveform': ['--steps', '20', '--rows', '2000'],
  'linear/waveform': ['--steps', '40', '--rows', '10k'],
  'pca/waveform': [],
  'bayes/waveform': [],
  'knn/waveform': [],
  'tune/waveform': ['--steps', '60', '--rows', '400'],
  'svm/ringnorm': ['--rows', '600'],
  'mf/movielens': ['--rows', '50k', '--steps', '30'],
  'rl/cart-pole': ['--steps', '4000'],
}

/** A workload from the table above, or else one with a `quickTest`, and the flags that set its length. */
function workloadFor(system: AnySystem): readonly [string, readonly string[]] {
  const tuned = Object.entries(workloads).find(([id]) => system.workloads.includes(id))
  if (tuned) return tuned
  const id = system.workloads.find((each) => listed[each]?.quickTest) as string
  const { rows, steps, systemOptions = {} } = listed[id]?.quickTest ?? {}
  const options = Object.entries(systemOptions).flatMap(([name, value]) => ['--set', `${name}=${value as number}`])
  return [id, [...(rows ? ['--rows', `${rows}`] : []), ...(steps ? ['--steps', `${steps}`] : []), ...options]]
}

/** A few systems need images or texts, which take too long here. Others cannot use two workers. */
const quickSystems = Object.values(systems).filter((system) => system.exampleWorkers === undefined && workloadFor(system)[0] !== undefined)

/** Draws a trial. It is the same on every machine, but the speed of the disturbed run varies. */
export function drawTrial(seed: number, fabrics: readonly string[]): Trial {
  const { uniform, integer } = rng(seed)
  const pick = <T>(from: readonly T[]): T => from[integer(from.length)] as T
  const system = pick(quickSystems)
  const fabric = pick(system.fabrics.filter((each) => fabrics.includes(each)))
  const [workload, length] = workloadFor(system)
  const workers = system.id === 'solo' ? '1' : '2'
  const hasProcesses = fabric === 'mpi' || fabric === 'hybrid'
  const failure = pick(failures.filter((each) => hasProcesses || !each.startsWith('a killed')))
  const spread = ['--system', system.id, '--workload', workload, '--fabric', fabric, '--workers', workers, '--reproducible']
  return {
    title: `${seed}: ${failure} on ${system.id}, ${fabric}`,
    system,
    fabric,
    failure,
    args: [
      'run',
      ...spread,
      ...(system.kind === 'deep' ? ofPrograms : length),
      '--checkpoint-every-seconds',
      '0.2',
      '--timeout-ms',
      '15000',
      // recovery.slow.test.ts covers these failures with restarts.
      ...(failure.startsWith('a killed') ? ['--restarts', '0'] : []),
    ],
    moment: uniform() * 1.1,
    choice: uniform(),
  }
}
