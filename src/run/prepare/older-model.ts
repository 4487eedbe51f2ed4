import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { isDataset } from '../../data/dataset.ts'
import { sumOf } from '../../base/sums.ts'
import { elementCount } from '../../nn/graph/graph.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { inputType, Model } from '../../nn/model.ts'
import { olderImports } from '../../nn/older-import.ts'
import { labelWidth } from '../../nn/own-loss.ts'
import { rowRulesOf } from '../launch/same-rows.ts'
import type { TrainSpec } from '../options/spec.ts'

type Options = Partial<Pick<TrainSpec, 'resume' | 'data' | 'loss'>>

/** The imported model as tutti 0.4 built it, if the checkpoint or the rows were made for that one. The arguments may be unchecked. */
export function olderModel(given: unknown, options: Options): Promise<Model | TrainedModel> | undefined {
  const bare = given instanceof TrainedModel ? given.model : given
  if (!(bare instanceof Model) || !olderImports.has(bare)) return undefined
  if (!(typeof options.resume === 'string' && !rowRulesOf(options.resume).findsInputs) && !hasLabelsAsFeatures(bare, options))
    return undefined
  return Promise.resolve(olderImports.get(bare)!()).then(({ model, values }) =>
    given instanceof TrainedModel ? new TrainedModel(model, values, given.table) : model,
  )
}

/** For 0.4, the output `loss` was one like any other, and its labels were inputs. */
function hasLabelsAsFeatures(model: Model, { data, loss }: Options): boolean {
  if (labelWidth(model) === 0 || loss === 'model' || typeof loss === 'function' || !isDataset(data) || !data.target) return false
  const inputs = sumOf(Object.values(model.inputs).map((input) => elementCount(inputType(input).shape)))
  return rowLength(data.features) === inputs + labelWidth(model)
}
