import type { Worker } from 'node:worker_threads'
import { expect, it } from 'vitest'
import { data, nn, optim } from '../../dist/index.js'
import { run, sameBits } from '../systems/small-run.ts'

const tables = {
  model: nn.ctrNetwork({ rows: 3001, width: 4, hidden: [8] }),
  data: await data.load('ctr', { rows: 400, testRows: 50 }),
  loss: 'binary-cross-entropy',
  globalBatchSize: 12,
} as const
const cases = Object.entries({ 'whole sums': { reproducible: true }, 'slices of sums': tables })

// The tests share this list, because threads rest between runs.
const threads: Worker[] = []
process.on('worker', (thread) => threads.push(thread))

it.each(cases)('threads that share a replica reach the same bits if one of them ends at any moment: %s', async (_, options) => {
  const spec = { workers: 2, optimizer: optim.adam(), until: { steps: 1500 }, evaluateEvery: 1000, ...options }
  let ending: Promise<number> | undefined
  const onEvent = ({ type }: { readonly type: string }): void => {
    if (type === 'step') ending ??= threads.at(-1)?.terminate()
  }
  const broken = await run(spec, { onEvent })
  expect(await ending).toBeDefined()
  expect(sameBits(broken, await run(spec))).toBe(true)
})
