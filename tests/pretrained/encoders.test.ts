import { copyFileSync, mkdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, loadModel, loadPretrained } from '../../dist/index.js'
import { hasHubModel } from '../hub.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { changedBert, expected, farthest, loadCutting, tinyEncoder } from './tiny-encoders.ts'

const folder = tempFolder('encoders')
const { texts } = expected

describe('an encoder', () => {
  it.each(Object.keys(expected.tiny))('%s predicts what transformers does, also after save and load', async (name) => {
    await using model = await loadCutting(tinyEncoder(name))
    const { values } = await model.predict(texts)
    expect(farthest(values, expected.tiny[name]!)).toBeLessThan(2e-5)
    model.save(join(folder, `${name}.onnx`))
    await using saved = loadModel(join(folder, `${name}.onnx`))
    expect((await saved.predict(texts)).values).toEqual(values)
    expect(saved.origin).toEqual(model.origin)
  })

  it('names the classes of a classifier, and the licence of its README', async () => {
    await using model = await loadPretrained(tinyEncoder('distilbert'))
    const scores = expected.tiny['distilbert']!.slice(0, 3)
    expect((await model.predict(texts.slice(0, 1))).labels).toEqual([['bad', 'good', 'fine'][scores.indexOf(Math.max(...scores))]])
    expect((await loadPretrained(tinyEncoder())).origin).toEqual({ name: 'bert', licence: 'apache-2.0' })
  })

  it('gives each text the same embedding in any company and form', async () => {
    await using model = await loadCutting(tinyEncoder())
    const many = Array.from({ length: 37 }, (_, row) => texts[row % texts.length]!)
    const all = many.flatMap((_, row) => expected.tiny['bert']!.slice(8 * (row % texts.length), 8 * (1 + (row % texts.length))))
    const records = many.map((review, id) => ({ id, kind: 'x', review }))
    for (const rows of [many, records, many.map((text) => [text]), data.fromRecords(records, { target: 'none' })])
      expect(farthest((await model.predict(rows)).values, all)).toBeLessThan(2e-5)
    expect(farthest((await model.predict([texts[0]!])).values, all.slice(0, 8))).toBeLessThan(2e-5)
    expect((await model.predict([])).shape).toEqual([0, 8])
  })

  it('takes the padding token from the tokenizer, because config.json may name the first token of every text', async () => {
    await using model = await loadCutting(changedBert(folder, { pad_token_id: 2 }))
    expect(farthest((await model.predict(texts)).values, expected.tiny['bert']!)).toBeLessThan(2e-5)
  })

  it('cuts texts at maxTokens, and keeps the last special token', async () => {
    await using short = await loadPretrained(tinyEncoder(), { maxTokens: 4 })
    await using whole = await loadPretrained(tinyEncoder())
    expect(farthest((await short.predict(['a good film'])).values, (await whole.predict(['a good'])).values)).toBeLessThan(1e-5)
  })

  it('reads a model that is split into several files', async () => {
    const split = changedBert(folder)
    renameSync(join(split, 'model.safetensors'), join(split, 'part-1.safetensors'))
    writeFileSync(join(split, 'model.safetensors.index.json'), '{"weight_map":{"a":"part-1.safetensors"}}')
    expect((await loadPretrained(split)).values).toEqual((await loadPretrained(tinyEncoder())).values)
    writeFileSync(join(split, 'model.safetensors.index.json'), '{"weight_map":{"a":"../part-1.safetensors"}}')
    await expect(loadPretrained(split)).rejects.toThrow(/weight_map cannot be used/)
  })

  it('pools the first token if the model asks for it', async () => {
    const cls = changedBert(folder)
    rmSync(join(cls, 'modules.json'))
    const mean = await loadPretrained(cls)
    copyFileSync(join(tinyEncoder(), 'modules.json'), join(cls, 'modules.json'))
    mkdirSync(join(cls, '1_Pooling'))
    writeFileSync(join(cls, '1_Pooling', 'config.json'), '{"pooling_mode_cls_token":true,"pooling_mode_mean_tokens":false}')
    expect([mean, await loadPretrained(cls)].map(({ model }) => model.summary().includes('firstToken'))).toEqual([false, true])
    writeFileSync(join(cls, '1_Pooling', 'config.json'), '{"pooling_mode_max_tokens":true}')
    await expect(loadPretrained(cls)).rejects.toThrow(/expected the pooling mean or cls, got max/)
  })
})

describe('one line explains', () => {
  const write = (file: string, text: string) => (dir: string) => writeFileSync(join(dir, file), text)
  const cases: [string, object, ((dir: string) => void) | undefined, RegExp][] = [
    ['another architecture', { model_type: 'mamba' }, undefined, /architecture is not supported .* got mamba \(export the model to ONNX/],
    ['a name of Object', { model_type: 'constructor' }, undefined, /architecture is not supported/],
    ['another activation', { hidden_act: 'swish' }, undefined, /hidden_act cannot be used .* ONNX/],
    ['a size that is text', { hidden_size: 'big' }, undefined, /hidden_size cannot be used/],
    [
      'sizes of another model',
      { intermediate_size: 16 },
      undefined,
      /intermediate.dense.weight does not fit config.json — expected \[16, 8\], got \[12, 8\]/,
    ],
    ['more layers than the file has', { num_hidden_layers: 1e9 }, undefined, /layer.999999999.* does not fit config.json/],
    ['a damaged config.json', {}, write('config.json', '{"model'), /config.json is damaged/],
    ['only a pickle', {}, (dir) => renameSync(join(dir, 'model.safetensors'), join(dir, 'pytorch_model.bin')), /never reads pickles/],
    ['a file that was cut', {}, (dir) => truncateSync(join(dir, 'model.safetensors'), 6000), /cannot read model.safetensors/],
    ['a pointer of git', {}, write('model.safetensors', 'version https://git-lfs.github.com/spec/v1\n'), /git lfs pull/],
    ['no tokenizer', {}, (dir) => rmSync(join(dir, 'tokenizer.json')), /has no tokenizer/],
    ['a damaged tokenizer', {}, write('tokenizer.json', '{}'), /tokenizer cannot be read/],
    [
      'a padding token that begins every text',
      { pad_token_id: 2 },
      (dir) => write('tokenizer.json', readFileSync(join(dir, 'tokenizer.json'), 'utf8').replaceAll('[PAD]', '[NONE]'))(dir),
      /pad_token_id cannot be used .* part of every text/,
    ],
    ['an extra layer', {}, write('modules.json', '[{"type":"sentence_transformers.models.Dense"}]'), /got Dense/],
  ]
  it.each(cases)('%s', async (_, changes, damage, message) => {
    const dir = changedBert(folder, changes)
    damage?.(dir)
    const error = await loadPretrained(dir).catch((thrown: Error) => thrown)
    expect(error).toMatchObject({ code: 'DATA', message: expect.stringMatching(message) })
    expect((error as Error).message).not.toContain('\n')
  })

  it('too many tokens, one text without a list, and rows without text', async () => {
    await expect(loadPretrained(tinyEncoder(), { maxTokens: 41 })).rejects.toThrow(/expected 3 to 40, got 41/)
    await using model = await loadPretrained(tinyEncoder(), { textColumn: 'review' })
    await expect(model.predict('a good film' as never)).rejects.toThrow(/write \['…'\]/)
    await expect(model.predict([{ id: 'a', title: 'a film' }])).rejects.toThrow(/expected the column review, got id, title/)
  })
})

// The other models are large, so they are compared only if they are already in the cache.
it.for(Object.keys(expected.real))('hf:%s predicts what transformers does', { ...slow, timeout: 300_000 }, async (name, { skip }) => {
  const isHere = name.includes('MiniLM') && (await hasHubModel(name))
  const loading = loadPretrained(`hf:${name}`, { offline: true })
  await using model = await (isHere
    ? loading
    : loading.catch((error: Error) => skip(/not in the cache/.test(error.message), error.message) ?? loading))
  const { values, shape } = await model.predict(expected.realTexts, { batchSize: 1 })
  expect(
    farthest(
      values.filter((_, at) => at % shape[1]! < 8),
      expected.real[name]!,
    ),
  ).toBeLessThan(5e-5)
  expect(model.origin).toMatchObject({ name: `hf:${name}`, commit: expect.stringMatching(/^[0-9a-f]{40}$/) })
})
