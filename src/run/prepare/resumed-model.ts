import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { hasOwnLoss } from '../../nn/forms.ts'
import { loadModel, TrainedModel } from '../../nn/inference/trained-model.ts'
import { Model } from '../../nn/model.ts'
import { rowRulesOf } from '../launch/same-rows.ts'
import type { TrainSpec } from '../options/spec.ts'

/**
 * A run without the rule `readsModules` has the parameters of another import, with other names. So it continues with the network in its
 * folder. The options may be unchecked.
 */
export function withResumedModel(spec: TrainSpec): TrainSpec {
  const { model: given, resume } = (spec ?? {}) as Partial<TrainSpec>
  const bare = given instanceof TrainedModel ? given.model : given
  const isImported = bare instanceof Model && (bare.stateDict !== undefined || hasOwnLoss(bare))
  if (!isImported || typeof resume !== 'string' || rowRulesOf(resume).readsModules || !existsSync(join(resume, 'model.onnx'))) return spec
  const { model, values } = loadModel(resume)
  return { ...spec, model: new TrainedModel(model, values, given instanceof TrainedModel ? given.table : {}) }
}
