import { Worker } from 'node:worker_threads'
import { expect, it, vi } from 'vitest'
import { optim, train } from '../../dist/index.js'
import { fromArrays } from '../../dist/data/index.js'

it('keeps the threads of a run while it is planned', async () => {
  using send = vi.spyOn(Worker.prototype, 'postMessage')
  const data = fromArrays({ features: Float32Array.of(1, 2), shape: [2, 1], target: [0, 1] })
  const optimizer = optim.sgd({ learningRate: 0.1 })
  function slowModel(): never {
    vi.advanceTimersByTime(60_000)
    throw new Error(`${vi.getTimerCount()} thread waits`)
  }
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  await expect(train({ data, model: slowModel, optimizer, globalBatchSize: 1, until: { steps: 1 } })).rejects.toThrow('1 thread waits')
  expect(send).not.toHaveBeenCalledWith({ type: 'exit' })
  vi.advanceTimersByTime(60_000)
  expect(send).toHaveBeenCalledWith({ type: 'exit' })
  vi.useRealTimers()
})
