// Trains with each system in turn, as a user's script on the first host would, and prints a line of JSON for each.
import { data, nn, optim, train } from 'tutti'

const { model, steps, systems, ...options } = JSON.parse(process.argv[2])
const rows = 2048
const dataset = data.fromArrays({
  features: Float32Array.from({ length: rows * 784 }, (_, at) => ((at * 7919) % 1009) / 1009),
  rowShape: model === 'lenet' ? [1, 28, 28] : [784],
  target: Int32Array.from({ length: rows }, (_, row) => row % 10),
})
const spec = {
  ...options,
  model: model === 'lenet' ? nn.lenet5() : nn.mlp(model),
  data: dataset,
  loss: 'cross-entropy',
  optimizer: optim.adam({ learningRate: 1e-4 }),
  until: { steps },
  evaluateEvery: steps,
}

function warmStep({ stepTimes }) {
  const warm = stepTimes.slice(stepTimes.length >> 2)
  return warm.reduce((sum, [, compute, communicate, wait]) => sum + compute + communicate + wait, 0) / warm.length
}

for (const system of systems) {
  const started = performance.now()
  let choice
  const onEvent = ({ type, reason }) => {
    if (type === 'chosen') choice = { reason, seconds: (performance.now() - started) / 1000 }
  }
  try {
    const { config, ranks } = await train({ ...spec, system }, { onEvent })
    const peakBytes = ranks.map(({ peakRssBytes }) => peakRssBytes)
    console.log(JSON.stringify({ system: config.system, choice, peakBytes, stepSeconds: Math.max(...ranks.map(warmStep)) }))
  } catch (error) {
    if (system === 'auto' || !['CONFIG', 'MEMORY'].includes(error.code)) throw error
  }
}
