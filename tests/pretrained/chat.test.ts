/** Compares tokens with those of transformers, from tests/golden/pretrained_chat.py. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { Message } from '../../src/data/conversation.ts'
import { readPrompts } from '../../src/nn/inference/generation/read-prompts.ts'
import { transformerLm } from '../../src/nn/models/transformer.ts'
import type { TextJSON } from '../../src/nn/onnx/metadata.ts'
import { exampleRows } from '../../src/nn/pretrained/chat/example-rows.ts'
import { type Example, exampleTokens } from '../../src/nn/pretrained/chat/example-tokens.ts'
import { openModelFolder } from '../../src/nn/pretrained/hub/model-folder.ts'
import { learnTokenizer } from '../../src/nn/pretrained/learn-tokenizer.ts'
import { readTokenizer } from '../../src/nn/pretrained/read-tokenizer.ts'
import { optionalSettings } from '../../src/nn/pretrained/settings.ts'
import { tokenizerOf } from '../../src/nn/pretrained/tokenizer.ts'
import { tempFolder } from '../temp-folder.ts'

interface Family {
  readonly name: string
  readonly files: Record<string, object>
  readonly end: number
  readonly texts: Record<string, number[]>
  readonly chats: readonly { readonly messages: Message[]; readonly whole: number[]; readonly prompt: number[] }[]
}
const { families } = JSON.parse(readFileSync(join(import.meta.dirname, '../golden/pretrained/chat.json'), 'utf8')) as { families: Family[] }
const root = tempFolder('chat')
const model = transformerLm({ vocabulary: 4, steps: 8, width: 4, layers: 1 })

async function open(name: string): Promise<TextJSON> {
  const { files, end } = families.find((family) => family.name === name)!
  mkdirSync(join(root, name), { recursive: true })
  for (const [file, content] of Object.entries(files)) writeFileSync(join(root, name, file), JSON.stringify(content))
  const folder = await openModelFolder(join(root, name))
  return { ...(await readTokenizer({ folder, config: await optionalSettings(folder, 'config.json') }, end)), end, positions: 1000 }
}

/** The text of the tokens that count, with a bar for each special token. */
function counted(text: TextJSON, example: Example): string {
  const [{ tokens, counts }, tokenizer] = [exampleTokens(text, example, 0), tokenizerOf(text)]
  const own = tokens.filter((_, at) => counts[at])
  return tokenizer.decode(own.map((token) => (tokenizer.isSpecial(token) ? tokenizer.ids('|').at(-1)! : token)))
}

describe.each(families)('the tokenizer of $name', ({ name, texts, chats }) => {
  it('gives the tokens of transformers', async () => {
    const text = await open(name)
    for (const [each, tokens] of Object.entries(texts)) expect(tokenizerOf(text).encode(each), each).toEqual(tokens)
    for (const { messages, whole, prompt } of chats) {
      const last = whole.findLastIndex((token) => tokenizerOf(text).isSpecial(token))
      expect(exampleTokens(text, { prompt: JSON.stringify(messages) }, 0).tokens).toEqual(whole.slice(0, last + 1))
      expect((await readPrompts(model, text, [JSON.stringify(messages)], {})).prompts[0].tokens).toEqual(prompt)
    }
  })

  it('counts only the answers and their end tokens', async () => {
    expect(counted(await open(name), { prompt: JSON.stringify(chats[1].messages) })).toMatch(/^four\|( |<think><\/think>)?Grüße 😀\nok\|$/)
  })
})

describe('examples', () => {
  const turn = (role: string, content: unknown, more = {}) => ({ role, content, ...more })
  const first = [turn('user', 'a'), turn('assistant', 'b'), turn('user', 'c')]

  it('skip the answers in a prompt, and those with the weight 0', async () => {
    const text = await open('SmolLM2')
    expect(counted(text, { prompt: JSON.stringify(first), answer: 'd' })).toBe('d|')
    const messages = [...first.with(1, turn('assistant', 'b', { weight: 0 })), turn('assistant', [{ type: 'text', text: 'e' }])]
    expect(counted(text, { prompt: JSON.stringify(messages) })).toBe('e|')
  })

  it.each([null, undefined, ' '])('teach no silence for the content %j', async (content) => {
    const text = await open('SmolLM2')
    expect(counted(text, { prompt: JSON.stringify([...first, turn('assistant', content)]) })).toBe('b|')
  })

  it('need no template, and keep the tokens of the prompt', async () => {
    const { chat: _, ...text } = await open('Llama 3')
    expect(counted(text, { prompt: 'two pl', answer: 'us' })).toBe('us|')
    expect(counted(text, { prompt: JSON.stringify(first) })).toBe(' b|')
  })

  it('keep the answer of a long prompt, and teach no end for a cut answer', async () => {
    const text = await open('Llama 3')
    const long = 'x'.repeat(50)
    const examples = ['z', long].map((answer) => ({ prompt: long, answer }))
    const names = exampleRows(model, text, examples, 'long').map(({ target }) => target.map((token) => tokenizerOf(text).nameOf(token)))
    expect(names.map(String)).toEqual([',,,,,,z,<|im_end|>', ',,,x,x,x,x,x'])
  })

  it('tokenise only as much of a huge text as a model could read', async () => {
    const huge = 'ACGT'.repeat(250_000)
    expect(exampleTokens(await open('Llama 3'), { prompt: huge, answer: huge }, 0, 8).tokens.length).toBeLessThan(2500)
  })

  it.each([
    [[turn('user', 'a'), turn('gpt', 'b')], /no answer.*user, gpt in row 0/],
    [[turn('user', 'a'), ...first], /roles must alternate' in row 0/],
    [[turn('user', 'a'), turn('assistant', null)], /no answer/],
    [[turn('user', 'a'), { role: 'assistant', text: 'b' }], /no content.*got 'text' in row 0/],
    [[{ role: 'user' }, turn('assistant', 'b')], /no content.*got none in row 0/],
    [[turn('user', [{ type: 'image' }])], /only parts with text/],
  ])('name a row that cannot be used', async (messages, error) => {
    const text = await open('Mistral')
    expect(() => counted(text, { prompt: JSON.stringify(messages) })).toThrow(error)
  })
})

it('a learned tokenizer joins frequent words, and keeps any other text', () => {
  const tokenizer = tokenizerOf({ tokenizer: learnTokenizer(Array(3).fill('Ein Hund läuft.'), 300).json, padding: 0 })
  expect(tokenizer.encode('Hund läuft')).toHaveLength(3)
  expect(tokenizer.decode(tokenizer.encode('日本  T-Shirt\n😀'))).toBe(' 日本  T-Shirt\n😀')
})
