/** rl-seed and rl-coknight. All runs are on `virtual` with stated costs, so they repeat exactly. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type AgentRun, type AgentSpec, fit as fitRoles, nn, train } from '../../../dist/index.js'
import { resultOf } from '../../engine/message-systems.ts'
import { messageBytes } from '../traffic.ts'
import { counting, type Seen } from './counting-server.ts'

const folder = mkdtempSync(join(tmpdir(), 'central-inference-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** No episode of MountainCar ends within 200 steps. */
const run = (system: string, spec: Partial<AgentSpec> = {}): Promise<AgentRun> =>
  train({ system, environment: 'mountain-car', fabric: 'virtual', workers: 2, until: { steps: 512 }, evaluationEpisodes: 1, ...spec })

/** The fabric adds 8 bytes to each message. Two unrolls take 65 requests and replies, and an actor sends one more before it reads the end. */
const framing = 8 * (66 + 65 + 1)

const sharesOf = ({ learned }: AgentRun): number[] => Array.from(learned['shares:']!.values)

describe('a policy server', () => {
  it('does not wait for a silent actor, keeps the actors apart, and forgets a replaced one', async () => {
    const seen = resultOf(await fitRoles({ system: counting, fabric: 'virtual', workers: 4, maxSteps: 40 })) as Seen
    const firstsOf = (rank: number): number[] =>
      seen.map(({ states }) => states[0]! - 1000 * rank).filter((step) => step >= 0 && step < 1000)
    expect(firstsOf(2).slice(0, 3)).toEqual([0, 0, 3])
    expect(firstsOf(3).slice(0, 3)).toEqual([0, 3, 6])
    for (const { states, memory } of seen) {
      const [first, steps] = [states[0]!, states[0]! % 1000]
      expect(states).toEqual([0, 1, 2, 3, 4].map((t) => first + t))
      expect(memory).toBe(steps * first - (steps * (steps + 1)) / 2)
    }
  })
})

describe('rl-seed', () => {
  it('sends observations and actions, and no parameters', async () => {
    expect(messageBytes(await run('rl-seed'))).toBe(66 * (4 * 8 * (2 + 3) + 8) + 65 * (4 * 8 + 8) + framing)
  })

  it('remembers a cue with r2d2, but not without memory', { timeout: 480_000 }, async () => {
    const returnWith = async (memory: number, steps: number): Promise<number | undefined> => {
      const spec = { environment: 'memory-chain', workers: 3, until: { steps, return: 0.95 }, evaluationEpisodes: 100 }
      return (await run('rl-seed', { ...spec, systemOptions: { learner: 'r2d2', memory } })).summary.finalMetric
    }
    expect(await returnWith(32, 90_000)).toBeGreaterThanOrEqual(0.95)
    expect(await returnWith(0, 30_000)).toBeLessThan(0.5)
  })

  it('rejects a recurrent model for V-trace', async () => {
    const model = nn.model('own', { state: [2], memory: [4] }, ({ state, memory }) => nn.dense(nn.concat([state, memory], 1), 8))
    await expect(run('rl-seed', { model })).rejects.toThrow('own does not fit rl-seed on mountain-car')
  })
})

describe('rl-coknight', () => {
  const model = nn.model('narrow', { state: [2] }, ({ state }) => nn.dense(nn.tanh(nn.dense(nn.tanh(nn.dense(state, 64)), 2)), 4))

  it('sends the outputs of its layers, and receives their parameters', async () => {
    const bytes = messageBytes(await run('rl-coknight', { model, systemOptions: { cut: 'device' } }))
    const parameters = 4 * (1 + model.numParameters)
    // The first request has no outputs yet. Parameters come with the first reply, and with the first after an update.
    expect(bytes).toBe(66 * (4 * 8 * (2 + 3) + 12) + 65 * 4 * 8 * 4 + 65 * (4 * 8 + 8) + 2 * parameters + framing)
  })

  it('acts as rl-seed does if a device computes the first layers', async () => {
    // The outputs of the second layer are the cheapest to send. The optimiser's state depends on all actions.
    const systemOptions = { refresh: 1000, linkMBps: 10, learningRate: 0 }
    const split = await run('rl-coknight', { model, systemOptions: { ...systemOptions, price: 2 } })
    const central = await run('rl-seed', { model, systemOptions: { learningRate: 0 } })
    expect(sharesOf(split)[0]).toBeGreaterThan(0.9)
    expect(sharesOf(split)[0]).toBeLessThan(1)
    expect(Array.from(split.learned['slot:0']!.values)).toEqual(Array.from(central.learned['slot:0']!.values, (x) => expect.closeTo(x, 5)))
  })

  /** The shares of two devices with one layer. Alone, a device pays 0.75 on the server; together they pay 1.5, and its own layer costs 1. */
  async function sharesWith(options: object, faults: AgentSpec['faults'] = []): Promise<number[]> {
    const model = nn.model('linear', { state: [2] }, ({ state }) => nn.dense(state, 4))
    const systemOptions = { environments: 1, stepMs: 1, price: 0.75, linkMBps: 1e6, ...options }
    return sharesOf(await run('rl-coknight', { model, workers: 3, until: { steps: 1500 }, systemOptions, faults }))
  }

  it('moves the layers of the faster device off a congested server, and partitions again if that device slows down', async () => {
    expect(await sharesWith({ speedSpread: 2 })).toEqual([1, 0])
    expect(await sharesWith({}, [{ rank: 1, kind: 'slow', afterOperations: 50, factor: 3 }])).toEqual([0, 1])
    expect(await sharesWith({}, [{ rank: 2, kind: 'slow', afterOperations: 50, factor: 3 }])).toEqual([1, 0])
  })

  it('keeps the layers of a device with a slow link, and takes layers back if another device falls silent', async () => {
    expect(await sharesWith({ price: 2, linkSpread: 1e7 })).toEqual([1, 0])
    expect(await sharesWith({ speedSpread: 2 }, [{ rank: 2, kind: 'slow', afterOperations: 50, factor: 1e4 }])).toEqual([0])
  })

  it('lets devices that compute the whole policy improve', async () => {
    const returns: number[] = []
    const spec = { environment: 'cart-pole', fabric: 'virtual', workers: 2, until: { steps: 20_000 }, evaluationEpisodes: 1 } as const
    await train(
      { ...spec, system: 'rl-coknight', systemOptions: { cut: 'device' } },
      { onEvent: (event) => void (event.type === 'step' && returns.push(event.acting?.trainingReturn ?? 0)) },
    )
    // Random actions earn 22.
    expect(Math.max(...returns)).toBeGreaterThan(50)
  })
})

describe.each([
  ['rl-seed', {}],
  ['rl-seed', { learner: 'r2d2', memory: 4, unroll: 4, burnIn: 1, start: 8, sequences: 8, samplesPerInsert: 1 }],
  ['rl-coknight', { cut: 'device' }],
])('%s with %j', (system, systemOptions) => {
  it('replaces an actor, and resumes with its optimiser', async () => {
    const spec = { workers: 3, systemOptions, until: { steps: 2048 }, out: mkdtempSync(join(folder, 'run-')) }
    const first = await run(system, { ...spec, faults: [{ rank: 2, kind: 'crash', afterOperations: 20 }] })
    expect(first.summary).toMatchObject({ status: 'done', replaced: [{ rank: 2 }] })
    const resumed = await run(system, { ...spec, until: { steps: 3072 }, resume: spec.out })
    expect(resumed.summary.resumedAt).toBe(first.summary.steps)
    expect(resumed.learned['updates:']!.values[0]).toBeGreaterThan(first.learned['updates:']!.values[0]!)
  })
})
