/** Every model answers `predictRows` in the same way in memory, after `load`, through its array methods and in `tutti predict`. */
import { copyFileSync, cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { describe, expect, it } from 'vitest'
import * as tutti from '../../dist/index.js'
import { tutti as command } from '../cli/run-command.ts'
import { slow, slowUnless } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { estimators } from '../../dist/estimators/table.js'

const { data, load, loadModel, nn, optim, Pipeline, train } = tutti
const at = (path: string): string => fileURLToPath(new URL(`../${path}`, import.meta.url))
const released = (path: string): string => at(`released/0.3.0/${path}`)
const folder = tempFolder('models')

function written(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

const rows = Array.from({ length: 60 }, (_, i) => [i % 7, (i * 5) % 11, i % 3])
const rowsFile = written('rows.csv', rows.join('\n'))
const names = ['__proto__', '1', 'constructor']
const targets = { classes: rows.map(([a = 0]) => names[a % 3]!), values: rows.map(([a = 0, b = 0]) => a + b / 3), nothing: undefined }
const customers = [
  { customer: 'C10000', age: 59, region: 'south', plan: 'basic', monthly: 9.5, calls: 3 },
  { customer: 'C10001', age: 45, region: 'north', plan: 'basic', monthly: 12.25, calls: 0 },
]
const customersFile = written('customers.csv', [Object.keys(customers[0]!), ...customers.map(Object.values)].join('\n'))

/** Expects that `tutti predict` gives the same answers. */
async function expectCommand(predictions: readonly tutti.Prediction[], isClassifier: boolean, ...args: string[]): Promise<void> {
  const { stdout, stderr } = await command('predict', ...args, '--json')
  // The last digits of a network's answers depend on the size of its batch.
  const near = (probability?: number) => probability !== undefined && { probability: expect.closeTo(probability, 6) }
  const expected = predictions.map(({ prediction, probability, values }) =>
    isClassifier ? { classes: [{ class: prediction, ...near(probability) }] } : { values: values ?? [prediction] },
  )
  expect(JSON.parse(stdout).predictions, stderr).toEqual(expected)
}

type Estimator = tutti.AnyEstimator & {
  predictProba?(x: number[][]): Float64Array | Promise<Float64Array>
  scoreSamples?(x: number[][]): Float64Array
  transform?(x: number[][]): tutti.Dataset
}

describe('estimators', () => {
  const members = (Made: new () => tutti.AnyEstimator) => ({ estimators: [['a', new Made()] as const, ['b', new Made()] as const] })
  const { LogisticRegression, Ridge } = tutti
  const others: readonly (readonly [keyof typeof targets, () => object])[] = [
    ['classes', () => new Pipeline(['auto', new LogisticRegression()])],
    ['classes', () => new tutti.VotingClassifier(members(LogisticRegression))],
    ['classes', () => new tutti.StackingClassifier(members(LogisticRegression))],
    ['classes', () => new tutti.CalibratedClassifierCV()],
    ['classes', () => new tutti.RFE({ estimator: new LogisticRegression() })],
    ['classes', () => new tutti.GridSearchCV({ estimator: new tutti.LinearSVC(), paramGrid: { C: [1, 2] }, cv: 2 })],
    ['values', () => new tutti.VotingRegressor(members(Ridge))],
    ['values', () => new tutti.StackingRegressor(members(Ridge))],
  ]
  const inTable = Object.values(estimators).flatMap((row) =>
    Object.entries(row).map(([task, Made]) => [task as keyof typeof targets, () => new Made() as object] as const),
  )
  const quick = /^(Pipeline|LinearSVC|KNeighborsClassifier|Ridge|GaussianMixture|IsolationForest|PCA)$/

  for (const [task, make] of [...inTable, ...others]) {
    const { name } = make().constructor
    it(name, slowUnless(quick.test(name)), async () => {
      const x = /ALS|Factorization/.test(name) ? rows.map((row) => row.slice(0, 2)) : rows
      const model = await (make() as Estimator).fit(x, targets[task], { workers: 1 })
      const predictions = await model.predictRows(x)
      const found = predictions.map(({ prediction }) => prediction)
      if (task === 'classes') expect(found).toEqual(await model.predictNames(x))
      else if (model.predict) expect(found).toEqual(Array.from(await model.predict(x)))
      else {
        const { values } = model.transform!(x).features
        expect(predictions.flatMap((each) => each.values!).map(Math.fround)).toEqual(Array.from(values, Math.fround))
      }

      const shares = await (async () => model.predictProba?.(x))().catch(() => undefined)
      const keys = task === 'classes' ? (model as unknown as tutti.Pipeline).classes_ : Object.keys(predictions[0]!.probabilities ?? {})
      expect(predictions.flatMap(({ probabilities }) => (probabilities ? keys.map((key) => probabilities[key]) : []))).toEqual([
        ...(shares ?? []),
      ])
      for (const { prediction, probability, probabilities } of predictions) expect(probability).toBe(probabilities?.[prediction!])
      if (/Isolation|HalfSpace/.test(name)) expect(predictions.map(({ score }) => -score!)).toEqual([...model.scoreSamples!(x)])

      const file = join(folder, `${name}.model`)
      model.save(file)
      await using loaded = await load(file)
      expect(await loaded.predictRows(x)).toEqual(predictions)
      expect(await loaded.predictRows([])).toEqual([])
      if (model.predict) expect(await model.predict([])).toHaveLength(0)
      await expectCommand(predictions, task === 'classes', file, written(`${name}.csv`, x.join('\n')))
    })
  }

  it('gives numeric labels themselves, also without probabilities and as ONNX', async () => {
    const labels = rows.map(([a = 0]) => (a < 3 ? -5 : 70))
    const model = await new tutti.LinearSVC().fit(rows, labels, { workers: 1 })
    expect(await model.predictRows(rows)).toEqual(labels.map((prediction) => ({ prediction })))
    model.save(join(folder, 'numbers.onnx'))
    const exported = await load(join(folder, 'numbers.onnx'))
    expect(exported).toBeInstanceOf(tutti.OnnxModel)
    expect((await exported.predictRows(rows)).map(({ prediction }) => Number(prediction))).toEqual(labels)
    await expect(exported.predictRows([[1, 2]])).rejects.toThrow('expected a list of 3 numbers, got a list of 2')
    await expect(exported.predictRows({ a: 1 })).rejects.toThrow('expected a list of 3 numbers, got {"a":1}')
  })

  it('opens all estimators that a release saved', slow, async () => {
    const { rows: sets, said } = JSON.parse(readFileSync(at('released/estimators/answers.json'), 'utf8'))
    for (const { file, rows: set } of said)
      expect(await (await load(at(`released/estimators/${file}`))).predictRows(sets[set]), file).toHaveLength(sets[set].length)
  })

  it('opens a forest of skl2onnx', async () => {
    const file = at('golden/estimators/converted-forest.onnx')
    const model = (await load(file)) as tutti.OnnxModel
    const x = [Array<number>(model.nFeaturesIn_).fill(1)]
    const predictions = await model.predictRows(x)
    expect(predictions.map(({ prediction }) => String(prediction))).toEqual(await model.predictNames(x))
    await expectCommand(predictions, true, file, written('forest.csv', x.join('\n')))
  })
})

describe('networks', () => {
  it.each(['classes', 'values'] as const)('that predict %s', async (task) => {
    const out = join(folder, task)
    const { model } = await train({
      data: data.fromArrays({ features: rows, target: targets[task] }),
      model: (columns, outputs) => nn.mlp([columns, 4, outputs]),
      optimizer: optim.sgd({ learningRate: 0.01 }),
      until: { steps: 2 },
      globalBatchSize: 8,
      fabric: 'virtual',
      out,
    })
    const predictions = await model.predictRows(rows)
    const { labels, values, probabilities } = await model.predict(rows)
    expect(predictions.map(({ prediction }) => (labels ? prediction : Math.fround(prediction as number)))).toEqual(labels ?? [...values])
    if (probabilities) expect(predictions[0]!.probabilities![model.classes![1]!]).toBeCloseTo(probabilities[1]!, 6)
    await using loaded = await load(pathToFileURL(out))
    expect(loaded).toBeInstanceOf(tutti.TrainedModel)
    expect(await loaded.predictRows(rows, { batchSize: 256 })).toEqual(predictions)
    await expectCommand(predictions, task === 'classes', out, rowsFile)
    await expect(loaded.predictRows([[1], [2], [3]])).rejects.toThrow('expected a list of 3 numbers, got a list of 1')
  })

  it('classify a text', async () => {
    await using model = await load(released('fine-tuned'))
    const predictions = await model.predictRows('a quiet film')
    expect(predictions.map(({ prediction }) => prediction)).toEqual(
      (await loadModel(released('fine-tuned')).predict(['a quiet film'])).labels,
    )
    await expectCommand(predictions, true, released('fine-tuned'), '--input', 'a quiet film')
  })

  it('embed texts', slow, async () => {
    await using model = await load(at('golden/pretrained/bert'), { kind: 'network' })
    const predictions = await model.predictRows(['a film'])
    expect(predictions[0]!.prediction).toBeNull()
    expect(Float32Array.from(predictions[0]!.values!)).toEqual((await model.predict(['a film'])).values)
    await expect(model.predictRows(['a film'], { tokens: 3 })).rejects.toThrow('no option tokens')
  })

  it('continue texts', slow, async () => {
    await using model = await load(at('golden/pretrained/gpt2'), { kind: 'network' })
    const { texts } = await model.predict(['once'], { tokens: 3 })
    expect(await model.predictRows(['once'], { tokens: 3 })).toEqual([{ prediction: texts![0] }])
  })

  it('classify images', slow, async () => {
    const picture = at('golden/pretrained/picture.png')
    await using model = await load(at('golden/pretrained/resnet'), { kind: 'network' })
    expect((await model.predictRows([picture])).map(({ prediction }) => prediction)).toEqual((await model.predict([picture])).labels)
  })
})

describe('run folders', () => {
  it.each([
    ['searched', Pipeline],
    ['searched/model.onnx', tutti.OnnxModel],
    ['stream', tutti.StreamModel],
  ])('%s predicts raw rows', async (name, Class) => {
    await using model = await load(released(name))
    expect(model).toBeInstanceOf(Class)
    const predictions = await model.predictRows(customers)
    expect(await model.predictRows(customers[1]!)).toEqual([predictions[1]])
    expect(await model.predictRows(await data.readCsv(customersFile, { target: 'none' }))).toMatchObject(
      predictions.map(({ prediction }) => ({ prediction })),
    )
    expect(await model.predictRows([])).toEqual([])
    await expectCommand(predictions, true, released(name), customersFile)
  })

  it('of autofit gives the answers of its result', slow, async () => {
    const out = join(folder, 'autofit')
    const table = await data.readCsv(released('customers.csv'), { target: 'stays' })
    const best = await tutti.autofit(table, { trials: 2, workers: 1, estimators: ['logistic-regression'], out })
    expect(await (await load(out)).predictRows(customers)).toEqual(await best.model.predictRows(customers))
  })

  it('a policy predicts its actions', async () => {
    await using policy = await load(released('policy'), { kind: 'policy' })
    const observations = [-1, 1].map((side) => [0, 0, 0.1 * side, 0.5 * side])
    expect(await policy.predictRows(observations)).toEqual([{ prediction: 0 }, { prediction: 1 }])
    expect(await policy.predictRows(data.fromArrays({ features: observations }))).toEqual([{ prediction: 0 }, { prediction: 1 }])
    expect(await policy.predictRows(observations[1]!)).toEqual([{ prediction: await policy.act(observations[1]!) }])
    await expect(policy.predictRows({ state: [1] })).rejects.toThrow('wrong observation')
    expect((await load(released('policy'))).constructor).toBe(policy.constructor)
    expect(await load(released('policy'), { kind: 'network' })).toBeInstanceOf(tutti.TrainedModel)
  })

  it('a policy predicts continuous actions', slow, async () => {
    const out = join(folder, 'pendulum')
    const run = await train<Float32Array>({ environment: 'pendulum', system: 'rl-ppo', until: { steps: 100 }, out })
    await using policy = await load<Float32Array>(out, { kind: 'policy' })
    const [first] = await policy.predictRows([[1, 0, 0.5]])
    expect(Float32Array.from(first!.values!)).toEqual(await run.policy.act([1, 0, 0.5]))
  })

  it('opens every released record that has a model', slow, async () => {
    const runs = ['released/records', 'released/0.3.0/interrupted'].flatMap((dir) => readdirSync(at(dir)).map((run) => at(`${dir}/${run}`)))
    for (const run of runs)
      if (readdirSync(run).some((file) => file.startsWith('model.'))) expect(await (await load(run)).predictRows([]), run).toEqual([])
      else await expect(load(run), run).rejects.toThrow(/holds no model.* \((this run saved no model|.*resume)/)
  })
})

describe('load', () => {
  it('recognises a file by its content', async () => {
    copyFileSync(released('searched/model.safetensors'), join(folder, 'estimator.onnx'))
    copyFileSync(released('fine-tuned/model.onnx'), join(folder, 'network.safetensors'))
    expect(await load(join(folder, 'estimator.onnx'))).toBeInstanceOf(Pipeline)
    expect(await load(join(folder, 'network.safetensors'))).toBeInstanceOf(tutti.TrainedModel)
    expect(await load(released('searched'), { kind: 'onnx' })).toBeInstanceOf(tutti.OnnxModel)
  })

  it('works through require', slow, async () => {
    const required = createRequire(import.meta.url)('../../dist/commonjs/index.cjs') as typeof tutti
    expect(await required.load(released('searched'))).toBeInstanceOf(required.Pipeline)
    expect(await required.load(released('stream'))).toBeInstanceOf(required.StreamModel)
  })

  const cut = (file: string): string => written(file.replace('/', '-'), readFileSync(released(file)).subarray(0, 500))
  const made = (name: string, file?: string): string => {
    mkdirSync(join(folder, name))
    if (file) written(join(name, file), '{}')
    return join(folder, name)
  }
  const checkpointOnly = (): string => {
    cpSync(released('interrupted/gbt-hist'), join(folder, 'unfinished'), { recursive: true })
    return join(folder, 'unfinished')
  }

  it.each<readonly [string, () => Promise<unknown>]>([
    ['does not exist', () => load(join(folder, 'absent'))],
    ['it is empty', () => load(made('empty'))],
    ['it holds a comparison', () => load(made('compared', 'results.json'))],
    ['start it again with the option resume', () => load(checkpointOnly())],
    ['tutti fit --resume', () => load(released('interrupted/command'))],
    ['is not a model', () => load(rowsFile)],
    ['got an empty file', () => load(written('empty.onnx', ''))],
    ['got an incomplete file', () => load(cut('policy/model.onnx'))],
    ['got an incomplete file', () => load(cut('searched/model.safetensors'))],
    ['has only the weights', () => load(at('golden/pretrained/bert/model.safetensors'))],
    ['expected a path or a file URL', () => load(undefined as never)],
    ['did you mean maxTokens?', () => load(released('stream'), { maxToken: 3 } as never)],
    ['maxTokens does not apply', () => load(released('fine-tuned'), { maxTokens: 8 })],
    ['environment does not apply', () => load(released('searched'), { environment: 'cart-pole' })],
    ['dims does not apply', () => load(at('golden/pretrained/bert'), { dims: {} })],
    ['expected a policy, got the model of a stream', () => load(released('stream'), { kind: 'policy' })],
  ])('says in one line: %s', async (text, open) => {
    const error = await open().catch((thrown: unknown) => thrown)
    expect(error).toBeInstanceOf(tutti.TuttiError)
    expect((error as Error).message).toMatch(/^load: .*$/)
    expect((error as Error).message).toContain(text)
  })

  it('and predictRows obey a signal, and reject options and rows that do not apply', async () => {
    const signal = AbortSignal.abort(new Error('stopped'))
    await expect(load(released('stream'), { signal })).rejects.toThrow('stopped')
    for (const name of ['stream', 'searched', 'searched/model.onnx', 'policy', 'fine-tuned']) {
      await using model = await load(released(name))
      await expect(model.predictRows(customers, { signal })).rejects.toThrow('stopped')
      await expect(model.predictRows(customers, { temperature: 1 })).rejects.toThrow('predictRows: no option temperature')
      await expect(model.predictRows(null as never)).rejects.toThrow('predictRows: the rows cannot be read')
    }
  })
})
