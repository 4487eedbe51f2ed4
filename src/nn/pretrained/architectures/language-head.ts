import { DataError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { useOnnx } from '../settings.ts'
import type { Source } from './architecture.ts'

const otherHeads = { ForSequenceClassification: 'score', ForTokenClassification: 'classifier', ForQuestionAnswering: 'qa_outputs' }

/** The class of transformers that predicts the next token. @param family - The start of its name, such as `Llama` */
export const languageClass = (family: string): string => family + (family === 'GPT2' ? 'LMHeadModel' : 'ForCausalLM')

/** @throws {DataError} if a decoder has a head for another task. It would otherwise load, and then continue texts */
export function requireLanguageHead({ config, weights }: Source, family: string): void {
  const heads = Object.entries(otherHeads)
  const [task] = heads.find(([ending]) => config.isClass(ending)) ?? heads.find(([, layer]) => weights.shapeOf(`${layer}.weight`)) ?? []
  if (task) throw new DataError(faultText(`${config.where}: the head is not supported`, languageClass(family), family + task, useOnnx))
}
