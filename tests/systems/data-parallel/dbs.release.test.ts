/** Dynamic batch size: slow workers get fewer rows, and the result still equals that of one worker. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { nn, optim, type TrainSpec } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { distance, run } from '../small-run.ts'

const dbs = {
  system: 'dbs',
  systemOptions: { period: 5 },
  fabric: 'virtual',
  workers: 3,
  optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }),
  until: { steps: 60 },
  faults: [{ rank: 1, kind: 'slow', afterOperations: 0, factor: 4 }],
} satisfies Partial<TrainSpec>
const solo = { system: 'solo', workers: 1, fabric: 'threads', faults: [], systemOptions: {} } as const

describe('dynamic batch size', () => {
  it.each(['virtual', 'threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const)(
    'uneven shares learn the same as solo, on %s',
    { timeout: 60_000 },
    async (fabric) => {
      // 47 rows cannot be divided into equal portions.
      for (const globalBatchSize of [48, 47])
        expect(distance(await run({ ...dbs, fabric, globalBatchSize }), await run({ ...dbs, ...solo, globalBatchSize }))).toBeLessThan(1e-5)
    },
  )

  it('a slow worker computes as long as the others', async () => {
    const slowest = async (systemOptions: Record<string, number>) => {
      const { ranks } = await run({ ...dbs, systemOptions })
      const seconds = ranks.map(({ computeSeconds }) => computeSeconds)
      return Math.max(...seconds) / Math.min(...seconds)
    }
    expect(await slowest({ period: 1000 })).toBeGreaterThan(3.5)
    expect(await slowest({ period: 2 })).toBeLessThan(1.5)
  })

  it('rejects portions of one row if the model has batch norm', async () => {
    const normed = nn.model('normed', { x: [21] }, ({ x }) => nn.dense(nn.batchNorm(nn.dense(x, 8)), 3))
    await expect(run({ ...dbs, model: normed, globalBatchSize: 12 })).rejects.toThrow('one value per channel')
  })

  it('resumes from a checkpoint of bsp, and the other way round', async () => {
    const out = mkdtempSync(join(tmpdir(), 'tutti-dbs-'))
    const bsp = { ...dbs, system: 'bsp', systemOptions: {} }
    await run({ ...bsp, until: { steps: 20 }, out })
    await run({ ...dbs, until: { steps: 40 }, out, resume: out })
    const last = await run({ ...bsp, out, resume: out })
    expect(distance(last, await run({ ...dbs, ...solo }))).toBeLessThan(1e-5)
  })
})
