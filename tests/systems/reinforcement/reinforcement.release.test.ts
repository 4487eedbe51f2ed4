/**
 * Agents on every fabric, and the defining step of each system, with a test that fails if that step is replaced. Most tests use `virtual`,
 * where a seed repeats a run exactly. How reliably the systems solve CartPole would take many seeds, and is not tested here.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type AgentRun, type AgentSpec, loadModel, nn, train } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'

const folder = mkdtempSync(join(tmpdir(), 'agents-'))
afterAll(() => rmSync(folder, { recursive: true }))

const learn = (spec: Partial<AgentSpec>): Promise<AgentRun> =>
  train({ environment: 'cliff-walk', fabric: 'virtual', workers: 3, seed: 1, evaluateEvery: 1000, timeoutMs: 60_000, ...spec })

const returnOf = ({ summary }: AgentRun): number => summary.finalMetric as number

describe.each([
  ['rl-impala', ['virtual', 'threads', 'mpi']],
  ['rl-apex', ['virtual', 'threads', 'mpi']],
  ['rl-a3c', ['virtual', 'threads']],
] as const)('%s', (system, fabrics) => {
  it.each(fabrics.filter((fabric) => fabric !== 'mpi' || hasMpi()))('learns to act on %s', async (fabric) => {
    const run = await learn({ system, fabric, environment: 'cart-pole', evaluateEvery: 2000, until: { steps: 200_000, return: 150 } })
    expect(returnOf(run)).toBeGreaterThanOrEqual(150)
    await using policy = run.policy
    // The cart moves towards the side to which the pole falls.
    expect(await Promise.all([policy.act([0, 0, 0.1, 0.5]), policy.act([0, 0, -0.1, -0.5])])).toEqual([1, 0])
  })

  it('resumes where it was stopped', async () => {
    const spec = { system, out: join(folder, system), until: { steps: 1e9 } }
    const stop = new AbortController()
    const onEvent = ({ type }: { type: string }): void => void (type === 'evaluation' && stop.abort())
    const first = await train({ environment: 'cliff-walk', fabric: 'virtual', workers: 3, ...spec }, { signal: stop.signal, onEvent })
    expect(first.summary.status).toBe('interrupted')
    const until = { steps: first.summary.steps + 3000 }
    const second = await train({ environment: 'cliff-walk', fabric: 'virtual', workers: 3, ...spec, until, resume: spec.out })
    expect(second.summary).toMatchObject({ status: 'done' })
    expect(second.summary.steps).toBeGreaterThanOrEqual(until.steps)
    expect(loadModel(spec.out).model.parameters.length).toBe(second.policy.model.model.parameters.length)
  })

  it('stays finished after reaching its target, until the target is raised', async () => {
    const out = join(folder, `${system}-ended`)
    const spec = { system, environment: 'cart-pole', evaluateEvery: 500, out } as const
    const ended = await learn({ ...spec, until: { return: 30 } })
    const again = await learn({ ...spec, until: { return: 25 }, resume: out })
    expect(again.summary.steps).toBe(ended.summary.steps)
    expect(again.metrics).toEqual(ended.metrics)
    expect(again.policy.model.values).toEqual(ended.policy.model.values)
    const better = await learn({ ...spec, until: { return: returnOf(ended) + 20 }, resume: out })
    expect(better.summary.steps).toBeGreaterThan(ended.summary.steps)
  })
})

it('rl-impala solves the cliff walk with very stale actors, but only with its correction', async () => {
  const systemOptions = { ahead: 1000, unroll: 8, batch: 4, learningRate: 2e-3 }
  const spec = { system: 'rl-impala', workers: 9, until: { steps: 8000 } }
  expect(returnOf(await learn({ ...spec, systemOptions }))).toBeGreaterThan(0.9)
  expect(returnOf(await learn({ ...spec, systemOptions: { ...systemOptions, correction: 'none' } }))).toBeLessThan(0.5)
})

it('rl-a3c: four workers reach the target faster than one', async () => {
  const spec = { system: 'rl-a3c', environment: 'cart-pole', evaluateEvery: 4000, until: { steps: 200_000, return: 300 } }
  const [alone, four] = [await learn({ ...spec, workers: 1 }), await learn({ ...spec, workers: 4 })]
  expect(four.summary.trainSeconds).toBeLessThan(0.6 * alone.summary.trainSeconds)
})

it('rl-apex samples by priority', async () => {
  const spec = { system: 'rl-apex', until: { steps: 1500 } }
  const [byPriority, again, alike] = [await learn(spec), await learn(spec), await learn({ ...spec, systemOptions: { priority: 0 } })]
  expect(again.learned).toEqual(byPriority.learned)
  expect(alike.learned).not.toEqual(byPriority.learned)
})

it('a custom environment is loaded from a file', async () => {
  const file = join(folder, 'coin.mjs')
  writeFileSync(
    file,
    `export const coin = {
      id: 'coin', observation: [1], actions: 2,
      make: () => ({ terminated: true, truncated: false, reset: (into) => into.fill(1), step: (action) => action }),
    }`,
  )
  const run = await learn({ environment: file, system: 'rl-a3c', fabric: 'threads', workers: 2, until: { steps: 20_000, return: 1 } })
  expect(returnOf(run)).toBe(1)
})

it.each([
  [{ system: 'rl-impala', workers: 1 }, /rl-impala: with 1 worker, none has the role actor — expected at least 2 workers/],
  [{ system: 'rl-a3c', fabric: 'mpi' }, /rl-a3c: does not run on mpi — expected virtual, threads/],
  [{ system: 'km-lloyd' }, /km-lloyd learns from rows — expected data/],
  [{ environment: 'cart-pol' }, /no environment cart-pol — did you mean cart-pole/],
  [{ model: nn.dqn({ state: [3], actions: 3 }) }, /expected state \[3\] → 4, .*, got state \[3\] → 3/],
  [{ until: { metric: 475 } as never }, /until: .*metric/],
] as const)('rejects %j with one line', async (spec, line) => {
  await expect(learn(spec as Partial<AgentSpec>)).rejects.toThrow(line)
})
