import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, loadModel, loadPretrained, optim, readRun, train, type TrainSpec } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { releaseExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { changedBert, expected, farthest, reviews, tinyEncoder } from './tiny-encoders.ts'
import { expected as ofGpt2, tinyGpt2 } from './tiny-gpt2.ts'

const folder = tempFolder('fine-tuning')
const rows = data.fromRecords(reviews(96), { target: 'label' })
const scored = data.fromRecords(reviews(30), { target: 'label' })
const flat = (values: Readonly<Record<string, Float32Array>>): number[] =>
  Object.keys(values)
    .sort()
    .flatMap((name) => [...values[name]!])
const lastLoss = ({ metrics }: Awaited<ReturnType<typeof train>>) => metrics.findLast(({ kind }) => kind === 'step')!.loss as number

it.each([1, 5])('has the loss of transformers in step %i', async (steps) => {
  const labels = ['good', 'fine', 'bad', 'good', 'bad']
  const run = await train({
    model: await loadPretrained(tinyEncoder('bert-classifier')),
    data: data.fromRecords(
      expected.texts.map((text, row) => ({ text, label: labels[row] })),
      { target: 'label' },
    ),
    optimizer: optim.sgd({ learningRate: 0.1 }),
    until: { steps },
  })
  expect(lastLoss(run)).toBeCloseTo(expected.losses[steps - 1]!, 4)
})

it('learns from a column of text, and saves a model that reads longer texts and names its origin', async () => {
  const out = join(folder, 'run')
  const body = await loadPretrained(tinyEncoder())
  const short = data.fromRecords(
    reviews(300).filter(({ text }) => text.length < 50),
    { target: 'label' },
  )
  const optimizer = optim.adam({ learningRate: 0.01 })
  const run = await train({
    model: body.replaceHead(2),
    data: short,
    optimizer,
    globalBatchSize: 16,
    until: { steps: 100 },
    validation: 0.2,
    out,
  })
  expect(run.summary.finalMetric).toBe(1)
  await using saved = loadModel(out)
  expect(saved.model.inputs).toEqual(body.model.inputs)
  expect((await saved.predict(['good film good', `bad ${'the bad '.repeat(30)}`])).labels).toEqual(['good', 'bad'])
  expect((await saved.predict([{ id: 'a very good and long name', text: 'bad film bad' }])).labels).toEqual(['bad'])
  expect([saved.origin, readRun(out).config.origin]).toEqual([body.origin, body.origin])
})

describe('batches of any length give the model of one worker that computes all tokens', async () => {
  const body = await loadPretrained(changedBert(folder, { hidden_dropout_prob: 0.1 }))
  const spec = {
    model: body.replaceHead(2),
    data: rows,
    validation: scored,
    optimizer: optim.sgd({ learningRate: 0.1 }),
    globalBatchSize: 8,
    until: { steps: 14 },
  }
  // A model that is cut into stages always computes all tokens.
  let whole: ReturnType<typeof train> | undefined
  const ways: Partial<TrainSpec>[] = [
    { system: 'solo' },
    { system: 'bsp', workers: 2, fabric: 'virtual', microBatches: 2 },
    { system: 'bsp', workers: 2 },
    { system: 'solo', driver: 'onnxruntime' },
    ...(hasMpi() ? [{ system: 'bsp', workers: 2, fabric: 'mpi' } as const] : []),
  ]
  it.each(ways)('%o', releaseExcept(0, 1), async (way) => {
    whole ??= train({ ...spec, system: 'gpipe', workers: 2, fabric: 'virtual' })
    const [base, run] = [await whole, await train({ ...spec, ...way })]
    expect(farthest(flat(run.model.values), flat(base.model.values))).toBeLessThan(1e-4)
    expect(run.summary.finalLoss).toBeCloseTo(base.summary.finalLoss as number, 4)
  })
})

it('resumes to the same bits', async () => {
  const model = (await loadPretrained(changedBert(folder, { hidden_dropout_prob: 0.1 }))).replaceHead(2)
  const spec = { model, data: rows, optimizer: optim.adam(), globalBatchSize: 8 }
  const out = join(folder, 'resumed')
  await train({ ...spec, until: { steps: 5 }, out })
  const resumed = await train({ ...spec, until: { steps: 15 }, resume: out })
  expect(flat(resumed.model.values)).toEqual(flat((await train({ ...spec, until: { steps: 15 } })).model.values))
})

it('trains only adapters and the head, and merges them', async () => {
  const body = await loadPretrained(tinyEncoder())
  const model = body.replaceHead(2).adapt({ rank: 2 })
  const run = await train({ model, data: rows, optimizer: optim.adam({ learningRate: 0.02 }), globalBatchSize: 16, until: { steps: 10 } })
  for (const [name, values] of Object.entries(body.values)) expect([...run.model.values[name]!]).toEqual([...values])
  await using adapted = run.model
  await using merged = adapted.merge()
  expect(merged.values['block0.ffn1.weight']).not.toEqual(body.values['block0.ffn1.weight'])
  expect(farthest((await merged.predict(expected.texts)).values, (await adapted.predict(expected.texts)).values)).toBeLessThan(1e-4)
})

it('keeps all classes of a classifier if the rows have only some', async () => {
  const model = await loadPretrained(tinyEncoder('bert-classifier'))
  const run = await train({ model, data: rows, optimizer: optim.adam(), until: { steps: 1 } })
  expect(run.model.classes).toEqual(['bad', 'good', 'fine'])
})

it.each(['local', 'fl-fedavg'])('%s partitions texts by another column', async (system) => {
  const ofSites = data.fromRecords(
    reviews(48).map((row, at) => ({ site: `s${at % 2}`, ...row })),
    { target: 'label' },
  )
  const model = (await loadPretrained(tinyEncoder())).replaceHead(2)
  const partition = { kind: 'byGroup', column: 'site' } as const
  const start = (parts: number) =>
    train({
      model,
      data: ofSites,
      optimizer: optim.adam(),
      until: { steps: 1 },
      globalBatchSize: 6,
      fabric: 'virtual',
      system,
      partition,
      workers: parts,
      ...(system === 'fl-fedavg' && { systemOptions: { clients: parts } }),
    })
  expect((await start(2)).config.options['partition']).toEqual(partition)
  await expect(start(3)).rejects.toThrow(/column site .* has too few groups — expected at least 3, got 2/)
})

describe('a language model', () => {
  it('learns the next token of each text, and the end', async () => {
    const model = await loadPretrained(tinyGpt2)
    const run = await train({
      model,
      data: data.fromRecords([{ text: 'a café' }, { text: '' }], { target: 'none' }),
      validation: data.fromRecords([{ text: 'a café' }], { target: 'none' }),
      optimizer: optim.sgd({ learningRate: 1e-12 }),
      until: { steps: 1 },
    })
    const { tokens, logits } = ofGpt2.tiny
    const width = logits.length / tokens.length
    const losses = [...tokens.slice(1), width - 1].map((next, at) => {
      const scores = logits.slice(at * width, (at + 1) * width)
      return Math.log(scores.reduce((sum, score) => sum + Math.exp(score), 0)) - scores[next]!
    })
    expect(Math.log(run.summary.finalMetric as number)).toBeCloseTo(losses.reduce((a, b) => a + b) / losses.length, 4)
  })

  it('becomes a classifier that ignores the padding', async () => {
    const [short, long] = await Promise.all(
      [8, 32].map(async (maxTokens) => (await loadPretrained(tinyGpt2, { maxTokens })).replaceHead(3)),
    )
    const alone = await short!.predict(['a cat'])
    const together = await long!.predict(['a cat', 'the quick brown fox jumps'], { batchSize: 2 })
    expect(together.shape).toEqual([2, 3])
    expect(farthest(together.values.subarray(0, 3), alone.values)).toBeLessThan(1e-5)
  })
})

it('refuses a model without a head, rows without a target, and rows without text', async () => {
  const body = await loadPretrained(tinyEncoder())
  const spec = { model: body.replaceHead(2), optimizer: optim.adam(), until: { steps: 1 } }
  await expect(train({ ...spec, model: body, data: rows })).rejects.toThrow(/has no head for .* \(call replaceHead\(2\)\)/)
  await expect(train({ ...spec, data: data.fromRecords(reviews(4), { target: 'none' }) })).rejects.toThrow(/has no target/)
  await expect(
    train({
      ...spec,
      data: data.fromRecords(
        [
          { x: 1.5, y: 'a' },
          { x: 2, y: 'b' },
        ],
        { target: 'y' },
      ),
    }),
  ).rejects.toThrow(/expected a column of text, got x/)
})
