import { ConfigError, DataError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { type Conversation, conversationIn } from '../../../data/conversation.ts'
import type { Model } from '../../model.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import { chatOf, renderChat } from '../../pretrained/chat/chat-template.ts'
import { answerSteps, sourceRow, sourceSteps } from '../../pretrained/chat/example-rows.ts'
import { charactersPerToken, plainPrompt } from '../../pretrained/chat/example-tokens.ts'
import { tokenizerOf } from '../../pretrained/tokenizer.ts'
import { takeTurn } from '../../runtime/turn.ts'
import { type GenerationOptions, usualTokens } from './generation-options.ts'

export interface Prompt {
  /** At least one. */
  readonly tokens: readonly number[]
  /** Whether a chat template has written it. */
  readonly isChat: boolean
  /** Whether an encoder reads only its start (default: false). */
  readonly isCut?: boolean
}

/** Prompts that fit into a model. */
export interface Prompts {
  readonly prompts: readonly Prompt[]
  /** The most tokens that are added to one prompt. */
  readonly tokens: number
  /** The most tokens that the model reads of one text. It never reads the last one that it adds. */
  readonly capacity: number
}

/** Tokenises prompts. @throws {DataError} if one leaves no room for the new tokens {@link ConfigError} if the options leave none */
export async function readPrompts(model: Model, text: TextJSON, texts: readonly string[], options: GenerationOptions): Promise<Prompts> {
  const positions = positionsOf(model, text)
  const { tokens = usualTokens[text.answers ? 'answer' : 'continuation'], maxTokens, template = true, signal } = options
  const room = positions + 1 - (options.tokens ?? 1)
  if (room < 1) throw new ConfigError(faultText('predict: tokens is too large', `at most ${positions}`, tokens, 'ask for fewer'))

  function forEncoder(prompt: string, row: number): Prompt {
    const { input, isCut } = sourceRow(model, text, { prompt }, row, maxTokens)
    return { tokens: input, isChat: false, isCut }
  }

  function forDecoder(prompt: string, row: number): Prompt {
    const conversation = template ? conversationOf(text, prompt, row) : undefined
    const written = conversation ? renderChat(chatOf(text), conversation, row, { add_generation_prompt: true }) : prompt
    const end = written.slice(-(positions + 1) * charactersPerToken)
    // A template writes the start token itself.
    const own = (conversation && end ? tokenizerOf(text).ids(end) : plainPrompt(text, end)).slice(-(maxTokens ?? 0))
    if (own.length <= room) return { tokens: own, isChat: conversation !== undefined }
    const expected = `at most ${room} tokens${options.tokens === undefined ? '' : ` before ${tokens} new ones`}`
    const got = `${own.length > positions ? 'more' : own.length} in row ${row}`
    const fix = `${options.tokens === undefined ? '' : 'ask for fewer tokens, or '}set maxTokens to ${room} or less, to read only the end of a prompt`
    throw new DataError(faultText('predict: a prompt is too long', expected, got, fix), { row })
  }

  const prompts: Prompt[] = []
  for (const [row, each] of texts.entries()) {
    prompts.push(text.source ? forEncoder(each, row) : forDecoder(each, row))
    await takeTurn(signal)
  }
  const longest = prompts.reduce((most, prompt) => Math.max(most, prompt.tokens.length), 1)
  return { prompts, tokens, capacity: Math.min(sourceSteps(model) + positions, longest + tokens - 1) }
}

/** With a cache, a model can use all of its positions, even if it was fine-tuned on shorter texts. */
function positionsOf(model: Model, text: TextJSON): number {
  if (text.isUncached) return answerSteps(model)
  return text.positions ?? model.parameters.find(({ name }) => name === 'embeddings.positions.weight')!.shape[0]!
}

/** A conversation loses its last answer, so that the model can answer the rows of a training file. */
function conversationOf({ answers, chat }: TextJSON, prompt: string, row: number): Conversation | undefined {
  const given = conversationIn(prompt, row)
  if (!given) return answers && chat ? { messages: [{ role: 'user', content: prompt }] } : undefined
  const { messages } = given
  return messages.length > 1 && messages.at(-1)!.role === 'assistant' ? { ...given, messages: messages.slice(0, -1) } : given
}
