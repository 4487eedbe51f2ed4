import { expect, it } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import type { CollectiveOperation } from '../core/header.ts'
import type { RankTask } from '../launch.ts'
import { type InProcessOptions, runInProcess } from '../virtual/in-process.ts'
import { blockOf } from './blocks.ts'

const kinds = ['allGather', 'reduceScatter', 'broadcast', 'reduce', 'gather', 'scatter', 'allToAll'] as const
type Kind = (typeof kinds)[number]
const costs = { latencySeconds: 5e-5, secondsPerByte: 1e-8, isNetwork: true }
const numbers = Float64Array.from(upTo(5000), (i) => (i * i) % 1009)

/** Runs one collective, by default as a schedule. */
async function run(kind: Kind, size: number, length: number, options: InProcessOptions & { lengths?: number[] } = {}) {
  const { lengths } = options
  const root = Math.floor(size / 3)
  const results: string[] = []
  const { outcomes, traffic, endedAt } = await runInProcess(
    size,
    function* (comm): RankTask {
      const whole = numbers.slice(comm.rank, comm.rank + length)
      const { start, end } = blockOf(length, size, comm.rank, lengths)
      const block = whole.slice(start, end)
      const isRoot = comm.rank === root
      const fields = {
        allGather: { data: block, into: whole, lengths },
        reduceScatter: { data: whole, into: block, op: 'sum', lengths },
        broadcast: { data: whole, root },
        reduce: { data: whole, op: 'sum', root },
        gather: { data: block, into: isRoot ? whole : undefined, root },
        scatter: { data: isRoot ? whole : undefined, into: block, root },
        allToAll: { data: whole.slice(), into: whole },
      }[kind]
      yield comm.start({ kind, ...fields } as CollectiveOperation)
      const result = 'into' in fields ? fields.into : whole
      if (result && (kind !== 'reduce' || isRoot)) results[comm.rank] = Buffer.from(result.buffer).toString('latin1')
    },
    { costs, native: false, ...options },
  )
  for (const { error } of outcomes) if (error !== undefined) throw error
  const links = traffic.flatMap((each) => each.links.toSorted((a, b) => a.to - b.to))
  const busiest = (field: 'bytes' | 'messages'): number => {
    const at = (end: 'from' | 'to') =>
      upTo(size).map((rank) => links.reduce((sum, link) => sum + (link[end] === rank ? link[field] : 0), 0))
    return Math.max(...at('from'), ...at('to'))
  }
  return { results, links, busiest, seconds: Math.max(...endedAt) }
}

it.each(kinds)('%s: the schedule has the result, the traffic and about the time of the native collective', async (kind) => {
  for (const size of [3, 5, 8, 13])
    for (const length of [2 * size, 320 * size]) {
      const [sent, native] = [await run(kind, size, length), await run(kind, size, length, { native: true })]
      expect(sent.results).toEqual(native.results)
      expect(sent.links).toEqual(native.links)
      if (size === 8) expect(sent.seconds / native.seconds).toBeCloseTo(1, 1)
    }
})

it.each(kinds.slice(0, -1))('%s accepts unequal and empty blocks', async (kind) => {
  for (const length of [0, 4, 1601])
    expect((await run(kind, 11, length)).results).toEqual((await run(kind, 11, length, { native: true })).results)
})

it.each(kinds)('%s: the busiest of 32 ranks has few messages, and at most twice a large array', async (kind) => {
  expect((await run(kind, 32, 64)).busiest('messages')).toBeLessThanOrEqual(10)
  expect((await run(kind, 32, 2048)).busiest('bytes')).toBeLessThan(2 * 8 * 2048)
})

it.each(kinds.slice(0, 4))('%s sends each block once between its host and each other host', async (kind) => {
  const lengths = [0, 900, 3, 0, 0, 700, 1, 396]
  for (const hosts of ['00112233', '00000122', '01111111']) {
    const hostOf = Array.from(hosts, Number)
    const { results, links } = await run(kind, 8, 2000, { hostOf, lengths })
    expect(await run(kind, 8, 2000, { hostOf, lengths, native: true })).toMatchObject({ results, links })
    const between = links.filter(({ from, to }) => hostOf[from] !== hostOf[to])
    expect(between.reduce((sum, { bytes }) => sum + bytes, 0)).toBe(8 * 2000 * (new Set(hostOf).size - 1))
  }
})
