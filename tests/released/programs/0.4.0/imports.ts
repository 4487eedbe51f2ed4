/** Programs that 0.4.0 ran on the ONNX files of other programs. Each gets the folder with those files. */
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

type Run = (folder: string, part: Part) => Promise<{ readonly model: TrainedModel }>

/** The arguments are the names of the encoder's first two dense layers, which depend on the release. */
export const runsWith = (first: string, second: string): Readonly<Record<string, Run>> => ({
  frozen: (folder, part) =>
    train({ model: loadModel(encoder(folder)).freeze(`${first}.weight`).replaceHead(2), data: tokens(), ...recipe, ...part }),
  adapted: (folder, part) => {
    const { model, values } = nn.adapt(nn.importOnnx(readFileSync(encoder(folder))), { rank: 2, layers: second })
    return train({ model: new TrainedModel(model, values), data: tokens(), ...recipe, ...part })
  },
  folder: async (folder, part) =>
    runWorkload(await texts(folder), { model: await load(join(folder, 'encoder'), { kind: 'network' }), ...part }),
})

const rows = [
  [0.5, -1],
  [2, 3],
]
const numbers = (width: number) =>
  data.fromArrays({ features: Float32Array.from({ length: 4 * width }, (_, i) => Math.sin(i)), target: Float32Array.of(0.5, 1.5, 0, 2) })

async function learned(path: string, width: number) {
  return valuesOf((await train({ model: loadModel(path), data: numbers(width), ...recipe, until: { steps: 2 } })).model)
}

async function predicted(path: string, kind: 'network' | 'onnx') {
  await using model = await load(path, { kind })
  return [model instanceof TrainedModel, await model.predictRows(rows)]
}

export const uses: Readonly<Record<string, (folder: string) => Promise<unknown>>> = {
  'a newer operator': (folder) => predicted(join(folder, 'sine.onnx'), 'onnx'),
  'a newer exponent': (folder) => predicted(join(folder, 'power.onnx'), 'onnx'),
  'a loss without labels': (folder) => predicted(join(folder, 'anomaly.onnx'), 'network'),
  'training to predict a loss of money': (folder) => learned(join(folder, 'money.onnx'), 2),
}

export const predictedFiles = ['anomaly.onnx']
