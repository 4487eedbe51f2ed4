/** `svm-dpsvm` sends support vectors between the neighbours of a graph. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, fit as run, type FitRun, type FitSpec } from '../../../dist/index.js'
import { deciderOf, machineFrom } from '../../../dist/systems/svm/parts/kernel-machine.js'

const rings = await data.load('ringnorm', { rows: 300, testRows: 500 })

const learn = (spec: Partial<FitSpec>): Promise<FitRun> =>
  run({ system: 'svm-dpsvm', data: rings, fabric: 'virtual', maxSteps: 60, timeoutMs: 30_000, ...spec })
const objectives = ({ state }: FitRun): number[] => Array.from(state['objective']!.values)

describe('svm-dpsvm', () => {
  const central = learn({})

  it.each(['ring', 'scale-free', 'full'])('every worker of a %s graph reaches the optimum of all rows', async (topology) => {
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
    const scores = deciderOf(machineFrom((await learn({ workers: 3 })).state))(Float64Array.from(features.values))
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

  it('resumes with the same bits after a stop or a lost worker', async () => {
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
