import { TuttiError } from '../../errors.ts'
import { networkLayers, type PlannedLayers, type PlannerName, spreadLayers } from '../../planners/index.ts'
import { requireFit } from '../../planners/table.ts'
import { findSystem } from '../../systems/index.ts'
import { plan, planned, type PlanOptions, type PlanSpec, severalWorkers } from './plan.ts'

/** What is to be trained, and the planner that chooses how its layers are spread. */
export interface LayersSpec extends Omit<PlanSpec, 'systems'> {
  readonly planner: PlannerName
}

/**
 * Spreads the layers of a network by the costs and the search of a published planner. How fast machines compute is what one worker takes for a step on
 * this one, measured and remembered.
 * @throws {ConfigError} for what cannot be shared among so many workers
 * @example
 * ```ts
 * const { layers, cost, system } = await planLayers({ planner: 'hypar', model, data: mnist, optimizer: optim.sgd({ learningRate: 0.05 }), workers: 4 })
 * ```
 */
export async function planLayers({ planner, ...spec }: LayersSpec, options: PlanOptions = {}): Promise<PlannedLayers> {
  const workers = severalWorkers(spec)
  const { model, job } = planned(spec, findSystem('bsp'), workers)
  const layers = networkLayers(model, job.globalBatchSize, job.loss)
  requireFit(planner, layers, workers)
  const { alone } = await plan({ ...spec, systems: [] }, options)
  const operations = layers.reduce((sum, { forward, backward }) => sum + forward + backward, 0)
  const machines = { workers, operationsPerS: operations / alone.secondsPerStep, ...spec.network }
  const { system, systemOptions, ...found } = spreadLayers(planner, layers, machines)
  if (system === undefined || !canTrain(system, { ...spec, ...(systemOptions && { systemOptions }) }, workers)) return found
  return { ...found, system, ...(systemOptions && { systemOptions }) }
}

/** Whether a system takes all that the training asks for, such as a clipped norm. */
function canTrain(system: string, spec: Omit<PlanSpec, 'systems'>, workers: number): boolean {
  try {
    planned(spec, findSystem(system), workers)
    return true
  } catch (error) {
    if (error instanceof TuttiError) return false
    throw error
  }
}
