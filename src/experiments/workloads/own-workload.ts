import type { Dataset } from '../../data/dataset.ts'
import { schedule } from '../../nn/schedule.ts'
import { automatic } from '../../run/options/spec.ts'
import { findSystem } from '../../systems/index.ts'
import { defaultSystems, type OwnWorkload, type WorkloadOptions } from './workload.ts'

type System = WorkloadOptions['system']
type Training = Omit<OwnWorkload, 'kind' | 'id' | 'title' | 'defaultSystems'>

/** The steps of a system with roles are rounds. */
export const hasRounds = (system: System = automatic): boolean => system !== automatic && findSystem(system).kind === 'roles'

/** The workload for the user's rows. Its schedule counts batches, so with rounds the learning rate stays constant. */
export function ownWorkload(id: string, rows: Dataset, system: System, training: Training): OwnWorkload {
  const recipe = { ...training.recipe, ...(hasRounds(system) && { schedule: schedule.constant() }) }
  return { kind: 'deep', id, title: `${rows.name}, the user's dataset`, defaultSystems, ...training, recipe }
}
