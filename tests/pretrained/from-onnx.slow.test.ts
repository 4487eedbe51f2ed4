/** Text models that are read from their ONNX files. The tiny ones are exports of transformers, with PyTorch's outputs. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, loadModel, loadPretrained, optim, TextEmbedder, train } from '../../dist/index.js'
import { hasHubModel } from '../hub.ts'
import { file as onnxFile } from '../onnx-file.ts'
import { caseOf, distance, fileOf } from '../onnx-transformers.ts'
import { tempFolder } from '../temp-folder.ts'

const root = tempFolder('from-onnx')
const vocabulary = ['[UNK]', '[PAD]', '[CLS]', '[SEP]', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l']
/** The rows of the expected outputs. */
const texts = ['f j h g', 'l i', 'k']
let folders = 0

function folderOf(name: string, config: object, file = 'model.onnx'): string {
  const folder = join(root, `tiny-${++folders}`)
  mkdirSync(dirname(join(folder, file)), { recursive: true })
  copyFileSync(fileOf(name), join(folder, file))
  writeFileSync(
    join(folder, 'config.json'),
    JSON.stringify({ model_type: 'other', pad_token_id: 1, max_position_embeddings: 20, ...config }),
  )
  writeFileSync(join(folder, 'vocab.txt'), vocabulary.join('\n'))
  return folder
}

/** The mean of PyTorch's vectors for the tokens of each text. */
function meansOf(name: string): number[] {
  const { output } = caseOf(name)
  return [6, 4, 3].flatMap((tokens, row) =>
    Array.from({ length: 8 }, (_, column) => {
      const own = Array.from({ length: tokens }, (_, token) => output[(row * 6 + token) * 8 + column]!)
      return own.reduce((sum, value) => sum + value) / tokens
    }),
  )
}

describe('a folder with only an ONNX file', () => {
  it.each([
    ['bert', 'bert', 'onnx/model.onnx', 20],
    ['bert-20', 'other', 'model.onnx', 20],
    ['bert-fixed', 'other', 'model.onnx', 6],
    ['roberta', 'other', 'model.onnx', 18],
  ])('embeds texts with %s', async (name, type, file, steps) => {
    await using model = await loadPretrained(folderOf(name, { model_type: type }, file))
    expect(model.model.inputs).toEqual({ tokens: { shape: [steps], dtype: 'int32' } })
    expect(distance((await model.predict(texts)).values, meansOf(name))).toBeLessThan(1e-4)
  })

  it.each([
    ['bert', 1],
    ['camembert', 3],
  ])('counts the position_ids of %s as transformers does', async (type, mean) => {
    const folder = folderOf('bert', { model_type: type })
    const shape = ['batch', 'sequence']
    const positions = onnxFile({
      nodes: [['Gather', ['table', 'position_ids'], ['y']]],
      inputs: { input_ids: shape, attention_mask: shape, position_ids: shape },
      inputType: 7,
      weights: { table: [[20, 1], Array.from({ length: 20 }, (_, position) => position)] },
    })
    writeFileSync(join(folder, 'model.onnx'), positions)
    await using model = await loadPretrained(folder)
    expect((await model.predict(['k'])).values[0]).toBeCloseTo(mean, 4)
  })

  it('classifies texts, and names the classes', async () => {
    await using model = await loadPretrained(folderOf('electra', { id2label: { 0: 'bad', 1: 'fair', 2: 'good' } }))
    expect(model.classes).toEqual(['bad', 'fair', 'good'])
    expect(distance((await model.predict(texts)).values, caseOf('electra').output)).toBeLessThan(1e-4)
  })

  it.each(['solo', 'fl-fedavg'])('is fine-tuned with adapters by %s, and keeps its tokenizer and origin', async (system) => {
    const body = await loadPretrained(folderOf('bert', {}))
    const rows = Array.from({ length: 50 }, (_, row) => ({
      text: `${row % 2 ? 'e f' : 'k l'}${' g h'.repeat(row % 7)} ${vocabulary[6 + (row % 3)]}`,
      label: row % 2 ? 'odd' : 'even',
    }))
    const out = join(root, system)
    await train({
      model: body.replaceHead(2).adapt({ rank: 2 }),
      data: data.fromRecords(rows, { target: 'label' }),
      system,
      ...(system === 'solo' ? { until: { steps: 150 } } : { until: { steps: 8 }, systemOptions: { clients: 2, share: 1 } }),
      optimizer: optim.adam({ learningRate: 0.02 }),
      globalBatchSize: 6,
      out,
    })
    await using saved = loadModel(out).merge()
    expect(saved.origin).toEqual(body.origin)
    expect((await saved.predict(['e f g', 'k l g h h'])).labels).toEqual(['odd', 'even'])
  })

  it('gives features only if it is an encoder, and the same one as in the fit', () => {
    expect(() => new TextEmbedder({ model: folderOf('electra', {}) }).fit(texts)).toThrow('got a model with a prediction head')
    const model = folderOf('bert', {})
    const embedder = new TextEmbedder({ model }).fit(texts)
    writeFileSync(join(model, 'model.onnx'), readFileSync(fileOf('bert-20')))
    expect(() => embedder.transform(texts)).toThrow('the encoder has changed')
  })

  it('names what works for a model of sounds, and for a model that writes but has no ONNX file', async () => {
    const whisper = folderOf('bert', { num_mel_bins: 4 })
    const file = join(whisper, 'model.onnx')
    writeFileSync(file, onnxFile({ nodes: [['Relu', ['input_features'], ['y']]], inputs: { input_features: ['N', 4] } }))
    await expect(loadPretrained(whisper)).rejects.toThrow(`tutti run --model ${file} --data rows.npz`)
    await expect(loadPretrained(folderOf('bert', { num_mel_bins: 4 }, 'other'))).rejects.toThrow(/cannot transcribe.*rows.npz/)
    const t5 = folderOf('bert', { architectures: ['T5ForConditionalGeneration'] }, 'other')
    await expect(loadPretrained(t5)).rejects.toThrow('a folder with onnx/model.onnx')
  })

  it('says why a file cannot be used', async () => {
    await expect(loadPretrained(folderOf('dinov2', {}))).rejects.toThrow(/model.onnx is not a text encoder — .* got pixel_values/)
    await expect(loadPretrained(folderOf('gpt2', {}))).rejects.toThrow(/has an unsupported output — .* got \[batch, 20, 12\]/)
    await expect(loadPretrained(folderOf('bert-fixed', {}), { maxTokens: 5 })).rejects.toThrow('has a fixed length')
    const damaged = folderOf('bert', {})
    writeFileSync(join(damaged, 'model.onnx'), readFileSync(fileOf('bert')).subarray(0, 900))
    await expect(loadPretrained(damaged)).rejects.toThrow(/^tiny-\d+: model.onnx: 900 bytes are not an ONNX file/)
  })
})

it('embeds texts with the ONNX file of MiniLM as with its safetensors file', { timeout: 300_000 }, async ({ skip }) => {
  const names = ['Xenova/all-MiniLM-L6-v2', 'sentence-transformers/all-MiniLM-L6-v2']
  for (const name of names) if (!(await hasHubModel(name))) skip()
  const vectors = []
  for (const name of names) {
    await using model = await loadPretrained(`hf:${name}`, { offline: false })
    const { values } = await model.predict(['a quiet, moving film'])
    vectors.push(values.map((value) => value / Math.hypot(...values)))
  }
  expect(distance(vectors[0]!, vectors[1]!)).toBeLessThan(1e-4)
})
