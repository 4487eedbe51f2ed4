/** An estimator that was fitted on an encoder with only its basic settings needs the same embeddings for ever. */
import type { ModelFolder } from './hub/model-folder.ts'
import { optionalSettings, readSettings, Settings, settingsOf } from './settings.ts'

const ignoredFiles = ['adapter_config.json', 'added_tokens.json', 'special_tokens_map.json', 'config_sentence_transformers.json']
const ignoredKeys = ['is_decoder', 'tokenizer_class', 'quantization_config', 'pruned_heads', 'transformers_weights']

/** A view of the folder of a text encoder, with only its basic files and settings. */
export async function basicFolder(whole: ModelFolder): Promise<ModelFolder> {
  const hidden = new Set(ignoredFiles)
  const folder: ModelFolder = { ...whole, isBasic: true, file: async (name) => (hidden.has(name) ? undefined : whole.file(name)) }
  const replace = (file: string, json: object): void => {
    const settings = new Settings(`${whole.origin.name}: ${file}`, { ...json })
    settings.skip(Object.keys(json))
    settingsOf(folder).set(file, settings)
  }
  const keep = async (file: string, keys: readonly string[]): Promise<void> => {
    const { json } = await optionalSettings(whole, file)
    replace(file, Object.fromEntries(keys.map((key) => [key, json[key]])))
  }

  const config = await readSettings(whole, 'config.json')
  const applied = Object.entries(config?.json ?? {}).filter(([key]) => !ignoredKeys.includes(key))
  // The class has no head, so that the weights of a classifier stay unused.
  if (config) replace('config.json', { ...Object.fromEntries(applied), architectures: ['BertModel'] })
  await keep('sentence_bert_config.json', ['max_seq_length'])
  if (await whole.file('tokenizer.json')) hidden.add('tokenizer_config.json')
  else await keep('tokenizer_config.json', ['do_lower_case', 'strip_accents', 'tokenize_chinese_chars'])

  // The order and the paths of the modules have no effect.
  const listed = Object.values((await optionalSettings(whole, 'modules.json')).json) as readonly ({ readonly type?: unknown } | null)[]
  const isListed = (kind: string): boolean => listed.some((module) => String(module?.type).endsWith(kind))
  const modules = ['Transformer', ...['Pooling', 'Normalize'].filter(isListed)].map((kind) => ({ type: `sentence_transformers.${kind}` }))
  replace('modules.json', modules)
  if (!isListed('Pooling')) hidden.add('1_Pooling/config.json')
  return folder
}
