/** The inputs and results of planners, as plain data. */
import { upTo } from '../../base/up-to.ts'
import type { MachineType } from './machine-types.ts'
import type { NetworkLayer } from './network.ts'

/** The dimension along which a layer is split: the rows of the batch, its input features or its output units. */
export type Side = 'rows' | 'inputs' | 'units'

/** Describes how the work of one layer is split. */
export interface LayerShare {
  readonly layer: string
  /** The ranks of the workers that compute the layer. */
  readonly ranks: readonly number[]
  /** The splits, outermost first. `{ along: 'rows', parts: 2 }` gives each half of the workers half of the batch. */
  readonly cuts: readonly Cut[]
  /** The machine type of these workers, if there are several types. */
  readonly machine?: MachineType
}

/** A split of a layer into equal parts. */
export interface Cut {
  readonly along: Side
  readonly parts: number
}

/** A distribution of the layers, and the cost of one step according to the planner's formula. */
export interface SpreadPlan {
  readonly layers: readonly LayerShare[]
  readonly cost: number
  /** The cost with data parallelism, where the workers split the rows for every layer. */
  readonly rowsOnlyCost: number
  readonly unit: 'bytes' | 'seconds' | 'dollars'
  /** The speed-up over data parallelism, if it cannot be derived from the costs. */
  readonly speedup?: number
}

/** The cluster to plan for: equal machines, each connected to all others. */
export interface Machines {
  readonly workers: number
  /** The speed of each machine, in operations per second (default: 20e9). */
  readonly operationsPerS?: number
  /** The bandwidth of a link in each direction, in bytes per second (default: 1e9). */
  readonly bandwidthBytesPerS?: number
  /** The latency of a message, in ms (default: 0). */
  readonly latencyMs?: number
  /**
   * For `hps`: the machine types that can be rented. In the resulting plan, a step takes no longer than on `workers` machines of the first
   * type (default: CPUs with `operationsPerS`, and GPUs).
   */
  readonly types?: readonly MachineType[]
}

/** Finds a cheap way to distribute layers over machines. */
export type Planner = (layers: readonly NetworkLayer[], machines: Required<Machines>) => SpreadPlan

/** The total bytes that data-parallel workers send per step, for a ring all-reduce of the gradients. */
export function ringBytes(layers: readonly NetworkLayer[], workers: number): number {
  return 2 * (workers - 1) * layers.reduce((sum, { weightBytes }) => sum + weightBytes, 0)
}

/** The seconds of a step in which the work is split evenly and the workers send `bytes` in total. */
export function evenSeconds(layers: readonly NetworkLayer[], machines: Required<Machines>, bytes: number): number {
  const { workers, operationsPerS, bandwidthBytesPerS } = machines
  const operations = layers.reduce((sum, { forward, backward }) => sum + forward + backward, 0)
  return (operations / operationsPerS + bytes / bandwidthBytesPerS) / workers
}

/** The seconds of a data-parallel step, including the ring all-reduce of the gradients. */
export function rowsOnlySeconds(layers: readonly NetworkLayer[], machines: Required<Machines>): number {
  const { workers, latencyMs } = machines
  return evenSeconds(layers, machines, ringBytes(layers, workers)) + (2 * (workers - 1) * latencyMs) / 1000
}

/** Turns successive halvings into splits. Consecutive halvings along the same dimension are merged, so two give four parts. */
function cutsOf(halves: readonly Side[]): Cut[] {
  const cuts: Cut[] = []
  for (const along of halves) {
    const last = cuts.at(-1)
    if (last?.along === along) cuts[cuts.length - 1] = { along, parts: 2 * last.parts }
    else cuts.push({ along, parts: 2 })
  }
  return cuts
}

/** The plan in which all workers share every layer. `levels` has the side of each layer for each halving, and `cost` is in bytes. */
export function halvedPlan(
  layers: readonly NetworkLayer[],
  workers: number,
  cost: number,
  levels: readonly (readonly Side[])[],
): SpreadPlan {
  return {
    layers: layers.map(({ name }, k) => ({ layer: name, ranks: upTo(workers), cuts: cutsOf(levels.map((level) => level[k])) })),
    cost,
    rowsOnlyCost: ringBytes(layers, workers),
    unit: 'bytes',
  }
}

/** The layers from `start` up to, but not including, `end`. They run data-parallel on `machines` machines. */
export interface Stage {
  readonly start: number
  readonly end: number
  readonly machines: number
}

/** Assigns the layers of a pipeline to workers. The stages occupy consecutive ranks, in order. */
export function sharesOf(layers: readonly NetworkLayer[], stages: readonly Stage[]): LayerShare[] {
  let first = 0
  return stages.flatMap(({ start, end, machines }) => {
    const ranks = Array.from({ length: machines }, (_, n) => first + n)
    first += machines
    const cuts = machines === 1 ? [] : [{ along: 'rows' as const, parts: machines }]
    return layers.slice(start, end).map(({ name }) => ({ layer: name, ranks, cuts }))
  })
}
