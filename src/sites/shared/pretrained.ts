/** Pretrained models are large, so a request only names one. Each site has its own copy, which must have the same hash. */
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { Dataset } from '../../data/dataset.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { Model } from '../../nn/model.ts'
import { paddedRows, textOrder, tokenizerSettings, tokensOf } from '../../nn/pretrained/text-rows.ts'
import { predictsTokens, stepsOf } from '../../nn/shorten.ts'
import { digestOf } from '../link/identity.ts'
import { generates } from '../../nn/inference/generation/generates.ts'
import { chatOf } from '../../nn/pretrained/chat/chat-template.ts'
import type { Network } from './training.ts'

/** The hash of the tokenizer and the chat template of `source`, and of its values for the frozen parameters of `model`. */
export function pretrainedHash(model: Model, source: Pick<TrainedModel, 'values' | 'table'>): string {
  const frozen = model.parameters.filter(({ update }) => update === 'nothing')
  const { chat } = source.table.text ?? {}
  const text = { ...tokenizerSettings(source.table.text), ...(predictsTokens(model) && !chat?.isPlain && { chat }) }
  const parts = [JSON.stringify(text), ...frozen.flatMap(({ name }) => [name, bytesOf(source.values[name] ?? new Float32Array(0))])]
  return digestOf(...parts)
}

type Template = Pick<NonNullable<Network['pretrained']>, 'template'>

/** A training may have added the plain template to a model, or removed its own. */
export function templateOf(trained: TrainedModel): Template {
  if (!generates(trained)) return {}
  const { chat } = trained.table.text!
  if (!chat) return { template: 'none' }
  return chat.isPlain ? { template: 'plain' } : {}
}

/** Applies {@link templateOf} to the copy of a site. */
export function withTemplate(table: TrainedModel['table'], { template }: Template): TrainedModel['table'] {
  if (template === undefined || table.text?.end === undefined) return table
  const { chat: _, ...text } = table.text
  return { ...table, text: template === 'plain' ? { ...text, chat: chatOf(text) } : text }
}

/** Replaces the features of some rows by the tokens of their texts. */
export function asTokens({ name, target, classes }: Dataset, texts: readonly string[], { model, table }: TrainedModel): Dataset {
  const [steps, text] = [stepsOf(model), table.text!]
  const features = {
    dtype: 'int32',
    shape: [texts.length, steps],
    values: paddedRows(tokensOf(texts, text, steps), steps, text.padding),
  } as const
  return makeDataset({ name, features, target, classes, normalize: { scale: 1, shift: 0 }, order: textOrder(text) })
}
