// Trains a language model for a few steps, and prints the same numbers as peers/language_steps.py.
import { data, loadPretrained, optim, train } from 'tutti'
import { peakBytes } from '../../dist/experiments/bench/bench.js'

const { model: name, text, tokens, rows, rank, system, workers, skipped, steps } = JSON.parse(process.argv[2])
const whole = await loadPretrained(`hf:${name}`, { maxTokens: tokens })
const spec = {
  model: rank ? whole.adapt({ rank }) : whole,
  data: data.fromRecords(Array.from({ length: rows * workers }, (_, row) => ({ text: `${row} ${text}`, row }))),
  optimizer: optim.adamW({ learningRate: 1e-4 }),
  globalBatchSize: rows * workers,
  intraOpThreads: 1,
  // The last step does not count, because the end of the run may begin before its event arrives.
  until: { steps: skipped + steps + 1 },
  ...(workers > 1 && { system, workers, fabric: 'mpi' }),
}

/** Processor time for one worker, and wall time for several. */
function seconds() {
  const { user, system: kernel } = process.cpuUsage()
  return workers > 1 ? performance.now() / 1000 : (user + kernel) / 1e6
}

const marks = []
await train(spec, { onEvent: ({ type, step, loss }) => type === 'step' && marks.push({ step, at: seconds(), loss }) })
const [first, last] = [marks.find(({ step }) => step >= skipped), marks.findLast(({ step }) => step <= skipped + steps)]
const stepSeconds = (last.at - first.at) / (last.step - first.step)
console.log(JSON.stringify({ stepSeconds, peakBytes: peakBytes(), firstLoss: marks[0].loss }))
