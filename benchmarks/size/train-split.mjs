// The driver of split-model.ts. Its argument is the size of the transformer and further options of `train`, as JSON.
import { readFileSync } from 'node:fs'
import { data, nn, optim, train } from 'tutti'

const { size, ...options } = JSON.parse(process.argv[2])
const steps = 8

/** Rows that count from 0 to 15, again and again. */
function counting(rows) {
  const tokens = (shift) => Int32Array.from({ length: rows * steps }, (_, at) => (at + shift) % 16)
  return data.fromArrays({ features: tokens(0), shape: [rows, steps], target: tokens(1), targetWidth: steps })
}

const model = nn.transformerLm({ ...size, steps })
await train({
  model,
  data: counting(64),
  validation: counting(8),
  loss: 'cross-entropy',
  optimizer: optim.adam({ learningRate: 1e-6 }),
  globalBatchSize: 8,
  warmUpSteps: 0,
  system: 'fsdp',
  fabric: 'mpi',
  checkpointEverySeconds: 3600,
  timeoutMs: 600_000,
  ...options,
})
const driverMiB = /^VmHWM:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))[1] / 1024
console.log(JSON.stringify({ numParameters: model.numParameters, driverMiB }))
