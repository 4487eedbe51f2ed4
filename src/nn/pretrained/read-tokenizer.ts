import { faultText } from '../../base/text/fault-text.ts'
import { ConfigError, DataError, TuttiError } from '../../base/errors.ts'
import type { TextJSON } from '../onnx/metadata.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import type { Source } from './architectures/architecture.ts'
import type { ModelFolder } from './hub/model-folder.ts'
import { optionalSettings, readText, type Settings } from './settings.ts'
import { damagedTokenizer, tokenizerOf } from './tokenizer.ts'
import type { Description } from './tokenizer-library.ts'
import {
  allAddedTokens,
  applyClassSettings,
  applyLlamaClass,
  applySentenceSettings,
  classKeys,
  type NamedTokens,
  readNamedTokens,
} from './tokenizer-settings.ts'
import { readTemplate } from './chat/read-template.ts'

/** These classes of transformers use `tokenizer.json` as it is. */
const plainClasses = /^(PreTrainedTokenizer(Fast)?|TokenizersBackend)$/
/** These classes have a `vocab.txt` like BERT, but split words with their own code. */
const otherClasses = /^(BertJapanese|Bertweet|Phobert|RoFormer|RoCBert|Esm)Tokenizer/

/** Reads the tokenizer of a language model, with its chat template. @throws {DataError} as {@link readPlainTokenizer} */
export async function readTokenizer(source: Pick<Source, 'folder' | 'config'>, padding: number): Promise<TextJSON> {
  return { ...(await readPlainTokenizer(source, padding)), ...(await readTemplate(source)) }
}

/**
 * Reads `tokenizer.json`, or the `vocab.txt` of an older BERT, and applies the settings of the other files.
 * @throws {DataError} if the model has neither, or they are damaged
 */
async function readPlainTokenizer({ folder, config }: Pick<Source, 'folder' | 'config'>, padding: number): Promise<TextJSON> {
  const settings = await optionalSettings(folder, 'tokenizer_config.json')
  const ownClass = settings.get<string>('tokenizer_class', kinds.text, config.get('tokenizer_class', kinds.text, 'AutoTokenizer'))
  const supported = { expected: 'a class without its own code', fits: () => !otherClasses.test(ownClass) }
  settings.get('tokenizer_class', supported, ownClass, 'use another model')
  settings.only('split_special_tokens', false)
  settings.skip(classKeys)
  const named = await readNamedTokens(folder, settings)
  const json = (await readText(folder, 'tokenizer.json')) ?? (await fromVocabulary(folder, named))
  try {
    const description = JSON.parse(json) as Description
    const before = withoutVocabulary(description)
    description.added_tokens = allAddedTokens(description, named)
    const type = String(config.json['model_type'])
    // transformers ignores the class that the files of Mistral name.
    if (!plainClasses.test(ownClass) && type !== 'mistral') {
      applyClassSettings(description, settings, named)
      if (type === 'llama') applyLlamaClass(description, settings, ownClass)
    }
    await applySentenceSettings(description, folder)
    if (description.added_tokens.some((token) => token.single_word)) settings.warn('tutti does not apply single_word of added tokens')
    const side = settings.get('truncation_side', oneOf('right', 'left'), description.truncation?.direction?.toLowerCase() ?? 'right')
    const tokenizer = withoutVocabulary(description) === before ? json : JSON.stringify(description)
    const text = { tokenizer, padding, ...(side === 'left' && { keepsEnd: true }), ...(folder.isBasic && { isBasic: true }) }
    const around = tokenizerOf(text, folder.origin.name, description).encode('')
    if (around.length === 2 && !plainClasses.test(ownClass)) requireAround(around, description, settings, named)
    return text
  } catch (error) {
    throw error instanceof TuttiError ? error : damagedTokenizer(folder.origin.name, error)
  }
}

/** Writing a vocabulary takes long, so the other fields show whether a description has changed. */
const withoutVocabulary = (description: Description): string => JSON.stringify({ ...description, model: description.model.unk_token })

/** @throws {DataError} if the settings name other tokens for the start and the end of a text than those `around` it */
function requireAround(around: readonly number[], { added_tokens = [] }: Description, settings: Settings, { special }: NamedTokens): void {
  for (const key of ['cls_token', 'sep_token']) {
    const token = added_tokens.find(({ content }) => content === special.get(key)?.[0])
    if (token === undefined || around.includes(token.id)) continue
    const fix = 'save the tokenizer again with save_pretrained'
    throw new DataError(faultText(`${settings.where}: ${key} cannot be used`, 'the one of tokenizer.json', token.content, fix))
  }
}

/**
 * Reads the tokenizer of an encoder, which names the padding token. Some models have the number of another token in their `config.json`.
 * @throws {DataError} as {@link readTokenizer}, or if the padding token is also part of every text
 */
export async function readEncoderTokenizer({ folder, config }: Pick<Source, 'folder' | 'config'>): Promise<TextJSON> {
  const text = await readPlainTokenizer({ folder, config }, 0)
  const tokenizer = tokenizerOf(text)
  const padding = tokenizer.padding ?? config.get<number>('pad_token_id', kinds.wholeNumber, undefined, 'add it to config.json')
  if (!tokenizer.encode('').includes(padding)) return { ...text, padding }
  const got = `${padding}, which is part of every text`
  throw new DataError(faultText(`${config.where}: pad_token_id cannot be used`, 'the padding token of the tokenizer', got, 'correct it'))
}

/** The `tokenizer.json` of BERT for its `vocab.txt`. */
async function fromVocabulary(folder: ModelFolder, named: NamedTokens): Promise<string> {
  const words = (await readText(folder, 'vocab.txt'))?.replace(/\r?\n$/, '').split(/\r?\n/)
  if (words === undefined) {
    const fix = 'save it with tokenizer.save_pretrained'
    throw new DataError(faultText(`${folder.origin.name} has no tokenizer`, 'tokenizer.json or vocab.txt', 'neither', fix))
  }
  const tokenOf = (role: string): string => named.special.get(`${role}_token`)?.[0] ?? `[${role.toUpperCase()}]`
  const special = ['pad', 'unk', 'cls', 'sep', 'mask'].map(tokenOf).filter((word) => words.includes(word))
  const [cls, sep] = ['cls', 'sep'].map(tokenOf).map((word) => [word, words.indexOf(word)])
  return JSON.stringify({
    added_tokens: special.map((content) => ({ id: words.indexOf(content), content, special: true, normalized: false })),
    normalizer: { type: 'BertNormalizer', clean_text: true, handle_chinese_chars: true, strip_accents: null, lowercase: true },
    pre_tokenizer: { type: 'BertPreTokenizer' },
    post_processor: { type: 'BertProcessing', cls, sep },
    decoder: { type: 'WordPiece', prefix: '##', cleanup: true },
    model: {
      type: 'WordPiece',
      unk_token: '[UNK]',
      continuing_subword_prefix: '##',
      max_input_chars_per_word: 100,
      vocab: Object.fromEntries(words.map((word, id) => [word, id])),
    },
  })
}

/** A text needs room for a first and a last token of the tokenizer, and for one of its own. */
const fewestTokens = 3

/**
 * The length of a model's input: the user's `maxTokens`, or else the length that the model was trained for.
 * @param positions - The number of positions that the model has
 * @throws {ConfigError} if the user asks for more
 */
export async function maxTokensOf(
  { folder, options: { maxTokens } }: Pick<Source, 'folder' | 'options'>,
  positions: number,
): Promise<number> {
  const ofTokenizer = await optionalSettings(folder, 'tokenizer_config.json')
  const ofSentences = await optionalSettings(folder, 'sentence_bert_config.json')
  if (maxTokens === undefined) {
    // A tokenizer without a limit has 1e30 here.
    const limit = ofTokenizer.get<number>('model_max_length', kinds.number, ofTokenizer.get('max_len', kinds.number, positions))
    const usual = limit >= fewestTokens ? Math.min(positions, Math.floor(limit)) : positions
    return Math.min(positions, ofSentences.count('max_seq_length', usual))
  }
  if (maxTokens >= fewestTokens && maxTokens <= positions) return maxTokens
  const expected = `${fewestTokens} to ${positions}`
  throw new ConfigError(faultText(`${folder.origin.name}: maxTokens is out of range`, expected, maxTokens, 'leave it out for the default'))
}
