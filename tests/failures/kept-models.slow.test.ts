/** A run keeps what it has learned, however it ends. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import {
  fit as fitSystem,
  loadModel,
  metrics,
  nn,
  optim,
  readRun,
  schedule,
  type TrainSpec,
  train,
  type TuttiError,
} from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { perceptron, waveform } from '../systems/small-run.ts'
import { releaseExcept } from '../slow.ts'

const folder = () => mkdtempSync(join(tmpdir(), 'tutti-kept-'))
const base: TrainSpec = {
  model: perceptron,
  data: waveform,
  optimizer: optim.sgd({ learningRate: 0.1 }),
  globalBatchSize: 48,
  evaluateEvery: 10,
  until: { steps: 60 },
  keepBest: true,
  seed: 3,
}

/** The error of a run that fails. */
async function failureOf(spec: TrainSpec): Promise<TuttiError & { readonly best?: { readonly step: number; readonly metric: number } }> {
  return (await train(spec).then(
    () => expect.unreachable('the run should have failed'),
    (error: unknown) => error,
  )) as TuttiError
}

/** Accuracy on the test rows of the model in a file. */
async function accuracyOf(path: string): Promise<number> {
  const rows = waveform.test!
  const { values } = await loadModel(path).predict(rows)
  const answers = Int32Array.from({ length: rows.rows }, (_, row) => {
    const scores = values.subarray(3 * row, 3 * row + 3)
    return scores.indexOf(Math.max(...scores))
  })
  return metrics.accuracyScore(rows.target!.values, answers)
}

/** The last checkpoint of a run. */
function readManifest(out: string): { readonly step: number } {
  return JSON.parse(readFileSync(join(out, 'checkpoint', 'latest.json'), 'utf8')) as { step: number }
}

/** The best score in a record. @param without - How many of the last scores to ignore */
function bestScore(out: string, without = 0): number {
  const scores = readRun(out).metrics.flatMap((row) => (row.kind === 'evaluation' ? [row.metric] : []))
  return Math.max(...scores.slice(0, scores.length - without))
}

describe('the best model of a run that fails', () => {
  it('is saved when the loss diverges, and the error names the file', async () => {
    const out = folder()
    const error = await failureOf({ ...base, schedule: schedule.step({ every: 45, factor: 1e30 }), out })
    expect(error.code).toBe('DIVERGED')
    expect(error.message).toContain(join(out, 'best.onnx'))
    expect(await accuracyOf(join(out, 'best.onnx'))).toBeCloseTo(bestScore(out), 6)
    expect(error.best?.metric).toBeCloseTo(bestScore(out), 6)
    expect(existsSync(join(out, 'model.onnx'))).toBe(false)
  })

  it.each([['threads', 'bsp'], ['threads', 'fsdp'], ['threads', 'local'], ...(hasMpi() ? ([['mpi', 'fsdp']] as const) : [])] as const)(
    'is saved when a worker is lost: %s, %s',
    releaseExcept(0),
    async (fabric, system) => {
      const out = folder()
      const faults = [{ rank: 1, kind: 'crash', afterOperations: 150 }] as const
      const error = await failureOf({ ...base, until: { steps: 1e6 }, fabric, system, workers: 2, faults, out })
      expect(error).toMatchObject({ code: 'PEER_LOST', details: { ranks: [1] } })
      expect(error.message).toContain(join(out, 'best.onnx'))
      // A sharded model is lost if a worker ends before its shard is saved. The previous best model then remains.
      const possible = [bestScore(out), ...(system === 'fsdp' ? [bestScore(out, 1)] : [])].map((score) => score.toFixed(6))
      expect(possible).toContain((await accuracyOf(join(out, 'best.onnx'))).toFixed(6))
    },
  )

  it('is not replaced by a worse one after a resume from an earlier checkpoint', async () => {
    const [out, early] = [folder(), join(folder(), 'checkpoint')]
    await train({ ...base, until: { steps: 10 }, out })
    cpSync(join(out, 'checkpoint'), early, { recursive: true })
    const whole = await train({ ...base, out, resume: out })
    expect(whole.best!.step).toBeGreaterThan(10)
    // As if the run had been killed before it wrote another checkpoint.
    for (const file of readdirSync(early)) if (file !== 'best.safetensors') cpSync(join(early, file), join(out, 'checkpoint', file))
    const slow = await train({ ...base, optimizer: optim.sgd({ learningRate: 1e-9 }), until: { steps: 20 }, out, resume: out })
    expect(slow.best).toMatchObject({ step: whole.best!.step, metric: whole.best!.metric })
    expect(loadModel(join(out, 'best.onnx')).values).toEqual(whole.best!.model.values)
  })
})

describe('a short run that loses a worker', () => {
  const faults = [{ rank: 1, kind: 'crash', afterOperations: 150 }] as const
  const spread = { workers: 2, fabric: 'threads' } as const

  it.each(['easgd', 'asp', 'ssp', 'gpipe'])('can be resumed: %s', releaseExcept(2), async (system) => {
    const [out, endless] = [folder(), { ...base, keepBest: false, until: { steps: 1e6 } }]
    const { details } = await failureOf({ ...endless, ...spread, system, faults, out })
    expect(details['ranks']).toEqual([1])
    const { step } = readManifest(out)
    const resumed = await train({ ...base, ...spread, keepBest: false, system, until: { steps: step + 20 }, out, resume: out })
    expect(resumed.summary).toMatchObject({ status: 'done', steps: step + 20, resumedAt: step })
  })

  it('can be resumed: km-lloyd', async () => {
    const out = folder()
    const spec = { ...spread, system: 'km-lloyd', data: waveform, systemOptions: { k: 3, tol: 0, untilMaxSteps: true }, out }
    await expect(fitSystem({ ...spec, faults: [{ ...faults[0], afterOperations: 100 }] })).rejects.toMatchObject({ code: 'PEER_LOST' })
    const { step } = readManifest(out)
    expect((await fitSystem({ ...spec, maxSteps: step + 1, resume: out })).summary.resumedAt).toBe(step)
  })
})

describe('a model whose file cannot be written', () => {
  it('is saved in another folder, which the error names', async () => {
    const out = folder()
    // A folder in place of the file simulates a full disk.
    mkdirSync(join(out, 'model.onnx', 'in-the-way'), { recursive: true })
    const home = process.cwd()
    process.chdir(folder())
    try {
      const error = await failureOf({ ...base, until: { steps: 20 }, keepBest: false, out })
      expect(error.code).toBe('STORAGE')
      const [, path] = /saved as (\S+) instead/.exec(error.message)!
      expect(loadModel(path!).model.name).toBe(perceptron.name)
      expect(readRun(out).summary).toMatchObject({ status: 'failed', steps: 20 })
    } finally {
      process.chdir(home)
    }
  })
})

describe('an aborted run', () => {
  const endless = { ...base, keepBest: false, model: nn.mlp([21, 4, 3]), until: { steps: 1e7 } }

  it('throws when nothing was learned', async () => {
    await expect(train(endless, { signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ABORT', name: 'AbortError' })
  })

  it('resolves with what was learned, and warns', async () => {
    const stop = new AbortController()
    const warned = once(process, 'warning') as Promise<[Error]>
    const { summary } = await train(endless, { signal: stop.signal, onEvent: ({ type }) => type === 'step' && stop.abort() })
    expect(summary.status).toBe('interrupted')
    const [{ name, message }] = await warned
    expect([name, message]).toEqual(['TuttiWarning', expect.stringContaining(`interrupted at step ${summary.steps} of 10000000`)])
  })
})
