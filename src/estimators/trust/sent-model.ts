import { ConfigError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import { callingThread } from '../../data/splits/calling-thread.ts'
import { workersOfRows } from '../../data/splits/holders.ts'
import { Pipeline } from '../pipeline.ts'
import { recipeOf } from '../recipe.ts'
import { Transformer } from '../../data/preprocessing/transformer.ts'
import { isPortable } from '../../data/preprocessing/passes/summarise.ts'

/** The model of a task: its bytes for workers, or itself if the task must run in the calling thread. */
export type SentModel = Uint8Array | Pipeline

/** The form in which a task on these rows gets a model. */
export function sentModel(model: Pipeline, rows: Dataset): SentModel {
  return (workersOfRows(rows) ?? callingThread) !== callingThread && canBeSent(model) ? model.toBytes() : model
}

export const isSent = (model: SentModel): model is Uint8Array => model instanceof Uint8Array

export const receivedModel = (model: SentModel): Pipeline => (isSent(model) ? Pipeline.from(new Uint8Array(model), 'the model')! : model)

/** Workers lack the classes of users and the embeddings of the driver. Nearest neighbours contain all training rows. */
function canBeSent(model: Pipeline): boolean {
  if (model.constructor !== Pipeline || 'kneighbors' in model.estimator_) return false
  if (model.steps_.some((step) => step instanceof Transformer && !step.fitted.parts.every(({ steps }) => steps.every(isPortable))))
    return false
  try {
    for (const step of model.steps_) recipeOf(step)
    return true
  } catch (error) {
    if (error instanceof ConfigError) return false
    throw error
  }
}
