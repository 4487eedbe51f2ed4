/** Systems that send parts of the model along a graph: support vectors between neighbours, and items between workers. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, fit as run, type FitRun, type FitSpec, type RunEvent } from '../../dist/index.js'
import { factorsFrom, ratingsOf } from '../../dist/learners/factors/factors.js'
import { decisions, machineFrom } from '../../dist/learners/svm/kernel-machine.js'
import { slow, slowExcept } from '../slow.ts'

const rings = await data.load('ringnorm', { rows: 300, testRows: 500 })

const learn = (spec: Partial<FitSpec>): Promise<FitRun> =>
  run({ system: 'svm-dpsvm', data: rings, fabric: 'virtual', maxSteps: 60, timeoutMs: 30_000, ...spec })
const objectives = ({ state }: FitRun): number[] => Array.from(state['objective']!.values)

describe('svm-dpsvm', () => {
  const central = learn({})

  it.each(['ring', 'scale-free', 'full'])('every worker of a %s graph reaches the optimum of all rows', slowExcept(2), async (topology) => {
    const [optimum] = objectives(await central)
    const sites = objectives(await learn({ workers: 6, systemOptions: { topology } }))
    expect(sites).toHaveLength(6)
    for (const own of sites) expect(Math.abs(own / optimum! - 1)).toBeLessThan(1e-5)
  })

  it('is far from the optimum after one round, so it needs the messages of its neighbours', async () => {
    const [optimum] = objectives(await central)
    for (const own of objectives(await learn({ workers: 6, maxSteps: 1 }))) expect(own / optimum!).toBeLessThan(0.5)
  })

  it('converges although workers have rows of only one class', async () => {
    const sorted = data.take(
      rings,
      Int32Array.from({ length: 300 }, (_, row) => row).sort((a, b) => rings.target!.values[a]! - rings.target!.values[b]!),
    )
    const [optimum] = objectives(await central)
    for (const own of objectives(await learn({ data: sorted, workers: 6 }))) expect(Math.abs(own / optimum! - 1)).toBeLessThan(1e-5)
  })

  it('returns a model that predicts the test rows', async () => {
    const { features, target } = rings.test!
    const scores = decisions(machineFrom((await learn({ workers: 3 })).state), features.values)
    expect(scores.filter((score, row) => Number(score > 0) === target!.values[row]).length / 500).toBeGreaterThan(0.95)
  })

  it('accepts two classes with any names, and rejects other targets with one line', async () => {
    const [features, shape] = [rings.features.values as Float32Array, [300, 20]]
    const names = Array.from(rings.target!.values, (label) => (label === 1 ? 'out' : 'in'))
    const named = await learn({ data: data.fromArrays({ features, shape, target: names }) })
    expect(objectives(named)[0]).toBeCloseTo(objectives(await central)[0]!, 6)
    const refused = (target: Int32Array | Float32Array) => expect(learn({ data: data.fromArrays({ features, shape, target }) })).rejects
    await refused(Int32Array.from(names, (_, i) => i % 3)).toThrow(/svm: .* expected one of two classes per row, got 3 classes/)
    await refused(Float32Array.from(names, (_, i) => i / 2)).toThrow(/svm: .* expected one of two classes per row, got values/)
    const many = data.fromArrays({ features: new Float32Array(50_001), target: Int32Array.from({ length: 50_001 }, (_, i) => i % 2) })
    await expect(learn({ data: many })).rejects.toThrow(/svm: .* expected at most 50000, got 50001/)
  })

  it('resumes with the same bits after a stop or a lost worker', slow, async () => {
    const whole = await learn({ workers: 4 })
    for (const cut of [
      { maxSteps: 2 },
      { checkpointEverySeconds: 0, faults: [{ rank: 2, kind: 'crash', afterOperations: 25 }] },
    ] as const) {
      const out = mkdtempSync(join(tmpdir(), 'tutti-graphs-'))
      const first = learn({ workers: 4, out, ...cut })
      await ('faults' in cut ? expect(first).rejects.toThrow(/rank 2 lost/) : first)
      const rest = await learn({ workers: 4, out, resume: out })
      expect(rest.summary.resumedAt).toBeGreaterThan(0)
      expect(rest.state).toEqual(whole.state)
    }
  })
})

describe('mf-nomad', () => {
  /** Ratings by two factors and biases, without noise: 40 users, 30 items, two of three pairs. */
  const taste = (user: number, item: number): number => 3 + Math.sin(user) * Math.cos(2 * item) + Math.cos(3 * user) * Math.sin(item)
  const pairs = Array.from({ length: 1200 }, (_, n) => [n % 40, Math.floor(n / 40)] as const)
  const ratingsFor = (some: typeof pairs) =>
    data.fromArrays({
      features: Float32Array.from(some.flat()),
      shape: [some.length, 2],
      target: Float32Array.from(some, ([user, item]) => taste(user, item)),
    })
  const ratings = ratingsFor(pairs.filter(([user, item]) => (user + item) % 3 > 0))
  const unseen = ratingsFor(pairs.filter(([user, item]) => (user + item) % 3 === 0))
  const factorise = (spec: Partial<FitSpec>): Promise<FitRun> =>
    learn({
      system: 'mf-nomad',
      data: ratings,
      systemOptions: { factors: 4, rate: 0.05, slowing: 0, decay: 0.002 },
      maxSteps: 150,
      ...spec,
    })
  const error = ({ state }: FitRun): number => {
    const answers = ratingsOf(factorsFrom(state), unseen.features.values)
    return Math.sqrt(answers.reduce((sum, answer, row) => sum + (answer - unseen.target!.values[row]!) ** 2, 0) / unseen.rows)
  }

  it('predicts unseen ratings, on four workers as on one', async () => {
    for (const workers of [1, 4]) expect(error(await factorise({ workers }))).toBeLessThan(0.2)
  })

  it('resumes a finished run with any number of workers', slow, async () => {
    const out = mkdtempSync(join(tmpdir(), 'tutti-graphs-'))
    const half = await factorise({ workers: 3, out, maxSteps: 20 })
    const whole = await factorise({ workers: 2, out, resume: out })
    expect(whole.summary).toMatchObject({ status: 'done', steps: 150, resumedAt: 20 })
    expect(error(whole)).toBeLessThan(Math.min(0.2, error(half)))
  })

  it('returns the items to their owners when it is stopped', async () => {
    const [out, stop] = [mkdtempSync(join(tmpdir(), 'tutti-graphs-')), new AbortController()]
    const onEvent = (event: RunEvent): void => void (event.type === 'step' && event.step === 3 && stop.abort())
    const spec = { system: 'mf-nomad', data: ratings, fabric: 'threads', workers: 2, maxSteps: 100_000, out } as const
    const { summary, state } = await run(spec, { signal: stop.signal, onEvent })
    expect(summary.status).toBe('interrupted')
    expect(state['passes']!.values.every((passes) => passes > 0)).toBe(true)
    const { summary: next } = await run({ ...spec, resume: out, maxSteps: summary.steps + 2 })
    expect(next).toMatchObject({ status: 'done', steps: summary.steps + 2, resumedAt: summary.steps })
  })

  it('rejects rows that are not ratings with one line', async () => {
    const refused = (spec: Partial<FitSpec>) => expect(factorise({ workers: 2, ...spec })).rejects
    await refused({ data: rings }).toThrow(/ratings: expected rows of a user and an item with one rating, got 20 columns/)
    await refused({ partition: { kind: 'iid' } }).toThrow(/ratings: a user is split across workers .* \(partition byGroup, column 0\)/)
    const halves = data.fromArrays({ features: Float32Array.of(0, 0.5, 1, 1), shape: [2, 2], target: Float32Array.of(1, 2) })
    await refused({ data: halves }).toThrow(/ratings: invalid user or item number .* got 0.5 in row/)
  })
})
