/** Small programs written for 0.3.0. `../0.3.0/answers.json` has what they returned with that release. */
import { join } from 'node:path'
import { loadEstimator, loadModel, loadPolicy, loadPretrained, OnnxModel, type Pipeline, StreamModel } from 'tutti'
import { records } from './runs.ts'

const customers = [
  { age: 59, region: 'south', plan: 'basic', monthly: 9.89, calls: 3 },
  { age: 23, region: 'north', plan: 'plus', monthly: 24.96, calls: 8 },
]
const texts = ['a quiet, moving film', 'dull and far too long']

/** Each program gets the folder with the files of the release. */
export const uses: Readonly<Record<string, (folder: string) => Promise<unknown>>> = {
  'loadEstimator opens a searched model': async (folder) => {
    const model = loadEstimator(join(folder, 'searched/model.safetensors')) as Pipeline
    const fromFolder = loadEstimator(join(folder, 'searched')) as Pipeline
    return [await model.predict(customers), fromFolder.predictProba(customers)]
  },
  'OnnxModel.read opens a searched model': async (folder) => {
    const model = OnnxModel.read(join(folder, 'searched/model.onnx'))
    return [model.classes_, await model.predictProba(customers)]
  },
  'StreamModel.load opens the model of a stream': async (folder) => {
    const model = StreamModel.load(join(folder, 'stream'))
    return [model.classes, model.predict(customers), StreamModel.load(join(folder, 'stream/model.safetensors')).predict(customers)]
  },
  'loadPolicy opens a policy': async (folder) => {
    await using policy = await loadPolicy(join(folder, 'policy'))
    const actions = []
    for (const angle of [-0.2, -0.1, 0.1, 0.2]) actions.push(await policy.act([0, 0, angle, 5 * angle]))
    // A random policy lasts about 20 steps.
    return [actions, (await policy.evaluate({ episodes: 3, seed: 1 })).mean > 100]
  },
  'loadModel opens a fine-tuned model': async (folder) => {
    await using model = loadModel(join(folder, 'fine-tuned'))
    await using fromFile = loadModel(join(folder, 'fine-tuned/model.onnx'))
    return [model.classes, await model.predict(texts), await fromFile.predict(texts)]
  },
  'loadModel opens a network that roles trained': async (folder) => {
    await using model = loadModel(join(folder, 'interrupted/fl-fedavg'))
    return await model.predict(records.slice(0, 2))
  },
  'loadPretrained opens a folder': async (folder) => {
    await using model = await loadPretrained(join(folder, '../../golden/pretrained/bert'), { maxTokens: 8 })
    return await model.predict(texts)
  },
}

/** The commands whose standard output is recorded. They run in the folder with the files of the release. */
export const commands: readonly string[] = [
  ...['searched rows.csv', 'searched/model.onnx rows.csv', 'stream rows.csv', 'fine-tuned texts.csv', 'policy observations.csv'].flatMap(
    (files) => [`predict ${files}`, `predict ${files} --json`],
  ),
  'predict searched rows.csv --keep customer --top 2',
]
