import type { WorkloadOptions } from '../../dist/experiments/workloads/run.js'
import type { Workload } from '../../dist/experiments/workloads/workload.js'
import { workloads } from '../../dist/index.js'
import { systems } from '../../dist/systems/index.js'
import { rng } from '../../src/base/rng.ts'
import { hasMpi } from '../contracts/built.ts'
import { hasData } from '../has-data.ts'
import type { AnySystem } from 'tutti/systems'

/** A crash happens inside a communication, on any fabric. The other causes are signals to processes. Repeats make a cause more likely. */
const causes = [
  'a crash',
  'a crash',
  'a killed worker',
  'a killed worker',
  'a killed worker',
  'all workers killed',
  'a killed worker',
] as const

/** A small run, and the way in which it loses workers. */
export interface Loss {
  readonly seed: number
  readonly title: string
  readonly system: AnySystem
  readonly workload: string
  readonly options: WorkloadOptions
  readonly hasFolder: boolean
  readonly cause: (typeof causes)[number]
  /** The part of the run in which a signal is sent. */
  readonly period: 'start' | 'training'
  /** The fraction of that period, or of the communications, that passes before the loss. */
  readonly moment: number
  /** Selects the worker, from 0 to 1. */
  readonly choice: number
}

const quick: Workload[] = []
for (const workload of Object.values(workloads))
  if (workload.quickTest && (workload.kind === 'agent' || (await hasData(workload.data)))) quick.push(workload)

/** The systems that have a small workload, in a random order. Consecutive seeds go through all of them. */
const order = rng(1)
const cases = Object.values(systems)
  .map((system) => ({ system, place: order.uniform(), workload: quick.find(({ id }) => system.workloads.includes(id)) }))
  .filter(({ workload }) => workload !== undefined)
  .sort((a, b) => a.place - b.place)

/** `FABRICS=threads,virtual` selects fabrics. `mpi` is drawn twice as often as the others. */
const fabrics = process.env['FABRICS']?.split(',') ?? ['virtual', 'threads', ...(hasMpi() ? ['mpi', 'mpi', 'hybrid'] : [])]

export function drawLoss(seed: number): Loss {
  const { uniform, integer } = rng(seed)
  const pick = <T>(from: readonly T[]): T => from[integer(from.length)] as T
  const { system, workload } = cases[seed % cases.length] as { system: AnySystem; workload: Workload }
  const fabric = pick(fabrics.flatMap((name) => system.fabrics.filter((each) => each === name))) ?? 'threads'
  const cause = fabric === 'mpi' || fabric === 'hybrid' ? pick(causes) : 'a crash'
  // The small network has only two layers to divide.
  const dividesLayers = system.family === 'pipeline' || system.family === 'model-parallel'
  const usualWorkers = dividesLayers ? 2 : fabric === 'hybrid' ? 4 : pick([2, 3])
  const workers = system.exampleWorkers ?? (system.id === 'solo' ? 1 : usualWorkers)
  const { rows, steps, systemOptions } = workload.quickTest ?? {}
  // These runs are too short for the default interval of checkpoints, so half of them save more often.
  const train = { ...(workload.kind === 'deep' && { globalBatchSize: 48 }), ...pick([{}, { checkpointEverySeconds: 0.005 }]) }
  const size = { ...(rows && { rows }), ...(steps && { until: { steps } }), ...(systemOptions && { systemOptions }) }
  return {
    seed,
    title: `${seed}: ${cause} on ${system.id}, ${fabric} × ${workers}`,
    system,
    workload: workload.id,
    options: { system, fabric, workers, reproducible: true, train, ...size },
    hasFolder: pick([false, true]),
    cause,
    period: uniform() < 0.2 ? 'start' : 'training',
    moment: uniform(),
    choice: uniform(),
  }
}
