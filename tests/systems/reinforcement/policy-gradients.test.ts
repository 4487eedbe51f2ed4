/** rl-a2c, rl-ppo and rl-dppo: their identities, their traffic, and the steps that define them. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type AgentRun, type AgentSpec, nn, train } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { release, slow } from '../../slow.ts'
import { messageBytes, summedBytes } from '../traffic.ts'
import { learnedDistance } from 'tutti/systems'

const folder = mkdtempSync(join(tmpdir(), 'policy-gradients-'))
afterAll(() => rmSync(folder, { recursive: true }))

type Options = Readonly<Record<string, unknown>>

/** A short run on Pendulum. None of its episodes ends, so each unroll of a worker has 64 steps. */
function learn(system: string, workers: number, systemOptions: Options = {}, spec: Partial<AgentSpec> = {}): Promise<AgentRun> {
  const small = { environments: 4, unroll: 16, ...(system !== 'rl-a2c' && { epochs: 2, minibatches: 2 }) }
  const run = { environment: 'pendulum', fabric: 'virtual', seed: 1, until: { steps: 384 }, evaluationEpisodes: 1 } as const
  return train({ ...run, system, workers, systemOptions: { ...small, ...systemOptions }, timeoutMs: 60_000, ...spec })
}

const updatesOf = ({ learned }: AgentRun): number => learned['updates:']?.values[0] as number
const bytesOfModel = ({ learned }: AgentRun): number => learned['slot:0']?.values.byteLength as number

/** The relative distance between the parameters of two runs. */
function distance(a: AgentRun, b: AgentRun): number {
  const learned = Object.fromEntries(Object.entries(b.learned).filter(([name]) => !name.includes(':')))
  return learnedDistance({ ...a, ofRows: {} }, { ...b, learned, ofRows: {} })
}

it('synchronous rl-dppo equals rl-ppo with as many workers that act', async () => {
  const options = { objective: 'clip', normaliseRewards: false, anneal: true }
  const [chief, all] = [await learn('rl-dppo', 4, options), await learn('rl-ppo', 3, options)]
  expect(updatesOf(chief)).toBe(2 * 4)
  expect(distance(chief, all)).toBeLessThan(1e-4)
})

describe('rl-ppo', () => {
  it.each([
    [1, 8],
    [4, 2],
    [5, 2],
  ])('gives each of %i workers %i environments', slow, async (workers, environments) => {
    const { config } = await learn('rl-ppo', workers, { environments: undefined })
    expect(config.systemOptions).toMatchObject({ environments })
  })

  it('keeps the policy near the one that acted only by its objective', slow, async () => {
    const shift = async (objective: string): Promise<number> => {
      const options = { objective, unroll: 64, epochs: 200, minibatches: 1, learningRate: 1e-3 }
      const { learned } = await learn('rl-ppo', 1, options, { until: { steps: 1 } })
      return Math.abs(learned['policy.log-deviation']?.values[0] as number)
    }
    expect(await shift('clip')).toBeLessThan((await shift('none')) / 2)
  })

  it('solves Pendulum with its default options', slow, async () => {
    const until = { steps: 300_000, return: -300 }
    const { summary } = await train({ environment: 'pendulum', system: 'rl-ppo', fabric: 'virtual', workers: 1, seed: 1, until })
    expect(summary.finalMetric).toBeGreaterThanOrEqual(-300)
  })

  it('learns with a model of the user, and says which outputs it needs', slow, async () => {
    const model = nn.model('own', { state: [3] }, ({ state }) => nn.dense(nn.relu(nn.dense(state, 8)), 3, { init: nn.init.zeros() }))
    const { learned } = await learn('rl-ppo', 1, {}, { model })
    expect([...(learned['dense-2.bias']?.values ?? [])].filter((bias) => bias !== 0)).toHaveLength(3)
    await expect(learn('rl-ppo', 1, {}, { model: nn.actorCritic({ state: [3], actions: 1 }) })).rejects.toThrow('log σ')
  })
})

it('rl-a2c solves CartPole with two workers', slow, async () => {
  const until = { steps: 600_000, return: 300 }
  const { summary } = await train({ environment: 'cart-pole', system: 'rl-a2c', fabric: 'virtual', workers: 2, seed: 1, until })
  expect(summary.finalMetric).toBeGreaterThanOrEqual(300)
})

describe.each([
  ['rl-a2c', 1],
  ['rl-ppo', 4],
] as const)('%s', (system, updates) => {
  it('sums each gradient, and one tally per unroll', slow, async () => {
    const run = await learn(system, 2)
    // The last tally only says that the run ends.
    expect(summedBytes(run)).toBe(2 * (3 * (updates * bytesOfModel(run) + 48) + 48))
  })
})

describe('rl-dppo', () => {
  it('sends each gradient and the parameters after it', slow, async () => {
    const run = await learn('rl-dppo', 3, { objective: 'clip' })
    // The fabric adds 8 bytes to each message. At the end, each worker asks for the tally once more, and is dismissed.
    const perUnroll = 4 * (2 * bytesOfModel(run) + 56) + 56 + 10 * 8
    expect(messageBytes(run)).toBe(6 * perUnroll + 2 * (8 + 2 * 8))
  })

  it('ends the updates of an unroll if the KL divergence is too large', slow, async () => {
    expect(updatesOf(await learn('rl-dppo', 2, { klTarget: 1e-9, epochs: 10 }))).toBeLessThanOrEqual(6 * 2)
    expect(updatesOf(await learn('rl-dppo', 2, { klTarget: 1e9, epochs: 10 }))).toBe(6 * 20)
  })

  it('lets all workers act at the same time, although some end their updates early', slow, async () => {
    const systemOptions = { environments: 1, stepMs: 1000 }
    const spec = { environment: 'cart-pole', system: 'rl-dppo', fabric: 'virtual', workers: 5, seed: 1, systemOptions } as const
    const { summary } = await train({ ...spec, until: { steps: 2000 } })
    expect(summary.trainSeconds / (summary.steps / 4)).toBeLessThan(1.2)
  })

  it('waits for a slow worker only in the mode synchronous', slow, async () => {
    const faults = [{ rank: 3, kind: 'slow', afterOperations: 0, factor: 100 }] as const
    const seconds = async (mode: string) => (await learn('rl-dppo', 4, { mode, stepMs: 1 }, { faults })).metrics.at(-1)?.time as number
    const all = await seconds('synchronous')
    expect(await seconds('partial')).toBeLessThan(all / 10)
    expect(await seconds('asynchronous')).toBeLessThan(all / 10)
  })

  it.each(['synchronous', 'partial', 'asynchronous'])('continues after a worker is lost in the mode %s', slow, async (mode) => {
    const faults = [{ rank: 2, kind: 'crash', afterOperations: 5 }] as const
    const { summary } = await learn('rl-dppo', 4, { mode }, { faults, until: { steps: 1000 } })
    expect(summary).toMatchObject({ status: 'done', replaced: [{ rank: 2 }] })
  })

  it('makes an update of each gradient in the mode asynchronous', slow, async () => {
    expect(updatesOf(await learn('rl-dppo', 4, { mode: 'asynchronous', objective: 'clip' }))).toBeGreaterThanOrEqual(6 * 4)
  })
})

describe.each([
  ['rl-a2c', 2],
  ['rl-ppo', 2],
  ['rl-dppo', 3],
] as const)('%s', (system, workers) => {
  it.each(hasMpi() ? (['threads', 'mpi'] as const) : (['threads'] as const))(
    'learns the same on %s as on virtual',
    release,
    async (fabric) => {
      const [real, simulated] = [await learn(system, workers, {}, { fabric }), await learn(system, workers)]
      expect(distance(real, simulated)).toBe(0)
    },
  )

  it('resumes with its optimiser state and its tally', slow, async () => {
    const out = join(folder, system)
    const options = system === 'rl-dppo' ? { objective: 'clip' } : {}
    const first = await learn(system, workers, options, { out })
    const second = await learn(system, workers, options, { out, resume: out, until: { steps: 768 } })
    expect(second.summary.steps).toBe(768)
    expect(second.learned['tally:']?.values[0]).toBe(768)
    expect(updatesOf(second)).toBe(2 * updatesOf(first))
  })
})
