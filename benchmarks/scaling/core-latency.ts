/** The time that a value needs from one core to another. It changes whenever the host of a virtual machine moves the cores. */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { median } from '../../dist/experiments/bench/bench.js'

const [bursts, trips] = [21, 2000]

const answering = `const counter = require('node:worker_threads').workerData
for (let n = 1; n < ${2 * bursts * trips}; n += 2) {
  while (Atomics.load(counter, 0) !== n);
  Atomics.store(counter, 0, n + 1)
}`

/** Two threads take turns to raise a counter. @returns nanoseconds per turn, or NaN with one core */
export async function coreLatency(): Promise<number> {
  if (availableParallelism() < 2) return Number.NaN
  const counter = new Int32Array(new SharedArrayBuffer(4))
  await once(new Worker(answering, { eval: true, workerData: counter, execArgv: [] }), 'online')
  return median(Array.from({ length: bursts }, () => timeBurst(counter)))
}

function timeBurst(counter: Int32Array): number {
  const started = performance.now()
  for (let trip = 0; trip < trips; trip++) {
    const sent = Atomics.add(counter, 0, 1) + 1
    while (Atomics.load(counter, 0) === sent);
  }
  return (1e6 * (performance.now() - started)) / (2 * trips)
}
