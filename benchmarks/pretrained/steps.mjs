// Trains a pretrained model for a few steps in this process, and prints the cost as JSON: `node steps.mjs CASE KIND STEPS`.
import { data, loadPretrained, optim, train } from 'tutti'
import { peakBytes } from '../../dist/experiments/bench/bench.js'

const [name, kind, count] = process.argv.slice(2)
const steps = Number(count)

/** The first steps touch new memory, so they do not count. */
const skipped = 2

const cases = {
  // Each text has 62 words of one token each, and two special tokens.
  minilm: async () => ({
    body: await loadPretrained('hf:sentence-transformers/all-MiniLM-L6-v2', { maxTokens: 64 }),
    rows: data.fromRecords(
      Array.from({ length: 32 }, (_, row) => ({ text: `${row} ${'a quiet film '.repeat(30)}`, label: row % 2 ? 'good' : 'bad' })),
      { target: 'label' },
    ),
  }),
  resnet: async () => ({
    body: await loadPretrained('hf:timm/resnet18.a1_in1k'),
    rows: data.fromArrays({
      features: new Float32Array(16 * 3 * 224 * 224).map((_, at) => (at % 251) / 251),
      shape: [16, 3, 224, 224],
      target: new Int32Array(16).map((_, row) => row % 2),
      classes: ['cat', 'dog'],
    }),
  }),
}

const kinds = {
  all: (body) => body.replaceHead(2),
  adapters: (body) => body.replaceHead(2).adapt({ rank: 8 }),
  head: (body) => body.freeze('*').replaceHead(2),
}

function processorSeconds() {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

const { body, rows } = await cases[name]()
const marks = []
const mark = (step) => step >= skipped && marks.push({ step, seconds: processorSeconds() })
if (kind === 'forward') {
  const predictor = await body.replaceHead(2).predictor({ batchSize: rows.rows })
  for (let step = 1; step <= skipped + steps; step++) {
    await predictor.predict(rows)
    mark(step)
  }
} else {
  const optimizer = optim.adamW({ learningRate: 1e-4 })
  const spec = { model: kinds[kind](body), data: rows, optimizer, globalBatchSize: rows.rows, until: { steps: skipped + steps + 1 } }
  // The last step does not count either, because the end of the run may begin before its event arrives.
  await train(spec, { onEvent: (event) => event.type === 'step' && event.step <= skipped + steps && mark(event.step) })
}
const [first, last] = [marks[0], marks.at(-1)]
console.log(JSON.stringify({ stepSeconds: (last.seconds - first.seconds) / (last.step - first.step), peakBytes: peakBytes() }))
