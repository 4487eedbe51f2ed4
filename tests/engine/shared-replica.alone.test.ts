import type { Worker } from 'node:worker_threads'
import { expect, it } from 'vitest'
import { optim } from '../../dist/index.js'
import { slow } from '../slow.ts'
import { run, sameBits } from '../systems/small-run.ts'

it('threads that share a replica reach the same bits if one of them ends at any moment', slow, async () => {
  const threads: Worker[] = []
  process.on('worker', (thread) => threads.push(thread))
  const spec = { workers: 2, optimizer: optim.adam(), reproducible: true, until: { steps: 5000 }, evaluateEvery: 1000 }
  let ending: Promise<number> | undefined
  const onEvent = ({ type }: { readonly type: string }): void => {
    if (type === 'step') ending ??= threads.at(-1)?.terminate()
  }
  const broken = await run(spec, { onEvent })
  await ending
  expect(sameBits(broken, await run(spec))).toBe(true)
})
