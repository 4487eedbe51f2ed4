/** The traffic, the policy lag and the images of `rl-impala` and `rl-a3c`. tests/systems/reinforcement/reinforcement.release.test.ts has their defining steps. */
import { expect, it } from 'vitest'
import { type AgentRun, type AgentSpec, train } from '../../../dist/index.js'
import { messageBytes } from '../traffic.ts'

const learn = (spec: Partial<AgentSpec>): Promise<AgentRun> =>
  train({ environment: 'cart-pole', fabric: 'virtual', seed: 1, until: { steps: 2000 }, evaluationEpisodes: 1, ...spec })

/** The mean policy lag since the report before the last one. */
const lagOf = ({ metrics }: AgentRun) => metrics.flatMap((row) => (row.kind === 'step' ? (row.acting?.policyLag ?? []) : [])).at(-1)

it('rl-impala sends the bytes of its formula, and one actor has no lag', async () => {
  const run = await learn({ system: 'rl-impala', workers: 2 })
  const updates = run.learned['updates:']!.values[0]!
  const [T, E, w, n] = [32, 8, 4, 4 * run.learned['slot:0']!.values.length]
  // Each message has 8 more bytes on the wire. The last unroll gets no parameters, but an empty message.
  const [unroll, parameters] = [4 * (T + 1) * E * (w + 6) + 8 + 8, n + 8 + 8]
  expect(messageBytes(run)).toBe((updates + 1) * unroll + updates * parameters + 8)
  expect(lagOf(run)).toBe(0)
})

it.each([
  ['rl-impala', 5],
  ['rl-a3c', 4],
])('%s: with four actors, the lag is about three updates', async (system, workers) => {
  const run = await learn({ system, workers, until: { steps: 10_000 }, evaluateEvery: 5000, systemOptions: { stepMs: 1 } })
  expect(Math.abs(lagOf(run)! - 3)).toBeLessThan(0.5)
})

it('rl-a3c sends no messages, and learns from images with one body', async () => {
  const run = await learn({ system: 'rl-a3c', environment: 'minatar/breakout', workers: 2, until: { steps: 300 } })
  expect(messageBytes(run)).toBe(0)
  expect(Object.keys(run.learned).filter((name) => name.startsWith('critic.'))).toEqual([])
})

it('an actor waits for the slowest of its uneven environments', async () => {
  const rateOf = async (environments: number, stepSpread: number): Promise<number> => {
    const systemOptions = { environments, stepMs: 100, stepSpread }
    return (await learn({ system: 'rl-a3c', workers: 1, until: { steps: 1000 * environments }, systemOptions })).summary.samplesPerSecond
  }
  expect((await rateOf(1, 0)) / (await rateOf(1, 1))).toBeCloseTo(1, 0)
  // The largest of two such times has the mean 2 Φ(1/√2) = 1.52.
  expect(Math.abs((await rateOf(2, 0)) / (await rateOf(2, 1)) - 1.52)).toBeLessThan(0.25)
})

it('rl-a3c learns Breakout with a dense network, although the gradients of eight workers are stale', async () => {
  const game = { environment: 'minatar/breakout', model: { hidden: [64] }, until: { steps: 150_000 }, evaluationEpisodes: 50 }
  // A random policy earns 0.5.
  expect((await learn({ ...game, system: 'rl-a3c', workers: 8 })).summary.finalMetric).toBeGreaterThan(2)
})
