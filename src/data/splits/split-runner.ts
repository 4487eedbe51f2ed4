/** The worker's side of `overSplits`. */
import type { Dataset, DatasetParts, Tensor } from '../dataset.ts'
import { lazyTensor } from '../disk/lazy-tensor.ts'
import type { Recipe } from '../disk/recipe.ts'
import { makeDataset } from '../make-dataset.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { type WithMoves, withMoves } from './batches.ts'
import { RecipeFollower } from './follow-recipe.ts'
import { rangeOf } from './range-of.ts'
import { type ShortPass, withLongLists } from './sent-once.ts'
import { startTask } from './start-task.ts'
import type { ItemTask, TaskAddress } from './task.ts'
import { thisWorker } from './this-worker.ts'

/** The data that each worker gets once. */
export interface PassInput {
  readonly task: TaskAddress
  readonly input: unknown
  readonly table: Omit<DatasetParts, 'features' | 'target'>
  readonly features: Recipe
  readonly target: Recipe | undefined
  readonly beside: Recipe | undefined
}

export interface PassItem extends RowRange {
  readonly index: number
  readonly own: unknown
  /** The rows of the tensors that have no recipe. */
  readonly target?: Dataset['target']
  readonly beside?: Tensor | undefined
}

export const runSplit: Pick<ItemTask<ShortPass, PassItem, WithMoves<unknown>>, 'start'> = {
  async start(short) {
    const pass = await withLongLists(short)
    const summarise = await startTask(pass.task, pass.input)
    const follower = new RecipeFollower({ ask: thisWorker.ask!, store: thisWorker.store })
    return async ({ index, own, start, end, ...sent }) => {
      const range = { start, end }
      const follow = async <T extends Tensor>(recipe: Recipe): Promise<T> =>
        rangeOf(lazyTensor<T>(await follower.follow(recipe, range)), range)
      const features = await follow<Dataset['features']>(pass.features)
      const target = pass.target ? await follow<NonNullable<Dataset['target']>>(pass.target) : sent.target
      const beside = pass.beside ? await follow(pass.beside) : sent.beside
      return withMoves(await summarise({ rows: makeDataset({ ...pass.table, features, target }), index, first: start, own, beside }))
    }
  },
}
