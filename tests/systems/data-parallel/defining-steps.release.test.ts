import { describe, expect, it } from 'vitest'
import { data, nn, optim, train, type TrainRun, type TrainSpec } from '../../../dist/index.js'
import ringGossip from '../../../examples/my-gossip.ts'
import topK from '../../../examples/my-top-k.ts'
import { hasMpi } from '../../contracts/built.ts'
import { distance, flat, run as runOn, sameBits } from '../small-run.ts'
import { atEvaluation, stopEarly } from '../../stop-early.ts'

const optimizer = optim.sgd({ learningRate: 0.1 })
const run = (spec: Partial<TrainSpec>) => runOn({ optimizer, fabric: 'virtual', workers: 2, driver: 'onnxruntime', ...spec })
const oneStep = { until: { steps: 1 }, evaluateEvery: 1 }
const twoSteps = { until: { steps: 2 }, evaluateEvery: 2 }

/** The bytes and messages of some phases, summed over all workers. */
function sent({ traffic }: TrainRun, ...phases: string[]): { bytes: number; messages: number } {
  const links = traffic.links.filter(({ phase }) => phases.includes(phase))
  const sum = (of: 'bytes' | 'messages') => links.reduce((total, link) => total + link[of], 0)
  return { bytes: sum('bytes'), messages: sum('messages') }
}

describe('elastic averaging', () => {
  it('has its centre at the mean of the workers if pull is 1', async () => {
    const centre = await run({ system: 'easgd', systemOptions: { period: 2, pull: 1 }, workers: 3, ...twoSteps })
    expect(distance(centre, await run({ system: 'bsp', workers: 3, ...oneStep }))).toBeLessThan(1e-6)
    expect(distance(centre, await run({ system: 'bsp', workers: 3, ...twoSteps }))).toBeGreaterThan(1e-4)
  })

  it.each(['easgd', 'easgd-async'])('%s moves the centre by β of the way', async (system) => {
    const start = flat(await run({ system: 'solo', workers: 1, ...oneStep, optimizer: optim.sgd({ learningRate: 1e-30 }) }))
    const moved = flat(await run({ system: 'solo', workers: 1, ...oneStep }))
    const centre = flat(await run({ system, systemOptions: { period: 1, pull: 0.3 }, workers: 1, ...twoSteps }))
    for (const [i, x] of centre.entries()) expect(x).toBeCloseTo(0.7 * start[i]! + 0.3 * moved[i]!, 6)
  })

  it('communicates only every τ steps', async () => {
    const bytes = async (system: string, period: number, phase: string) =>
      sent(await run({ system, systemOptions: { period } }), phase).bytes
    expect(await bytes('easgd', 2, 'spring')).toBe(6 * (await bytes('easgd', 12, 'spring')))
    expect(await bytes('easgd-async', 2, 'push')).toBe(6 * (await bytes('easgd-async', 12, 'push')))
  })
})

it.each(['easgd', 'easgd-async', 'downpour'])('%s learns in a run that is shorter than its period', async (system) => {
  const untrained = await run({ system: 'solo', workers: 1, optimizer: optim.sgd({ learningRate: 0 }) })
  expect(distance(await run({ system, until: { steps: 3 } }), untrained)).toBeGreaterThan(0.01)
})

describe('DOWNPOUR', () => {
  it.each([{}, { gradClipValue: 1e-3 }])('is Adagrad if one worker pushes and fetches in every step %j', async (clipped) => {
    const systemOptions = { fetchEvery: 1, pushEvery: 1, serverRate: 0.02 }
    const downpour = await run({ system: 'downpour', workers: 1, systemOptions, ...clipped })
    const adagrad = optim.adagrad({ learningRate: 0.02, initialAccumulator: 0, epsilon: 1e-8 })
    expect(distance(downpour, await run({ system: 'solo', workers: 1, optimizer: adagrad, ...clipped }))).toBeLessThan(1e-6)
  })

  it('sends n/n_push and n/n_fetch', async () => {
    const result = await run({ system: 'downpour', systemOptions: { pushEvery: 4, fetchEvery: 6 } })
    const once = sent(await run({ system: 'asp' }), 'push').bytes / 24
    expect(sent(result, 'push').bytes).toBe((24 / 4) * once)
    // Every worker also pulls once at the end.
    expect(sent(result, 'pull').bytes).toBe((24 / 6 + 1) * once)
  })
})

describe('natural compression', () => {
  it.each(hasMpi() ? (['threads', 'mpi'] as const) : (['threads'] as const))('has the same bits on %s as on virtual', async (fabric) => {
    expect(sameBits(await run({ system: 'natc', fabric }), await run({ system: 'natc' }))).toBe(true)
  })

  it('sends 9 bits instead of 32, and stays near the uncompressed result', async () => {
    const [coded, whole] = [await run({ system: 'natc' }), await run({ system: 'bsp' })]
    expect(sent(coded, 'gradients').bytes / sent(whole, 'gradients').bytes).toBeLessThan(0.35)
    expect(distance(coded, whole)).toBeGreaterThan(1e-3)
    expect(distance(coded, whole)).toBeLessThan(0.1)
  })
})

describe('DETSGRAD', () => {
  const spec = { system: 'detsgrad', workers: 3 }
  const events = async (threshold: number) => sent(await run({ ...spec, systemOptions: { threshold } }), 'edges').messages

  it('sends to two neighbours in every step without a threshold, and less often with one', async () => {
    // There is nothing to send before the first step.
    expect(await events(0)).toBe(3 * 2 * 23)
    const seldom = await events(3)
    expect(seldom).toBeGreaterThan(0)
    expect(seldom).toBeLessThan(3 * 2 * 23)
  })

  it('is independent SGD on every worker if the threshold is never reached', async () => {
    const silent = await run({ ...spec, systemOptions: { threshold: 1e9 } })
    expect(distance(silent, await run({ system: 'avg1', workers: 3 }))).toBeLessThan(1e-6)
    expect(distance(await run({ ...spec, systemOptions: { threshold: 0 } }), silent)).toBeGreaterThan(1e-4)
  })
})

describe('PLX', async () => {
  const clicks = await data.load('ctr', { rows: 300, testRows: 40 })
  const learn = (system: string, workers: number, rows: number) =>
    train({
      model: nn.ctrNetwork({ rows, width: 4, hidden: [8] }),
      data: clicks,
      loss: 'binary-cross-entropy',
      optimizer: optim.adagrad({ learningRate: 0.1, initialAccumulator: 0.1 }),
      globalBatchSize: 12,
      until: { steps: 10 },
      driver: 'onnxruntime',
      fabric: 'virtual',
      seed: 5,
      system,
      workers,
    })

  it.each([2, 3])('learns the same on %i workers as on one, with tables that cannot be split evenly', async (workers) => {
    expect(distance(await learn('plx', workers, 1001), await learn('solo', 1, 1001))).toBeLessThan(1e-5)
  })

  it('sends only the rows of its batches, however large the table is', async () => {
    const bytes = async (system: string, rows: number) => sent(await learn(system, 2, rows), 'rows', 'gradients').bytes
    const [small, large] = [await bytes('plx', 20_000), await bytes('plx', 80_000)]
    expect(large / small).toBeLessThan(1.1)
    expect(large).toBeLessThan(0.05 * (await bytes('hvd', 80_000)))
  })
})

describe('a custom system', () => {
  it('gossip: on a ring of three, every worker averages over all', async () => {
    const gossip = await run({ system: ringGossip, workers: 3, ...oneStep })
    expect(distance(gossip, await run({ system: 'bsp', workers: 3, ...oneStep }))).toBeLessThan(1e-6)
    expect(sent(await run({ system: ringGossip, workers: 4 }), 'edges').messages).toBe(4 * 2 * 24)
  })

  it('top-k: all gradients equal bsp, and a fraction sends fewer bytes with nearly the same result', async () => {
    const whole = await run({ system: 'bsp' })
    expect(distance(await run({ system: topK, systemOptions: { share: 1 } }), whole)).toBeLessThan(1e-6)
    const sparse = await run({ system: topK, systemOptions: { share: 0.05 } })
    expect(sent(sparse, 'gradients').bytes).toBeLessThan(0.3 * sent(whole, 'gradients').bytes)
    expect(distance(sparse, whole)).toBeLessThan(0.3)
  })
})

it.each([
  ['easgd', 'easgd'],
  ['detsgrad', 'detsgrad'],
  ['natc', 'natc'],
  ['bidir', 'bidir'],
  ['pwr', 'pwr'],
  ['a custom system with a stateful codec', topK],
])('%s resumes after an interruption with the same bits', async (_, system) => {
  const spec = { system, optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }), until: { steps: 200 }, evaluateEvery: 20, workers: 2 }
  const { out } = await stopEarly(atEvaluation, (out, options) => runOn({ ...spec, fabric: 'threads', out }, options))
  const resumed = await run({ ...spec, fabric: 'threads', out, resume: out })
  expect(sameBits(resumed, await run({ ...spec, fabric: 'threads' }))).toBe(true)
})

describe('invalid options are rejected with one line', () => {
  const refused = async (spec: Partial<TrainSpec>): Promise<string> => {
    const error = (await run(spec).catch((caught: Error) => caught)) as Error
    expect(error).toBeInstanceOf(Error)
    expect(error.message).not.toContain('\n')
    return error.message
  }

  it.each([
    [{ system: 'detsgrad', workers: 1 }, /at least 2 workers, got 1/],
    [{ system: 'detsgrad', systemOptions: { consensus: 2 } }, /consensus — expected a number ≥ 0 ≤ 0.25, got 2/],
    [{ system: 'easgd', systemOptions: { pull: 1.5 } }, /pull — expected a number ≥ 0 ≤ 1, got 1.5/],
    [{ system: 'downpour', systemOptions: { pushEvery: 0 } }, /pushEvery — expected an integer ≥ 1, got 0/],
    [{ system: 'asp', optimizer: optim.lamb({ learningRate: 0.01 }) }, /asp: a parameter server splits the parameters/],
  ] as const)('%o', async (spec, line) => {
    expect(await refused(spec)).toMatch(line)
  })

  it('embeddings whose batches read nearly every row', async () => {
    const model = nn.ctrNetwork({ rows: 4, width: 2, hidden: [4] })
    const clicks = await data.load('ctr', { rows: 100, testRows: 10 })
    expect(await refused({ system: 'plx', model, data: clicks, loss: 'binary-cross-entropy' })).toMatch(/no embedding .* can be sharded/)
  })
})
