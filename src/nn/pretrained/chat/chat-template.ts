/** Renders conversations as `apply_chat_template` of transformers does. */
import { createRequire } from 'node:module'
import { DataError, messageOf } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import type { Conversation } from '../../../data/conversation.ts'
import { remembered } from '../../../data/preprocessing/remembered.ts'
import type { ChatJSON, TextJSON } from '../../onnx/metadata.ts'
import { tokenizerOf } from '../tokenizer.ts'
import { withExactNumbers } from './exact-numbers.ts'

/** The template for a model that has none: `user: Hello`, and in the next line `assistant: Hi` with the end token. */
const plainTemplate = [
  '{{ start_of_text }}{% for message in messages %}',
  "{{ message['role'] + ': ' + message['content'] + (eos_token if message['role'] == 'assistant' else '\\n') }}",
  '{% endfor %}{% if add_generation_prompt %}assistant:{% endif %}',
].join('')

/** The chat template of a model, or else the plain one. */
export const chatOf = remembered((text: TextJSON): ChatJSON => {
  if (text.chat) return text.chat
  const tokenizer = tokenizerOf(text)
  const literal = (tokens: readonly number[]): string => JSON.stringify(tokens.map((token) => tokenizer.nameOf(token)).join(''))
  // With literal tokens, the exported template does not depend on the settings of the tokenizer.
  const template = plainTemplate.replace('start_of_text', literal(tokenizer.before)).replace('eos_token', literal([text.end!]))
  return { template, tokens: {}, isPlain: true }
})

const parsed = remembered(({ template }: ChatJSON) => {
  // Loading the package only here keeps the start of all other programs short.
  const { Template } = createRequire(import.meta.url)('@huggingface/jinja') as typeof import('@huggingface/jinja')
  return new Template(template)
})

/**
 * @param variables - Further variables of the template, such as `add_generation_prompt`
 * @throws {DataError} if the template refuses the conversation
 */
export function renderChat(chat: ChatJSON, { messages, tools = null }: Conversation, row: number, variables: object = {}): string {
  try {
    const others = { ...chat.tokens, documents: null, add_generation_prompt: false, ...variables }
    return withExactNumbers({ messages, tools }, (conversation) => parsed(chat).render({ ...others, ...conversation }))
  } catch (cause) {
    const got = `'${messageOf(cause).slice(0, 200)}' in row ${row}`
    const fix = 'change the messages, or chat_template.jinja in the folder of the model'
    throw new DataError(faultText('text: the chat template has failed', 'messages that it accepts', got, fix), { row }, cause)
  }
}

/** A content that no real message has. It shows where a template puts a message. */
export const marker = '\uE000\uE001'

/** The special token with which the template ends an answer, if it has one. A base model often has another end token. */
export const endOfAnswer = remembered((text: TextJSON): number | undefined => {
  const messages = [
    { role: 'user', content: 'a' },
    { role: 'assistant', content: marker },
  ]
  const after = renderChat(chatOf(text), { messages }, 0).split(marker)[1] ?? ''
  const tokenizer = tokenizerOf(text)
  return tokenizer.ids(after).find((token) => token === text.end || tokenizer.isSpecial(token))
})

/** The tokens at which a model stops writing. */
export const endTokens = (text: TextJSON, isChat: boolean): number[] =>
  [...new Set([text.end, ...(text.ends ?? []), isChat ? endOfAnswer(text) : undefined])].filter((token) => token !== undefined)
