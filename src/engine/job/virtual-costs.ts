/** The cost model of `virtual` and of simulations. The fixed numbers are typical times for one core. */
import { type OptimizerSpec, slotsOf } from '../../nn/optimizer-spec.ts'

/** An operation on n units takes `perCall + n · perUnit` seconds. */
export interface Cost {
  readonly perCall: number
  readonly perUnit: number
}

/**
 * The costs of the operations of a Program, fixed or measured. The units are rows for `batch` and `run SUBGRAPH`, elements for `update` and
 * `add`, and buffers for `code KIND`, a compressed sum. `hand over` passes a sum to a second thread. Other operations are free.
 */
export type CostTable = Readonly<Record<string, Cost>>

/** An entry of a {@link CostTable}, and a number of its units. */
export type Charge = readonly [operation: string, units: number]

export function secondsFor(charge: Charge | undefined, costs: CostTable = {}): number {
  const cost = charge && costs[charge[0]]
  return cost ? cost.perCall + charge[1] * cost.perUnit : 0
}

/** The time of a pass over an array, in seconds per element. */
export const elementSeconds = 3e-10

/** The time of an update, in seconds per parameter. It passes over the parameters, the gradient and the state of the optimiser. */
export const updateSeconds = (optimizer: OptimizerSpec): number => (2 + slotsOf(optimizer).length) * elementSeconds

/** The overhead of a step, in seconds: a third each for the batch, the call of the graph and the update. */
export const runSeconds = 1.5e-4

/** The time to read one block of a table from disk and write it back, in seconds. */
export const blockSeconds = 4e-5

/** The time to write or read one message, in seconds. */
export const letterSeconds = 15e-6

/** The start-up time of a role, in seconds. Its code and its networks are compiled first. */
export const startSeconds = 0.05
