/** A saved `TextEmbedder` keeps its embeddings. The files of tutti 0.3.0 have no version, and that release ignored many settings. */
import { expect, it } from 'vitest'
import { TextEmbedder } from '../../dist/index.js'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { changedFiles, farthest, tinyEncoder } from './tiny-encoders.ts'

const folder = tempFolder('legacy-embedder')
const texts = ['The film is very good and the story was bad', 'bad cast']
const vectorsOf = (embedder: TextEmbedder, rows = texts) => embedder.transform(rows).features.values

/** The embedder that 0.3.0 saved for a copy of the tiny BERT with settings that it ignored. */
function savedByRelease(source: string): TextEmbedder {
  const plain = new TextEmbedder({ model: tinyEncoder() }).fit(texts)
  const json = JSON.stringify(plain, (_, value) => (value?.probe ? { ...value, source, version: undefined } : value))
  return new TextEmbedder().fromJSON(JSON.parse(json))
}

it.each<Record<string, object>>([
  { 'tokenizer_config.json': { model_max_length: 6, truncation_side: 'left', do_lower_case: false } },
  { 'config_sentence_transformers.json': { prompts: { query: 'good ' }, default_prompt_name: 'query', truncate_dim: 4 } },
  { 'config.json': { is_decoder: true } },
])('applies %j only in new files', slow, (files) => {
  const model = changedFiles(folder, 'bert', files)
  const plain = vectorsOf(new TextEmbedder({ model: tinyEncoder() }).fit(texts))
  const fitted = new TextEmbedder({ model }).fit(texts)
  expect(farthest(vectorsOf(savedByRelease(model)), plain)).toBeLessThan(1e-6)
  expect(farthest(vectorsOf(fitted), plain)).not.toBeLessThan(1e-4)
  expect(vectorsOf(new TextEmbedder().fromJSON(fitted.toJSON()))).toEqual(vectorsOf(fitted))
})

it('accepts the folders of 0.3.0, and cuts long texts as it did', slow, () => {
  const old = savedByRelease(changedFiles(folder, 'bert', { 'adapter_config.json': {} }))
  expect(farthest(vectorsOf(old, [`bad ${'s'.repeat(2000)} film`]), vectorsOf(old, ['bad [UNK]']))).toBeLessThan(1e-6)
})
