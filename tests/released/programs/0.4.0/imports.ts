/** Programs and commands written for 0.4.0, on the ONNX files of other programs. Each gets the folder with those files. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { data, load, loadModel, nn, optim, runWorkload, train, TrainedModel } from 'tutti'

interface Part {
  readonly until: { readonly steps: number }
  readonly out?: string
  readonly resume?: string
}

const recipe = { optimizer: optim.sgd({ learningRate: 0.1, momentum: 0.5 }), globalBatchSize: 4, driver: 'onnxruntime' } as const
const target = Int32Array.of(0, 1, 1, 0)
const tokens = () => data.fromArrays({ features: Int32Array.from({ length: 48 }, (_, i) => (i % 12 < 6 ? (5 * i) % 11 : 1)), target })
const texts = (folder: string) => data.readCsv(join(folder, 'texts.csv'), { target: 'label' })
const encoder = (folder: string) => join(folder, 'encoder/onnx/model.onnx')

export const valuesOf = ({ values }: TrainedModel) => Object.fromEntries(Object.entries(values).map(([name, own]) => [name, [...own]]))

export const runs: Readonly<Record<string, (folder: string, part: Part) => Promise<{ readonly model: TrainedModel }>>> = {
  frozen: (folder, part) =>
    train({ model: loadModel(encoder(folder)).freeze('linear.weight').replaceHead(2), data: tokens(), ...recipe, ...part }),
  adapted: (folder, part) => {
    const { model, values } = nn.adapt(nn.importOnnx(readFileSync(encoder(folder))), { rank: 2, layers: 'linear_1' })
    return train({ model: new TrainedModel(model, values), data: tokens(), ...recipe, ...part })
  },
  folder: async (folder, part) =>
    runWorkload(await texts(folder), { model: await load(join(folder, 'encoder'), { kind: 'network' }), ...part }),
}

const rows = [
  [0.5, -1],
  [2, 3],
]
const numbers = (width: number) =>
  data.fromArrays({ features: Float32Array.from({ length: 4 * width }, (_, i) => Math.sin(i)), target: Float32Array.of(0.5, 1.5, 0, 2) })

async function learned(path: string, width: number) {
  return valuesOf((await train({ model: loadModel(path), data: numbers(width), ...recipe, until: { steps: 2 } })).model)
}

async function predicted(path: string) {
  await using model = await load(path)
  return [model instanceof TrainedModel, await model.predictRows(rows)]
}

export const uses: Readonly<Record<string, (folder: string) => Promise<unknown>>> = {
  'a newer operator': (folder) => predicted(join(folder, 'sine.onnx')),
  'a newer exponent': (folder) => predicted(join(folder, 'power.onnx')),
  'a loss without labels': (folder) => predicted(join(folder, 'anomaly.onnx')),
  'a loss with labels': async (folder) => {
    await using model = loadModel(join(folder, 'labelled.onnx'))
    return [...(await model.predict({ x: rows, wanted: [1, 2] })).values]
  },
  'training with labels as features': (folder) => learned(join(folder, 'labelled.onnx'), 3),
  'training to predict a loss of money': (folder) => learned(join(folder, 'money.onnx'), 2),
}

export const predictedFiles = ['sine.onnx', 'anomaly.onnx']
