/** `mf-nomad` passes the factors of items from worker to worker. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, fit as run, type FitRun, type FitSpec, type RunEvent } from '../../../dist/index.js'
import { factorsFrom, ratingsOf } from '../../../dist/systems/recommendation/parts/factors.js'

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
    run({
      system: 'mf-nomad',
      fabric: 'virtual',
      timeoutMs: 30_000,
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

  it('sends items in bundles, and fewer of them to a slow worker', async () => {
    const many = ratingsFor(Array.from({ length: 24_000 }, (_, n) => [n % 12, Math.floor(n / 12)] as const))
    const faults = [{ rank: 3, kind: 'slow', afterOperations: 0, factor: 3 }] as const
    const { traffic } = await factorise({ data: many, workers: 4, maxSteps: 8, systemOptions: { factors: 50 }, faults })
    const sentTo = (rank: number) => traffic.links.find(({ phase, from, to }) => phase === 'post' && from === 1 && to === rank)!
    expect(sentTo(3).bytes).toBeLessThan(0.6 * sentTo(2).bytes)
    expect(sentTo(2).bytes / sentTo(2).messages).toBeGreaterThan(5 * 4 * 53)
  })

  it('resumes a finished run with any number of workers', async () => {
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
    await refused({ data: await data.load('ringnorm', { rows: 300 }) }).toThrow(
      /ratings: expected rows of a user and an item with one rating, got 20 columns/,
    )
    await refused({ partition: { kind: 'iid' } }).toThrow(/ratings: a user is split across workers .* \(partition byGroup, column 0\)/)
    const halves = data.fromArrays({ features: Float32Array.of(0, 0.5, 1, 1), shape: [2, 2], target: Float32Array.of(1, 2) })
    await refused({ data: halves }).toThrow(/ratings: invalid user or item number .* got 0.5 in row/)
  })
})
