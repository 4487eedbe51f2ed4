import { type LazyRows, lazyTensor } from '../disk/lazy-tensor.ts'
import type { PreparedRecipe } from '../disk/recipe.ts'
import { makeDataset } from '../make-dataset.ts'
import { ColumnTransformer } from './column-transformer.ts'
import { type Trainings, Transformation } from './fitted.ts'
import { remembered } from './remembered.ts'
import { tableOf } from './table.ts'
import { withGroups } from './training-table.ts'
import type { TransformerJSON } from './transformer.ts'

/** A worker follows a recipe once for each split. All splits share the fitted state, and so its lookups. */
const fittedOf = remembered((preparation: object) => new ColumnTransformer([]).fromJSON(preparation as TransformerJSON).fitted)

/** The rows of a recipe on a worker. */
export function preparedRows({ table, preparation, trainings, isSparse }: PreparedRecipe, raw: LazyRows, groups?: LazyRows): LazyRows {
  const rows = withGroups(tableOf(makeDataset({ ...table, features: lazyTensor(raw) })), groups && lazyTensor(groups))
  return new Transformation(rows, fittedOf(preparation), trainings as Trainings | undefined).lazy(isSparse)
}
