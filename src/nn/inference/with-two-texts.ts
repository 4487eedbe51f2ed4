import { withTokenTypes } from '../pretrained/token-types.ts'
import { TrainedModel } from './trained-model.ts'

/** Returns a text model that reads two columns together, as a reranker does. @throws {ConfigError} if it cannot */
export function withTwoTexts({ model, values, table }: TrainedModel, [column, secondColumn]: readonly [string, string]): TrainedModel {
  const text = table.text!
  const paired = text.secondColumn === undefined ? withTokenTypes(model, text) : model
  return new TrainedModel(paired, values, { ...table, text: { ...text, column, secondColumn } })
}
