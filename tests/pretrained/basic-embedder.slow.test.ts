/** A saved `TextEmbedder` keeps its embeddings. The files of tutti 0.3.0 lack `isBasic`, and that release ignored many settings. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { autofit, data, loadEstimator, TextEmbedder } from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'
import { reviewsCsv } from './embedding-rows.ts'
import { changedFiles, farthest, tinyEncoder } from './tiny-encoders.ts'

const folder = tempFolder('basic-embedder')
const texts = ['The film is very good and the story was bad', 'bad cast']
const vectorsOf = (embedder: TextEmbedder, rows = texts) => embedder.transform(rows).features.values

/** The embedder that 0.3.0 saved for a copy of the tiny BERT with settings that it ignored. */
function savedByRelease(source: string): TextEmbedder {
  const plain = new TextEmbedder({ model: tinyEncoder() }).fit(texts)
  const json = JSON.stringify(plain, (_, value) => (value?.probe ? { ...value, source, isBasic: undefined } : value))
  return new TextEmbedder().fromJSON(JSON.parse(json))
}

it.each<Record<string, object>>([
  { 'tokenizer_config.json': { model_max_length: 6, truncation_side: 'left', do_lower_case: false } },
  { 'config_sentence_transformers.json': { prompts: { query: 'good ' }, default_prompt_name: 'query', truncate_dim: 4 } },
  { 'config.json': { is_decoder: true } },
])('applies %j only in new files', (files) => {
  const model = changedFiles(folder, 'bert', files)
  const plain = vectorsOf(new TextEmbedder({ model: tinyEncoder() }).fit(texts))
  const fitted = new TextEmbedder({ model }).fit(texts)
  expect(farthest(vectorsOf(savedByRelease(model)), plain)).toBeLessThan(1e-6)
  expect(farthest(vectorsOf(fitted), plain)).not.toBeLessThan(1e-4)
  expect(vectorsOf(new TextEmbedder().fromJSON(fitted.toJSON()))).toEqual(vectorsOf(fitted))
})

it('resumes a search of 0.3.0 with its embeddings, even twice', async () => {
  const [file, out] = [join(folder, 'reviews.csv'), join(folder, 'search')]
  writeFileSync(file, reviewsCsv(60))
  const rows = await data.readCsv(file)
  // With a list of constraints, the search uses the preprocessing of that release.
  const options = {
    embedColumns: ['text'],
    estimators: ['hist-gradient-boosting'],
    set: { monotonicCst: [0], maxIter: 5 },
    trials: 3,
    workers: 1,
  }
  const interrupt = async (more: object): Promise<void> => {
    const stop = new AbortController()
    const run = autofit(rows, {
      ...options,
      ...more,
      signal: stop.signal,
      onEvent: ({ type }) => void (type === 'checkpoint' && stop.abort()),
    })
    await expect(run).rejects.toThrow(/abort|interrupt/i)
  }
  await interrupt({ embed: tinyEncoder(), out })
  // The files of that release have no head and no rules.
  const state = join(out, 'fit.json')
  writeFileSync(
    state,
    JSON.stringify({ ...JSON.parse(readFileSync(state, 'utf8')), format: undefined, version: undefined, rowRules: undefined }),
  )
  const embed = changedFiles(folder, 'bert', { 'tokenizer_config.json': { model_max_length: 4 } })
  await interrupt({ embed, resume: out })
  await autofit(rows, { ...options, embed, resume: out })
  const { model } = await autofit(rows, { ...options, embed: tinyEncoder() })
  expect(await loadEstimator(out).predictProba(rows)).toEqual(await model.predictProba(rows))
})

it('accepts the folders of 0.3.0, and cuts long texts as it did', () => {
  const old = savedByRelease(changedFiles(folder, 'bert', { 'adapter_config.json': {} }))
  expect(farthest(vectorsOf(old, [`bad ${'s'.repeat(2000)} film`]), vectorsOf(old, ['bad [UNK]']))).toBeLessThan(1e-6)
})
