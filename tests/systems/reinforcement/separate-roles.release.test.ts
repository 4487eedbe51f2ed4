/** The global replay buffer of GORILA, the learners of IMPALA and the servers of SEED. All times are stated costs on `virtual`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type AgentRun, type AgentSpec, train } from '../../../dist/index.js'
import { learnedDistance } from '../../../src/systems/claim.ts'

const folder = mkdtempSync(join(tmpdir(), 'separate-roles-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Writes an environment whose episodes have 100 steps, in which the action is the reward. */
function environmentOf(width: number): string {
  const path = join(folder, `plain-${width}.mjs`)
  const step = 'step(action) { this.truncated = ++this.steps % 100 === 0; return action }'
  const make = `() => ({ steps: 0, terminated: false, truncated: false, reset: (into) => into.fill(0), ${step} })`
  writeFileSync(path, `export const plain = { id: 'plain', observation: [${width}], actions: 2, make: ${make} }`)
  return path
}

function learn(system: string, workers: number, steps: number, systemOptions = {}, more: Partial<AgentSpec> = {}): Promise<AgentRun> {
  const common = { environment: 'cliff-walk', fabric: 'virtual', seed: 1, evaluationEpisodes: 1 } as const
  return train({ ...common, system, workers, until: { steps }, systemOptions, ...more })
}

const updatesOf = ({ learned }: AgentRun): number => learned['updates:']!.values[0]!
const rateOf = ({ summary }: AgentRun): number => summary.steps / summary.trainSeconds
const bytesOf = ({ traffic }: AgentRun, from: number, to: number): number =>
  traffic.links.reduce((sum, link) => sum + (link.from === from && link.to === to ? link.bytes : 0), 0)

describe('rl-gorila with a global replay buffer', () => {
  const global = { replay: 'global', start: 100, outlier: 0 }

  it.each([
    ['three slow actors feed one learner', { stepMs: 10 }, [2], [3, 4, 5]],
    ['one actor feeds three slow learners', { learners: 3, learnerRowMs: 1 }, [2, 3, 4], [5]],
  ])('%s, with one update for every trainEvery steps', async (_, options, learners, actors) => {
    const run = await learn('rl-gorila', 6, 900, { ...global, ...options }, { environment: 'cart-pole' })
    expect(Math.abs(updatesOf(run) - 100)).toBeLessThan(10)
    // A transition has 11 numbers, and a priority on its way to the buffer.
    for (const rank of actors) expect((bytesOf(run, rank, 1) * actors.length) / (900 * 48)).toBeCloseTo(1, 0.5)
    for (const rank of learners) expect((bytesOf(run, 1, rank) * learners.length) / (100 * 64 * 44)).toBeCloseTo(1, 0.5)
  })

  it.each([
    { batch: 1, trainEvery: 1, start: 1, capacity: 1 },
    { trainEvery: 1, n: 20 },
    { batch: 1, trainEvery: 50, environments: 64 },
  ])('does not deadlock with %j', async (options) => {
    expect(updatesOf(await learn('rl-gorila', 4, 400, { ...global, ...options }))).toBeGreaterThan(0)
  })
})

describe('rl-impala with several learners', () => {
  it('takes the steps of one learner with all their unrolls', async () => {
    // Random numbers depend on the rank. So the single learner must not hear from rank 1, which has no counterpart.
    const faults = [{ rank: 1, kind: 'hang', afterOperations: 1 }] as const
    const one = await learn('rl-impala', 4, 1200, { batch: 2, clip: 1e9 }, { faults })
    const two = await learn('rl-impala', 4, 1200, { learners: 2, clip: 1e9 })
    expect([two.summary.steps, updatesOf(two)]).toEqual([one.summary.steps, updatesOf(one)])
    expect(learnedDistance({ ...two, ofRows: {} }, { ...one, ofRows: {} })).toBeLessThan(1e-5)
  })
})

describe.each([2, 3])('roles that share %i workers', (workers) => {
  it('rl-gorila makes one update for every trainEvery steps', async () => {
    const run = await learn('rl-gorila', workers, 500, { replay: 'global', start: 100, outlier: 0 }, { environment: 'cart-pole' })
    expect(Math.abs(updatesOf(run) - 50)).toBeLessThan(8)
  })

  it('rl-impala fills the batches of both learners', async () => {
    const run = await learn('rl-impala', workers, 1200, { learners: 2, batch: 2, unroll: 10 }, { environment: environmentOf(4) })
    expect(run.summary.steps / updatesOf(run)).toBe(2 * 2 * 10 * 8)
  })

  it.each([
    ['rl-gorila', { replay: 'global', start: 100, explorationSteps: 1000 }],
    ['rl-impala', { learners: 2 }],
  ])('%s resumes a run of four, loses a worker, and learns', async (system, options) => {
    const out = join(folder, `${system}-${workers}`)
    await learn(system, 4, 300, options, { out })
    const faults = [{ rank: workers - 1, kind: 'crash', afterOperations: 8 }] as const
    const more = { out, resume: out, faults, restarts: 1, until: { steps: 150_000, return: 1 }, evaluateEvery: 2000 }
    expect((await learn(system, workers, 0, options, more)).summary.finalMetric).toBe(1)
  })
})

it.each([
  [{ stepMs: 10 }, [1, 0]],
  [{ learnerRowMs: 10 }, [0, 1]],
])('records whether the learner or the actor waits with %j', async (costs, shares) => {
  const { ranks } = await learn('rl-impala', 2, 2000, costs)
  expect(ranks.map(({ waitSeconds, trainSeconds }) => Math.round(waitSeconds / trainSeconds))).toEqual(shares)
})

describe('rl-seed with servers', () => {
  // An unroll takes 320 ms, and the updates for both actors take 211 ms.
  const costs = { stepMs: 10, learnerRowMs: 0.1 }

  it.each([4, 1500])('serves the actors during updates, with states of %i numbers', async (width) => {
    const more = { environment: environmentOf(width), model: { hidden: [2] } }
    const [alternating, overlapping] = [
      await learn('rl-seed', 3, 5000, costs, more),
      await learn('rl-seed', 4, 5000, { ...costs, servers: 1 }, more),
    ]
    expect(rateOf(overlapping) / rateOf(alternating)).toBeGreaterThan(1.3)
  })

  it('limits the policy lag if the learner is slow, and reports the training episodes', async () => {
    const reports: { policyLag?: number; trainingReturn?: number }[] = []
    const spec = { environment: 'cart-pole', system: 'rl-seed', fabric: 'virtual', workers: 4, until: { steps: 10_000 } } as const
    await train(
      { ...spec, systemOptions: { servers: 1, learnerRowMs: 10 } },
      { onEvent: (event) => event.type === 'step' && reports.push(event.acting ?? {}) },
    )
    expect(reports.at(-1)?.policyLag).toBeLessThanOrEqual(4)
    expect(reports.at(-1)?.trainingReturn).toBeGreaterThan(10)
  })
})

describe.each([
  ['rl-gorila', 'cliff-walk', { replay: 'global', servers: 2, learners: 2, start: 100, explorationSteps: 1000 }, 2],
  ['rl-impala', 'cliff-walk', { learners: 3 }, 1],
  ['rl-seed', 'cliff-walk', { servers: 2, batch: 3 }, 1],
  ['rl-seed', 'memory-chain', { servers: 2, learner: 'r2d2' }, 2],
])('%s on %s with %j', (system, environment, options, irreplaceable) => {
  const crash = (rank: number) => ({ rank, kind: 'crash', afterOperations: 8 }) as const

  it('learns although two workers are replaced', async () => {
    const more = {
      environment,
      faults: [crash(4), crash(6)],
      until: { steps: 150_000, return: 1 },
      evaluateEvery: 5000,
      evaluationEpisodes: 20,
    }
    const { summary } = await learn(system, 7, 0, options, more)
    expect(summary.finalMetric).toBe(1)
    expect(summary.replaced).toHaveLength(2)
  })

  it('restarts after the loss of another role, and resumes with fewer actors', async () => {
    const out = join(folder, `${system}-${environment}`)
    const first = await learn(system, 7, 2000, options, { environment, out, faults: [crash(irreplaceable)], restarts: 1 })
    const resumed = await learn(system, 6, 5000, options, { environment, out, resume: out })
    expect(first.summary.restarts).toHaveLength(1)
    expect(resumed.summary).toMatchObject({ status: 'done', resumedAt: first.summary.steps })
    expect(updatesOf(resumed)).toBeGreaterThan(updatesOf(first))
  })
})

it.each([
  ['rl-gorila', { replay: 'global', learners: 2 }, 'expected at least 5 workers (raise workers)'],
  ['rl-gorila', { learners: 2 }, 'expected learners=1, got 2 (set replay=global)'],
  ['rl-impala', { learners: 4 }, 'expected at least 4 workers'],
  ['rl-impala', { batch: 5, ahead: 2 }, 'too few have the role actor — expected at least 4 workers'],
  ['rl-seed', { servers: 2 }, 'none has the role actor — expected at least 5 workers'],
])('%s rejects three workers with %j', (system, options, line) => expect(learn(system, 3, 100, options)).rejects.toThrow(line))

it('does not start a huge number of workers unless the user asks for them', () =>
  expect(train({ environment: 'cart-pole', system: 'rl-impala', systemOptions: { learners: 1e9 } })).rejects.toThrow('with 256 workers'))
