/** Turns a prompt with its answer, or a conversation, into tokens, and finds those of the answers. */
import { DataError } from '../../../base/errors.ts'
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { warnOnce } from '../../../base/warn.ts'
import { type Conversation, conversationIn, isAnswer, type Message, unreadableMessages } from '../../../data/conversation.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import { tokenizerOf } from '../tokenizer.ts'
import { chatOf, endOfAnswer, marker, renderChat } from './chat-template.ts'

/** Each text may be the JSON of messages. Without `answer`, the prompt is a whole conversation. */
export interface Example {
  readonly prompt: string
  readonly answer?: string | undefined
}

export interface MarkedTokens {
  readonly tokens: readonly number[]
  /** For each token: whether it belongs to an answer. */
  readonly counts: readonly boolean[]
}

/** Hardly any token has more characters. So a text with this many for each position of a model is cut before it is tokenised. */
export const charactersPerToken = 128

/**
 * The tokens for a model that continues its prompt.
 * @param steps - The positions of the model. Far beyond them, an answer loses its end, and any other text its start
 * @throws {DataError} if the example has no answer, or the template refuses it
 */
export function exampleTokens(text: TextJSON, example: Example, row: number, steps = Number.POSITIVE_INFINITY): MarkedTokens {
  const { prompt, answer } = example
  const most = (steps + 1) * charactersPerToken
  const shortened = (messages: readonly Message[]): Message[] =>
    messages.map((each) => ({ ...each, content: each.role === 'assistant' ? each.content.slice(0, most) : each.content.slice(-most) }))
  const asked = conversationIn(prompt, row)
  if (answer === undefined) {
    if (!asked) throw unreadableMessages(prompt, row)
    return conversationTokens(text, { ...asked, messages: shortened(asked.messages) }, 0, row)
  }
  if (!text.chat && !hasMessages(example, row)) return pairTokens(text, prompt.slice(-most), answer.slice(0, most))
  const before = asked?.messages ?? [{ role: 'user', content: prompt }]
  const after = conversationIn(answer, row)?.messages ?? [{ role: 'assistant', content: answer }]
  return conversationTokens(text, { ...asked, messages: shortened([...before, ...after]) }, before.length, row)
}

export const hasMessages = ({ prompt, answer = '' }: Example, row: number): boolean =>
  (conversationIn(prompt, row) ?? conversationIn(answer, row)) !== undefined

/** The tokens of a prompt without a template. An answer follows directly, even if the tokenizer ends every text with a token. */
export function plainPrompt(text: TextJSON, prompt: string): number[] {
  const tokenizer = tokenizerOf(text)
  const tokens = text.answers ? [...tokenizer.before, ...tokenizer.ids(prompt)] : tokenizer.encode(prompt)
  return tokens.length === 0 ? [text.end!] : tokens
}

/** The prompt keeps the tokens that it has in a prediction, even if its end and the start of the answer could form one token. */
function pairTokens(text: TextJSON, prompt: string, answer: string): MarkedTokens {
  const [first = [], joined = []] = [prompt, prompt + answer].map((each) => plainPrompt({ ...text, answers: true }, each))
  const both = commonLength(first, joined) === first.length ? joined : [...first, ...tokenizerOf(text).ids(answer)]
  const tokens = both.at(-1) === text.end ? both : [...both, text.end!]
  return { tokens, counts: tokens.map((_, at) => at >= first.length) }
}

/** The template of Llama 3.2 would write the date of today, so a run could not resume on the next day. This is its own default. */
const fixedDate = { date_string: '26 Jul 2024' }

/**
 * The text is always that of the whole conversation, because a template may write a message differently once another follows.
 * @param from - The first message that may count
 */
function conversationTokens(text: TextJSON, conversation: Conversation, from: number, row: number): MarkedTokens {
  const { messages } = conversation
  const turns = messages.flatMap((message, at) => (isAnswer(message) && message['weight'] !== 0 && at >= Math.max(1, from) ? at : []))
  if (turns.length === 0) throw noAnswer(`the roles ${listed([...new Set(messages.map(({ role }) => role))])}`, row)
  const render = (some: readonly Message[], isPrompt = false): string =>
    renderChat(chatOf(text), { ...conversation, messages: some }, row, { ...fixedDate, add_generation_prompt: isPrompt })
  const whole = render(messages)
  for (const { role, content } of messages)
    if (role !== 'assistant' && role !== 'tool' && !whole.includes(content.trim()))
      warnOnce(text, `text: the chat template leaves out or changes messages of the role ${role} (put their text into a user message)`)

  const tokenizer = tokenizerOf(text)
  const end = endOfAnswer(text)
  const endName = end === undefined ? undefined : tokenizer.nameOf(end)
  const spans = turns.map((at) => {
    const marked = (): string => render(messages.with(at, { role: 'assistant', content: marker }))
    const prompt = render(messages.slice(0, at), true)
    // Some templates add more to a prompt than an answer starts with, or move the system message.
    const start = whole.startsWith(prompt) ? prompt.length : commonLength(whole, marked())
    const found = endName === undefined ? -1 : whole.indexOf(endName, start)
    const stop = found < 0 ? whole.length - (marked().split(marker)[1] ?? '').length : found + endName!.length
    return { start, stop }
  })
  const used = whole.slice(0, spans.at(-1)!.stop)
  const tokens = tokenizer.ids(used)
  // Without an end token, the model would never learn to stop.
  if (tokens.at(-1) !== end) tokens.push(text.end!)
  const tokensBefore = (place: number): number => commonLength(tokenizer.ids(used.slice(0, place)), tokens)
  const counts = tokens.map(() => false)
  for (const { start, stop } of spans) counts.fill(true, tokensBefore(start), stop < used.length ? tokensBefore(stop) : undefined)
  return { tokens, counts }
}

export function noAnswer(got: string, row: number): DataError {
  const expected = 'a text, or a message of the role assistant after another one'
  return new DataError(faultText('text: a row has no answer', expected, `${got} in row ${row}`, 'add one, or remove the row'), { row })
}

function commonLength<Item>(a: ArrayLike<Item>, b: ArrayLike<Item>): number {
  let length = 0
  while (length < a.length && a[length] === b[length]) length++
  return length
}
