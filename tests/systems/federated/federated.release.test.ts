/** FedProx, secure aggregation and differential privacy, alone and combined. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, nn, optim, readRun, type RunRecord, schedule, train, type TrainRun, type TrainSpec } from '../../../dist/index.js'
import { systems } from '../../../dist/systems/index.js'
import { tempFolder } from '../../temp-folder.ts'
import { messageBytes } from '../traffic.ts'
import { epsilonOf } from 'tutti/systems'
import { maskingStages } from '../../../src/engine/privacy/masking.ts'

const waveform = await data.load('waveform-21', { rows: 240, testRows: 60 })
const folder = tempFolder('federated')
const learningRate = 0.1
const common = {
  model: nn.mlp([21, 8, 3]),
  data: waveform,
  optimizer: optim.sgd({ learningRate }),
  schedule: schedule.constant(),
  globalBatchSize: 20,
  until: { steps: 2 },
  fabric: 'virtual',
} as const

const run = (system: string, options: object = {}, more: Partial<TrainSpec> = {}): Promise<TrainRun> =>
  train({ ...common, system, systemOptions: { clients: 6, share: 1, epochs: 1, ...options }, ...more })

const flat = ({ model }: TrainRun): number[] => Object.values(model.values).flatMap((values) => [...values])
const minus = (a: readonly number[], b: readonly number[]): number[] => a.map((value, i) => value - b[i]!)
const norm = (a: readonly number[]): number => Math.sqrt(a.reduce((sum, value) => sum + value ** 2, 0))
const distance = (a: TrainRun, b: TrainRun): number => norm(minus(flat(a), flat(b)))
const oneRound = { until: { steps: 1 } } as const
/** A run that leaves the initial model unchanged. */
const initial = (more: Partial<TrainSpec> = {}) =>
  run('fl-fedavg', {}, { ...oneRound, optimizer: optim.sgd({ learningRate: 1e-30 }), ...more })

describe('fl-fedprox', () => {
  it('adds μ(w_k − w) to the gradient', async () => {
    // The term is 0 in the first batch, so after two batches it has moved the model by −ημ(w_1 − w_0).
    const twoBatches = { ...oneRound, globalBatchSize: waveform.rows }
    const modelAfter = async (epochs: number, mu: number) => flat(await run('fl-fedprox', { clients: 1, epochs, mu }, twoBatches))
    const first = minus(await modelAfter(1, 0), flat(await initial()))
    const moved = minus(await modelAfter(2, 3), await modelAfter(2, 0))
    expect(norm(moved.map((value, i) => value + learningRate * 3 * first[i]!)) / norm(moved)).toBeLessThan(1e-3)
  })

  it('equals fl-fedavg bit for bit with μ = 0', async () => {
    const options = { share: 0.5, epochs: 2 }
    expect(flat(await run('fl-fedprox', { ...options, mu: 0 }, { workers: 3 }))).toEqual(flat(await run('fl-fedavg', options)))
  })

  it('counts the partial work of stragglers, unless it is told to drop them', async () => {
    const options = { epochs: 8, stragglers: 0.5 }
    const [whole, partial] = [await run('fl-fedprox', { epochs: 8 }), await run('fl-fedprox', options)]
    const dropped = await run('fl-fedprox', { ...options, partialWork: false })
    expect(distance(partial, whole)).toBeGreaterThan(0.01)
    expect(distance(partial, dropped)).toBeGreaterThan(0.01)
    expect(flat(await run('fl-fedprox', { ...options, epochs: 1 }))).toEqual(flat(await run('fl-fedprox')))
  })
})

describe('fl-secagg', () => {
  const tolerant = { threshold: 0.5, dropouts: 1 / 3 }

  it.each(maskingStages)('averages the updates that have arrived if clients drop out in the stage %s', async (dropStage) => {
    const share = maskingStages.indexOf(dropStage) > maskingStages.indexOf('masked') ? 1 : 0.66
    const [secure, plain] = [await run('fl-secagg', { ...tolerant, dropStage }, { workers: 3 }), await run('fl-fedavg', { share })]
    expect(distance(secure, plain)).toBeLessThan(1e-5)
    const losses = [secure, plain].map(({ metrics }) => metrics.find(({ kind }) => kind === 'step')!.loss!)
    expect(losses[0]).toBeCloseTo(losses[1]!, 5)
  })

  it('fails in one line with too few survivors', async () => {
    await expect(run('fl-secagg', { dropouts: 0.5 })).rejects.toThrow(
      'secure aggregation: too few clients are left in round 1 — expected at least 5 of 6, got 4 (lower dropouts or threshold)',
    )
  })

  describe('with a worker that is lost', () => {
    const lose = (afterOperations: number, options: object, fabric: 'virtual' | 'threads' = 'virtual') =>
      run('fl-secagg', options, { ...oneRound, fabric, workers: 3, faults: [{ rank: 2, kind: 'crash', afterOperations }] })

    it('ends with all updates or without its two clients, at whichever operation it is lost', async () => {
      const all = await run('fl-secagg', {}, oneRound)
      const models = new Set<string>()
      // The worker first exchanges its key, and then receives and sends once in each of the five stages.
      for (let operations = 6; operations <= 17; operations++) {
        const lost = await lose(operations, { threshold: 0.5 })
        // A mask that is not removed would change each parameter by about `range`.
        expect(distance(lost, all)).toBeLessThan(0.3)
        models.add(flat(lost).join())
      }
      expect(models.size).toBe(2)
      expect(models).toContain(flat(all).join())
    })

    it.each(['virtual', 'threads'] as const)('repeats the round on %s if too few clients are left', async (fabric) => {
      expect(flat(await lose(9, { threshold: 1 }, fabric))).toEqual(flat(await run('fl-secagg', {}, oneRound)))
    })
  })
})

describe('fl-dp', () => {
  const wide = { ...oneRound, model: nn.mlp([21, 100, 3]) }

  it('adds noise of z·S / (C·K), which the seed does not determine', async () => {
    const noisy = () => run('fl-dp', { noise: 2, clip: 0.3 }, wide)
    const difference = minus(flat(await noisy()), flat(await noisy()))
    // The estimate from 2503 parameters has a standard deviation of 1.4 %.
    expect(Math.abs(norm(difference) / Math.sqrt(2 * difference.length) / ((2 * 0.3) / 6) - 1)).toBeLessThan(0.1)
  })

  it('limits the effect of a client to the clipping norm', async () => {
    const clipped = (rate: number) =>
      run(
        'fl-dp',
        { clients: 1, clip: 0.01, noise: 0.05 },
        { ...oneRound, reproducible: true, optimizer: optim.sgd({ learningRate: rate }) },
      )
    // Both runs have the same noise, and the second has no update.
    expect(distance(await clipped(0.5), await clipped(1e-30))).toBeCloseTo(0.01, 5)
  })

  it('samples each client independently, and adds noise even to an empty round', async () => {
    const how = { ...oneRound, reproducible: true, workers: 2 }
    const sizes = []
    for (const seed of [1, 2, 3]) {
      const { traffic } = await run('fl-dp', { clients: 200, share: 0.1 }, { ...how, seed })
      sizes.push(traffic.links.find(({ from, phase }) => from === 0 && phase === 'post')!.messages - 1)
    }
    expect(new Set(sizes).size).toBeGreaterThan(1)
    for (const size of sizes) expect(Math.abs(size - 20)).toBeLessThan(12)
    const empty = await run('fl-dp', { share: 1e-4 }, how)
    expect(messageBytes(empty)).toBeLessThan(100)
    expect(distance(empty, await initial())).toBeGreaterThan(1)
  })

  it('meets a target epsilon, records it, and says whether the noise came from the seed', async () => {
    const out = join(folder, 'target')
    const { summary } = await run('fl-dp', { share: 0.5, epsilon: 3 }, { out, until: { steps: 6 } })
    // Opacus chooses this noise.
    expect(summary.privacy).toEqual({ epsilon: expect.closeTo(3, 2), delta: 1e-5, noise: expect.closeTo(2.2008, 3), isSeeded: false })
    expect(readRun(out).summary.privacy).toEqual(summary.privacy)
    expect((await run('fl-dp', {}, { reproducible: true })).summary.privacy?.isSeeded).toBe(true)
    await expect(run('fl-dp', { share: 0.5, epsilon: 3 }, { out, resume: out, until: { steps: 7 } })).rejects.toThrow(
      'privacy: 7 rounds would exceed the budget — expected an epsilon of at most 3',
    )
  })

  it('counts the rounds before a resume, and draws the noise of no round twice', async () => {
    const [out, until] = [join(folder, 'resumed'), { steps: 8 }]
    const faults = [{ rank: 0, kind: 'crash', afterOperations: 45 }] as const
    await expect(run('fl-dp', {}, { out, until, workers: 2, faults })).rejects.toMatchObject({ code: 'PEER_LOST' })
    const lossesOf = ({ metrics }: RunRecord) => metrics.flatMap((row) => (row.kind === 'evaluation' ? [row.loss] : []))
    const before = lossesOf(readRun(out))
    expect(before.length).toBeGreaterThan(1)
    const resumed = await run('fl-dp', {}, { out, resume: out, until })
    expect(lossesOf(resumed).slice(0, before.length)).toEqual(before)
    expect(resumed.summary.privacy?.epsilon).toBe(epsilonOf(1, { sampleRate: 1, steps: 8, delta: 1e-5 }))
    const longer = await run('fl-dp', {}, { out, resume: out, until: { steps: 10 } })
    expect(longer.summary.privacy?.epsilon).toBe(epsilonOf(1, { sampleRate: 1, steps: 10, delta: 1e-5 }))
  })
})

it('the proximal term, secure aggregation and privacy combine in any of the systems', async () => {
  const all = { mu: 1, secure: true, noise: 1, clip: 0.5, share: 0.7, epochs: 3 }
  const how = { reproducible: true, workers: 3 }
  const combined = await run('fl-fedprox', all, how)
  expect(combined.summary.privacy).toBeDefined()
  for (const system of ['fl-secagg', 'fl-dp']) expect(flat(await run(system, all, how))).toEqual(flat(combined))
  expect(distance(await run('fl-dp', { ...all, secure: false }, how), combined)).toBeLessThan(1e-4)
  expect(distance(await run('fl-dp', { ...all, mu: 0 }, how), combined)).toBeGreaterThan(1e-3)
})

describe.each(['fl-fedavg', 'fl-fedprox', 'fl-secagg', 'fl-dp'])('%s with a frozen layer', (system) => {
  it('sends only the trained parameters, in the bytes of its formula', async () => {
    const layers = nn.mlp([21, 200, 3])
    const model = nn.freeze(layers, layers.parameters[0]!.name)
    const [one, two] = [await run(system, {}, { model, workers: 3, ...oneRound }), await run(system, {}, { model, workers: 3 })]
    const formula = 3 * systems[system]!.formulas!.bytesPerStep!({ n: 4 * (200 + 603), p: 3, options: two.config.systemOptions })
    if (system === 'fl-secagg') expect(messageBytes(two) - messageBytes(one)).toBeCloseTo(formula, 6)
    else expect((messageBytes(two) - messageBytes(one)) / formula).toBeCloseTo(1, 1)
    const [frozen, trained] = layers.parameters.map(({ name }) => [one, two].map((each) => each.model.values[name]))
    expect(frozen![1]).toEqual(frozen![0])
    expect(trained![1]).not.toEqual(trained![0])
  })
})

it.each([
  ['fl-fedprox', { dropouts: 0.1 }, 'dropouts has no effect without secure aggregation'],
  ['fl-secagg', { clip: 2 }, 'clip has no effect without differential privacy'],
  ['fl-secagg', { share: 0.1 }, 'expected 2 to 255 clients, got 1'],
  ['fl-fedprox', { stragglers: 1, partialWork: false }, 'all clients are stragglers that are dropped'],
  ['fl-secagg', { range: 1e-6 }, /the update of client \d in round 1 is too large — expected changes of at most 0.000001/],
  ['fl-dp', { clients: 500 }, 'expected 1 to 240 clients, got 500 (change the number of clients)'],
  ['fl-dp', { epsilon: 0.01 }, 'invalid target epsilon'],
  ['fl-fedprox', { mu: 1e30, epochs: 3 }, 'the model is NaN or infinite in round 1'],
])('%s rejects %o', async (system, options, message) => {
  await expect(run(system, options)).rejects.toThrow(message)
})
