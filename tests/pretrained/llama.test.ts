import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { data, loadModel, loadPretrained, optim, train, TrainedModel } from '../../dist/index.js'
import { arrayConstructor } from '../../src/base/memory/dtype.ts'
import { bindBatch } from '../../src/nn/graph/bind.ts'
import { planSplit } from '../../src/nn/graph/transforms/split-layers.ts'
import { PackedMatrices } from '../../src/base/kernels/packed-matrices.ts'
import { Decoder } from '../../src/nn/inference/generation/decoder.ts'
import { sampleToken } from '../../src/nn/inference/generation/sample-token.ts'
import { loadPretrained as loadFromSource } from '../../src/nn/inference/load-pretrained.ts'
import { compile } from '../../src/nn/runtime/compile.ts'
import type { Buffers, Executable } from '../../src/nn/runtime/executable.ts'
import { hasLibrary } from '../../src/nn/runtime/onednn/library.ts'
import { compilePartitioned } from '../../src/nn/runtime/partition/partitioned.ts'
import { shorten, stepsOf } from '../../src/nn/shorten.ts'
import { inferenceGraph, trainingGraph } from '../../src/nn/training-graph.ts'
import { hasHubModel } from '../hub.ts'
import { release, slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { tinyModel } from './image-fixtures.ts'
import { largestDifference } from './largest-difference.ts'

/** The results of transformers, from tests/golden/pretrained_llama.py. */
const { tokens, prompts, families, variants, smolLm2 } = JSON.parse(readFileSync(tinyModel('llama.json'), 'utf8')) as {
  tokens: number[]
  prompts: string[]
  families: Record<string, { loss: number; firstGainGradient: number[]; greedy: number[][] }>
  variants: { family: string; changes: object; lastLogits: number[] }[]
  smolLm2: { given: number[]; answer: number[] }[]
}

const home = tempFolder('llama')

function changed(family: string, changes: object): string {
  const [folder, file] = [join(home, family), join(home, family, 'config.json')]
  cpSync(tinyModel(family), folder, { recursive: true })
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...changes }))
  return folder
}

async function lastLogitsOf(model: TrainedModel, given: readonly number[]): Promise<Float32Array> {
  await using predictor = await model.predictor({ batchSize: 1 })
  return (await predictor.predict(Int32Array.from(given))).values.slice(-8)
}

async function runOnTokens(step: Executable, values: TrainedModel['values']): Promise<Buffers> {
  const all = [...step.inputs, ...step.outputs]
  const arrays = Object.fromEntries(all.map(({ name, dtype, length }) => [name, new (arrayConstructor(dtype))(length).fill(1)]))
  for (const [name, own] of Object.entries(values)) arrays[`param:${name}`]!.set(own)
  arrays['tokens']!.set(tokens.slice(0, -1))
  arrays['target']!.set(tokens.slice(1))
  arrays['divisor']!.fill(tokens.length - 1)
  await step.bind(arrays).run()
  return arrays
}

function decoderOf({ model, values }: TrainedModel, capacity: number, intraOpThreads = 1): Decoder {
  return new Decoder({ model, values }, { slots: 1, capacity, vocabulary: model.parameters[0]!.shape[0]!, intraOpThreads })
}

describe.each(Object.entries(families))('%s', (family, { loss, firstGainGradient, greedy }) => {
  it('has the loss and the gradient of transformers', async () => {
    const { model, values } = await loadPretrained(tinyModel(family))
    expect(stepsOf(model)).toBe(2048)
    await using step = await compile(trainingGraph(shorten(model, tokens.length - 1), 'cross-entropy'), { batchSize: 1 })
    const arrays = await runOnTokens(step, values)
    expect(arrays['loss']![0]).toBeCloseTo(loss, 4)
    expect(largestDifference(arrays['gradient:block0.norm1.gain']!, firstGainGradient)).toBeLessThan(1e-4)
  })

  it('generates the tokens of transformers, also after it was saved for shorter texts', async () => {
    const short = await loadPretrained(tinyModel(family), { maxTokens: 3 })
    short.save(join(home, 'saved.onnx'))
    const { values } = await loadModel(join(home, 'saved.onnx')).predict(prompts, { tokens: 12, temperature: 0 })
    const made = prompts.map((_, row) => [...values.subarray(12 * row, 12 * (row + 1))].filter((token) => token !== short.table.text!.end))
    expect(made).toEqual(greedy)
  })
})

it.each(variants)('computes the logits of transformers for $family with $changes', async ({ family, changes, lastLogits }) => {
  const model = await loadPretrained(changed(family, changes), { maxTokens: tokens.length })
  expect(largestDifference(await lastLogitsOf(model, tokens), lastLogits)).toBeLessThan(1e-4)
})

it('computes the same with and without the cache, for a long text, a window and adapters', async () => {
  const long = Array.from({ length: 600 }, (_, at) => tokens[(at * at) % tokens.length]!)
  const adapted = (await loadPretrained(tinyModel('qwen2'), { maxTokens: long.length })).adapt({ rank: 2 })
  const moved = Object.entries(adapted.values).map(([name, own]) => [name, own.map((value, at) => value + 0.1 * Math.sin(at))])
  const model = new TrainedModel(adapted.model, Object.fromEntries(moved), adapted.table)
  expect(inferenceGraph(model.model).nodes.filter(({ op }) => op === 'attention')).toHaveLength(1)
  using decoder = decoderOf(model, long.length)
  decoder.begin(0, long)
  decoder.step(1)
  expect(largestDifference(decoder.logits(0).slice(-8), await lastLogitsOf(model, long))).toBeLessThan(1e-4)
})

it('computes the same with packed weights as on ONNX Runtime, also with adapters', async () => {
  const { model, values, table } = (await loadPretrained(tinyModel('llama'))).adapt({ rank: 2, layers: 'block0.gate' })
  const up = values['block0.gate.adapter.up']!.map((_, at) => Math.sin(at))
  const adapted = new TrainedModel(model, { ...values, 'block0.gate.adapter.up': up }, table)
  const [packed, plain] = [1, 2].map((threads) => {
    using decoder = decoderOf(adapted, tokens.length, threads)
    decoder.begin(0, tokens)
    decoder.step(1)
    return decoder.logits(0)
  })
  expect(packed).not.toEqual(plain)
  expect(largestDifference(packed!, plain!)).toBeLessThan(1e-4)
})

it('computes the same for many texts at once as for a few', async () => {
  const model = await loadPretrained(tinyModel('llama'))
  const sizes = { slots: 6, capacity: tokens.length, vocabulary: model.model.parameters[0]!.shape[0]!, intraOpThreads: 1 }
  const [wide, narrow] = [true, false].map((mayVary) => {
    using decoder = new Decoder(model, { ...sizes, mayVary })
    for (let slot = 0; slot < sizes.slots; slot++) decoder.begin(slot, tokens.slice(0, 1 + slot))
    decoder.step(sizes.slots)
    decoder.append(1, tokens[2]!)
    decoder.step(2)
    return Float32Array.of(...decoder.logits(1), ...decoder.logits(5))
  })
  expect(wide).not.toEqual(narrow)
  expect(largestDifference(wide!, narrow!)).toBeLessThan(1e-4)
})

it('packs the weights again only after the model was closed, or may have changed', async () => {
  using pack = vi.spyOn(PackedMatrices, 'of')
  using release = vi.spyOn(PackedMatrices.prototype, 'release')
  const model = await loadFromSource(tinyModel('llama'))
  const answer = () => model.predictRows(prompts, { tokens: 4, temperature: 0 })
  const first = await answer()
  expect(await answer()).toEqual(first)
  expect([pack.mock.calls.length, release.mock.calls.length]).toEqual([1, 0])
  await model.close()
  expect(await answer()).toEqual(first)
  model.values['block1.gate.weight']!.reverse()
  expect(await answer()).not.toEqual(first)
  expect([pack.mock.calls.length, release.mock.calls.length]).toEqual([3, 3])
})

it.runIf(hasLibrary())('has the same gradients of adapters on both backends', async () => {
  const { model, values } = (await loadPretrained(tinyModel('qwen3'), { maxTokens: tokens.length - 1 })).adapt({ rank: 2 })
  const moved = Object.fromEntries(Object.entries(values).map(([name, own]) => [name, own.map((value, at) => value + 0.1 * Math.sin(at))]))
  const graph = bindBatch(trainingGraph(model, 'cross-entropy'), 1)
  await using plain = await compile(graph, { batchSize: 1 })
  await using fused = await compilePartitioned(graph, { intraOpThreads: 1, eager: true })
  const [expected, got] = [await runOnTokens(plain, moved), await runOnTokens(fused, moved)]
  for (const { name } of graph.outputs) expect(largestDifference(got[name]!, expected[name]!), name).toBeLessThan(1e-4)
})

it('splits all weights of the blocks for tp, also beside adapters', async () => {
  const plain = await loadPretrained(tinyModel('qwen3'))
  for (const { model } of [plain, plain.adapt({ rank: 2 })])
    expect([...planSplit(model.graph, 2).parameters.keys()].filter((name) => name.endsWith('.weight'))).toHaveLength(2 * 7)
})

it.each([
  [{ rope_scaling: { rope_type: 'longrope' } }, /rope_scaling: rope_type cannot be used/],
  [{ partial_rotary_factor: 0.5 }, /partial_rotary_factor cannot be used/],
  [{ architectures: ['LlamaForSequenceClassification'] }, /the head is not supported — expected LlamaForCausalLM/],
  [{ tie_word_embeddings: false }, /the tensor lm_head.weight does not fit/],
  [{ num_key_value_heads: 3 }, /expected a divisor of 4, got 3/],
  [{ head_dim: null }, /q_proj.weight does not fit config.json/],
  [{ num_hidden_layers: 1e9 }, /does not fit config.json/],
])('refuses the configuration %j', async (changes, message) => {
  await expect(loadPretrained(changed('llama', changes))).rejects.toThrow(message)
})

it.each([
  ['mpnet', {}, ['leaves out the head lm_head']],
  ...['bert', 'roberta', 'distilbert', 'gpt2', 'vit', 'timm-resnet', ...Object.keys(families)].map((name) => [name, {}, []] as const),
] as const)('warns only if a head is left out: %s', async (name, changes, texts) => {
  using warnings = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
  await loadPretrained(changed(name, changes))
  expect(warnings.mock.calls.map(([text]) => text)).toEqual(texts.map((text) => expect.stringContaining(text)))
})

it.each([
  ['qwen3', 'all parameters'],
  ['llama', 'adapters'],
])('trains %s with %s on split systems as on one worker', release, async (family, kind) => {
  const plain = await loadPretrained(tinyModel(family))
  const model = kind === 'adapters' ? plain.adapt({ rank: 2 }) : plain
  const rows = data.fromRecords([...prompts, 'one, two'].map((text, label) => ({ text, label })))
  const spec = { model, data: rows, optimizer: optim.sgd({ learningRate: 0.05 }), globalBatchSize: 4, until: { steps: 3 } }
  const alone = (await train(spec)).model.values
  expect(alone).not.toEqual(model.values)
  for (const system of ['bsp', 'fsdp', 'gpipe', 'tp'] as const) {
    const { values } = (await train({ ...spec, system, workers: 2, fabric: 'virtual' })).model
    for (const [name, own] of Object.entries(alone)) expect(largestDifference(values[name]!, own), `${system} ${name}`).toBeLessThan(1e-5)
  }
})

it('gives the greedy answers of transformers with SmolLM2', { ...slow, timeout: 300_000 }, async ({ skip }) => {
  const name = 'HuggingFaceTB/SmolLM2-135M-Instruct'
  if (!(await hasHubModel(name))) skip()
  using decoder = decoderOf(await loadPretrained(`hf:${name}`), 64)
  for (const { given, answer } of smolLm2) {
    decoder.begin(0, given)
    for (const token of answer) {
      decoder.step(1)
      expect(sampleToken(decoder.logits(0), { temperature: 0, topK: 1, topP: 1 }, 0)).toBe(token)
      decoder.append(0, token)
    }
  }
})

it('refuses a model whose task it lacks', async () => {
  const tagger = changed('bert-classifier', { architectures: ['BertForTokenClassification'] })
  await expect(loadPretrained(tagger)).rejects.toThrow('a model that tags words')
})
