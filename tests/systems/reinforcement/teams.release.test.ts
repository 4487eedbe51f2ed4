/** Tabular Q-learning and the systems for games. All runs are on `virtual` unless they say otherwise, so they repeat exactly. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { type AgentSpec, nn, train } from '../../../dist/index.js'
import { bytesIn, summedBytes } from '../traffic.ts'

const folder = (): string => mkdtempSync(join(tmpdir(), 'tutti-teams-'))

function learn(system: string, environment: string, steps: number, systemOptions = {}, more: Partial<AgentSpec> = {}) {
  return train({
    system,
    environment,
    until: { steps },
    systemOptions,
    fabric: 'virtual',
    seed: 1,
    evaluateEvery: steps,
    evaluationEpisodes: 10,
    ...more,
  })
}

const score = async (...args: Parameters<typeof learn>) => (await learn(...args)).summary.finalMetric

/** Writes a game in which each of three players sees `value`, and the team earns 1 for each player whose action is its number. */
function ownGame(value = '-7'): string {
  const file = join(folder(), 'game.mjs')
  writeFileSync(
    file,
    `export const game = { id: 'own', players: 3, observation: [4], actions: 3, make: () => ({
      terminated: false, truncated: false,
      reset(into) { this.terminated = false; const v = ${value}; into.set([v, 1, 0, 0, v, 0, 1, 0, v, 0, 0, 1]) },
      step(actions) { this.terminated = true; return actions.filter((action, player) => action === player).length },
    }) }`,
  )
  return file
}

describe('rl-q', () => {
  it('takes the shortest path along the cliff, while SARSA keeps away from it', async () => {
    const options = { epsilon: 0.2, exploration: 0, decay: 0.3 }
    expect(await score('rl-q', 'cliff-walking', 40_000, options)).toBe(-13)
    expect(await score('rl-q', 'cliff-walking', 40_000, { ...options, target: 'expected-sarsa' })).toBeLessThan(-13)
    const start = async (target: string) =>
      (await learn('rl-q', 'cliff-walking', 40_000, { ...options, target })).learned['out.weight']?.values[36]
    // Value iteration gives the first step of the shortest path this value.
    expect(await start('q-learning')).toBeCloseTo(-12.2479, 3)
    expect(await start('sarsa')).toBeLessThan(-15)
  })

  it('sends two numbers per value in each average, and nothing with a shared table', async () => {
    const run = (table: string) => learn('rl-q', 'frozen-lake', 8000, { table }, { workers: 2 })
    // Each of four rounds has an all-reduce of the table and one of a number; a fifth number ends the run.
    expect(summedBytes(await run('averaged'))).toBe(2 * (4 * 2 * 4 * 64 + 5 * 8))
    const shared = await run('shared')
    expect(summedBytes(shared)).toBe(2 * 8)
    expect(Array.from(shared.learned['table:counts']?.values ?? []).reduce((a, b) => a + b)).toBeGreaterThanOrEqual(8000)
  })

  it('resumes with its values and counts', async () => {
    const out = folder()
    await learn('rl-q', 'frozen-lake', 3000, {}, { out })
    const { learned } = await learn('rl-q', 'frozen-lake', 5000, {}, { out, resume: out, evaluateEvery: 3000 })
    expect(Array.from(learned['table:counts']?.values ?? []).reduce((a, b) => a + b)).toBe(5000)
  })
})

describe('tables for games', () => {
  it('finds the best pair of the climbing game only with hysteresis or joint values', async () => {
    const scores = []
    for (const rule of ['plain', 'hysteretic', 'joint']) scores.push(await score('rl-iql', 'games/climbing', 5000, { rule }))
    expect(scores.map((each) => each === 11)).toEqual([false, true, true])
  })

  it('rl-vdn learns values whose sum is the return, and rl-iql values that are each the return', async () => {
    const best = async (system: string) => {
      const values = Array.from((await learn(system, ownGame(), 3000, { epsilon: 0 })).learned['table:values']?.values ?? [])
      return [0, 1, 2].reduce((sum, player) => sum + Math.max(...values.slice(3 * player, 3 * player + 3)), 0)
    }
    expect(await best('rl-vdn')).toBeCloseTo(3, 2)
    expect(await best('rl-iql')).toBeCloseTo(9, 2)
  })

  it.each(['plain', 'joint'])('saves a %s table as a network that knows only the observations of the run', async (rule) => {
    await using policy = (await learn('rl-iql', ownGame(), 5000, { rule })).policy
    const actions = (value: number) =>
      Promise.all(
        [
          [1, 0, 0],
          [0, 1, 0],
          [0, 0, 1],
        ].map((player) => policy.act([value, ...player])),
      )
    expect([await actions(-7), await actions(-6)].map(String)).toEqual(['0,1,2', '0,0,0'])
  })

  it('learns perfect nim against itself', async () => {
    await using policy = (await learn('rl-iql', 'games/nim', 200_000)).policy
    for (const stones of [1, 2, 3, 5, 6, 7, 9, 10, 11, 13, 14, 15])
      for (const player of [0, 1]) {
        const observation = new Float32Array(24)
        observation[stones] = observation[21] = observation[22 + player] = 1
        expect(await policy.act(observation)).toBe((stones % 4) - 1)
      }
  })

  it.each(['rl-iql', 'rl-vdn'])('%s sends the rows that it updated', async (system) => {
    const run = await learn(system, 'games/climbing', 4000, {}, { workers: 2 })
    // In each of two rounds, two workers send a length, and two rows with w = 3 and a = 3.
    expect(bytesIn(run, 'gather')).toBe(2 * 2 * (4 + 2 * 4 * (3 + 2 * 3)))
  })

  it('resumes with the table, and repeats a run of several workers on threads', async () => {
    const out = folder()
    const first = await learn('rl-vdn', 'games/swap', 300_000, {}, { out, workers: 3 })
    expect(first.summary.finalMetric).toBeGreaterThan(-15)
    expect((await learn('rl-vdn', 'games/swap', 300_000, {}, { workers: 3, fabric: 'threads' })).learned).toEqual(first.learned)
    expect(await score('rl-vdn', 'games/swap', 300_003, {}, { out, resume: out, workers: 3, evaluateEvery: 300_000 })).toBeGreaterThan(-15)
  })
})

describe('rl-mappo', () => {
  it.each([{}, { critic: 'independent', sharing: false }])('gives each player its own action with %o', async (options) => {
    const run = await learn('rl-mappo', ownGame('1'), 3000, options, { workers: 2 })
    await using policy = run.policy
    expect(run.summary.finalMetric).toBe(3)
    expect(await policy.act([1, 0, 0, 1])).toBe(2)
    expect(policy.model.model.parameters.filter(({ name }) => name.includes('critic'))).toEqual([])
  })

  it('trains a central critic on what the other player sees, and sends its gradient', async () => {
    const model = nn.dqn({ state: [32], actions: 5, body: { hidden: [] } })
    const options = { environments: 2, unroll: 8, epochs: 2, minibatches: 1 }
    const weights = async (learningRate: number) => {
      const run = await learn('rl-mappo', 'games/swap', 32, { ...options, learningRate }, { model, workers: 2 })
      expect(run.summary.steps).toBe(32)
      const n = 4 * (run.learned['slot:0']?.values.length ?? 0)
      expect(summedBytes(run)).toBe(2 * (2 * n + 2 * 48))
      // The other player's row starts at 32, and player 1 starts in cell 10.
      return run.learned['team-critic.d1.weight']?.values[32 + 10]
    }
    expect(await weights(1e-3)).not.toBe(await weights(0))
  })
})

it('explains what does not fit in one line', async () => {
  const model = nn.dqn({ state: [3], actions: 3 })
  const failures: [() => Promise<unknown>, string][] = [
    [() => learn('rl-ppo', 'games/swap', 10), 'games/swap has several players'],
    [() => learn('rl-iql', 'cart-pole', 10), 'rl-iql needs several players'],
    [() => learn('rl-q', 'cart-pole', 10), 'a table needs one-hot observations'],
    [() => learn('rl-vdn', 'games/nim', 1000), 'the players are not a team'],
    [() => learn('rl-iql', ownGame('0.5'), 10), 'expected integers from −100 to 100, got 0.5'],
    [() => learn('rl-iql', 'games/climbing', 10, {}, { model }), 'rl-iql learns a table'],
    [() => learn('rl-mappo', 'games/climbing', 10, { sharing: false }, { model }), 'all players share your model'],
  ]
  for (const [run, message] of failures) await expect(run()).rejects.toThrow(message)
})
