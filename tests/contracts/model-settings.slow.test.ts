/** Each key in the files of a pretrained model is applied, is known to have no effect, or is named in an error or a warning. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { loadModel, loadPretrained } from '../../dist/index.js'
import { tokenizerOf } from '../../src/nn/pretrained/tokenizer.ts'
import { withoutEffect } from '../../src/nn/pretrained/unused-settings.ts'
import { changedFiles, expected, farthest, tinyEncoder, loadCutting } from '../pretrained/tiny-encoders.ts'
import { tempFolder } from '../temp-folder.ts'

type Files = Record<string, object>

/** From tests/golden/pretrained_settings.py. */
const python = JSON.parse(readFileSync(tinyEncoder('settings.json'), 'utf8')) as {
  texts: string[]
  usual: Files
  embeddings: { files: Files; values: number[] }[]
  tokens: { model: string; files: Files; text: string; ids: number[] }[]
  steps: { description: object; text: string; ids: number[] }[]
}
const folder = tempFolder('model-settings')
const warn = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
beforeEach(() => void warn.mockClear())
afterAll(() => warn.mockRestore())

describe('as in Python', () => {
  it.each(python.embeddings.map(({ files, values }) => [files, values] as const))('a saved model embeds with %j', async (files, values) => {
    const model = await loadCutting(changedFiles(folder, 'bert', python.usual, files))
    model.save(join(folder, 'saved.onnx'))
    await using saved = loadModel(join(folder, 'saved.onnx'))
    expect(farthest((await saved.predict(python.texts)).values, values)).toBeLessThan(2e-5)
    expect(warn).not.toHaveBeenCalled()
  })

  it.each(python.tokens.map((each) => [each.files, each] as const))('a model tokenises with %j', async (files, { model, text, ids }) => {
    const { table } = await loadPretrained(changedFiles(folder, model, files))
    expect(tokenizerOf(table.text!).encode(text)).toEqual(ids)
    expect(warn).not.toHaveBeenCalled()
  })

  it.each(python.steps)('a tokenizer splits $text', ({ description, text, ids }) => {
    expect(tokenizerOf({ tokenizer: JSON.stringify(description), padding: 0 }).encode(text)).toEqual(ids)
  })

  it.each([150, 500, 200_000])('the words beside a word of %i letters are read', async (length) => {
    const tokenizer = tokenizerOf((await loadPretrained(tinyEncoder())).table.text!)
    const text = `bad ${'s'.repeat(length)} film`
    for (const keepsEnd of [false, true]) expect(tokenizer.encode(text, 5, keepsEnd)).toEqual(tokenizer.encode('bad [UNK] film'))
  })

  it.each(['bert-classifier', 'distilbert', 'roberta'])('%s stays a classifier under another class name', async (name) => {
    await using model = await loadCutting(changedFiles(folder, name, { 'config.json': { architectures: ['ReviewModel'] } }))
    expect(farthest((await model.predict(expected.texts)).values, expected.tiny[name]!)).toBeLessThan(2e-5)
    expect(warn.mock.calls.join()).toContain('ReviewModel')
  })
})

const prompted = { 'config_sentence_transformers.json': { prompts: { query: 'a ' }, default_prompt_name: 'query' } }

it.each([
  ['config.json', 'quantization_config', { bits: 4 }],
  ['config.json', 'pruned_heads', { 0: [1] }],
  ['tokenizer_config.json', 'split_special_tokens', true],
  ['tokenizer_config.json', 'tokenizer_class', 'BertJapaneseTokenizer'],
  ['tokenizer_config.json', 'cls_token', '[MASK]'],
  ['sentence_bert_config.json', 'tokenizer_args', { model_max_length: 5 }],
  ['sentence_bert_config.json', 'modality_config', { text: { method_output_name: 'pooler_output' } }],
  ['config_sentence_transformers.json', 'default_prompt_name', 'unknown'],
  ['1_Pooling/config.json', 'include_prompt', false],
  ['2_Normalize/config.json', 'module_input_name', 'token_embeddings'],
])('%s: %s is refused', async (file, key, value) => {
  const model = changedFiles(folder, 'bert', python.usual, prompted, { [file]: { [key]: value } })
  await expect(loadPretrained(model)).rejects.toThrow(`${file}: ${key} cannot be used`)
})

it('a sliding window is refused for Llama', async () => {
  await expect(loadPretrained(changedFiles(folder, 'llama', { 'config.json': { sliding_window: 4 } }))).rejects.toThrow('sliding_window')
})

it('an adapter of peft is refused', async () => {
  await expect(loadPretrained(changedFiles(folder, 'bert', { 'adapter_config.json': { r: 2 } }))).rejects.toThrow('merge_and_unload')
})

function otherThan(value: unknown): unknown {
  if (typeof value === 'number') return value >= 1 ? value + 4 : value / 2 + 0.01
  if (typeof value === 'boolean') return !value
  return Array.isArray(value) ? value.map(otherThan) : 'other'
}

/** Files that the tiny models do not have. */
const moreFiles: Record<string, Files> = {
  bert: {
    ...python.usual,
    ...prompted,
    '1_Pooling/config.json': { pooling_mode: 'mean', include_prompt: true },
    'sentence_bert_config.json': { max_seq_length: 20, do_lower_case: false },
    'tokenizer_config.json': { do_lower_case: false, strip_accents: true, tokenize_chinese_chars: true, truncation_side: 'right' },
    'special_tokens_map.json': { unk_token: '[UNK]', sep_token: '[SEP]' },
  },
  gpt2: { 'generation_config.json': { eos_token_id: 36 }, 'tokenizer_config.json': { add_prefix_space: false } },
}

// tokenizer.json describes the whole tokenizer. The classes with their own code are refused, as tested above.
const tokenizerClass = 'tokenizer_config.json: tokenizer_class'

/** Keys that tutti reads, but that another setting of the tiny model overrides. For the windows, that is `layer_types`. */
const overridden: Record<string, string[]> = {
  llama: [tokenizerClass],
  mistral: [tokenizerClass],
  qwen2: ['config.json: max_window_layers', tokenizerClass],
  qwen3: ['config.json: max_window_layers', 'config.json: sliding_window', 'config.json: use_sliding_window', tokenizerClass],
}

/** The graph in an ONNX file already contains the settings of its architecture. */
const builtFromSettings = readdirSync(tinyEncoder('')).filter((name) => !name.includes('.') && !name.endsWith('-onnx'))

it.for(builtFromSettings)('no key of %s is ignored in silence', async (name) => {
  const copy = changedFiles(folder, name, moreFiles[name] ?? {})
  const outcome = async (): Promise<string> => {
    const { model, table } = await loadPretrained(copy)
    return JSON.stringify([model, table])
  }
  const usual = await outcome()
  const warnings = warn.mock.calls.map(([text]) => text)
  expect(warnings).toEqual(name === 'mpnet' ? [expect.stringContaining('leaves out the head lm_head')] : [])
  const ignored: string[] = []
  for (const file of readdirSync(copy, { recursive: true, encoding: 'utf8' }).filter((each) => /config|_map/.test(each))) {
    const json = JSON.parse(readFileSync(join(copy, file), 'utf8')) as Record<string, unknown>
    for (const key of [...Object.keys(json), 'future_setting'].filter((each) => !withoutEffect[file]?.test(each))) {
      warn.mockClear()
      writeFileSync(join(copy, file), JSON.stringify({ ...json, [key]: otherThan(json[key]) }))
      // A wrong size is reported by the layer or the tensor that does not fit.
      const isNamed = ({ message }: Error): boolean => new RegExp(`${key}|does not fit|heads|architecture is not`).test(message)
      const isNoticed = await outcome().then((changed) => changed !== usual || warn.mock.calls.join().includes(key), isNamed)
      if (!isNoticed) ignored.push(`${file}: ${key}`)
    }
    writeFileSync(join(copy, file), JSON.stringify(json))
  }
  expect(ignored).toEqual(overridden[name] ?? [])
})
