import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Decoder } from '../../src/nn/inference/generation/decoder.ts'
import { loadPretrained } from '../../src/nn/inference/load-pretrained.ts'
import { loadModel, TrainedModel } from '../../src/nn/inference/trained-model.ts'
import { hasHubModel } from '../hub.ts'
import { tempFolder } from '../temp-folder.ts'
import { largestDifference } from './largest-difference.ts'
import { changedGpt2, expected, tinyGpt2 } from './tiny-gpt2.ts'

const tiny = await loadPretrained(tinyGpt2)
const prompts = expected.tiny.greedy.map(({ prompt }) => prompt)
const greedy = { tokens: 12, temperature: 0 }
const folder = tempFolder('generation')

const textsOf = async (...args: Parameters<TrainedModel['predict']>) => (await tiny.predict(...args)).texts!

/** The logits of the first prompt in its first two steps. */
function firstLogits(model: TrainedModel, vocabulary: number, all: readonly (readonly number[])[]): Float32Array[] {
  using decoder = new Decoder(model, { slots: all.length, capacity: 8 + all.length, vocabulary, intraOpThreads: 1 })
  for (const [slot, prompt] of all.entries()) decoder.begin(slot, prompt)
  return [1, 2].map((token) => {
    decoder.step(all.length)
    for (const slot of all.keys()) decoder.append(slot, token)
    return decoder.logits(0).slice()
  })
}

describe('generation', () => {
  it('chooses the greedy tokens of transformers, also for an empty prompt', async () => {
    const { shape, values, texts } = await tiny.predict(prompts, greedy)
    expect(shape).toEqual([prompts.length, 12])
    expect([...values]).toEqual(expected.tiny.greedy.flatMap(({ tokens }) => tokens))
    expect(texts![prompts.indexOf('x')]).toBe('rrreffffffff')
    expect(await textsOf([], greedy)).toEqual([])
    expect(await textsOf([{ id: 1, prompt: 'x' }], greedy)).toEqual(['rrreffffffff'])
  })

  it('stops at the end token, and gives the free slot to the next prompt', async () => {
    const end = 12
    const model = await loadPretrained(changedGpt2(join(folder, 'early'), { eos_token_id: end }))
    const cases = expected.tiny.greedy.filter(({ prompt }) => prompt !== '')
    const cut = cases.flatMap(({ tokens }) => tokens.map((token, at) => (tokens.slice(0, at).includes(end) ? end : token)))
    expect(cut).not.toEqual(cases.flatMap(({ tokens }) => tokens))
    const given = cases.map(({ prompt }) => prompt)
    for (const batchSize of [1, 3, 16]) expect([...(await model.predict(given, { ...greedy, batchSize })).values]).toEqual(cut)
  })

  it('draws a text that depends only on its prompt and the seed', async () => {
    const options = { temperature: 2, seed: 5 }
    const all = await textsOf(prompts, options)
    expect(await textsOf(prompts.toReversed(), { ...options, batchSize: 3 })).toEqual(all.toReversed())
    expect(await textsOf([prompts[2]!], options)).toEqual([all[2]])
    expect(await textsOf(prompts, { ...options, seed: 6 })).not.toEqual(all)
    expect(await textsOf(prompts, { ...options, tokens: 12, topK: 1 })).toEqual(await textsOf(prompts, greedy))
  })

  it('computes the same bits for a text in every batch', () => {
    const logits = (...all: number[][]) => firstLogits(tiny, tiny.table.text!.end! + 1, all)
    expect(logits([3, 4, 5], [6], [7, 8, 9, 10, 11, 12])).toEqual(logits([3, 4, 5]))
  })

  it('applies adapters, before and after they are merged and saved', async () => {
    const fresh = tiny.adapt({ rank: 2 })
    const moved = Object.entries(fresh.values).map(([name, own]) => [
      name,
      name.endsWith('.up') ? own.map((_, i) => Math.sin(i * i) / 4) : own,
    ])
    const adapted = new TrainedModel(fresh.model, Object.fromEntries(moved), fresh.table)
    const { texts } = await adapted.predict(prompts, greedy)
    expect(texts).not.toEqual(await textsOf(prompts, greedy))
    adapted.save(join(folder, 'adapted.onnx'))
    for (const model of [adapted.merge(), loadModel(join(folder, 'adapted.onnx'))])
      expect((await model.predict(prompts, greedy)).texts).toEqual(texts)
  })

  it('streams whole characters, although they are split across tokens', async () => {
    const many = Array.from({ length: 200 }, (_, row) => 'abcdefghijklmnopqrst'.slice(row % 20).slice(0, 1 + Math.floor(row / 20)) + row)
    const pieces = many.map((): string[] => [])
    const texts = await textsOf(many, { temperature: 100, onText: (piece, row) => pieces[row]!.push(piece) })
    expect(pieces.map((own) => own.join(''))).toEqual(texts)
    expect(texts).toEqual(await textsOf(many, { temperature: 100 }))
    expect(pieces.flat()).toContain('é')
  })

  it('stops when the signal is aborted', async () => {
    const stop = new AbortController()
    let calls = 0
    const onText = (): void => stop.abort(new Error(`enough after ${++calls}`))
    await expect(tiny.predict(['x'], { ...greedy, onText, signal: stop.signal })).rejects.toThrow('enough after 1')
    expect(calls).toBe(1)
  })

  it('uses all positions of the model, and refuses or cuts a longer prompt', async () => {
    const short = await loadPretrained(tinyGpt2, { maxTokens: 4 })
    const long = 'the quick brown fox jumps over a dog'
    expect((await short.predict([long.slice(-32), 'x'], { temperature: 0 })).texts!.map(({ length }) => length)).toEqual([1, 32])
    await expect(textsOf(['x', long])).rejects.toThrow('a prompt is too long — expected at most 32 tokens, got more in row 1')
    await expect(textsOf([long.slice(-22)], greedy)).rejects.toThrow('expected at most 21 tokens before 12 new ones, got 22 in row 0')
    expect(await textsOf([long.repeat(1e5)], { ...greedy, maxTokens: 21 })).toEqual(await textsOf([long.slice(-21)], greedy))
  })

  it.each([
    [{ tokens: 33 }, /tokens is too large — expected at most 32/],
    [{ temperature: -1 }, /temperature/],
    [{ top_k: 3 }, /top_k/],
  ])('refuses the options %j', (options, message) => expect(textsOf(['x'], options as object)).rejects.toThrow(message))

  it('refuses models that cannot generate', async () => {
    const diverged = new TrainedModel(tiny.model, { ...tiny.values, 'norm.bias': new Float32Array(16).fill(Number.NaN) }, tiny.table)
    await expect(diverged.predict(['x'])).rejects.toThrow('cannot choose a token — expected finite scores')
    await expect(tiny.replaceHead(2).predict(['x'], greedy)).rejects.toThrow(/tokens/)
  })

  it('generates with heads whose width is no multiple of 8', async () => {
    await using narrow = await loadPretrained(changedGpt2(join(folder, 'narrow'), { n_head: 4 }), { maxTokens: 3 })
    const vocabulary = narrow.table.text!.end! + 1
    const whole = (await narrow.predict(Int32Array.of(5, 6, 7))).values.slice(-vocabulary)
    expect(largestDifference(firstLogits(narrow, vocabulary, [[5, 6, 7]])[0]!, whole)).toBeLessThan(1e-4)
  })

  it('continues prompts with distilgpt2 as transformers does', { timeout: 300_000 }, async ({ skip }) => {
    if (!(await hasHubModel('distilbert/distilgpt2'))) skip()
    const model = await loadPretrained('hf:distilbert/distilgpt2')
    const cases = expected.distilgpt2.greedy
    const given = cases.map(({ prompt }) => prompt)
    expect((await model.predict(given, { tokens: 24, temperature: 0 })).texts).toEqual(cases.map(({ text }) => text))
    // Only the weights of a real model are split into tiles.
    const bytes = (...all: number[][]) => Buffer.concat(firstLogits(model, 50_257, all).map(({ buffer }) => Buffer.from(buffer)))
    expect(bytes([3, 4, 5], [6], [7, 8, 9, 10]).equals(bytes([3, 4, 5]))).toBe(true)
  })
})
