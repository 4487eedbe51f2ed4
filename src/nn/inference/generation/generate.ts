/** Continues texts with a language model. When a text ends, the next prompt takes its place in the batch. */
import { Listeners } from '../../../base/callbacks.ts'
import { throwIfAborted } from '../../../base/abort.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { ConfigError, DataError } from '../../../base/errors.ts'
import { outputNamed } from '../../graph/graph.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import type { Predictions, PredictorOptions } from '../../predictor.ts'
import type { Weighted } from '../../replace-head.ts'
import { kinds, requireOptions } from '../../../base/option-checks.ts'
import { type Tokenizer, tokenizerOf } from '../../pretrained/tokenizer.ts'
import { u } from '../../../base/rng.ts'
import { takeTurn } from '../../runtime/turn.ts'
import type { Model } from '../../model.ts'
import { Decoder } from './decoder.ts'
import { type GenerationOptions, generationOptions } from './generation-options.ts'
import { sampleToken } from './sample-token.ts'

/**
 * @returns the continuations as `texts`, and their tokens as `values`, with each row filled up by the end token
 * @throws {DataError} if a prompt is too long, or the model's scores are not finite
 */
export async function generate(
  source: Weighted,
  text: TextJSON,
  given: readonly string[],
  options: GenerationOptions & PredictorOptions,
): Promise<Predictions> {
  requireOptions('predict', options, { ...generationOptions, batchSize: kinds.count, intraOpThreads: kinds.count })
  const { temperature = 0.8, topK = 40, seed = 1, batchSize = 16, intraOpThreads = 1, signal, onText } = options
  throwIfAborted(signal)
  const [tokenizer, end] = [tokenizerOf(text), text.end!]
  const { prompts, tokens, capacity } = await readPrompts(source.model, text, given, options)
  const slots = Math.min(batchSize, prompts.length)
  const vocabulary = outputNamed(source.model.graph, 'output').shape[1] as number
  using decoder = new Decoder(source, { slots, capacity, vocabulary, intraOpThreads })
  const values = new Float32Array(prompts.length * tokens).fill(end)
  const texts = prompts.map(() => '')
  /** The text in each slot. */
  const active: { readonly row: number; readonly stream: number; readonly made: number[] }[] = []
  let next = 0
  const listeners = new Listeners()
  const tell = onText && listeners.watch(onText)
  const begin = async (slot: number): Promise<void> => {
    const row = next++
    active[slot] = { row, stream: hashOf(prompts[row]!), made: [] }
    decoder.begin(slot, prompts[row]!)
    await takeTurn(signal)
  }

  while (next < slots) await begin(next)
  while (active.length > 0) {
    decoder.step(active.length)
    // The last slot comes first, so a text that moves to a free slot already has its token of this step.
    for (let slot = active.length - 1; slot >= 0; slot--) {
      const { row, stream, made } = active[slot]!
      const token = sampleToken(decoder.logits(slot), temperature, topK, u(seed, 0, stream, made.length))
      if (token < 0) throw notFinite(source.model.name)
      const isEnd = token === end || text.ends?.includes(token) === true
      if (!isEnd) made.push(token)
      const isOver = isEnd || made.length === tokens || prompts[row]!.length + made.length > capacity
      if (isOver || onText) {
        const piece = wholeCharacters(tokenizer, made).slice(texts[row]!.length)
        texts[row] += piece
        if (piece !== '') tell?.(piece, row)
      }
      if (!isOver) {
        decoder.append(slot, token)
        continue
      }
      values.set(made, row * tokens)
      if (next < prompts.length) await begin(slot)
      else if (slot === active.length - 1) active.pop()
      else {
        decoder.move(active.length - 1, slot)
        active[slot] = active.pop()!
      }
    }
    await listeners.settle(signal)
    await takeTurn()
    throwIfAborted(signal)
  }
  return { shape: [prompts.length, tokens], values, texts }
}

/** A token can end inside a character, whose first bytes are then decoded as U+FFFD. They are left out until the rest follows. */
function wholeCharacters(tokenizer: Tokenizer, tokens: readonly number[]): string {
  return tokenizer.decode(tokens).replace(/\uFFFD$/, '')
}

/** The random numbers of a text come from its prompt instead of its row, so they do not depend on the other prompts. */
function hashOf(tokens: readonly number[]): number {
  return tokens.reduce((hash, token) => Math.imul(hash ^ token, 0x01000193) >>> 0, 0x811c9dc5)
}

function notFinite(model: string): DataError {
  const fix = 'its training may have diverged, so train it again with a lower learning rate'
  return new DataError(faultText(`predict: ${model} cannot choose a token`, 'finite scores', 'NaN or infinity', fix))
}

/** Prompts that fit into a model. */
interface Prompts {
  /** The tokens of each prompt; at least one. */
  readonly prompts: readonly (readonly number[])[]
  /** The most tokens that are added to one prompt. */
  readonly tokens: number
  /** The most tokens that the model reads of one text. It never reads the last one that it adds. */
  readonly capacity: number
}

const usualTokens = 50

/** Hardly any token has more characters. Only the end of a longer text is tokenised, so a huge one takes no time. */
const charactersPerToken = 128

/** Tokenises prompts. @throws {DataError} if one leaves no room for the new tokens {@link ConfigError} if the options leave none */
async function readPrompts(model: Model, text: TextJSON, texts: readonly string[], options: GenerationOptions): Promise<Prompts> {
  // A model can use all of its positions, even if it was fine-tuned on shorter texts.
  const positions = text.positions ?? model.parameters.find(({ name }) => name === 'embeddings.positions.weight')!.shape[0]!
  const { tokens = usualTokens, maxTokens, signal } = options
  const room = positions + 1 - (options.tokens ?? 1)
  if (room < 1) throw new ConfigError(faultText('predict: tokens is too large', `at most ${positions}`, tokens, 'ask for fewer'))
  const tokenizer = tokenizerOf(text)
  const prompts: (readonly number[])[] = []
  let longest = 1
  for (const [row, each] of texts.entries()) {
    const own = tokenizer.encode(each.slice(-(positions + 1) * charactersPerToken)).slice(maxTokens === undefined ? 0 : -maxTokens)
    if (own.length > room) {
      const expected = `at most ${room} tokens${options.tokens === undefined ? '' : ` before ${tokens} new ones`}`
      const got = `${own.length > positions ? 'more' : own.length} in row ${row}`
      const fix = `set maxTokens to ${room} or less, to read only the end of a prompt`
      throw new DataError(faultText('predict: a prompt is too long', expected, got, fix), { row })
    }
    prompts.push(own.length === 0 ? [text.end!] : own)
    longest = Math.max(longest, own.length)
    await takeTurn(signal)
  }
  return { prompts, tokens, capacity: Math.min(positions, longest + tokens - 1) }
}
