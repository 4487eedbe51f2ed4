import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { data, loadModel, nn, optim, train } from 'tutti'
import { type BenchContext, type BenchRow, interleave, PythonPeer, timePerIteration } from '../../dist/experiments/bench/bench.js'
import { HistGradientBoostingClassifier, LogisticRegression, MLPClassifier, Pipeline, RandomForestClassifier } from 'tutti'

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = '1 each'

const numRows = 2000
const [numNumbers, numTexts, numWords] = [6, 8, 12]

/** Predicts the row with this number. */
type Predict = (row: number) => unknown

interface Case {
  readonly title: string
  /** The model in `peers/predict.py`. */
  readonly peer: { readonly model: string; readonly raw?: boolean; readonly hidden?: readonly number[]; readonly width?: number }
  fit(): Promise<Predict>
}

/** Compares the time of one call that predicts one row. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-predict-'))
  try {
    const table = generateTable()
    const file = join(folder, 'table.json')
    writeFileSync(file, JSON.stringify(table))
    const install = 'pip install scikit-learn==1.9.1 pandas torch==2.13.0'
    const started = await PythonPeer.start({ script: join(context.dir, 'peers/predict.py'), args: [file], install, signal: context.signal })
    await using peer = 'missing' in started ? undefined : started
    const [ourCalls, peerCalls] = context.quick ? [200, 5] : [numRows, 50]
    for (const { title, peer: settings, fit } of casesOf(table, join(folder, 'model.onnx'))) {
      context.log(`predict: ${title}`)
      const predict = await fit()
      let row = 0
      const measured = await interleave(
        async () => 1e6 * (await timePerIteration(ourCalls, () => predict(row++ % numRows))),
        peer &&
          (async () => 1e6 * (await peer.round(settings.hidden && !settings.raw ? ourCalls : peerCalls, settings)).seconds_per_iteration),
        context.rounds ?? 7,
      )
      const peerName = !settings.hidden ? 'scikit-learn' : settings.raw ? 'scikit-learn and PyTorch' : 'PyTorch'
      yield { case: title, unit: 'µs', ...measured, peerName, ...('missing' in started && { note: started.missing }) }
    }
    seen = peer?.versions ?? {}
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function casesOf({ arrays, objects, labels }: ReturnType<typeof generateTable>, file: string): Case[] {
  const estimators = [
    ['forest of 100 trees', 'forest', () => new RandomForestClassifier()],
    ['boosting, 100 rounds', 'boosting', () => new HistGradientBoostingClassifier()],
    ['logistic regression', 'linear', () => new LogisticRegression()],
    ['MLPClassifier', 'perceptron', () => new MLPClassifier({ maxIter: 5 })],
  ] as const
  const network = async (rows: ReturnType<typeof data.fromArrays>, hidden: readonly number[], prepare?: 'auto') => {
    const { model } = await train({
      data: rows,
      ...(prepare && { prepare }),
      model: (columns, outputs) => nn.mlp([columns, ...hidden, outputs]),
      optimizer: optim.adam({ learningRate: 0.001 }),
      until: { epochs: 1 },
    })
    model.save(file)
    return loadModel(file)
  }
  const labelled = (features: readonly (number[] | Float32Array)[]) => data.fromArrays({ features, target: labels, task: 'classification' })
  const raw = async () => {
    const lines = objects.map((row, at) => [...Object.values(row), `class ${labels[at]}`].join())
    writeFileSync(`${file}.csv`, [[...Object.keys(objects[0]!), 'label'].join(), ...lines].join('\n'))
    return data.readFile(`${file}.csv`, { target: 'label' })
  }
  const images = arrays.map((row) => Float32Array.from({ length: 784 }, (_, at) => row[at % numNumbers]!))
  return [
    ...estimators.flatMap(([title, model, make]): Case[] => [
      {
        title: `${title}, an array`,
        peer: { model },
        async fit() {
          const fitted = await make().fit(arrays, labels)
          return (row) => fitted.predictProba([arrays[row]!])
        },
      },
      {
        title: `${title} in a pipeline, an object`,
        peer: { model, raw: true },
        async fit() {
          const fitted = await new Pipeline(['auto', make()]).fit(objects, labels)
          return (row) => fitted.predictProba([objects[row]!])
        },
      },
    ]),
    {
      title: 'network 14-64-32-2, an array',
      peer: { model: 'network', hidden: [64, 32] },
      async fit() {
        const model = await network(labelled(arrays), [64, 32])
        return (row) => model.predict([arrays[row]!])
      },
    },
    ...[
      [64, 32],
      [256, 256],
    ].map(
      (hidden): Case => ({
        title: `network 102-${hidden.join('-')}-2 with preprocessing, an object`,
        peer: { model: 'network', hidden, raw: true },
        async fit() {
          const model = await network(await raw(), hidden, 'auto')
          return (row) => model.predict([objects[row]!])
        },
      }),
    ),
    ...[{}, { batchSize: 1 }].map(
      (options): Case => ({
        title: `network 784-128-2, an array${options.batchSize ? ', batchSize 1' : ''}`,
        peer: { model: 'network', hidden: [128], width: 784 },
        async fit() {
          const model = await network(labelled(images), [128])
          return (row) => model.predict(images[row]!, options)
        },
      }),
    ),
  ]
}

/** The same rows as arrays and as objects. The label depends on two numbers, one category and some noise. */
function generateTable() {
  let state = 1
  const next = (): number => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return state / 2 ** 32
  }
  const arrays = Array.from({ length: numRows }, () =>
    Array.from({ length: numNumbers + numTexts }, (_, at) => (at < numNumbers ? next() - next() : Math.floor(next() * numWords))),
  )
  const objects = arrays.map((row) => Object.fromEntries(row.map((value, at) => [`c${at}`, at < numNumbers ? value : `word ${value}`])))
  const labels = arrays.map((row) => Number(row[0]! - row[1]! + (row[numNumbers]! % 2) + next() > 1))
  return { arrays, objects, labels }
}
