/** DQN, GORILA and Ape-X. The tests run on `virtual`, where a seed repeats a run exactly. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type AgentRun, type AgentSpec, nn, train } from '../../../dist/index.js'
import { messageBytes } from '../traffic.ts'

const folder = mkdtempSync(join(tmpdir(), 'q-learning-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Every step earns 1, and a time limit ends each episode after one step. So every action has the value 1 / (1 − γ). */
const endless = join(folder, 'endless.mjs')
writeFileSync(
  endless,
  `export const endless = {
    id: 'endless', observation: [1], actions: 2,
    make: () => ({ terminated: false, truncated: true, reset: (into) => into.fill(0), step: () => 1 }),
  }`,
)

/** With the observation 0, the action values of this model are its two biases, which start at 0. */
const biases = nn.model('biases', { state: [1] }, ({ state }) => nn.dense(state, 2))
const valuesOf = ({ learned }: AgentRun): number[] => [...learned[biases.parameters.find(({ shape }) => shape.length === 1)!.name]!.values]
const updatesOf = ({ learned }: AgentRun): number => learned['updates:']!.values[0]!
const droppedOf = ({ learned }: AgentRun): number[] => [...learned['dropped:']!.values]

function learn(system: string, workers: number, steps: number, systemOptions = {}, more: Partial<AgentSpec> = {}): Promise<AgentRun> {
  const common = { environment: 'cliff-walk', fabric: 'virtual', seed: 1, evaluationEpisodes: 2, timeoutMs: 60_000 } as const
  return train({ ...common, system, workers, until: { steps }, systemOptions: { start: 100, ...systemOptions }, ...more })
}

describe.each([
  ['rl-dqn', 1],
  ['rl-gorila', 3],
])('%s', (system, workers) => {
  const options = { gamma: 0.5, trainEvery: 1, batch: 8, learningRate: 0.03, lastEpsilon: 1 }

  it('bootstraps from its target network, which only a copy changes', async () => {
    const values = async (copyEvery: number) =>
      valuesOf(await learn(system, workers, 700, { ...options, copyEvery }, { environment: endless, model: biases }))
    expect(await values(20)).toEqual([expect.closeTo(2, 0.7), expect.closeTo(2, 0.7)])
    // θ⁻ stays 0.
    expect(await values(1e6)).toEqual([expect.closeTo(1, 0.7), expect.closeTo(1, 0.7)])
  })

  it('resumes with its counters, and fills the replay buffer again', async () => {
    const out = join(folder, system)
    const first = await learn(system, workers, 1000, {}, { out })
    const second = await learn(system, workers, 2000, {}, { out, resume: out })
    expect(second.summary.steps).toBeGreaterThanOrEqual(2000)
    expect(Math.abs(updatesOf(second) - 2 * updatesOf(first))).toBeLessThan(10)
  })
})

describe('rl-dqn', () => {
  it('makes the stated number of updates, sends nothing, and repeats bit for bit', async () => {
    const options = { n: 1, trainEvery: 10, updates: 3 }
    const [run, again] = [await learn('rl-dqn', 1, 500, options), await learn('rl-dqn', 1, 500, options)]
    expect([run.summary.steps, updatesOf(run), messageBytes(run)]).toEqual([500, 3 * 41, 0])
    expect(again.learned).toEqual(run.learned)
  })

  it.each([
    { double: false, n: 1, loss: 'huber', clip: 10 },
    { categorical: true, minReturn: 0, maxReturn: 1, atoms: 11, double: false, n: 1 },
    { categorical: true, minReturn: 0, maxReturn: 1, atoms: 11, duelling: true, priority: 0.6, environments: 4 },
  ])('solves the cliff walk with %j', async (options) => {
    const run = await learn('rl-dqn', 1, 0, options, { until: { steps: 60_000, return: 0.95 }, evaluateEvery: 1000 })
    expect(run.summary.finalMetric).toBe(1)
  })

  it.each([
    [2, {}, /rl-dqn: too many workers — expected 1, got 2 \(for more, use rl-apex or rl-gorila\)/],
    [1, { categorical: true, minReturn: 100 }, /minReturn — expected less than maxReturn 100, got 100/],
    [1, { capacity: 10 }, /start — expected at most the capacity 10, got 100/],
    [1, { capacity: 1e10 }, /rows need too much memory/],
  ])('rejects %i workers with %j in one line', async (workers, options, line) => {
    await expect(learn('rl-dqn', workers, 500, options)).rejects.toThrow(line)
  })
})

describe('rl-gorila', () => {
  it.each([
    [{}, { capacity: 12_500, explorationSteps: 2500 }],
    [{ capacity: 900 }, { capacity: 900, explorationSteps: 2500 }],
    [{ start: 20_000 }, { capacity: 20_000 }],
    [{ replay: 'global' }, { capacity: 50_000, explorationSteps: 10_000 }],
  ])('divides only its defaults among four bundles, with %j', async (options, expected) => {
    expect((await learn('rl-gorila', 5, 16, options)).config.systemOptions).toMatchObject(expected)
  })

  it('learns the same with one shard and with three', async () => {
    // Random numbers depend on the rank, so these options leave nothing to chance.
    const fixed = { firstEpsilon: 0, lastEpsilon: 0, start: 1, capacity: 1, trainEvery: 1 }
    const [whole, sharded] = [await learn('rl-gorila', 2, 50, fixed), await learn('rl-gorila', 4, 50, { ...fixed, servers: 3 })]
    const [expected, squares] = [whole, sharded].map(({ learned }) => [...learned['slot:1']!.values]) as [number[], number[]]
    // The first shard has about a third of the parameters.
    const first = Math.floor(0.3 * expected.length)
    expect(squares.slice(0, first)).toEqual(expected.slice(0, first))
    // The run ends before the last gradient reaches the other shards.
    expect(squares.filter((value, i) => Math.abs(value - expected[i]!) > 0.05 * expected[i]! + 1e-9)).toEqual([])
  })

  it('sends the bytes of its formula', async () => {
    const run = await learn('rl-gorila', 4, 4000, { start: 1, outlier: 0, servers: 2 }, { evaluateEvery: 4000 })
    const n = 4 * run.learned['slot:0']!.values.length
    expect(messageBytes(run) / ((run.summary.steps / 8) * (2 * n + 32 * 2))).toBeCloseTo(1, 1)
  })

  it('drops stale gradients and outliers', async () => {
    const [all, some] = [
      await learn('rl-gorila', 5, 3000, { outlier: 0 }),
      await learn('rl-gorila', 5, 3000, { maxStaleness: 1, outlier: 0.5 }),
    ]
    expect(droppedOf(all)).toEqual([0, 0])
    expect(Math.min(...droppedOf(some))).toBeGreaterThan(5)
    expect(updatesOf(some)).toBeLessThan(0.8 * updatesOf(all))
  })

  it('solves the cliff walk with AdaGrad and two shards, although a bundle is lost', async () => {
    const more = {
      until: { steps: 60_000, return: 0.95 },
      evaluateEvery: 500,
      faults: [{ rank: 2, kind: 'crash', afterOperations: 100 }],
    } as const
    expect(
      (await learn('rl-gorila', 4, 0, { explorationSteps: 500, servers: 2, optimizer: 'adagrad', learningRate: 0.02 }, more)).summary
        .finalMetric,
    ).toBe(1)
  })
})

describe('rl-apex', () => {
  it('learns the mean of a rare reward with the squared loss, and far less with the Huber loss', async () => {
    const environment = join(folder, 'rare.mjs')
    writeFileSync(
      environment,
      `export const rare = {
        id: 'rare', observation: [1], actions: 2, rescale: false,
        make() {
          let steps = 0
          return { terminated: true, truncated: false, reset: (into) => into.fill(0), step: () => (++steps % 5 === 0 ? 10 : 0) }
        },
      }`,
    )
    const value = async (options: object) =>
      Math.max(
        ...valuesOf(await learn('rl-apex', 2, 3000, { priority: 0, learningRate: 0.05, ...options }, { environment, model: biases })),
      )
    expect(await value({ loss: 'squared' })).toBeCloseTo(2, 0)
    expect(await value({})).toBeLessThan(0.5)
  })

  it('sends the bytes of its formula', async () => {
    const run = await learn('rl-apex', 2, 2000, { environments: 1, n: 1 })
    const n = 4 * run.learned['slot:0']!.values.length
    expect(messageBytes(run) / ((run.summary.steps / 50) * (4 * 50 * (2 * 3 + 4) + n + 16))).toBeCloseTo(1, 1)
  })

  it('lets the learner run at its own speed without the rate limiter', async () => {
    const updates = async (samplesPerInsert: number) =>
      updatesOf(await learn('rl-apex', 2, 600, { samplesPerInsert, stepMs: 4, duelling: true }))
    expect(await updates(0)).toBeGreaterThan(3 * (await updates(8)))
  })
})
