/** Continues or answers texts with a language model. When a text ends, the next prompt takes its place in the batch. */
import { Listeners } from '../../../base/callbacks.ts'
import { throwIfAborted } from '../../../base/abort.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { DataError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { warnOnce } from '../../../base/warn.ts'
import { deviceOf } from '../../device-choice.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import { outputNamed } from '../../graph/graph.ts'
import { type Predictions, type PredictorOptions, predictorOptions } from '../../predictor.ts'
import { requireOptions } from '../../../base/option-checks.ts'
import { chatOf, endTokens } from '../../pretrained/chat/chat-template.ts'
import { sourceSteps } from '../../pretrained/chat/example-rows.ts'
import { promptsOf } from '../../pretrained/text-rows.ts'
import { tokenizerOf } from '../../pretrained/tokenizer.ts'
import { u } from '../../../base/rng.ts'
import { takeTurn } from '../../runtime/turn.ts'
import type { TrainedModel } from '../trained-model.ts'
import { type Decoding, decodeUncached } from './decode-uncached.ts'
import { type CachedDecoder, Decoder } from './decoder.ts'
import { type GenerationOptions, generationOptions } from './generation-options.ts'
import { readPrompts } from './read-prompts.ts'
import { type Drawing, penalise, sampleToken } from './sample-token.ts'
import { predictorFor } from './score-tokens.ts'

/** The number of texts in the key-value cache. */
const usualSlots = 16

/**
 * @param rows - Texts, conversations, or rows that contain them
 * @param say - Receives the notes about cut texts (default: a warning)
 * @returns the continuations as `texts`, and their tokens as `values`, with each row filled up by the end token
 * @throws {DataError} if a prompt is too long, or the model's scores are not finite
 */
export async function generate(
  trained: TrainedModel,
  rows: unknown,
  options: GenerationOptions & PredictorOptions,
  say = (note: string): void => warnOnce(trained.table.text!, `predict: ${note}`),
): Promise<Predictions> {
  const [{ model }, text] = [trained, trained.table.text!]
  const given = promptsOf(rows, text)
  requireOptions('predict', options, { ...generationOptions, ...predictorOptions })
  const drawing = drawingOf(text, options)
  const { temperature, topK } = drawing
  const { repetitionPenalty = 1, suppressed = [] } = { ...text.generation, ...present(options) }
  const { seed = 1, intraOpThreads = 1, device = 'cpu', signal, onText } = options
  throwIfAborted(signal)
  const tokenizer = tokenizerOf(text)
  const { prompts, tokens, capacity } = await readPrompts(model, text, given, options)
  if (prompts.some(({ isCut }) => isCut)) say(`${model.name} reads only the first ${sourceSteps(model)} tokens of a long text (split it)`)
  const values = new Float32Array(prompts.length * tokens).fill(text.end!)
  const texts = prompts.map(() => '')
  const states = prompts.map((prompt) => ({
    ...prompt,
    ends: endTokens(text, prompt.isChat),
    stream: hashOf(prompt.tokens),
    made: [] as number[],
    // An encoder reads its own prompt, which transformers does not penalise.
    seen: repetitionPenalty === 1 ? undefined : new Set(text.source ? [text.source.start] : prompt.tokens),
  }))
  const listeners = new Listeners()
  const tell = onText && listeners.watch(onText)

  function next(row: number, logits: Float32Array, ids?: Int32Array): number | undefined {
    const { tokens: prompt, isChat, ends, stream, made, seen } = states[row]!
    if (seen) penalise(logits, seen, repetitionPenalty)
    for (const token of suppressed) logits[token] = Number.NEGATIVE_INFINITY
    const drawn = sampleToken(logits, drawing, u(seed, 0, stream, made.length))
    if (drawn < 0) throw notFinite(model.name)
    const token = ids?.[drawn] ?? drawn
    const hasEnded = ends.includes(token)
    if (!hasEnded) made.push(token)
    seen?.add(token)
    const isOver = hasEnded || made.length === tokens || prompt.length + made.length > capacity
    if (isOver || onText) {
      const decoded = isChat || text.source ? tokenizer.decode(made) : tokenizer.decodeAfterText(made)
      // The plain template and the tokenizer of a new translator put a space before each answer.
      const whole = text.source?.tokenizer || (isChat && chatOf(text).isPlain) ? decoded.replace(/^ /, '') : decoded
      // A token can end inside a character, whose first bytes are then decoded as U+FFFD. They are left out until the rest follows.
      const piece = whole.replace(/\uFFFD$/, '').slice(texts[row]!.length)
      texts[row] += piece
      if (piece !== '') tell?.(piece, row)
    }
    if (!isOver) return token
    if (!hasEnded && text.answers && options.tokens === undefined)
      say(`an answer was cut ${made.length === tokens ? `after ${tokens} tokens (raise --tokens)` : atLastPosition}`)
    values.set(made, row * tokens)
    return undefined
  }

  async function onPass(): Promise<void> {
    await listeners.settle(signal)
    await takeTurn()
    throwIfAborted(signal)
  }

  const starts = prompts.map((prompt) => prompt.tokens)
  const hasCache = !text.isUncached
  // Without a cache, one text already makes large products.
  const batchSize = Math.min(options.batchSize ?? (hasCache ? usualSlots : 1), prompts.length)
  if (hasCache && device === 'gpu' && batchSize > 0) {
    const { DeviceDecoder } = await import('./device-decoder.ts')
    // Each number of slots needs its own programs.
    const slots = batchSize === 1 ? 1 : (options.batchSize ?? usualSlots)
    // Changing the scores needs all of them, and each is then at the place of its token.
    const needed = repetitionPenalty !== 1 || suppressed.length > 0 ? Number.POSITIVE_INFINITY : temperature === 0 ? 1 : topK
    using decoder = await DeviceDecoder.open(trained, { slots, capacity, topK: needed }, options.precision)
    await decodeCached(decoder, starts, { batchSize, next, onPass })
  } else if (hasCache) {
    const vocabulary = outputNamed(model.graph, 'output').shape[1] as number
    // Without random draws, rounding decides only ties. Models that only continue texts never depend on the other prompts.
    const mayVary = temperature === 0 && text.answers === true
    using decoder = new Decoder(trained, { slots: batchSize, capacity, vocabulary, intraOpThreads, mayVary })
    await decodeCached(decoder, starts, { batchSize, next, onPass })
  } else if (batchSize > 0) {
    const [opened, width] = await predictorFor(trained, capacity, { batchSize, intraOpThreads, ...deviceOf(options) })
    await using predictor = opened
    await decodeUncached(predictor, starts, { width, padding: text.padding, batchSize, next, onPass })
  }
  return { shape: [prompts.length, tokens], values, texts }
}

/** The options come first, then the settings of the model, and then those of tutti. */
function drawingOf({ answers, generation = {} }: TextJSON, options: GenerationOptions): Drawing {
  const isGreedy = answers && !generation.draws && (options.topK ?? options.topP ?? options.seed) === undefined
  const { temperature = isGreedy ? 0 : 0.8, topK = 40, topP = 1 } = { ...generation, ...present(options) }
  return { temperature, topK, topP }
}

const atLastPosition = 'at the last position of the model (if it repeats itself, train it longer)'

async function decodeCached(
  decoder: CachedDecoder,
  prompts: readonly (readonly number[])[],
  decoding: Omit<Decoding, 'width' | 'padding'>,
): Promise<void> {
  /** The row in each slot. */
  const active: number[] = []
  let next = 0
  const begin = async (slot: number): Promise<void> => {
    active[slot] = next
    decoder.begin(slot, prompts[next++]!)
    await decoding.onPass()
  }

  while (next < decoding.batchSize) await begin(next)
  while (active.length > 0) {
    decoder.step(active.length)
    // The last slot comes first, so a text that moves to a free slot already has its token of this step.
    for (let slot = active.length - 1; slot >= 0; slot--) {
      const token = decoding.next(active[slot]!, decoder.logits(slot), decoder.ids)
      if (token !== undefined) decoder.append(slot, token)
      else if (next < prompts.length) await begin(slot)
      else if (slot === active.length - 1) active.pop()
      else {
        decoder.move(active.length - 1, slot)
        active[slot] = active.pop()!
      }
    }
    await decoding.onPass()
  }
}

/** The random numbers of a text come from its prompt instead of its row, so they do not depend on the other prompts. */
function hashOf(tokens: readonly number[]): number {
  return tokens.reduce((hash, token) => Math.imul(hash ^ token, 0x01000193) >>> 0, 0x811c9dc5)
}

function notFinite(model: string): DataError {
  const fix = 'its training may have diverged, so train it again with a lower learning rate'
  return new DataError(faultText(`predict: ${model} cannot choose a token`, 'finite scores', 'NaN or infinity', fix))
}
