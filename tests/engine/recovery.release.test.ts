/** Networks continue after a lost worker, and with another number of workers. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { readManifest, readTensors } from '../../src/engine/checkpoint/checkpoint.ts'
import { optim, type TrainRun, type TrainSpec } from '../../dist/index.js'
import { distance, run, sameBits } from '../systems/small-run.ts'

const folder = () => mkdtempSync(join(tmpdir(), 'tutti-recovery-'))
const optimizer = optim.adam({ learningRate: 0.01 })
const spec = { optimizer, fabric: 'virtual', workers: 3, reproducible: true, evaluateEvery: 4 } satisfies Partial<TrainSpec>
const scoresOf = ({ metrics }: TrainRun) => metrics.filter(({ kind }) => kind === 'evaluation').map(({ step, loss }) => [step, loss])

/** Crashes some ranks, and returns the folder of the failed run. */
async function crashed(given: Partial<TrainSpec>, afterOperations: number, ranks = [1]): Promise<string> {
  const out = folder()
  const faults = ranks.map((rank) => ({ rank, kind: 'crash', afterOperations }) as const)
  await expect(run({ ...given, out, faults })).rejects.toMatchObject({ code: 'PEER_LOST' })
  return out
}

describe('a lost replica', () => {
  // Five operations in a row cover four steps and an evaluation.
  it.each([12, 13, 14, 15, 16])('at operation %i changes neither the model nor the scores', async (operation) => {
    const given = { ...spec, keepBest: true, earlyStopping: { patience: 2 } }
    const resumed = await run({ ...given, resume: await crashed(given, operation, [0, 1]) })
    const whole = await run(given)
    expect(sameBits(resumed, whole)).toBe(true)
    expect(scoresOf(resumed)).toEqual(scoresOf(whole))
    expect(resumed.best?.step).toBe(whole.best?.step)
  })

  it.each([8, 9])('at operation %i, between an update and its report, does not repeat the update', async (operation) => {
    const given = { ...spec, system: 'dbs', systemOptions: { period: 1 } }
    expect(distance(await run({ ...given, resume: await crashed(given, operation) }), await run(given))).toBeLessThan(1e-5)
  })
})

describe('another number of workers', () => {
  it.each(['goyal', 'lars', 'bsp'])('%s keeps its batches and learning rates, also if they do not divide', async (system) => {
    const given = { ...spec, system, workers: 4, globalBatchSize: 13 }
    const out = await crashed(given, 10)
    const faults = [{ rank: 0, kind: 'crash', afterOperations: 10 }] as const
    await expect(run({ ...given, workers: 3, resume: out, faults })).rejects.toMatchObject({ code: 'PEER_LOST' })
    expect(distance(await run({ ...given, workers: 5, resume: out }), await run(given))).toBeLessThan(1e-5)
  })

  it('keeps the sum of the unsent gradients', async () => {
    const out = folder()
    const dir = join(out, 'checkpoint')
    const unsent = async (more: Partial<TrainSpec>): Promise<number> => {
      await run({ ...spec, system: 'topk', out, ...more })
      const saved = readManifest(dir)
      expect(saved.files).toHaveLength(more.workers as number)
      const tensors = saved.files.flatMap((_, file) => Object.entries(readTensors(dir, saved, file)))
      return tensors.flatMap(([name, { values }]) => (name.startsWith('left/') ? [...values] : [])).reduce((a, b) => a + b)
    }
    const before = await unsent({ workers: 3 })
    for (const workers of [2, 4]) expect(await unsent({ workers, resume: out })).toBeCloseTo(before, 4)
  })

  it.each([
    ['local', { localSteps: 3 }],
    ['diloco', { innerSteps: 3 }],
    ['topk', { share: 0.3 }],
  ])('%s continues from the survivors, but with the same workers from its exact checkpoint', async (system, systemOptions) => {
    const given = { ...spec, system, systemOptions, evaluateEvery: 24 }
    const lose = () => crashed({ ...given, minWorkers: 2 }, 9, [0])
    const whole = await run(given)
    const same = await run({ ...given, resume: await lose() })
    const fewer = await run({ ...given, workers: 2, resume: await lose() })
    expect(sameBits(same, whole)).toBe(true)
    expect(fewer.summary.resumedAt).toBeGreaterThan(same.summary.resumedAt as number)
    expect(distance(fewer, whole)).toBeLessThan(0.15)
  })

  it('still rejects other options of the system', async () => {
    const given = { ...spec, system: 'easgd', out: folder() }
    await run(given)
    await expect(run({ ...given, workers: 2, resume: given.out, systemOptions: { pull: 0.5 } })).rejects.toThrow(/learns differently/)
  })

  it('gives every worker the best score, so that all stop at the same step', async () => {
    const given = { ...spec, system: 'local', optimizer: optim.sgd({ learningRate: 1e-9 }), keepBest: true, out: folder() }
    await run({ ...given, until: { steps: 8 } })
    const resumed = await run({ ...given, workers: 4, resume: given.out, earlyStopping: { patience: 3 } })
    expect([resumed.summary.steps, resumed.best?.step]).toEqual([16, 4])
  })
})
