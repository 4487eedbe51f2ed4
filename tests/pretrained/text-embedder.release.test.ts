/** Text embeddings as features: `TextEmbedder`, `autofit({ embed })` and `tutti fit --embed`. */
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  autofit,
  ColumnTransformer,
  data,
  GridSearchCV,
  LogisticRegression,
  loadEstimator,
  loadPretrained,
  nn,
  optim,
  Pipeline,
  StandardScaler,
  TextEmbedder,
  train,
} from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { runCommand } from '../cli/start-command.ts'
import { hasHubModel } from '../hub.ts'
import { SmallHub } from '../small-hub.ts'
import { embeddingWidth, encoderFiles, reviews, reviewsCsv, writeEncoder } from './embedding-rows.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-embed-'))
const at = (name: string): string => join(folder, name)
const model = writeEncoder(at('encoder'))
const table = data.fromRecords(reviews(120), { target: 'label' })
const csv = at('reviews.csv')
writeFileSync(csv, reviewsCsv(150))
const unseen = [
  { text: 'the film was good good good', stars: 2 },
  { text: 'the film was bad bad bad', stars: 2 },
  { text: 'the film was bad bad bad', stars: 5 },
]
writeFileSync(at('new.csv'), `text,stars\n${unseen.map(({ text, stars }) => `${text},${stars}`).join('\n')}\n`)
const expected = ['liked', 'disliked', 'liked']
const predicted = (stdout: string): string[] => stdout.match(/(dis)?liked/g) ?? []

afterEach(() => vi.unstubAllEnvs())
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** A hub with an encoder on a new branch, and an empty cache. */
async function startHub(branch: string): Promise<{ hub: SmallHub; commit: string; cache: string; name: string }> {
  const hub = await SmallHub.start()
  onTestFinished(() => hub.close())
  const cache = at(`cache-${branch}`)
  for (const [variable, value] of Object.entries({
    HF_ENDPOINT: hub.url,
    HF_HUB_CACHE: cache,
    HF_TOKEN: '',
    HF_HUB_OFFLINE: '',
    TUTTI_OFFLINE: '',
  }))
    vi.stubEnv(variable, value)
  return { hub, cache, commit: hub.push(encoderFiles(1), branch), name: `hf:owner/model@${branch}` }
}

const pipelineOf = (encoder: string) =>
  new Pipeline([
    new ColumnTransformer([
      ['text', new TextEmbedder({ model: encoder }), ['text']],
      ['stars', new StandardScaler(), ['stars']],
    ]),
    new LogisticRegression({ C: 100 }),
  ])

describe('TextEmbedder', () => {
  it('gives the embeddings of the model with length 1, and zeros for a missing text', async () => {
    const texts = reviews(300).map(({ text }, row) => text.slice(0, 5 + (row % 30)))
    const embedder = new TextEmbedder({ model })
    const { values } = embedder.fitTransform([...texts, '']).features
    await using encoder = await loadPretrained(model)
    const raw = (await encoder.predict(texts)).values
    const lengthOf = (row: number): number => Math.hypot(...raw.subarray(row * embeddingWidth, (row + 1) * embeddingWidth))
    expect(Math.max(...raw.map((value, i) => Math.abs(value / lengthOf(Math.floor(i / embeddingWidth)) - values[i]!)))).toBeLessThan(1e-5)
    expect([...values.slice(raw.length)]).toEqual(Array(embeddingWidth).fill(0))
    expect(embedder.getFeatureNamesOut().at(-1)).toBe('x0_15')
    expect(embedder.origin_).toEqual({ name: 'encoder', licence: 'mit' })
  })

  it('cuts texts after maxTokens', () => {
    const { values } = new TextEmbedder({ model, maxTokens: 4 }).fitTransform(['the film good', 'the film bad']).features
    for (let i = 0; i < embeddingWidth; i++) expect(values[i]).toBeCloseTo(values[embeddingWidth + i]!, 5)
  })

  it('is saved without weights and texts, and notices a changed or missing encoder', async () => {
    const own = writeEncoder(at('own'))
    const fitted = await pipelineOf(own).fit(table)
    fitted.save(at('own.safetensors'))
    expect(statSync(at('own.safetensors')).size).toBeLessThan(statSync(join(own, 'model.safetensors')).size / 2)
    const loaded = loadEstimator(at('own.safetensors')) as Pipeline
    expect(loaded.predictNames(unseen)).toEqual(expected)
    expect(() => loaded.toOnnx()).toThrow(/text embeddings cannot be written as ONNX/)
    renameSync(own, at('moved'))
    expect(() => loaded.predict(unseen)).toThrow(/the encoder is missing — expected the model of the fit in .*own/)
    writeEncoder(own, 2)
    expect(() => loaded.predict(unseen)).toThrow(/the encoder has changed/)
  })

  it('rejects numbers, classifiers, missing folders and networks that could not be saved', async () => {
    expect(() => new TextEmbedder({ model }).fit([{ age: 1 }])).toThrow(/column age contains numbers/)
    expect(() => new TextEmbedder({ model: writeEncoder(at('classifier'), 1, true) }).fit(['a'])).toThrow(/gives no text embeddings/)
    expect(() => new TextEmbedder({ model: at('nothing') }).fit(['a'])).toThrow(/is not a folder/)
    const prepare = new ColumnTransformer([['text', new TextEmbedder({ model }), ['text']]])
    const spec = { data: table, prepare, model: (inputs: number, outputs: number) => nn.mlp([inputs, outputs]), until: { steps: 1 } }
    await expect(train({ ...spec, optimizer: optim.sgd({ learningRate: 0.1 }) })).rejects.toThrow(/cannot be saved with a TextEmbedder/)
  })

  it('embeds rows on the disk once, and not whenever they are read', async () => {
    vi.stubEnv('TUTTI_SCRATCH_ABOVE', '1')
    const rows = await data.readCsv(csv, { target: 'label' })
    const isLazy = ({ features }: typeof rows): boolean => Object.getOwnPropertyDescriptor(features, 'values')?.get !== undefined
    const embedded = new ColumnTransformer([['text', new TextEmbedder({ model }), ['text']]]).fitTransform(rows)
    expect([isLazy(rows), isLazy(embedded)]).toEqual([true, false])
  })

  it('gets no warning from a search that its texts are ids', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
    onTestFinished(() => warn.mockRestore())
    writeFileSync(
      at('distinct.csv'),
      `text,stars,label\n${reviews(40)
        .map(({ text, stars, label }, row) => `${text}${' the'.repeat(row)},${stars},${label}`)
        .join('\n')}\n`,
    )
    const rows = await data.readCsv(at('distinct.csv'), { target: 'label' })
    expect(rows.assumed).toContainEqual(expect.objectContaining({ kind: 'id' }))
    await new GridSearchCV({ estimator: pipelineOf(model), paramGrid: { C: [1] }, cv: 2, refit: false }).fit(rows, { workers: 1 })
    expect(warn).not.toHaveBeenCalledWith(expect.stringContaining('without preprocessing'), expect.anything())
  })

  it('works on the workers of a search', async () => {
    const search = await new GridSearchCV({ estimator: pipelineOf(model), paramGrid: { C: [1e-6, 100] }, cv: 2 }).fit(table, { workers: 2 })
    expect(search.bestParams_).toEqual({ C: 100 })
  })
})

it('autofit embeds each text once, before the search', async () => {
  // The weights are freed after the embedding, and then removed, so a second embedding of any text would fail.
  const own = writeEncoder(at('once'))
  const onEvent = (): void => rmSync(join(own, 'config.json'), { force: true })
  const best = await autofit(table, { embed: own, estimators: ['logistic-regression'], trials: 3, workers: 2, onEvent })
  expect(best.testScores!['accuracy']).toBeGreaterThan(0.9)
  expect(() => best.model.predict(unseen)).toThrow(/config.json/)
})

it.each([{ estimator: 'logistic-regression' }, { estimators: ['logistic-regression'], trials: 1 }])(
  'autofit embeds the right column after a split by groups: %j',
  async (options) => {
    const rows = reviews(120).map((row, at) => ({ shop: at % 7, ...row }))
    const best = await autofit(data.fromRecords(rows, { target: 'label' }), { ...options, embed: model, split: 'by:shop', workers: 1 })
    expect(await best.model.predictNames(unseen)).toEqual(expected)
  },
)

describe('tutti fit --embed', () => {
  const fit = ['fit', '--data', csv, '--target', 'label']
  const linear = ['--estimator', 'logistic-regression', '--set', 'C=100']

  it('prints the licence, and saves a model that predicts with the same commit on another machine', async () => {
    const { hub, commit, cache, name } = await startHub('first')
    const fitted = await runCommand([...fit, ...linear, '--embed', name, '--out', at('run'), '--json'])
    expect(fitted.stderr).toMatch(/hf:owner\/model, commit \w{7}, licence mit/)
    expect(fitted.stderr).not.toContain('not used as a feature')
    const result = JSON.parse(fitted.stdout) as { accuracy: number; importances: { column: string }[] }
    expect(result).toMatchObject({ encoder: { name: 'hf:owner/model', commit, licence: 'mit' } })
    expect(result.accuracy).toBeGreaterThan(0.9)
    expect(result.importances.map(({ column }) => column).sort()).toEqual(['stars', 'text'])
    hub.push(encoderFiles(2), 'first')
    rmSync(cache, { recursive: true })
    expect(predicted((await runCommand(['predict', at('run'), at('new.csv')])).stdout)).toEqual(expected)
  })

  it('searches with workers, explains the result, and says why there is no ONNX file', async () => {
    const search = ['--estimator', 'logistic-regression,svm', '--trials', '4', '--workers', '2']
    const fitted = await tutti(...fit, ...search, '--embed', model, '--out', at('best'))
    expect(fitted.exitCode).toBe(0)
    expect(fitted.stderr).toMatch(/model.onnx was not written: .*cannot be written as ONNX/)
    expect(predicted((await tutti('predict', at('best'), at('new.csv'))).stdout)).toEqual(expected)
    const explained = await tutti('explain', at('best'), at('new.csv'))
    expect(explained).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('text') })
  })

  it('embeds the named columns, also for an estimator that needs positive numbers', async () => {
    writeFileSync(at('short.csv'), readFileSync(csv, 'utf8').replaceAll(/^(\w+ ){5}/gm, ''))
    const flags = [
      'fit',
      '--data',
      at('short.csv'),
      '--target',
      'label',
      '--estimator',
      'multinomial-nb',
      '--embed',
      model,
      '--out',
      at('short'),
    ]
    expect((await tutti(...flags)).stderr).toMatch(/has no free text .* in text \(name the columns with --embed-columns\)/)
    expect(await tutti(...flags, '--embed-columns', 'text')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('embedding text as 16'),
    })
  })

  it.each([
    [['--embed', model, '--save', at('model.onnx')], /--embed cannot be written as ONNX/],
    [['--embed', model, '--embed-columns', 'stars'], /no such text column — expected one of text, got 'stars'/],
    [['--embed', model, '--ignore', 'text'], /has nothing to embed/],
    [['--embed-columns', 'text'], /there is no encoder/],
    [['--embed', 'hf:a b'], /the name is malformed/],
  ])('rejects wrong flags before the fit (%#)', async (flags, message) => {
    expect(await tutti(...fit, ...linear, ...flags, '--out', at('never'))).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(message),
    })
    expect(existsSync(at('never'))).toBe(false)
  })
})

const realName = 'sentence-transformers/all-MiniLM-L6-v2'

it('embeds by meaning with a real encoder', { timeout: 300_000 }, async ({ skip }) => {
  if (!(await hasHubModel(realName))) skip()
  const embedder = new TextEmbedder()
  const { values } = embedder.fitTransform(['A man is eating food.', 'Someone has a meal.', 'The stock market fell.']).features
  const cosine = (a: number, b: number): number =>
    Array.from({ length: 384 }, (_, i) => values[384 * a + i]! * values[384 * b + i]!).reduce((x, y) => x + y)
  expect(cosine(0, 1)).toBeGreaterThan(cosine(0, 2) + 0.3)
  expect(embedder.origin_).toEqual({ name: `hf:${realName}`, commit: expect.stringMatching(/^[0-9a-f]{40}$/), licence: 'apache-2.0' })
})
