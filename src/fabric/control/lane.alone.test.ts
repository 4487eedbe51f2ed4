import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { expect, it } from 'vitest'
import { Segment } from '../../base/memory/segment.ts'
import { ControlBlock } from './control-block.ts'
import { controlLayout } from './control-layout.ts'
import { Lane } from './lane.ts'
import { availableCores } from '../../base/memory/machine.ts'

const busyLoop = `
  const { parentPort, workerData } = require('node:worker_threads')
  parentPort.postMessage('running')
  while (Atomics.load(workerData, 0) === 0);`

it('stops polling early when others want to use its core', async () => {
  const ended = new Int32Array(new SharedArrayBuffer(4))
  const others = Array.from({ length: 2 * availableCores() }, () => new Worker(busyLoop, { eval: true, workerData: ended }))
  try {
    await Promise.all(others.map((other) => once(other, 'message')))
    const spins = 1e8
    const { sizeBytes } = controlLayout(1)
    const segment = Segment.create(sizeBytes, 'lane test')
    const control = new ControlBlock(segment, segment.allocate('uint8', sizeBytes, 'control').byteOffset, 1)
    const lane = new Lane(control, 0, { rankOf: [0], localRanks: 1 }, { timeoutMs: 1000, spins, decides: true })
    let polls = 0
    while (lane.pollsAgain(polls)) polls++
    expect(polls).toBeLessThan(spins)
    segment.close()
  } finally {
    Atomics.store(ended, 0, 1)
    await Promise.all(others.map((other) => other.terminate()))
  }
})
