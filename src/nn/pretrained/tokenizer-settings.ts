/** Applies the files beside `tokenizer.json`, which take precedence over it in transformers. */
import { kinds } from '../../base/option-checks.ts'
import type { ModelFolder } from './hub/model-folder.ts'
import { optionalSettings, readSettings, type Settings } from './settings.ts'
import type { AddedToken, Description } from './tokenizer-library.ts'

/** The special and the added tokens that the files of a model name. */
export interface NamedTokens {
  /** By key, such as `cls_token`. */
  readonly special: ReadonlyMap<string, readonly string[]>
  readonly added: readonly AddedToken[]
}

/** A token is a text, or an object with `content`. */
function contentsOf(value: unknown): string[] {
  if (typeof value === 'string') return [value]
  if (typeof value !== 'object' || value === null) return []
  return 'content' in value ? [String(value.content)] : Object.values(value).flatMap(contentsOf)
}

/** Newer models list their tokens in `tokenizer_config.json`, and older ones in two files of their own. */
export async function readNamedTokens(folder: ModelFolder, settings: Settings): Promise<NamedTokens> {
  const isNewer = settings.value('added_tokens_decoder') !== undefined
  const special = new Map<string, readonly string[]>()
  for (const file of isNewer ? [settings] : [settings, await optionalSettings(folder, 'special_tokens_map.json')])
    for (const key of Object.keys(file.json)) if (/_token$|_special_tokens$/.test(key)) special.set(key, contentsOf(file.value(key)))
  if (isNewer) {
    const fits = (tokens: unknown): boolean => Object.values(tokens as object).every((token) => typeof token?.content === 'string')
    const tokens = settings.get<Record<string, AddedToken>>('added_tokens_decoder', { expected: 'tokens with a content', fits })
    return { special, added: Object.entries(tokens).map(([id, token]) => ({ ...token, id: Number(id) })) }
  }
  const file = await optionalSettings(folder, 'added_tokens.json')
  return { special, added: Object.keys(file.json).map((content) => ({ id: file.get<number>(content, kinds.wholeNumber), content })) }
}

/** The added tokens of a tokenizer, together with those that only the other files name. */
export function allAddedTokens({ added_tokens = [], model: { vocab } }: Description, { special, added }: NamedTokens): AddedToken[] {
  const specials = new Set([...special.values()].flat())
  const tokens = new Map(added_tokens.map((token) => [token.content, token]))
  for (const token of added)
    tokens.set(token.content, { ...(tokens.get(token.content) ?? { special: specials.has(token.content) }), ...token })
  for (const content of specials) {
    if (tokens.has(content)) continue
    const ids = new Map(Array.isArray(vocab) ? vocab.map(([piece], id) => [piece, id]) : Object.entries(vocab))
    const next = [...tokens.values()].reduce((most, { id }) => Math.max(most, id + 1), ids.size)
    tokens.set(content, { id: ids.get(content) ?? next, content, special: true })
  }
  return [...tokens.values()]
}

/** The keys of `tokenizer_config.json` for the normaliser of BERT, with their names in `tokenizer.json`. */
const normaliserKeys = { do_lower_case: 'lowercase', strip_accents: 'strip_accents', tokenize_chinese_chars: 'handle_chinese_chars' }

/** The keys that {@link applyClassSettings} reads. */
export const classKeys = [...Object.keys(normaliserKeys), 'add_prefix_space']

/** Changes a description as the tokenizer class of an architecture does, such as `BertTokenizer`. */
export function applyClassSettings(description: Description, settings: Settings, { special }: NamedTokens): void {
  const { normalizer, pre_tokenizer: splitter, model } = description
  if (normalizer?.type === 'BertNormalizer') {
    for (const [key, name] of Object.entries(normaliserKeys))
      if (settings.value(key) !== undefined) Object.assign(normalizer, { [name]: settings.flag(key, false) })
    model.unk_token = special.get('unk_token')?.[0] ?? model.unk_token
  }
  if (settings.value('add_prefix_space') === undefined) return
  const addsSpace = settings.flag('add_prefix_space', false)
  if (splitter?.type === 'ByteLevel') splitter.add_prefix_space = addsSpace
  const marker = (splitter?.pretokenizers ?? [splitter]).find((step) => step?.type === 'Metaspace')
  if (marker && addsSpace === (marker.prepend_scheme === 'never')) marker.prepend_scheme = addsSpace ? 'always' : 'never'
}

/** The classes that models of the type `llama` name have their own way to split a text, whatever `tokenizer.json` says. */
export function applyLlamaClass(description: Description, settings: Settings, name: string): void {
  const hasBytes = JSON.stringify(description.pre_tokenizer ?? {}).includes('"ByteLevel"')
  if (name.startsWith('GPT2Tokenizer') && hasBytes) {
    description.normalizer = null
    description.pre_tokenizer = { type: 'ByteLevel', add_prefix_space: settings.flag('add_prefix_space', false), use_regex: true }
  } else if (name.startsWith('LlamaTokenizer') && !hasBytes) {
    // With `legacy`, the text after each special token also starts with a space.
    const scheme = settings.flag('legacy', false) ? 'always' : 'first'
    description.normalizer = null
    description.pre_tokenizer = { type: 'Metaspace', prepend_scheme: settings.flag('add_prefix_space', true) ? scheme : 'never' }
  }
}

/** Changes a description as sentence-transformers does. @throws {DataError} if that would pass further arguments to transformers */
export async function applySentenceSettings(description: Description, folder: ModelFolder): Promise<void> {
  const settings = await readSettings(folder, 'sentence_bert_config.json')
  for (const key of ['tokenizer_args', 'processor_kwargs', 'processing_kwargs', 'config_args', 'config_kwargs'])
    settings?.none(key, 'move its values to tokenizer_config.json or config.json')
  const { normalizer } = description
  if (settings?.flag('do_lower_case', false) && !normalizer?.lowercase)
    description.normalizer = { type: 'Sequence', normalizers: [{ type: 'Lowercase' }, ...(normalizer ? [normalizer] : [])] }
}
