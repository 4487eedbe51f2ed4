/** Imported models take the same three steps as in PyTorch, and return its state_dict. tests/golden/pytorch_models.py records the files. */
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { loadModel, optim, train, type TrainedModel, type TrainSpec } from '../../dist/index.js'
import type { StoredTensor } from '../../src/nn/tensor-names.ts'
import { tutti } from '../cli/run-command.ts'
import { slow, slowExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { openRecorded, recordedNames as names, recordedRows as rows, tensorsIn } from './pytorch-models.ts'

const home = tempFolder('from-pytorch')
const [saved, exported] = [join(home, 'trained.onnx'), join(home, 'trained.safetensors')]

const shapesOf = (tensors: Record<string, StoredTensor>) =>
  Object.fromEntries(Object.entries(tensors).map(([key, { shape }]) => [key, shape]))
const distance = (a: ArrayLike<number>, b: Float32Array): number =>
  Math.max(...b.map((value, i) => (value === a[i] ? 0 : Math.abs(value - a[i]!))))

const open = (name: string) => openRecorded(name, home)

/** Takes the three steps, and saves the model. @returns the warnings about PyTorch */
async function takeSteps(
  { model, dataset }: { readonly model: TrainedModel; readonly dataset: TrainSpec['data'] },
  system = 'solo',
  loss: NonNullable<TrainSpec['loss']> = 'mean-squared-error',
): Promise<string[]> {
  // The warnings of earlier calls arrive first.
  await setImmediate()
  const warnings: string[] = []
  const listen = ({ message }: Error): void => void warnings.push(message)
  process.on('warning', listen)
  onTestFinished(() => void process.off('warning', listen))
  const recipe = {
    loss,
    optimizer: optim.sgd({ learningRate: 0.05 }),
    globalBatchSize: rows,
    until: { steps: 3 },
  } as const
  const run = await train({ model, data: dataset, ...recipe, system, workers: system === 'solo' ? 1 : 2, intraOpThreads: 1 })
  run.model.save(saved)
  return warnings.filter((text) => /PyTorch|ONNX|labels/.test(text))
}

const exportState = () => tutti('export', saved, '-o', exported, '--names', 'hugging-face')

async function returnedState(): Promise<Record<string, StoredTensor>> {
  expect(await exportState()).toMatchObject({ exitCode: 0 })
  return tensorsIn(exported)
}

async function predict(given: TrainedModel, features: Float32Array | Int32Array) {
  await using model = given
  return (await model.predict(features, { batchSize: rows, intraOpThreads: 1 })).values
}

async function expectLikePyTorch({ features, before, after, state }: ReturnType<typeof open>): Promise<void> {
  expect(distance(await predict(loadModel(saved), features), after)).toBeLessThan(1e-4 * distance(before, after))
  const returned = await returnedState()
  expect(shapesOf(returned)).toEqual(shapesOf(state))
  for (const [key, { values }] of Object.entries(state)) expect(distance(returned[key]!.values, values), key).toBeLessThan(1e-5)
}

const split = { fsdp: ['llama', 'yolos', 'lstm'], gpipe: ['t5', 'mixtral', 'unet'], tp: ['mixtral', 'bert', 'yolos'] }
const cases = Object.entries({ solo: names, ...split }).flatMap(([system, models]) => models.map((name) => [name, system] as const))

it.each(cases)('%s learns with %s as in PyTorch, and returns its state_dict', slowExcept(names.indexOf('llama')), async (name, system) => {
  const opened = open(name)
  expect(await takeSteps(opened, system)).toEqual([])
  await expectLikePyTorch(opened)
})

it('names the tensors that the exporter has dropped, and returns the others', async () => {
  const opened = open('autoencoder')
  expect(await takeSteps(opened)).toEqual([expect.stringContaining('the ONNX file lacks unused.weight, unused.bias')])
  await expectLikePyTorch({
    ...opened,
    state: Object.fromEntries(Object.entries(opened.state).filter(([key]) => !key.startsWith('unused'))),
  })
})

it.each([
  ['norms.default', 'layers.1.weight'],
  ['gpt2.default', 'transformer.wpe.weight'],
])('warns that %s has lost %s, and refuses to export it', slowExcept(0), async (name, key) => {
  expect(await takeSteps(open(name))).toEqual([expect.stringMatching(`merged or cut ${key}.*optimize=False`)])
  expect((await exportState()).stderr).toMatch(/the weights do not fit the PyTorch module.*optimize=False/)
})

it('keeps the dropout of elements, channels and attention, but only for training', slow, async () => {
  const opened = open('dropout-training')
  const rates = opened.model.model.graph.nodes.flatMap((node) => (node.op === 'dropout' ? node.attrs.rate : []))
  expect(rates).toEqual([0.5, 0.25, 0.1, 0.1, 0.1, 0.1])
  expect(distance(await predict(opened.model, opened.features), opened.before)).toBeLessThan(1e-5)
  expect(await takeSteps(opened, 'bsp')).toEqual([])
})

it('adds adapters to the weights that it returns', slow, async () => {
  const opened = open('yolos')
  expect(await takeSteps({ ...opened, model: opened.model.adapt({ rank: 2 }) })).toEqual([])
  const returned = await returnedState()
  const key = 'class_labels_classifier.layers.0.weight'
  expect(shapesOf(returned)).toEqual(shapesOf(opened.state))
  expect(distance(returned[key]!.values, opened.model.values[key]!)).toBeGreaterThan(0)
})

it('names a new head, also if the old one had the same name', slow, async () => {
  const opened = open('gru')
  expect(await takeSteps({ ...opened, model: opened.model.replaceHead(2) })).toEqual([
    expect.stringContaining('new head (head.weight, head.bias)'),
  ])
  opened.model.replaceHead(7).save(saved)
  expect((await returnedState())['head.weight']!.shape).toEqual([7, 6])
})

it.each([0, 1])('refuses only unshifted labels: a shift of %i', slow, async (shift) => {
  const { model, features, dataset } = open('llama')
  const tokenAt = (row: number, step: number) => (step < 6 && features[12 * row + step]) || -100
  const values = Int32Array.from({ length: rows * 6 }, (_, i) => tokenAt(Math.floor(i / 6), (i % 6) + shift))
  const labelled = { ...dataset, target: { dtype: 'int32', shape: [rows, 6], values } as const }
  const notes = await takeSteps({ model, dataset: labelled }, 'solo', 'cross-entropy').catch((error: Error) => error.message)
  expect(notes).toEqual(shift === 0 ? expect.stringContaining('the labels equal the input input_ids') : [])
})
