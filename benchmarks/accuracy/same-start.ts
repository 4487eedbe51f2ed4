/**
 * Checks that tutti and PyTorch compute the same. Both train the LSTM language model for 60 steps from the same initial parameters, and
 * then compute the test perplexity.
 * Run it with `node benchmarks/accuracy/same-start.ts` (pip install torch==2.13.0 numpy).
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { data, nn, optim, train } from 'tutti'
import { writeArrays } from './write-arrays.ts'
import { writeNpy } from './npy.ts'
import { parameterLength } from '../../src/nn/parameter.ts'
import { initialise } from '../../dist/nn/initialise.js'

const steps = 60
const rows = await data.load('ptb', { tokens: 232_397 })
const model = nn.lstmLm()
const values = Object.fromEntries(model.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
initialise(model.parameters, 1, values)

const losses: number[] = []
const run = await train(
  {
    model,
    data: rows,
    loss: 'cross-entropy',
    metric: 'perplexity',
    optimizer: optim.adam({ learningRate: 2e-3 }),
    gradClipNorm: 5,
    globalBatchSize: 20,
    until: { steps },
    seed: 1,
  },
  { onEvent: (event) => event.type === 'step' && losses.push(event.loss) },
)
const ours = [...losses, run.final['testPerplexity'] as number]

const folder = mkdtempSync(join(tmpdir(), 'tutti-same-start-'))
try {
  writeArrays(folder, rows)
  for (const { name, shape } of model.parameters) writeNpy(join(folder, `${name}.npy`), shape, values[name] as Float32Array<ArrayBuffer>)
  const script = fileURLToPath(new URL('peers/same_start.py', import.meta.url))
  const { stdout, stderr, status } = spawnSync('python3', [script, folder, String(steps)], { encoding: 'utf8' })
  if (status !== 0) throw new Error(`same-start: PyTorch failed — ${stderr.trim().split('\n').at(-1)} (pip install torch==2.13.0 numpy)`)
  const theirs = JSON.parse(stdout) as number[]
  const apart = ours.map((value, i) => Math.abs(value / (theirs[i] as number) - 1))
  console.log(`loss of step 1 and ${steps}: ours ${ours[0]}, ${ours[steps - 1]}; PyTorch ${theirs[0]}, ${theirs[steps - 1]}`)
  console.log(`test perplexity after them: ours ${ours[steps]}; PyTorch ${theirs[steps]}`)
  console.log(`largest relative difference: ${Math.max(...apart).toExponential(1)}`)
} finally {
  rmSync(folder, { recursive: true })
}
