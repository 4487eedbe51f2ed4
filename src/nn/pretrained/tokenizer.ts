/** Turns texts into tokens and back, with the tokenizers of Hugging Face. */
import { faultText } from '../../base/text/fault-text.ts'
import { DataError } from '../../base/errors.ts'
import type { TextJSON } from '../onnx/metadata.ts'
import { type Description, type Library, openLibrary } from './tokenizer-library.ts'

/** At first, only a part of a long text is read: this many characters for each token that is needed. */
const charactersPerToken = 32
/** If that part has too few tokens, this many characters are read. */
const mostCharacters = 100_000
/** A part includes the word at its border, up to this many characters. BERT has a single token for any longer word. */
const longestWord = 256
/** The most words whose tokens are remembered. */
const mostWords = 200_000

/** A single space between two words belongs to the second one, as in GPT-2. */
const beforeWord = /(?<=[^\s\u0085])(?= [^\s\u0085])/

/** Whether no token reaches across {@link beforeWord}. This holds for the tokenizers of BERT, and for those of GPT-2 and RoBERTa. */
function isByWord({ pre_tokenizer: splitter, normalizer, added_tokens = [] }: Description): boolean {
  if (added_tokens.some(({ content, rstrip }) => rstrip === true || content.includes(' '))) return false
  const isOfGpt2 = splitter?.type === 'ByteLevel' && splitter.add_prefix_space === false && splitter.use_regex !== false && !normalizer
  return isOfGpt2 || splitter?.type === 'BertPreTokenizer'
}

/** The first or the last `length` characters of a text, and the rest of the word at the border. */
function partOf(text: string, length: number, isEnd: boolean): string {
  if (text.length <= length + longestWord) return text
  const part = isEnd ? text.slice(-length - longestWord) : text.slice(0, length + longestWord)
  if (isEnd) return part.slice(Math.max(0, part.lastIndexOf(' ', longestWord)))
  const border = part.indexOf(' ', length)
  return border < 0 ? part : part.slice(0, border)
}

/** The part of a text that a basic tokenizer reads. */
const basicPartOf = (text: string, length: number): string =>
  text.trimStart().length > length ? text.replaceAll(/\s{16,}/g, ' ').slice(0, length) : text

interface PairLayout {
  readonly between: readonly number[]
  readonly hasTypes: boolean
}

/** A tokenizer. Get one with {@link tokenizerOf}. */
export class Tokenizer {
  /** The special token for padding, if there is one. */
  readonly padding: number | undefined
  readonly isBasic: boolean
  /** The tokens that come before and after every text, such as `[CLS]` and `[SEP]`. */
  readonly before: readonly number[]
  readonly #after: readonly number[]
  readonly #library: Library
  /** The tokens of the words so far, if a word always has the same tokens. This makes tokenising several times faster. */
  readonly #words: Map<string, readonly number[]> | undefined
  #pairLayout: PairLayout | undefined

  constructor(description: Description, isBasic: boolean) {
    this.isBasic = isBasic
    this.#library = openLibrary(description, isBasic)
    const [own, all] = [this.#ids('a'), this.#library.encode('a', { add_special_tokens: true }).ids]
    const start = all.indexOf(own[0]!)
    this.before = all.slice(0, start)
    this.#after = all.slice(start + own.length)
    const { added_tokens = [] } = description
    this.padding = added_tokens.find(({ content }) => content === '[PAD]' || content === '<pad>')?.id
    this.#words = isByWord(description) ? new Map() : undefined
  }

  /** The tokens of a text, with those that the model expects around it. A longer text loses its end, or its start (default: no limit). */
  encode(text: string, maxTokens = Number.POSITIVE_INFINITY, keepsEnd = false): number[] {
    const room = maxTokens - this.before.length - this.#after.length
    const read = (part: string): number[] => (this.#words ? this.#byWord(part, keepsEnd ? Infinity : room, this.#words) : this.#ids(part))
    if (this.isBasic) return [...this.before, ...read(basicPartOf(text, room * charactersPerToken)).slice(0, room), ...this.#after]
    const part = partOf(text, room * charactersPerToken, keepsEnd)
    let own = read(part)
    if (own.length < room && part.length < text.length) {
      // So few tokens mean that the tokenizer skips long words or spaces, whose length then does not matter.
      const shorter = text.replaceAll(/\s+|[a-z\d]+/gi, (run) => run.slice(0, longestWord))
      own = read(partOf(shorter, Math.max(mostCharacters, part.length), keepsEnd))
    }
    return [...this.before, ...(keepsEnd ? own.slice(Math.max(0, own.length - room)) : own.slice(0, room)), ...this.#after]
  }

  /** Like {@link encode}, but a long text continues in further rows of equal length, up to `most` rows. */
  windows(text: string, maxTokens: number, most: number): number[][] {
    const around = this.before.length + this.#after.length
    const first = this.encode(text, maxTokens + 1)
    if (first.length <= maxTokens) return [first]
    const room = maxTokens - around
    const all = this.encode(text, most * room + around)
    const own = all.slice(this.before.length, all.length - this.#after.length)
    const count = Math.ceil(own.length / room)
    const size = Math.ceil(own.length / count)
    return Array.from({ length: count }, (_, at) => [...this.before, ...own.slice(at * size, (at + 1) * size), ...this.#after])
  }

  /** The tokens of a whole text, without those around it. */
  ids(text: string): number[] {
    return this.#words ? this.#byWord(text, Infinity, this.#words) : this.#ids(text)
  }

  /** The tokens between two texts, and whether the second text has another token type. */
  pairLayout(): PairLayout {
    if (this.#pairLayout) return this.#pairLayout
    const { ids, token_type_ids = [] } = this.#library.encode('a', {
      add_special_tokens: true,
      text_pair: 'a',
      return_token_type_ids: true,
    })
    const { length } = this.#ids('a')
    const between = ids.slice(this.before.length + length, ids.length - this.#after.length - length)
    // The package gives types to the two separators of RoBERTa, but Python does not.
    this.#pairLayout = { between, hasTypes: between.length === 1 && token_type_ids.includes(1) }
    return this.#pairLayout
  }

  /** The tokens of two texts in one row. If they do not fit, the longer one is cut first. */
  encodePair(texts: readonly [string, string], maxTokens: number, keepsEnd = false): number[] {
    const { between } = this.pairLayout()
    const room = Math.max(0, maxTokens - this.before.length - between.length - this.#after.length)
    const [first = [], second = []] = texts.map((text) => this.ids(partOf(text, mostCharacters, keepsEnd)))
    const shorter = Math.min(first.length, second.length, Math.floor(room / 2))
    const ofFirst = first.length > second.length ? room - shorter : shorter
    const cut = (own: number[], most: number): number[] => (keepsEnd ? own.slice(Math.max(0, own.length - most)) : own.slice(0, most))
    return [...this.before, ...cut(first, ofFirst), ...between, ...cut(second, room - ofFirst), ...this.#after].slice(0, maxTokens)
  }

  /** A token as the vocabulary writes it, such as `<|im_end|>`. */
  nameOf(token: number): string {
    return this.#library.id_to_token(token) ?? ''
  }

  isSpecial(token: number): boolean {
    return this.#library.all_special_ids.includes(token)
  }

  /** Like {@link decode}, but keeps the first space, which SentencePiece drops at the start of a text. */
  decodeAfterText(tokens: readonly number[]): string {
    const start = this.#ids('a')
    return this.decode([...start, ...tokens]).slice(this.decode(start).length)
  }

  /** The text of some tokens, without the special ones. */
  decode(tokens: ArrayLike<number>): string {
    // The vocabulary of a model may be larger than that of its tokenizer.
    const known = Array.from(tokens).filter((token) => this.nameOf(token) !== '')
    if (known.length === 0) return ''
    return this.#library.decode(known, { skip_special_tokens: true, clean_up_tokenization_spaces: false })
  }

  #ids(text: string): number[] {
    return this.#library.encode(text, { add_special_tokens: false }).ids
  }

  #byWord(text: string, room: number, known: Map<string, readonly number[]>): number[] {
    const tokens: number[] = []
    for (const word of text.split(beforeWord)) {
      if (tokens.length >= room) break
      const own = known.get(word) ?? this.#ids(word)
      if (known.size < mostWords) known.set(word, own)
      for (const token of own) tokens.push(token)
    }
    return tokens
  }
}

/** The tokenizers that were used last. Parsing one takes up to a second, and a program rarely uses more than a few. */
const recent: { readonly json: string; readonly tokenizer: Tokenizer }[] = []
const mostRecent = 4

/**
 * The tokenizer of a model.
 * @param model - Its name, for errors
 * @param parsed - The description, if the caller has already parsed it
 * @throws {DataError} if the description cannot be used
 */
export function tokenizerOf({ tokenizer: json, isBasic = false }: TextJSON, model = 'the model', parsed?: Description): Tokenizer {
  const known = recent.find((each) => each.json === json && each.tokenizer.isBasic === isBasic)
  if (known) return known.tokenizer
  try {
    const tokenizer = new Tokenizer(parsed ?? (JSON.parse(json) as Description), isBasic)
    if (recent.unshift({ json, tokenizer }) > mostRecent) recent.pop()
    return tokenizer
  } catch (cause) {
    throw damagedTokenizer(model, cause)
  }
}

/** The error for a description that does not have the form of a `tokenizer.json`. */
export function damagedTokenizer(model: string, cause: unknown): DataError {
  const [what, got] = [`${model}: the tokenizer cannot be read`, `the fault: ${(cause as Error).message.slice(0, 100)}`]
  return new DataError(faultText(what, 'a tokenizer.json of Hugging Face', got, 'use a complete copy of the model'), {}, cause)
}
