/**
 * Everything that was released keeps working: scripts, records and checkpoints. The files beside this
 * one were written by or for a release. Never change them.
 */
import { cpSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { data, fit as learn, optim, readRun, type TrainSpec } from '../../dist/index.js'
import { readManifest, readTensors } from '../../src/engine/checkpoint/checkpoint.ts'
import { distance, run } from '../systems/small-run.ts'
import growingLocal from './programs/my-system.ts'
import gradientDescent from './programs/my-statistic.ts'
import { buckets, server } from './programs/own-program.ts'
import { slowExcept } from '../slow.ts'

const here = fileURLToPath(new URL('.', import.meta.url))

/** Copies a released record, so that a run can resume in it. */
function record(name: string): string {
  const dir = join(mkdtempSync(join(tmpdir(), 'tutti-released-')), name)
  cpSync(join(here, 'records', name), dir, { recursive: true })
  return dir
}

const momentum = optim.sgd({ learningRate: 0.1, momentum: 0.9 })
/** The options that produced the records. Each run was stopped after its first evaluation. */
const made = { optimizer: momentum, until: { steps: 60 }, reproducible: true } satisfies Partial<TrainSpec>
const networks: readonly (readonly [string, Partial<TrainSpec>])[] = [
  ['solo', { system: 'solo' }],
  ['bsp', { system: 'bsp', workers: 2 }],
  ['bsp-server', { system: 'bsp', workers: 2, systemOptions: { aggregate: 'parameter-server' } }],
  ['hvd', { system: 'hvd', workers: 2, systemOptions: { bucketBytes: 1024 } }],
  ['local', { system: 'local', workers: 2, systemOptions: { localSteps: 3 } }],
  ['avg1', { system: 'avg1', workers: 2 }],
]

describe('records and checkpoints of the release', () => {
  it.each(networks)('%s: resumes, and ends like an uninterrupted run', slowExcept(0), async (name, spec) => {
    const out = record(name)
    const read = readRun(out)
    expect(read.summary.status).toBe('interrupted')
    const resumed = await run({ ...made, ...spec, out, resume: out })
    expect(resumed.summary).toMatchObject({ status: 'done', steps: 60, resumedAt: read.summary.steps })
    expect(resumed.metrics.slice(0, 2)).toEqual(read.metrics.slice(0, 2))
    const whole = await run({ ...made, ...spec })
    // Matrix products may sum in another order on another processor.
    expect(distance(resumed, whole)).toBeLessThan(1e-4)
  })

  it.each([
    ['ssp', { staleness: 2 }],
    ['asp', {}],
  ] as const)('%s resumes', async (system, systemOptions) => {
    const out = record(system)
    const resumed = await run({ ...made, system, systemOptions, workers: 2, out, resume: out })
    expect(resumed.summary).toMatchObject({ status: 'done', steps: 60 })
  })

  it('km-lloyd resumes, and ends with the centres of an uninterrupted fit', async () => {
    const rows = await data.load('blobs', { rows: 400 })
    const spec = { system: 'km-lloyd', data: rows, workers: 2, systemOptions: { k: 5 }, seed: 3 }
    const out = record('km-lloyd')
    const [resumed, whole] = [await learn({ ...spec, out, resume: out }), await learn(spec)]
    for (const [i, value] of resumed.state['centers']!.values.entries()) expect(value).toBeCloseTo(whole.state['centers']!.values[i]!, 5)
  })

  it('lin-ols resumes with the coefficients of its checkpoint, and takes no further step', async () => {
    const out = record('lin-ols')
    const dir = join(out, 'checkpoint')
    const { coef } = readTensors(dir, readManifest(dir), 0)
    const rows = await data.load('linear', { rows: 400 })
    const { state, summary } = await learn({ system: 'lin-ols', data: rows, workers: 2, seed: 3, out, resume: out })
    expect(state['coef']).toEqual(coef)
    expect(summary).toMatchObject({ status: 'done', steps: 1 })
  })

  it('the record of lin-ols is read', async () => {
    const { config, summary } = readRun(record('lin-ols'))
    expect({ system: config.system, status: summary.status }).toEqual({ system: 'lin-ols', status: 'done' })
  })
})

describe('programs written against the release', () => {
  it.each([
    ['phases of local steps', growingLocal],
    ['overlapped buckets', buckets],
    ['a store', server],
  ] as const)('%s', async (_, system) => {
    const { summary } = await run({ system, workers: 2, until: { steps: 48 } })
    expect(summary.finalMetric).toBeGreaterThan(0.6)
  })

  it('a statistic', async () => {
    const rows = await data.load('linear', { rows: 600, testRows: 0, dims: 6 })
    const { summary } = await learn({ system: gradientDescent, data: rows, maxSteps: 25, workers: 2 })
    expect(summary.finalMetric).toBeLessThan(1)
  })
})
