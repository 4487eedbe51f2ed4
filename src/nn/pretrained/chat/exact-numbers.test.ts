import { expect, it } from 'vitest'
import { parseRows } from '../../../base/files/parse-json.ts'
import { conversationIn, withOwnFields } from '../../../data/conversation.ts'
import { promptOfRecord } from '../../../data/prompt-text.ts'
import { renderChat } from './chat-template.ts'

const template = `{{ tools | tojson }}{% for message in messages if 'tool_calls' in message %}
{%- set given = message.tool_calls[0].function.arguments %}{{ given | tojson }} {{ given.id }} {{ given.id is number }}{% endfor %}`

function rendered(record: unknown): string {
  const prompt = promptOfRecord(record as Record<string, unknown>, 'messages', undefined, 0)
  return renderChat({ template, tokens: {} }, conversationIn(prompt, 0)!, 0)
}

const lineWith = (given: string): string =>
  `{"weight": 1.0, "tools": [{"default": null, "minimum": 0.0}], "messages": [{"role": "user", "content": "Go", "tool_calls": null},
    {"role": "assistant", "content": null, "tool_calls": [{"function": {"name": "go", "arguments": ${given}}}]}]}`

it('writes the calls and the descriptions of tools as json.dumps does', () => {
  const record = parseRows(lineWith('{"id": 1234567890123456789, "a": 1.0, "b": 1.50, "c": 1e-7, "d": 1e5, "note": null}'))
  expect(record).toHaveProperty('weight', 1)
  expect(rendered(record)).toContain(
    '[{"default": null, "minimum": 0.0}]{"id": 1234567890123456789, "a": 1.0, "b": 1.5, "c": 1e-07, "d": 100000.0, "note": null} 1234567890123456789 ',
  )
  expect(rendered(record)).toMatch(/true$/i)
})

it('drops the nulls that a format of columns adds', () => {
  const { messages } = JSON.parse(lineWith('{"id": 1, "other": null}'))
  expect(rendered({ messages: withOwnFields([messages], 'messages')[0] })).toContain('{"id": 1} 1')
})
