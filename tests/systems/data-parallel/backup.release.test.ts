import { describe, expect, it } from 'vitest'
import { data, nn, optim, type TrainRun, type TrainSpec } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { distance, run, sameBits } from '../small-run.ts'
import { atEvaluation, stopEarly } from '../../stop-early.ts'

const momentum = optim.sgd({ learningRate: 0.05, momentum: 0.9 })
const backup = { system: 'backup', fabric: 'virtual', workers: 3, optimizer: momentum, reproducible: true } satisfies Partial<TrainSpec>
const fabrics = ['threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const

/** Slows one worker down by `factor`. */
const slowed = (rank: number, factor: number): Partial<TrainSpec> => ({ faults: [{ rank, kind: 'slow', afterOperations: 0, factor }] })
/** The number of steps that a worker contributed to. */
const stepsOf = ({ ranks }: TrainRun, rank: number): number =>
  Object.values(ranks[rank]?.staleness ?? {}).reduce((sum, count) => sum + count, 0)
const seconds = ({ summary }: TrainRun): number => summary.trainSeconds

describe('backup workers', () => {
  it.each(fabrics)('without spare workers, has the bits of bsp on %s', { timeout: 60_000 }, async (fabric) => {
    const bsp = { ...backup, fabric, system: 'bsp', systemOptions: { aggregate: 'parameter-server' } }
    expect(sameBits(await run({ ...backup, fabric, systemOptions: { spare: 0 } }), await run(bsp))).toBe(true)
  })

  it('a slow worker delays bsp, but not backup', async () => {
    // Each evaluation waits for the slow worker, so there must be many steps between them.
    const long = { ...backup, until: { steps: 120 }, evaluateEvery: 120 }
    const longer = async (system: string) =>
      seconds(await run({ ...long, system, ...slowed(2, 5) })) / seconds(await run({ ...long, system }))
    expect(await longer('bsp')).toBeGreaterThan(2)
    expect(await longer('backup')).toBeLessThan(1.3)
  })

  it('averages over the rows that were used, so equal rows give the exact gradient', async () => {
    const rows = (count: number) => ({
      features: Float32Array.from({ length: count * 21 }, (_, i) => Math.sin(i % 21)),
      rowShape: [21],
      target: new Int32Array(count).fill(1),
    })
    const alike = data.fromArrays({ ...rows(470), test: data.fromArrays(rows(20)) })
    // 47 rows are split into 16, 16 and 15.
    const spec = { ...backup, data: alike, globalBatchSize: 47, model: nn.mlp([21, 16, 3]) }
    for (const rank of [0, 2]) {
      const uneven = await run({ ...spec, ...slowed(rank, 100) })
      expect(stepsOf(uneven, rank)).toBeLessThan(24)
      expect(distance(uneven, await run({ ...spec, system: 'bsp' }))).toBeLessThan(1e-5)
    }
  })

  it.each(fabrics)('a late worker catches up with the others, on %s', { timeout: 60_000 }, async (fabric) => {
    const result = await run({ ...backup, fabric, until: { steps: 120 }, evaluateEvery: 40, ...slowed(1, 20) })
    expect(result.summary.steps).toBe(120)
    expect(stepsOf(result, 1)).toBeLessThan(120)
    const scored = result.metrics.filter(({ kind }) => kind === 'evaluation')
    expect(scored.map(({ step }) => step)).toEqual([40, 80, 120])
  })

  it.each([0, 2])('completes all steps after a stop and a resume, if rank %i is slow', async (rank) => {
    const long = { ...backup, until: { steps: 200 }, evaluateEvery: 40, checkpointEverySeconds: 1e-6, ...slowed(rank, 5) }
    const { out, half } = await stopEarly(atEvaluation, (out, options) => run({ ...long, out }, options))
    const resumed = await run({ ...long, out, resume: out })
    expect(resumed.summary).toMatchObject({ status: 'done', steps: 200, resumedAt: half.summary.steps })
  })

  it('a model that carries a state between batches needs every batch', async () => {
    const words = Int32Array.from({ length: 6 * 64 + 1 }, (_, i) => i % 17)
    const text = { ...data.fromArrays({ features: words.subarray(0, -1), rowShape: [8], target: words.subarray(1), targetWidth: 8 }) }
    const reader = { data: { ...text, order: { kind: 'sequential', streams: 6 } }, globalBatchSize: 6 } as const
    const model = nn.lstmLm({ vocabulary: 17, width: 6, layers: 1, steps: 8 })
    await expect(run({ ...backup, ...reader, model })).rejects.toThrow('slow workers skip batches')
  })
})
