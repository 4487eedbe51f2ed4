/** Turns the vectors of all tokens into one embedding for each text, as the `modules.json` of sentence-transformers describes it. */
import { faultText } from '../../../base/text/fault-text.ts'
import { DataError } from '../../../base/errors.ts'
import { kinds, oneOf } from '../../../base/option-checks.ts'
import { flatten, slice } from '../../layers/index.ts'
import { meanOfTokens, unitLength } from '../../pool-tokens.ts'
import type { Tensor } from '../../trace.ts'
import type { ModelFolder } from '../hub/model-folder.ts'
import { optionalSettings, readSettings, Settings, useOnnx } from '../settings.ts'

/** From `[batch, steps, width]` and the result of `isPadding` to `[batch, width]`. */
export type Pooling = (x: Tensor, padding: Tensor) => Tensor

/** `[batch, steps, width]` → `[batch, width]` */
export const firstToken = (x: Tensor): Tensor => flatten(slice(x, 1, 0, 1, { name: 'firstToken' }))

const poolings: Readonly<Record<string, Pooling>> = {
  mean: (x, padding) => meanOfTokens(x, padding, 'pooling'),
  cls: firstToken,
}

/** The steps before and after an encoder. */
export interface Embedding {
  /** The text that is put before every text. */
  readonly prompt?: string
  readonly pool: Pooling
}

/** Reads `config_sentence_transformers.json`. Its `pool` takes embeddings, and only keeps their first `truncate_dim` values. */
export async function readPromptAndWidth(folder: ModelFolder): Promise<Embedding> {
  const settings = await optionalSettings(folder, 'config_sentence_transformers.json')
  const prompts: Record<string, unknown> = { query: '', document: '', ...settings.get<object>('prompts', kinds.object, {}) }
  const hasPrompt = settings.value('default_prompt_name') !== undefined
  const prompt = hasPrompt && prompts[settings.get<string>('default_prompt_name', oneOf(...Object.keys(prompts)))]
  const width = settings.value('truncate_dim') === undefined ? Infinity : settings.count('truncate_dim')
  return {
    ...(typeof prompt === 'string' && prompt !== '' && { prompt }),
    pool: (x) => (width < Number(x.shape[1]) ? slice(x, 1, 0, width, { name: 'truncate' }) : x),
  }
}

/** Without `modules.json`, the embedding is the mean of the tokens. @throws {DataError} for modules that would change the embeddings */
export async function readEmbedding(folder: ModelFolder): Promise<Embedding> {
  const paths = await readModules(folder)
  const encoder = await readSettings(folder, 'sentence_bert_config.json')
  if (paths.size === 0) {
    encoder?.warn('the model has no modules.json, so tutti returns the mean of the tokens')
    return { pool: poolings['mean']! }
  }
  encoder?.choice('transformer_task', 'feature-extraction')
  encoder?.choice('module_output_name', 'token_embeddings')
  encoder?.get('modality_config', lastHiddenState, {}, useOnnx)
  const { pool: truncate, ...prompt } = await readPromptAndWidth(folder)
  const pooling = await optionalSettings(folder, `${paths.get('Pooling') || '1_Pooling'}/config.json`)
  if (paths.get('Pooling') && Object.keys(pooling.json).length === 0)
    pooling.warn('the file is missing, so tutti returns the mean of the tokens')
  if (prompt.prompt) pooling.only('include_prompt', true)
  const pool = poolingOf(pooling)
  if (paths.get('Normalize')) {
    const normalize = await readSettings(folder, `${paths.get('Normalize')}/config.json`)
    for (const key of ['module_input_name', 'module_output_name']) normalize?.choice(key, 'sentence_embedding')
  }
  return {
    ...prompt,
    pool(x, padding) {
      const whole = pool(x, padding)
      const kept = truncate(whole, padding)
      return paths.has('Normalize') ? unitLength(whole, kept) : kept
    },
  }
}

const lastHiddenState = {
  expected: 'the output last_hidden_state',
  fits: (modalities: unknown) => Object.values(modalities as object).every((each) => each?.method_output_name === 'last_hidden_state'),
}

const refusal = ({ where }: Settings, expected: string, got: string): DataError =>
  new DataError(faultText(`${where}: the embeddings cannot be computed`, expected, got, useOnnx))

/** The folder of each module, by its kind. */
async function readModules(folder: ModelFolder): Promise<ReadonlyMap<string, string>> {
  const file = await optionalSettings(folder, 'modules.json')
  const paths = new Map<string, string>()
  let allowed = ['Transformer', 'Pooling', 'Normalize']
  for (const place of Object.keys(file.json)) {
    const module = new Settings(file.where, file.get(place, kinds.object))
    const type = module.get<string>('type', kinds.text)
    const kind = type.replace(/.*\./, '')
    const path = module.value('path') ? module.get<string>('path', kinds.text).replaceAll(/^\.(\/|$)|\/$/g, '') : ''
    if (!allowed.includes(kind)) throw refusal(file, 'the modules Transformer, Pooling and Normalize, in this order', kind)
    if (kind === 'Transformer' && path !== '') throw refusal(file, 'the Transformer in the top folder', `the path ${path}`)
    if (!type.startsWith('sentence_transformers.')) file.warn(`tutti does not run the code of ${type}`)
    allowed = allowed.slice(allowed.indexOf(kind) + 1)
    paths.set(kind, path)
  }
  return paths
}

function poolingOf(settings: Settings): Pooling {
  settings.skip(['embedding_dimension', 'word_embedding_dimension', 'include_prompt'])
  // Older files have a flag for each mode, such as `pooling_mode_cls_token`.
  const flags = Object.keys(settings.json).filter((key) => key.startsWith('pooling_mode_') && settings.value(key))
  const flagged = flags.map((key) => key.replaceAll(/^pooling_mode_|_tokens?$/g, ''))
  const mode = [settings.value('pooling_mode') ?? flagged].flat().join(' and ') || 'mean'
  if (!Object.hasOwn(poolings, mode))
    throw refusal(settings, 'the pooling mean or cls', `${mode} in ${flags.join(' and ') || 'pooling_mode'}`)
  return poolings[mode]!
}
