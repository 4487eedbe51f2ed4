import { TuttiError } from '../../base/errors.ts'
import { omitWorkerOptions } from '../../base/worker-option-names.ts'
import { networkLayers, type PlannedLayers, type PlannerName, spreadLayers } from '../../nn/planners/index.ts'
import { requireFit } from '../../nn/planners/table.ts'
import { findSystem } from '../../systems/index.ts'
import { plan, planned, type PlanOptions, type PlanSpec, severalWorkers } from './plan.ts'

/** The options of `plan`, and the planner that assigns the layers to workers. */
export interface LayersSpec extends Omit<PlanSpec, 'systems'> {
  readonly planner: PlannerName
}

/**
 * Assigns the layers of a network to workers, with the cost model and the search of a published planner. The speed of the machines is taken
 * from the time of a step on this machine, which is measured once and cached.
 * @throws {ConfigError} if the network cannot be divided among the workers
 * @example
 * ```ts
 * const { layers, cost, system } = await planLayers({ planner: 'hypar', model, data: mnist, optimizer: optim.sgd({ learningRate: 0.05 }),
 * workers: 4 })
 * ```
 */
export async function planLayers({ planner, ...spec }: LayersSpec, options: PlanOptions = {}): Promise<PlannedLayers> {
  const workers = severalWorkers(spec)
  const { model, job } = planned(spec, findSystem('bsp'), workers)
  const layers = networkLayers(model, job.globalBatchSize, job.loss)
  requireFit(planner, layers, workers)
  const { alone } = await plan({ ...omitWorkerOptions(spec), workers, systems: [] }, options)
  const operations = layers.reduce((sum, { forward, backward }) => sum + forward + backward, 0)
  const machines = { workers, operationsPerS: operations / alone.secondsPerStep, ...spec.network }
  const { system, systemOptions, ...found } = spreadLayers(planner, layers, machines)
  // Building the Program of a plan takes quadratic time, so large plans are checked only when they run.
  const obstacle = workers <= 256 && obstacleOf('planned', { ...spec, systemOptions: { plan: found.plan } }, workersIn(found))
  const isSimilar = system !== undefined && !obstacleOf(system, { ...spec, ...(systemOptions && { systemOptions }) }, workers)
  return { ...found, ...(obstacle && { obstacle }), ...(isSimilar && { system, ...(systemOptions && { systemOptions }) }) }
}

/** The workers that a plan needs. A planner may use fewer than it was given, and `hps` also more. */
export const workersIn = ({ layers }: PlannedLayers): number => 1 + Math.max(...layers.map(({ ranks }) => Math.max(...ranks)))

/** Why a system cannot train with the spec, for example because of `gradClipNorm`. */
function obstacleOf(system: string, spec: Omit<PlanSpec, 'systems'>, workers: number): string | undefined {
  try {
    planned(spec, findSystem(system), workers)
    return undefined
  } catch (error) {
    if (error instanceof TuttiError) return error.message
    throw error
  }
}
