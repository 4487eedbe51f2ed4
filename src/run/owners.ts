/** Marks datasets whose rows are at the sites of a group. `sites/` creates them, and runs the jobs on them. */
import { type Dataset, isDataset } from '../data/dataset.ts'
import type { FitRun, FitSpec } from './fit.ts'
import type { RunOptions, TrainSpec } from './options/spec.ts'
import type { TrainRun } from './train-result.ts'

/** The sites that have the rows of a dataset. */
export interface Owners {
  /** By rank. Each site has one block of consecutive rows. */
  readonly sites: readonly { readonly name: string; readonly rows: number }[]
  /** The smallest group of rows that a sum may describe. */
  readonly leastCount: number
  /** Only the coordinator has it. */
  readonly delegate?: Delegate | undefined
}

/** Runs jobs at the sites, in the place of local workers. */
export interface Delegate {
  fit(spec: FitSpec, options: RunOptions): Promise<FitRun>
  train(spec: TrainSpec, options: RunOptions): Promise<TrainRun>
}

const marked = new WeakMap<Dataset['features'], Owners>()

export function withOwners(data: Dataset, owners: Owners): Dataset {
  marked.set(data.features, owners)
  return data
}

/** Undefined for anything but a dataset of a group. */
export const ownersOf = (data: unknown): Owners | undefined => (isDataset(data) ? marked.get(data.features) : undefined)
