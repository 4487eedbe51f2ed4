/** A real and an artificial system side by side. Most tests use `virtual`, where a seed repeats a run exactly. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { type AgentRun, type AgentSpec, fit as fitSystem, nn, train } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { slow } from '../../slow.ts'
import { rng } from '../../../dist/base/rng.js'

const folder = mkdtempSync(join(tmpdir(), 'par-learn-'))
afterAll(() => rmSync(folder, { recursive: true }))

const learn = (steps: number, systemOptions: object, spec: Partial<AgentSpec> = {}): Promise<AgentRun> =>
  train({
    environment: 'maze',
    system: 'par-learn',
    fabric: 'virtual',
    workers: 3,
    until: { steps },
    systemOptions: { episodes: 1, exchangeEvery: 50, ...systemOptions },
    ...spec,
  })

/** The best value in the start of `maze`, which is cell 18. */
const startValue = ({ learned }: AgentRun): number => Math.max(...[0, 1, 2, 3].map((a) => learned['out.weight']!.values[54 * a + 18]!))

it('solves the maze with simulated steps, long before the real steps alone do', async () => {
  expect((await learn(2000, { planning: 0 })).summary.finalMetric).toBe(0)
  const run = await learn(2000, { planning: 50, stepMs: 1, synchronous: false })
  expect(run.summary.finalMetric).toBe(1)
  await using policy = run.policy
  const [maze, observation] = [policy.environment.make(rng(1)), new Float32Array(54)]
  let steps = 0
  for (maze.reset(observation); !maze.terminated && !maze.truncated; steps++) maze.step(await policy.act(observation), observation)
  expect(steps).toBeLessThanOrEqual(18)
})

it('finds the value of the shortest path, which takes 14 steps', slow, async () => {
  expect(startValue(await learn(8000, { epsilon: 1, learningRate: 1 }))).toBeCloseTo(0.95 ** 13, 6)
})

it('sends the table and the model to each predictor, and the table back', async () => {
  const { traffic } = await learn(500, {})
  const n = 4 * 54 * 4
  const bytes = traffic.links.filter(({ phase }) => phase === 'post').map((link) => `${link.from} → ${link.to}: ${link.bytes}`)
  // Each message has a header of 8 bytes, and one more message ends the run.
  const [there, back] = [10 * (5 * n + 20 + 8) + 8, 10 * (n + 8)]
  expect(bytes.sort()).toEqual([`0 → 1: ${there}`, `0 → 2: ${there}`, `1 → 0: ${back}`, `2 → 0: ${back}`])
})

it('waits for slow predictors only with `synchronous`', async () => {
  const options = { planning: 1000, stepMs: 0.01 }
  const tasksOf = ({ traffic }: AgentRun): number => traffic.links.find(({ phase, to }) => phase === 'post' && to === 1)!.messages - 1
  expect(tasksOf(await learn(500, { ...options, synchronous: false }, { workers: 2 }))).toBeLessThan(4)
  expect(tasksOf(await learn(500, options, { workers: 2 }))).toBe(10)
})

it('is Dyna-Q with one synchronous predictor, bit for bit', slow, async () => {
  const options = { exchangeEvery: 1, planning: 5, kappa: 1e-3 }
  expect((await learn(600, options, { workers: 2 })).learned).toEqual((await learn(600, options, { workers: 1 })).learned)
})

it('finds the new path of the blocking maze only with the bonus', slow, async () => {
  const goalsOf = async (kappa: number): Promise<number> => {
    const options = { kappa, learningRate: 1, exchangeEvery: 1, planning: 10 }
    const earned = async (steps: number, seed: number) =>
      (await learn(steps, options, { environment: 'blocking-maze', workers: 1, seed })).learned['actor:earned']!.values[0]!
    const goals: number[] = []
    for (const seed of [1, 2, 3, 4, 5]) goals.push((await earned(3000, seed)) - (await earned(1000, seed)))
    return Math.min(...goals)
  }
  expect(await goalsOf(0)).toBeLessThan(5)
  expect(await goalsOf(1e-3)).toBeGreaterThan(20)
})

it('gives the same table on every fabric and after resuming, with `synchronous`', slow, async () => {
  const options = { kappa: 1e-3 }
  const spec = { environment: 'blocking-maze', out: join(folder, 'run') }
  await learn(777, options, { ...spec, fabric: 'threads' })
  const resumed = await learn(1500, options, { ...spec, resume: spec.out, fabric: hasMpi() ? 'mpi' : 'threads' })
  expect(resumed.learned).toEqual((await learn(1500, options, { environment: spec.environment })).learned)
})

it('takes the simulated steps itself if its only predictor is lost', slow, async () => {
  const faults = [{ rank: 1, kind: 'crash', afterOperations: 6 }] as const
  expect((await learn(2000, { planning: 50 }, { workers: 2, faults })).summary.finalMetric).toBe(1)
})

it('rejects what a table cannot learn', async () => {
  await expect(learn(10, {}, { environment: 'cart-pole' })).rejects.toThrow('cart-pole: a table needs one-hot observations')
  await expect(learn(10, {}, { model: nn.dqn({ state: [54], actions: 4 }) })).rejects.toThrow('par-learn learns a table')
  await expect(fitSystem({ system: 'par-learn' })).rejects.toThrow('the system learns by acting')
})
