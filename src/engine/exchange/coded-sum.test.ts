import { expect, it } from 'vitest'
import { kernelsFor } from '../../base/kernels/load.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { Segment } from '../../base/memory/segment.ts'
import { upTo } from '../../base/up-to.ts'
import type { RankTask } from '../../fabric/launch.ts'
import { runInProcess } from '../../fabric/virtual/in-process.ts'
import { optim } from '../../nn/optim.ts'
import { CodeExchange } from '../compression/code-exchange.ts'
import type { GatheredSpec } from '../compression/table.ts'
import type { ParameterLayout } from '../parameters/layout.ts'
import { CodedSum, type CodedMemory, roomForCodes } from './coded-sum.ts'

/** 160 weights, 16 biases and the tail. */
const ranges = [
  { name: 'weight', offset: 0, length: 160, shape: [16, 10], update: 'optimizer', decay: true },
  { name: 'bias', offset: 160, length: 16, shape: [16], update: 'optimizer', decay: false },
]
const layout = { ranges, length: 176, wholeLength: 192 } as unknown as ParameterLayout
const gradient = (rank: number, i: number): number => Math.sin(7 * i) + Math.cos(rank * i)
const total = (size: number, of: (rank: number) => number): number => upTo(size).reduce((sum, rank) => sum + of(rank), 0)

/** Sums the same gradients in each step. Returns the arrays of each rank, where `mean` is the mean of the results. */
async function summed(spec: GatheredSpec, size: number, steps: number) {
  using segment = Segment.create(size * 2 ** 15, 'sums')
  const job = { layout, seed: 1, optimizer: optim.sgd({ learningRate: 1, momentum: 0.5 }) }
  const { outcomes } = await runInProcess(
    size,
    function* (comm): RankTask<unknown> {
      const arrays = Object.fromEntries(['data', 'mean', 'own', 'all', 'slot 0'].map((name) => [name, segment.allocate('float32', 192)]))
      const rank = { job, kernels: kernelsFor(segment), step: 0, flat: (name: string) => arrays[name] as F32 }
      const coded = new CodedSum(roomForCodes([spec], layout, size, (dtype, n) => segment.allocate(dtype, n)) as CodedMemory, rank)
      // In the checkpoints of earlier releases, rank 0 has the whole error of the server.
      if (comm.rank === 0) rank.flat('all').fill(1, 0, 160)
      for (; rank.step < steps; rank.step++) {
        rank.flat('data').set(upTo(192).map((i) => gradient(comm.rank, i)))
        yield* coded.sum(comm, spec, rank.flat('data'), 'native')
        rank.kernels.axpy(1 / steps, rank.flat('data'), rank.flat('mean'))
      }
      return Object.fromEntries(Object.entries(arrays).map(([name, values]) => [name, [...values]]))
    },
    { native: false },
  )
  for (const { error } of outcomes) if (error !== undefined) throw error
  return outcomes.map(({ result }) => result as Record<'mean' | 'own' | 'all' | 'slot 0', number[]>)
}

const unbiased: GatheredSpec[] = [
  { kind: 'natural' },
  { kind: 'levels', bits: 2, top: 'largest' },
  { kind: 'levels', bits: 4, top: 'length' },
]
const served: GatheredSpec[] = [
  { kind: 'signs', server: {} },
  { kind: 'top-k', share: 0.02, server: {} },
]

it.each(unbiased)('%o stays unbiased when the sum is rounded, too', async (spec) => {
  const ranks = await summed(spec, 3, 100)
  for (const { mean } of ranks) expect(mean).toEqual(ranks[0]?.mean)
  const errors = upTo(192).map((i) => ranks[0]!.mean[i]! - total(3, (rank) => gradient(rank, i)))
  // One step has an error of up to 1.5, and the mean of 100 steps a tenth of that.
  expect(Math.hypot(...errors) / Math.sqrt(160)).toBeLessThan(0.2)
  expect(Math.hypot(...errors.slice(160))).toBeLessThan(1e-3)
})

it.each(served)('%o loses nothing with error feedback, even with empty blocks', async (spec) => {
  for (const size of [1, 2, 7, 24]) {
    const ranks = await summed({ ...spec, error: 'own', server: { error: 'all' } }, size, 2)
    const errors = upTo(192).map((i) => {
      const unsent = total(size, (rank) => ranks[rank]!.own[i]! + ranks[rank]!.all[i]!)
      return 2 * ranks.at(-1)!.mean[i]! + unsent - 2 * total(size, (rank) => gradient(rank, i)) - (i < 160 ? 1 : 0)
    })
    expect(Math.hypot(...errors)).toBeLessThan(1e-3)
    for (const i of upTo(160)) expect(ranks.filter(({ all }) => all[i] !== 0).length).toBeLessThan(2)
  }
})

it('momentum correction accumulates the velocity, and clears it where a value was sent', async () => {
  const { mean, own, 'slot 0': velocity } = (await summed({ kind: 'top-k', share: 0.1, error: 'own', correctsMomentum: true }, 1, 2))[0]!
  expect(velocity.slice(0, 176).filter((value) => value === 0)).toHaveLength(16)
  for (const i of upTo(160)) if (mean[i] === 0) expect(own[i]).toBeCloseTo(2.5 * gradient(0, i), 5)
})

it.each([...unbiased, ...served])('%o: the messages of a model with 200 layers hardly grow from 8 to 128 workers', (spec) => {
  const layers = upTo(200).map((n) => ({ offset: 4096 * n, length: n % 2 === 0 ? 4096 : 64, isCoded: n % 2 === 0 }))
  const bytes = (size: number): number => new CodeExchange(spec, layers, 4096 * 200, size).roomBytes
  expect(bytes(128) / bytes(8)).toBeLessThan(1.02)
})
