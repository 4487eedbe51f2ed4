/** A conversation is a list of messages. Tables, blocks and requests carry it as its JSON, so it is a text like any other. */
import { DataError } from '../base/errors.ts'
import { objectIn } from '../base/files/object-in.ts'
import { keepDigits } from '../base/files/parse-json.ts'
import { kinds } from '../base/option-checks.ts'
import { faultText } from '../base/text/fault-text.ts'
import { excerpt } from './files/file-fault.ts'
import { textOf } from './tables/columns.ts'

type Fields = Readonly<Record<string, unknown>>

/** A chat template may read further fields, such as `tool_calls`. */
export interface Message extends Fields {
  readonly role: string
  readonly content: string
}

export interface Conversation {
  readonly messages: readonly Message[]
  /** The descriptions of the functions that the model may call. */
  readonly tools?: unknown
}

/** The usual names of a column of conversations. */
export const chatColumns: readonly (string | undefined)[] = ['messages', 'conversations']

/** Whether a value is a list of objects with a role, of which some have a content. ShareGPT calls these `from` and `value`. */
export function isMessages(value: unknown): value is readonly Fields[] {
  if (!Array.isArray(value)) return false
  if (value.every((each) => typeof each?.role === 'string')) return value.some((each) => 'content' in each)
  return value.every((each) => typeof each?.from === 'string' && 'value' in each) && value.some(({ from }) => shareGptRoles.has(from))
}

const shareGptRoles = new Map<unknown, string>(Object.entries({ human: 'user', user: 'user', gpt: 'assistant', observation: 'tool' }))

function fromShareGpt({ from, value, ...others }: Fields): Fields {
  if (from !== 'function_call') return { ...others, role: shareGptRoles.get(from) ?? from, content: value }
  const calls = [objectIn(textOf(value), keepDigits) ?? []].flat().map((call) => ({ type: 'function', function: call }))
  return { ...others, role: 'assistant', ...(calls.length > 0 ? { tool_calls: calls } : { content: value }) }
}

/** Whether a value that could be a list of rows is a single conversation. */
export const isConversation = (value: unknown): boolean => isMessages(value) || isMessages((value as Fields | null)?.['messages'])

/** Whether a text of the column `messages` is meant as a conversation, even if it cannot be read. */
export const startsAsMessages = (text: string): boolean => /^\s*(\[\s*[{\]]|\{"messages")/.test(text)

/** Whether a cell shows that its column has conversations. */
export const isChatCell = (text: string, column: string): boolean =>
  startsAsMessages(text) && (chatColumns.includes(column) || isConversation(objectIn(text)))

export function unreadableMessages(text: string, row: number): DataError {
  const expected = 'JSON such as [{"role": "user", "content": "Hello"}]'
  const fix = 'give each message a role and a content; in Python, write lists with json.dumps'
  return new DataError(faultText('text: the messages cannot be read', expected, `${excerpt(text)} in row ${row}`, fix), { row })
}

/** The conversation whose JSON a text is. Undefined for any other text. @throws {DataError} if a message has an image or a sound */
export function conversationIn(text: string, row: number): Conversation | undefined {
  const value: unknown = startsAsMessages(text) ? objectIn(text, keepDigits) : undefined
  if (!isConversation(value)) return undefined
  const { messages, tools } = (isMessages(value) ? { messages: value } : value) as Conversation
  // Templates test whether a message has a field. Within the arguments and the descriptions of tools, null is a value.
  const usual = (withoutNulls(messages, 'arguments') as Fields[]).map(
    (message) => ('role' in message ? message : fromShareGpt(message)) as Message,
  )
  return { messages: usual.map((message) => ({ ...message, content: contentOf(message, row) })), tools: tools ?? undefined }
}

/** Whether a model can learn from a message: the assistant says something, or calls a tool. */
export const isAnswer = ({ role, content, tool_calls: calls, function_call: call }: Message): boolean =>
  role === 'assistant' && (content.trim() !== '' || [calls ?? call ?? []].flat().length > 0)

/** Parquet and Arrow give each object of a column the fields of all others, with null. */
export function withOwnFields(cells: ArrayLike<unknown>, column: string): unknown[] {
  return Array.from(cells, (cell) => (column === 'tools' || isMessages(cell) ? withoutNulls(cell) : cell))
}

/** @param kept - The field whose content stays unchanged */
function withoutNulls(value: unknown, kept?: string): unknown {
  if (Array.isArray(value)) return value.map((each) => withoutNulls(each, kept))
  if (!kinds.object.fits(value) || ArrayBuffer.isView(value) || JSON.isRawJSON(value)) return value
  const fields = Object.entries(value as Fields).filter(([, each]) => each !== null && each !== undefined)
  return Object.fromEntries(fields.map(([name, each]) => [name, name === kept ? each : withoutNulls(each, kept)]))
}

/** These texts of a message do not take the place of its content. */
const sideFields = /^(role|name|id|tool_call_id|reasoning(_content)?|thinking|refusal)$/

/** A content may also be a list of parts, such as `[{ type: 'text', text: 'Hello' }]`. Only an answer or a result of a tool may lack one. */
function contentOf(message: Fields, row: number): string {
  const { role, content } = message
  if (content === undefined) {
    const key = Object.keys(message).find((name) => typeof message[name] === 'string' && !sideFields.test(name))
    if (key === undefined && (role === 'assistant' || role === 'tool')) return ''
    const [got, fix] = key === undefined ? ['none', 'add it, or remove the row'] : [excerpt(key), 'rename that key']
    throw new DataError(faultText('text: a message has no content', 'the key content', `${got} in row ${row}`, fix), { row })
  }
  if (!Array.isArray(content) || !content.every((part) => typeof part?.type === 'string')) return textOf(content)
  const other = content.find((part) => typeof part.text !== 'string')
  if (!other) return content.map((part) => part.text).join('')
  const got = `${excerpt(other.type)} in row ${row}`
  throw new DataError(faultText('text: a message cannot be read', 'only parts with text', got, 'remove the other parts'), { row })
}
