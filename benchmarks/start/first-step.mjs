// Runs one step in a new process, and prints the time until its end: `node first-step.mjs CASE [FABRIC WORKERS]`.
import { data, fit as fitSystem, nn, optim, train } from 'tutti'
import { launch } from '../../dist/fabric/index.js'

const [name, fabric = 'threads', workers = '1'] = process.argv.slice(2)
const spread = { fabric, workers: Number(workers) }

/** Arbitrary rows with two classes. `value` turns the index of an element into a feature. */
function rowsOf(type, shape, value, classes = 2) {
  const features = new type(shape.reduce((a, b) => a * b)).map((_, index) => value(index))
  return data.fromArrays({ features, shape, target: new Int32Array(shape[0]).map((_, row) => row % classes) })
}

function oneStep(rows, buildModel, options) {
  return (onEvent) => train({ model: buildModel(), data: rows, globalBatchSize: rows.rows, until: { steps: 1 }, ...options }, { onEvent })
}

const miniLm = { vocabulary: 30_522, width: 384, layers: 6, heads: 12, steps: 128, norm: 'post', classes: 2 }

/** Each case creates its rows, and returns the function that is measured. */
const cases = {
  'no job': () => (onEvent) => launch({ ...spread, module: new URL('./idle-rank.mjs', import.meta.url), job: {}, onEvent }),
  'tiny network': () =>
    oneStep(rowsOf(Float32Array, [8, 4], Math.sin), () => nn.model('tiny', { x: [4] }, ({ x }) => nn.dense(x, 2, { name: 'out' })), {
      optimizer: optim.sgd({ learningRate: 0.1 }),
      ...spread,
    }),
  'tiny k-means': () => {
    const rows = rowsOf(Float32Array, [64, 4], Math.sin)
    return (onEvent) => fitSystem({ system: 'km-lloyd', data: rows, maxSteps: 1, ...spread }, { onEvent })
  },
  'lenet-5': () =>
    oneStep(
      rowsOf(Uint8Array, [64, 1, 28, 28], (index) => index % 7, 10),
      nn.lenet5,
      { optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }) },
    ),
  encoder: () =>
    oneStep(
      rowsOf(Int32Array, [16, miniLm.steps], (index) => 1 + ((index * 7919) % (miniLm.vocabulary - 1))),
      () => nn.transformerEncoder(miniLm),
      { optimizer: optim.adam({ learningRate: 2e-5 }) },
    ),
}

function processorSeconds() {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

const run = cases[name]()
const before = { wall: performance.now(), processor: processorSeconds() }
let times
await run((event) => {
  if (event.type !== 'step') return
  const total = processorSeconds()
  times ??= { seconds: (performance.now() - before.wall) / 1000, processorSeconds: total - before.processor, processSeconds: total }
})
console.log(JSON.stringify(times))
