/** rl-sac and rl-acme. All runs use `virtual`, where a seed repeats a run exactly. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { type AgentRun, type AgentSpec, nn, train } from '../../../dist/index.js'
import { messageBytes } from '../traffic.ts'
import { tempFolder } from '../../temp-folder.ts'

const folder = tempFolder('replay-agents')

const learn = (spec: Partial<AgentSpec>): Promise<AgentRun> =>
  train({ environment: 'pendulum', fabric: 'virtual', workers: 1, seed: 1, evaluationEpisodes: 10, ...spec })

const numberOf = ({ learned }: AgentRun, name: string): number => learned[name]?.values[0] as number

describe('rl-sac', () => {
  const small = { start: 100, batch: 16, units: 8 }

  it('swings the pendulum up, and lowers its temperature', async () => {
    const run = await learn({ system: 'rl-sac', until: { steps: 30_000, return: -400 } })
    expect(run.summary.finalMetric).toBeGreaterThanOrEqual(-400)
    expect(numberOf(run, 'critic:logTemperature')).toBeLessThan(-0.5)
    expect(messageBytes(run)).toBe(0)
  })

  it('repeats a run from its seed, and resumes with its critics and their targets', async () => {
    const spec = { system: 'rl-sac', systemOptions: { ...small, policyEvery: 2 } }
    const out = join(folder, 'sac')
    const first = await learn({ ...spec, until: { steps: 199 }, out })
    expect((await learn({ ...spec, until: { steps: 199 } })).learned).toEqual(first.learned)
    expect([numberOf(first, 'updates:'), numberOf(first, 'critic:updates:')]).toEqual([100, 100])
    // The replay buffer is empty again, so these steps change nothing.
    const resumed = await learn({ ...spec, until: { steps: 250 }, resume: out, out })
    expect(resumed.summary.steps).toBe(250)
    expect(resumed.learned).toMatchObject(first.learned)
  })

  it("learns the user's model, whose actions stay within the bounds", async () => {
    const model = nn.model('own', { state: [3] }, ({ state }) => nn.squashedGaussian(state, { low: [-2], high: [2] }))
    const run = await learn({ system: 'rl-sac', model, systemOptions: small, until: { steps: 150 } })
    await using predictor = await run.policy.model.predictor({ batchSize: 1 })
    const [action, mean] = (await predictor.predict(Float32Array.of(500, 0, 0))).values
    expect(action).toBeCloseTo(2 * Math.tanh(mean as number), 4)
    expect(numberOf(run, 'updates:')).toBe(51)
  })

  it('names what it cannot use', async () => {
    await expect(learn({ system: 'rl-sac', workers: 2 })).rejects.toThrow(/expected 1, got 2 .*rl-acme/)
    await expect(learn({ system: 'rl-sac', environment: 'cart-pole' })).rejects.toThrow(/continuous/)
    await expect(learn({ system: 'rl-sac', model: nn.dqn({ state: [3], actions: 1 }) })).rejects.toThrow(/nn.squashedGaussian/)
    await expect(learn({ system: 'rl-acme', systemOptions: { agent: 'dqn' } })).rejects.toThrow(/the agent dqn does not fit pendulum/)
  })
})

describe('rl-acme', () => {
  const settings = { start: 200, batch: 16, samplesPerInsert: 2, refreshEvery: 10, n: 1 }

  it.each([
    [3, 0],
    [3, 5],
    [1, 0],
  ])('keeps the samples per insert with %i workers and steps of %i ms', async (workers, stepMs) => {
    const systemOptions = { ...settings, stepMs }
    const run = await learn({ system: 'rl-acme', environment: 'cart-pole', workers, systemOptions, until: { steps: 2200 } })
    const ratio = (numberOf(run, 'updates:') * settings.batch) / (run.summary.steps - settings.start)
    expect(Math.abs(ratio / settings.samplesPerInsert - 1)).toBeLessThan(0.05)
  })

  it('replaces an actor that crashes', async () => {
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 60 }] as const
    const run = await learn({
      system: 'rl-acme',
      environment: 'cart-pole',
      workers: 2,
      systemOptions: settings,
      until: { steps: 1000 },
      faults,
    })
    expect(run.summary).toMatchObject({ status: 'done', replaced: [{ rank: 1 }] })
  })

  it('sends the bytes of its formula', async () => {
    const model = nn.model('linear', { state: [4] }, ({ state }) => nn.dense(state, 2))
    const run = await learn({
      system: 'rl-acme',
      environment: 'cart-pole',
      model,
      workers: 2,
      systemOptions: settings,
      until: { steps: 500 },
    })
    // The flat parameters have 16 floats each for the weight, the bias and the tail. The last message gets no reply.
    const [message, reply] = [10 * 4 * (2 * 4 + 1 + 3) + 8, 4 * 48 + 8]
    // The fabric adds 8 bytes to each message, also to the one that ends the actor.
    const framing = 8 * (51 + 50 + 1)
    expect(messageBytes(run)).toBe(51 * message + 50 * reply + framing)
  })

  it.each([
    ['cart-pole', 150],
    ['pendulum', -400],
  ])('learns %s with two actors, and resumes', async (environment, target) => {
    const spec = { system: 'rl-acme', environment, workers: 3, evaluateEvery: 1000, out: join(folder, environment) }
    const first = await learn({ ...spec, until: { steps: 60_000, return: target } })
    expect(first.summary.finalMetric).toBeGreaterThanOrEqual(target)
    const resumed = await learn({ ...spec, resume: spec.out, until: { steps: first.summary.steps + 100 } })
    expect(resumed.summary.steps).toBeGreaterThanOrEqual(first.summary.steps + 100)
    expect(numberOf(resumed, 'updates:')).toBe(numberOf(first, 'updates:'))
  })
})
