/** A run that is stopped and resumed ends with the same bits as an uninterrupted one. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, nn, optim, readRun, type TrainSpec, train } from '../../dist/index.js'
import { distance, perceptron, run, sameBits, waveform } from '../systems/small-run.ts'
import { slow, slowExcept, slowSample } from '../slow.ts'
import { atEvaluation, stopEarly } from '../stop-early.ts'

const optimizer = optim.sgd({ learningRate: 0.05, momentum: 0.9 })
const folder = () => mkdtempSync(join(tmpdir(), 'tutti-resume-'))
const spec = { optimizer, until: { steps: 200 }, evaluateEvery: 40, reproducible: true } satisfies Partial<TrainSpec>

/** 6 texts of 512 tokens, each continuing from window to window: 64 steps per epoch. */
const words = Int32Array.from({ length: 6 * 512 + 1 }, (_, i) => (i * i + (i >> 3) * 5) % 17)
const windows = { features: words.subarray(0, -1), rowShape: [8], target: words.subarray(1), targetWidth: 8 }
const runningText = {
  ...data.fromArrays({ ...windows, test: data.fromArrays(windows) }),
  order: { kind: 'sequential', streams: 6 },
} as const
const languageModel = nn.lstmLm({ vocabulary: 17, width: 6, layers: 2, steps: 8, dropout: 0.2 })

/** Stops a run after its first evaluation, and returns its folder. */
async function interrupted(given: Partial<TrainSpec>, suits = (_step: number) => true): Promise<string> {
  const { out, half } = await stopEarly(
    atEvaluation,
    (out, options) => train({ model: perceptron, data: waveform, globalBatchSize: 48, seed: 3, ...spec, ...given, out }, options),
    (step) => step < (given.until?.steps ?? 200) && suits(step),
  )
  expect(half.summary.steps).toBeGreaterThanOrEqual(40)
  return out
}

describe('stop and resume', () => {
  it.each([
    ['solo', 1],
    ['bsp', 2],
    ['hvd', 2],
    ['local', 2],
  ] as const)('%s gives the same bits as without the stop', slowExcept(0), async (system, workers) => {
    const long = { system, workers, until: { steps: 400 } } as const
    const whole = await run({ ...spec, ...long })
    const out = await interrupted(long)
    const resumed = await run({ ...spec, ...long, out, resume: out })
    expect(resumed.summary.steps).toBe(400)
    expect(sameBits(resumed, whole)).toBe(true)
  })

  it('a stop does not wait for an evaluation', async () => {
    const stop = new AbortController()
    const scored: number[] = []
    const result = await train(
      // Long enough that the stop comes before the first evaluation, even on a busy machine.
      {
        model: perceptron,
        data: waveform,
        globalBatchSize: 48,
        seed: 3,
        ...spec,
        until: { steps: 1e6 },
        evaluateEvery: 5e5,
        system: 'solo',
      },
      {
        signal: stop.signal,
        onEvent(event) {
          if (event.type === 'step') stop.abort()
          if (event.type === 'evaluation') scored.push(event.step)
        },
      },
    )
    expect(result.summary.status).toBe('interrupted')
    expect(scored).toEqual([])
  })

  it.each(['asp', 'ssp'] as const)('%s: a finished run can be given more steps', slow, async (system) => {
    const out = folder()
    const first = await run({ ...spec, system, workers: 2, until: { steps: 40 }, out })
    const longer = await run({ ...spec, system, workers: 2, until: { steps: 80 }, out, resume: out })
    expect(longer.summary.steps).toBe(80)
    expect(distance(longer, first)).toBeGreaterThan(1e-3)
  })

  it('adam resumes with its moments', slow, async () => {
    const adam = { ...spec, optimizer: optim.adam({ learningRate: 0.01 }) }
    const whole = await run({ ...adam, system: 'bsp', workers: 2 })
    const out = await interrupted({ ...adam, system: 'bsp', workers: 2 })
    expect(sameBits(await run({ ...adam, system: 'bsp', workers: 2, out, resume: out }), whole)).toBe(true)
  })

  it.each([
    ['solo', 1, {}],
    ['bsp', 2, {}],
    ['local', 2, {}],
    ['bsp', 2, { aggregate: 'parameter-server' }],
  ] as const)(
    '%s on %i: a language model resumes with the state between its batches',
    slowSample(0),
    async (system, workers, systemOptions) => {
      const fabric = system === 'local' ? 'virtual' : 'threads'
      const reader = {
        ...spec,
        model: languageModel,
        data: runningText,
        globalBatchSize: 6,
        system,
        workers,
        systemOptions,
        fabric,
      } as const
      const whole = await run(reader)
      // The state starts at zero in each epoch, so the run must stop in the middle of one.
      const out = await interrupted(reader, (step) => step % 64 > 0)
      const resumed = await run({ ...reader, out, resume: out })
      expect(sameBits(resumed, whole)).toBe(true)
    },
  )

  it('a language model re-shards the state between its batches', slow, async () => {
    const reader = { ...spec, model: languageModel, data: runningText, globalBatchSize: 6, until: { steps: 60 } }
    const out = await interrupted({ ...reader, system: 'bsp', workers: 3 })
    const resumed = await run({ ...reader, system: 'bsp', workers: 2, fabric: 'virtual', out, resume: out })
    expect(distance(resumed, await run(reader))).toBeLessThan(1e-5)
  })

  it('the parameter server resumes with its optimiser states and clocks', slow, async () => {
    const server = { system: 'bsp', systemOptions: { aggregate: 'parameter-server' }, workers: 2 }
    const whole = await run({ ...spec, ...server })
    const out = await interrupted(server)
    expect(sameBits(await run({ ...spec, ...server, out, resume: out }), whole)).toBe(true)
  })

  it('bsp re-shards to another number of workers', slow, async () => {
    const out = await interrupted({ system: 'bsp', workers: 2 })
    const resumed = await run({ ...spec, system: 'bsp', workers: 3, out, resume: out })
    expect(resumed.summary.steps).toBe(200)
  })

  it('the states of another optimiser are rejected', async () => {
    const out = await interrupted({ system: 'solo' })
    const given = { ...spec, system: 'solo', until: { steps: 250 }, resume: out }
    await expect(run({ ...given, optimizer: optim.adagrad() })).rejects.toThrow(/written with the optimiser sgd — got adagrad/)
    expect((await run({ ...given, optimizer: optim.sgd({ learningRate: 0.01 }) })).summary.steps).toBe(250)
  })

  it('the record of a resumed run continues where the first part ended', async () => {
    const out = await interrupted({ system: 'solo' })
    const first = readRun(out)
    const resumed = await run({ ...spec, system: 'solo', out, resume: out })
    const { summary, metrics } = readRun(out)
    expect(metrics.slice(0, first.metrics.length)).toEqual(first.metrics)
    const scored = metrics.filter(({ kind }) => kind === 'evaluation').map(({ step }) => step)
    expect(scored).toEqual([...new Set(scored)])
    expect(scored).toEqual(expect.arrayContaining([40, 80, 120, 160, 200]))
    // The train time is a difference of clock readings, so two rows of one step may differ by microseconds either way.
    for (const [i, row] of metrics.slice(1).entries()) expect(row.time).toBeGreaterThan(metrics[i]!.time - 1e-3)
    expect(summary.resumedAt).toBe(first.summary.steps)
    const own = summary.trainSeconds - (first.metrics.at(-1)?.time as number)
    expect(summary.samplesPerSecond).toBeCloseTo(((200 - first.summary.steps) * 48) / own, 5)
    expect(resumed.summary).toEqual(summary)
  })

  it.each([
    ['a goal', { until: { steps: 200, metric: 0.6 } }],
    ['patience', { until: { steps: 200 }, earlyStopping: { patience: 1 }, optimizer: optim.sgd({ learningRate: 1e-9, momentum: 0.9 }) }],
  ] as const)('a run that ended by %s stays finished', slow, async (_, reason) => {
    const out = folder()
    const first = await run({ ...spec, ...reason, system: 'bsp', workers: 2, out })
    expect(first.summary).toMatchObject({ status: 'done' })
    expect(first.summary.steps).toBeLessThan(200)
    const resumed = await run({ ...spec, ...reason, system: 'bsp', workers: 2, out, resume: out })
    expect([resumed.summary, resumed.ranks]).toEqual([first.summary, first.ranks])
    expect(sameBits(resumed, first)).toBe(true)
    expect((await run({ ...spec, system: 'bsp', workers: 2, out, resume: out })).summary.steps).toBe(200)
  })

  it('resuming a finished run uses up no patience', async () => {
    const patient = { ...spec, system: 'solo', until: { steps: 80 }, earlyStopping: { patience: 3 } }
    const out = folder()
    await run({ ...patient, out })
    const sinceBest = () => JSON.parse(readFileSync(join(out, 'checkpoint', 'latest.json'), 'utf8')).state.score.sinceBest as number
    const before = sinceBest()
    await run({ ...patient, out, resume: out })
    expect(sinceBest()).toBe(before)
  })

  it('a rejected checkpoint leaves the record unchanged, and a damaged summary does not prevent a resume', slow, async () => {
    const out = await interrupted({ system: 'bsp', workers: 2 })
    const files = () => readdirSync(out).flatMap((name) => (name.includes('.') ? [[name, readFileSync(join(out, name), 'utf8')]] : []))
    const before = files()
    await expect(run({ ...spec, system: 'bsp', workers: 2, seed: 9, out, resume: out })).rejects.toThrow(/seed 3 — got 9/)
    expect(files()).toEqual(before)
    writeFileSync(join(out, 'summary.json'), '{"status": "inter')
    expect((await run({ ...spec, system: 'bsp', workers: 2, out, resume: out })).summary.steps).toBe(200)
  })

  it('another batch size, seed or dataset is rejected with one line', async () => {
    const out = await interrupted({ system: 'solo', until: { steps: 100_000 } })
    await expect(run({ ...spec, globalBatchSize: 32, out, resume: out })).rejects.toThrow(/globalBatchSize 48 — got 32/)
    await expect(run({ ...spec, seed: 9, out, resume: out })).rejects.toThrow(/seed 3 — got 9/)
    const fewer = await data.load('waveform-21', { rows: 300, testRows: 200 })
    await expect(run({ ...spec, data: fewer, out, resume: out })).rejects.toThrow(
      /the data has changed .* expected 600 training rows, got 300/,
    )
    const reversed = data.take(
      waveform,
      Int32Array.from({ length: 600 }, (_, row) => 599 - row),
    )
    await expect(run({ ...spec, data: reversed, out, resume: out })).rejects.toThrow(
      /the data has changed .* expected the same rows, got others/,
    )
    await expect(run({ ...spec, resume: folder() })).rejects.toThrow(/no checkpoint in/)
  })
})

describe('one folder, several runs', () => {
  const short = { until: { steps: 8 }, evaluateEvery: 4 }

  it('rejects the second of two runs that start at the same moment', async () => {
    const out = folder()
    const ends = await Promise.allSettled([1, 2].map((seed) => run({ ...short, seed, out })))
    expect(ends.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
    expect(String(ends.find((end) => end.status === 'rejected')?.reason)).toMatch(/another run writes to .*process \d+ on/)
    expect(readRun(out).summary.steps).toBe(8)
  })

  it('keeps an existing record, unless asked to overwrite it', async () => {
    const out = folder()
    const first = await run({ ...short, out })
    const second = await run({ ...short, seed: 9, out })
    const [kept] = readdirSync(join(out, 'earlier'))
    expect(readRun(out).config).toEqual(second.config)
    expect(readRun(join(out, 'earlier', kept as string)).config).toEqual(first.config)
    expect(existsSync(join(out, 'earlier', kept as string, 'model.onnx'))).toBe(true)
    await run({ ...short, out, overwrite: true })
    expect(readdirSync(join(out, 'earlier'))).toEqual([kept])
  })
})

describe('a lost worker', () => {
  it.each(['throw', 'crash', 'hang'] as const)(
    '%s: one error names the worker, and the run resumes from the last committed step',
    slowExcept(0),
    async (kind) => {
      const out = folder()
      const failing = run({ ...spec, system: 'bsp', workers: 2, out, timeoutMs: 8000, faults: [{ rank: 1, kind, afterOperations: 60 }] })
      const error = await failing.then(
        () => undefined,
        (caught) => caught,
      )
      expect(error?.details.ranks, error?.message).toEqual([1])
      expect(error?.message.split('\n')).toHaveLength(1)
      const whole = await run({ ...spec, system: 'bsp', workers: 2 })
      expect(sameBits(await run({ ...spec, system: 'bsp', workers: 2, out, resume: out }), whole)).toBe(true)
    },
  )
})
