import type { Collection } from '../../data/media/collection.ts'
import { holdingOf } from './holding.ts'
import type { Recipe, RecipeOptions } from './recipe.ts'
import type { ScoreModel } from '../../experiments/workloads/workload.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { holdOutFiles } from '../media/hold-out-files.ts'
import { mediaWorkload } from '../../experiments/workloads/media-workload.ts'
import { reasonText } from '../../estimators/model-selection/split-rule.ts'
import { present } from '../../base/present.ts'
import { scoreRunOnFiles } from '../media/score-files.ts'

/** Lets the workers decode recordings, images or clips. The workload then scores the test files, and writes their report. */
export async function mediaRecipe(all: Collection, given: TrainedModel | undefined, options: RecipeOptions): Promise<Recipe> {
  const collection = holdOutFiles(all, holdingOf(options))
  const reason = collection.parts && reasonText(collection.parts.rule)
  if (reason) options.note(reason)
  const files = await mediaWorkload(collection, options.id, { ...options, given })
  const { workload, data, hasNewHead } = files
  const scoreModel: ScoreModel = (trained, _, run) =>
    scoreRunOnFiles(trained, collection, data.rows, { ...options, ...present({ out: run.out }) }, run)
  return { workload: { ...workload, scoreModel }, data, hasNewHead, files }
}
