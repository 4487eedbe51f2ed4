import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { serialize } from 'node:v8'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { planTraining } from '../../dist/run/prepare/train-plan.js'
import {
  data,
  KNeighborsClassifier,
  LinearRegression,
  LogisticRegression,
  nn,
  optim,
  Pipeline,
  RandomForestClassifier,
  train,
} from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { writeSales } from './sales.ts'
import { release, releaseExcept, releaseUnless } from '../slow.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-size-'))
afterAll(() => rmSync(folder, { recursive: true }))

const paths = { dense: writeSales(join(folder, 'dense.csv'), 50_000), sparse: writeSales(join(folder, 'sparse.csv'), 50_000, 26) }
const read = async (path: string) => data.split(await data.readCsv(path, { target: 'sold' }), { stratify: true })[0]
const inMemory = { dense: await read(paths.dense), sparse: await read(paths.sparse) }
process.env['TUTTI_SCRATCH_ABOVE'] = '1000'
const onDisk = { dense: await read(paths.dense), sparse: await read(paths.sparse) }

const network = {
  prepare: 'auto',
  model: (columns: number, outputs: number) => nn.mlp([columns, 8, outputs]),
  optimizer: optim.adam({ learningRate: 0.01 }),
  globalBatchSize: 100,
  until: { epochs: 2 },
  driver: 'onnxruntime',
} as const

describe.skipIf(!hasMpi()).each(['dense', 'sparse'] as const)('processes with %s features', (kind) => {
  it('fit the same pipeline as threads do', release, async () => {
    const pipeline = new Pipeline(['auto', new LogisticRegression()])
    for (const rows of [onDisk[kind], inMemory[kind]]) {
      const expected = (await pipeline.fit(rows, { workers: 2 })).toBytes()
      for (const passes of rows === onDisk[kind] ? [true, false] : [false])
        expect((await pipeline.fit(rows, { workers: 2, fabric: 'mpi', passes })).toBytes()).toEqual(expected)
    }
  })

  it('load the class weights of their own rows', async () => {
    const how = { workers: 2, fabric: 'mpi' } as const
    const { classes, target } = inMemory[kind]
    const byClass = new Pipeline(['auto', new LogisticRegression({ classWeight: { [classes![1]!]: 3 } })])
    const sampleWeight = Array.from(target!.values, (label) => (label === 1 ? 3 : 1))
    const byRow = await new Pipeline(['auto', new LogisticRegression()]).fit(onDisk[kind], { ...how, sampleWeight })
    expect((await byClass.fit(onDisk[kind], how)).estimator_.coef_).toEqual(byRow.estimator_.coef_)
  })

  it('get the preprocessing instead of the rows, and train on their own rows', releaseUnless(kind === 'dense'), async () => {
    const spec = { ...network, data: onDisk[kind], workers: 2, fabric: 'mpi' } as const
    expect(serialize(planTraining(spec).job).length).toBeLessThan(50_000)
    const run = await train(spec)
    expect(run.config.options['partition']).toEqual({ kind: 'contiguous' })
    const expected = await train({ ...network, data: inMemory[kind], workers: 2, partition: { kind: 'contiguous' } })
    expect(run.final.testAccuracy).toBeCloseTo(expected.final.testAccuracy!, 3)
  })
})

describe('a network in passes over a sorted file', () => {
  const spec = { ...network, data: onDisk.dense, passes: true } as const
  const spreads = [
    {},
    { workers: 2, system: 'gpipe' },
    { workers: 3, fabric: 'virtual', partition: { kind: 'iid' }, lastBatch: 'pad' },
  ] as const
  let accuracyInMemory: number
  beforeAll(async () => {
    accuracyInMemory = (await train({ ...network, data: inMemory.dense })).final.testAccuracy!
  })

  it.each([...spreads, ...(hasMpi() ? [{ workers: 4, fabric: 'hybrid' } as const] : [])])(
    'is as accurate as in memory: %j',
    releaseExcept(0),
    async (spread) => {
      const run = await train({ ...spec, ...spread })
      expect(run.config.options['inPasses']).toBe(true)
      expect(run.final.testAccuracy).toBeCloseTo(accuracyInMemory, 2)
    },
  )

  it('resumes in the middle of a pass, with the same result', async () => {
    const out = join(folder, 'resumed')
    await train({ ...spec, until: { steps: 123 }, out })
    const resumed = await train({ ...spec, passes: false, resume: out })
    expect(resumed.model.values).toEqual((await train(spec)).model.values)
  })
})

it('a network learns the same from sparse rows as from dense ones', async () => {
  const starts = Int32Array.from({ length: 501 }, (_, row) => row)
  const columns = starts.subarray(1).map((row) => row % 40)
  const target = columns.map((column) => column % 2)
  const sparse = () => data.fromSparse({ starts, columns, values: new Float32Array(500).fill(2), width: 40, target })
  const dense = data.fromArrays({ features: sparse().features.values, shape: [500, 40], target })
  const { prepare: _, ...spec } = network
  expect((await train({ ...spec, data: sparse() })).model.values).toEqual((await train({ ...spec, data: dense })).model.values)
})

it('wrong limits are rejected with one line', async () => {
  const forest = new Pipeline(['auto', new RandomForestClassifier()])
  await expect(forest.fit(onDisk.dense, { memory: 'much' })).rejects.toThrow(/^memory: expected bytes above 0, or a size such as '2GB'/)
  await expect(forest.fit(onDisk.dense, { memory: '1MB' })).rejects.toThrow(
    /expected at most 977 KiB .* \(raise the option memory to \d+MB/,
  )
  await expect(new KNeighborsClassifier().fit(onDisk.dense, { memory: '1MB' })).rejects.toThrow(
    /not enough memory for KNeighborsClassifier .* raise the option memory/,
  )
  await expect(forest.fit(onDisk.dense, { passes: true })).rejects.toThrow(/^passes: rf-dist .* cannot train in passes/)
})

it.skipIf(!hasMpi())('processes see changes to the arrays between two fits', async () => {
  const features = Float32Array.from({ length: 1000 }, (_, row) => row / 8)
  const rows = data.fromArrays({ features, shape: [1000, 1], target: features.map((x) => 2 * x) })
  const slope = async () => (await new LinearRegression().fit(rows, { workers: 2, fabric: 'mpi' })).coef_[0]
  expect(await slope()).toBeCloseTo(2, 6)
  rows.target!.values.reverse()
  expect(await slope()).toBeCloseTo(-2, 6)
})
