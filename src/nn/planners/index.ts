/** Planners from the literature. Each decides how to distribute the layers of a network, with its own cost model and search. */
export type { MachineType } from './machine-types.ts'
export { type LayerKind, type NetworkLayer, networkLayers } from './network.ts'
export type { Cut, LayerShare, Machines, Side, SpreadPlan } from './plan.ts'
export { type PlannedLayers, type PlannerName, spreadLayers } from './table.ts'
