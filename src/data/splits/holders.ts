/** Finds the workers of a tensor through its recipe. A recipe is plain data, so only the driver's own objects have a holder. */
import type { Dataset, Tensor } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import type { Recipe } from '../disk/recipe.ts'
import type { TaskWorkers } from './task.ts'

export interface Holder {
  readonly workers: TaskWorkers
  /** Fetches rows with ascending numbers in one round. Undefined if the driver has the rows itself. */
  readonly pick?: ((recipe: Recipe, rising: Int32Array) => Tensor) | undefined
}

const holders = new WeakMap<object, Holder>()

/** The recipe below all views and copies. */
export const rootOf = (recipe: Recipe): Recipe => ('of' in recipe && recipe.of ? rootOf(recipe.of) : recipe)

/** The batch or the scratch file from which the rows of a recipe come. */
export function sourceOf(recipe: Recipe): object {
  const root = rootOf(recipe)
  if (root.kind === 'kept') return root.splits[0]?.batch ?? root
  return root.kind === 'stored' ? root.file : root
}

export function setHolder(source: object, holder: Holder): void {
  holders.set(source, holder)
}

export const holderOf = (recipe: Recipe | undefined): Holder | undefined => recipe && holders.get(sourceOf(recipe))

/** The workers on which passes over a dataset run. */
export const workersOfRows = ({ features }: Pick<Dataset, 'features'>): TaskWorkers | undefined =>
  holderOf(lazyOf(features)?.recipe)?.workers
