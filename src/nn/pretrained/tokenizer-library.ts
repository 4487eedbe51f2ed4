/** Opens a tokenizer of `@huggingface/tokenizers`, and corrects the steps in which it differs from the Python package. */
import { createRequire } from 'node:module'
import { characterMap } from './character-map.ts'

/** A token that is found in a text before the text is split into words. */
export interface AddedToken {
  readonly id: number
  readonly content: string
  readonly special?: boolean
  readonly rstrip?: boolean
  readonly single_word?: boolean
}

interface NormaliserJSON {
  readonly type?: string
  readonly normalizers?: readonly NormaliserJSON[]
  readonly lowercase?: boolean
  readonly handle_chinese_chars?: boolean
  readonly precompiled_charsmap?: string | null
}

interface SplitterJSON {
  readonly type?: string
  readonly pretokenizers?: readonly SplitterJSON[]
  readonly use_regex?: boolean
  add_prefix_space?: boolean
  prepend_scheme?: string
}

/** The fields of `tokenizer.json` that tutti reads or changes. */
export interface Description {
  readonly model: { readonly vocab: Record<string, number> | [piece: string, score: number][]; unk_token?: string | undefined }
  pre_tokenizer?: SplitterJSON | null
  readonly truncation?: { readonly direction?: string } | null
  normalizer?: NormaliserJSON | null
  added_tokens?: readonly AddedToken[]
}

interface Normaliser {
  readonly config: NormaliserJSON
  readonly normalizers?: readonly (Normaliser | null)[]
  normalize(text: string): string
}

interface Splitter {
  readonly tokenizers?: readonly (Splitter | null)[]
  pattern?: RegExp
  pre_tokenize_text(text: string): string[]
}

/** The part of the package that tutti uses. */
export interface Library {
  readonly normalizer: Normaliser | null
  readonly pre_tokenizer: Splitter | null
  readonly all_special_ids: readonly number[]
  encode(
    text: string,
    options: { readonly add_special_tokens: boolean; readonly text_pair?: string; readonly return_token_type_ids?: boolean },
  ): { readonly ids: number[]; readonly token_type_ids?: number[] }
  id_to_token(id: number): string | undefined
  decode(ids: number[], options: { readonly skip_special_tokens: boolean; readonly clean_up_tokenization_spaces: boolean }): string
}

/** @param isBasic - Whether to leave out the corrections */
export function openLibrary(description: Description, isBasic: boolean): Library {
  // Loading the package only here keeps the start of all other programs short.
  const loaded = createRequire(import.meta.url)('@huggingface/tokenizers') as { Tokenizer: new (json: object, config: object) => Library }
  if (isBasic) return new loaded.Tokenizer(description, {})
  const library = new loaded.Tokenizer(description, { unk_token: description.model.unk_token })
  correctNormaliser(library.normalizer)
  correctSplitter(library.pre_tokenizer, description.pre_tokenizer)
  return library
}

/** The characters above U+FFFF that BERT treats as Chinese words. */
const rareChinese = /[\u{20000}-\u{2A6DF}\u{2A700}-\u{2B81F}\u{2B920}-\u{2CEAF}\u{2F800}-\u{2FA1F}]/gu

function correctNormaliser(step: Normaliser | null): void {
  if (!step) return
  for (const inner of step.normalizers ?? []) correctNormaliser(inner)
  const { type, lowercase, handle_chinese_chars, precompiled_charsmap } = step.config
  const prepend = (change: (text: string) => string): void => {
    const normalize = step.normalize.bind(step)
    step.normalize = (text) => normalize(change(text))
  }
  // JavaScript turns a Σ at the end of a word into ς.
  if (type === 'Lowercase' || lowercase) prepend((text) => text.replaceAll('Σ', 'σ'))
  if (handle_chinese_chars) prepend((text) => text.replace(rareChinese, ' $& '))
  if (precompiled_charsmap) step.normalize = characterMap(precompiled_charsmap)
}

/** In JavaScript, `\w` has only ASCII, and `\s` has U+FEFF instead of U+0085. */
const wordCharacters = String.raw`\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\p{Join_Control}`
const withUnicodeSpaces = (source: string): RegExp =>
  new RegExp(source.replaceAll('\\s', '\\p{White_Space}').replaceAll('\\S', '\\P{White_Space}'), 'gu')

function correctSplitter(step: Splitter | null, json: SplitterJSON | null | undefined): void {
  if (!step || !json) return
  for (const [at, inner] of (step.tokenizers ?? []).entries()) correctSplitter(inner, json.pretokenizers?.[at])
  if (json.type === 'ByteLevel' || json.type === 'BertPreTokenizer') step.pattern = withUnicodeSpaces(step.pattern!.source)
  if (json.type !== 'Whitespace' && json.type !== 'WhitespaceSplit') return
  const words = withUnicodeSpaces(json.type === 'Whitespace' ? `[${wordCharacters}]+|[^${wordCharacters}\\s]+` : '\\S+')
  step.pre_tokenize_text = (text) => text.match(words) ?? []
}
