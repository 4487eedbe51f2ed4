/** `lin-sgd` and `lin-dual` with more workers than classes. */
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { LinearSVC, SGDClassifier } from '../../../dist/estimators/index.js'
import { data, fit as fitSystem } from '../../../dist/index.js'
import { slow } from '../../slow.ts'
import { tempFolder } from '../../temp-folder.ts'
import { summedBytes } from '../traffic.ts'

const folder = tempFolder('divided-rows')
const waves = await data.load('waveform-21', { rows: 1501, testRows: 0 })
const order = Array.from({ length: waves.rows }, (_, row) => row).sort((a, b) => waves.target!.values[a]! - waves.target!.values[b]!)
const sorted = data.fromArrays({
  features: order.map((row) => Array.from(waves.features.values.subarray(21 * row, 21 * (row + 1)), (value) => value / 4)),
  target: order.map((row) => waves.target!.values[row]!),
  classes: ['a', 'b', 'c'],
})
const fabric = 'virtual'
const byRows = { fabric, workers: 7, systemOptions: { parallel: 'rows' } } as const

it.each(['hinge', 'squaredHinge'] as const)('lin-dual reaches the optimum of the %s loss on a sorted table', slow, async (loss) => {
  const sampleWeight = order.map((row) => row % 3)
  const one = await new LinearSVC({ loss }).fit(sorted, { fabric, sampleWeight, system: 'lin-dual' })
  const many = await new LinearSVC({ loss }).fit(sorted, { ...byRows, sampleWeight })
  expect(many.run_.summary.finalMetric).toBeCloseTo(one.run_.summary.finalMetric!, 3)
  expect(many.score(sorted)).toBeCloseTo(one.score(sorted), 2)
})

it.each([
  [{}, false],
  [{ average: true }, false],
  [{ penalty: 'l1' }, true],
] as const)('lin-sgd predicts a sorted table as well as one worker: %j', slow, async (options, passes) => {
  const one = await new SGDClassifier(options).fit(sorted, { fabric })
  const many = await new SGDClassifier(options).fit(sorted, { ...byRows, passes })
  expect(many.score(sorted)).toBeGreaterThan(one.score(sorted) - 0.02)
})

it.each([
  ['lin-sgd', 24 * 3],
  ['lin-dual', 5 * (22 * 3 + 2)],
])('%s sends the bytes of its formula, and resumes exactly', slow, async (system, numbers) => {
  const spec = { ...byRows, system, data: sorted, maxSteps: 2 }
  const out = join(folder, system)
  expect(summedBytes(await fitSystem({ ...spec, maxSteps: 1, out }))).toBe(8 * numbers * 2 * 6)
  expect((await fitSystem({ ...spec, resume: out })).state).toEqual((await fitSystem(spec)).state)
})

it.each(['lin-sgd', 'lin-dual'])('%s warns of workers without a class', async (system) => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  await fitSystem({ system, data: sorted, fabric, workers: 3, maxSteps: 1 })
  expect(String(warn.mock.calls)).not.toContain('can compute')
  await fitSystem({ system, data: sorted, fabric, workers: 4, maxSteps: 1 })
  expect(String(warn.mock.calls)).toContain(`${system}: only 3 of 4 workers can compute`)
})
