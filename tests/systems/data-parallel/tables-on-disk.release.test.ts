/** Embedding tables on disk: the results, the number of reads, and the cleanup of the files. */
import { mkdtempSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { data, nn, optim, train, type TrainRun, type TrainSpec } from '../../../dist/index.js'
import { distance } from '../small-run.ts'

// Set before any thread starts, because the threads write their blocks to this folder.
const folder = mkdtempSync(join(tmpdir(), 'tutti-disk-'))
vi.stubEnv('TMPDIR', folder)
afterAll(() => void vi.unstubAllEnvs())

const ids = 300
const clicks = await data.load('ctr', { rows: 400, testRows: 50 })
const model = nn.ctrNetwork({ rows: ids, width: 3, hidden: [6] })
const options = { cache: 0.25, blockBytes: 96, batches: 8 }
const onDisk = { system: 'drps', systemOptions: options, fabric: 'virtual', workers: 2 } as const

function run(spec: Partial<TrainSpec>): Promise<TrainRun> {
  return train({
    model,
    data: clicks,
    loss: 'binary-cross-entropy',
    optimizer: optim.adagrad({ learningRate: 0.1, initialAccumulator: 0.1 }),
    globalBatchSize: 12,
    until: { steps: 20 },
    evaluateEvery: 10,
    seed: 5,
    driver: 'onnxruntime',
    ...spec,
  })
}

const blocksRead = ({ ranks }: TrainRun): number => ranks.reduce((sum, { blockReads = 0 }) => sum + blockReads, 0)

describe('workers with a quarter of their tables in memory learn the same as solo', () => {
  const cases: Readonly<Record<string, Partial<TrainSpec>>> = {
    Adagrad: {},
    'SGD with weight decay': { optimizer: optim.sgd({ learningRate: 0.1, weightDecay: 0.01 }) },
    'a clipped norm': { gradClipNorm: 0.05 },
    'the best parameters': { keepBest: true },
  }
  it.each(Object.entries(cases))('%s', async (_, spec) => {
    const [disk, alone] = [await run({ ...spec, ...onDisk }), await run(spec)]
    expect(distance(disk, alone)).toBeLessThan(1e-6)
    expect(disk.summary.finalMetric).toBeCloseTo(alone.summary.finalMetric as number, 5)
    expect(blocksRead(disk)).toBeGreaterThan(0)
    if (spec.keepBest) expect(distance({ ...disk, ...disk.best! }, { ...alone, ...alone.best! })).toBeLessThan(1e-6)
  })

  it.each([1, 3])('%d threads', async (workers) => {
    expect(distance(await run({ ...onDisk, fabric: 'threads', workers }), await run({}))).toBeLessThan(1e-6)
  })
})

it('resumes from checkpoints of other systems, and the other way round', async () => {
  const whole = await run({})
  for (const [first, second] of [
    [onDisk, {}],
    [{}, onDisk],
    [onDisk, { ...onDisk, workers: 3 }],
  ] as const) {
    const out = mkdtempSync(join(tmpdir(), 'tutti-run-'))
    await run({ ...first, out, until: { steps: 10 } })
    expect(distance(await run({ ...second, out, resume: out }), whole)).toBeLessThan(1e-6)
  }
})

it('reads fewer blocks if rows that are used together are stored together', async () => {
  const [together, hash] = [await run(onDisk), await run({ ...onDisk, systemOptions: { ...options, layout: 'hash' } })]
  expect(blocksRead(together)).toBeLessThan(blocksRead(hash))
  expect(distance(together, hash)).toBeLessThan(1e-6)
})

it('leaves no blocks behind when a worker is lost', async () => {
  const faults = [{ rank: 1, kind: 'crash', afterOperations: 60 }] as const
  await expect(run({ ...onDisk, fabric: 'threads', faults })).rejects.toMatchObject({ code: 'PEER_LOST' })
  expect(readdirSync(folder).filter((name) => name.endsWith('.blocks'))).toEqual([])
})

it('rejects an optimiser that updates unused rows', async () => {
  await expect(run({ ...onDisk, optimizer: optim.adam({ learningRate: 0.01 }) })).rejects.toThrow(
    /^disk: adam changes every row of .* — expected sgd/,
  )
})
