import { expect, it } from 'vitest'
import { word } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { meanAbsoluteError, r2Score } from '../../data/metrics/regression.ts'
import { fewRowsWarnings, scoreGapWarnings } from './fit-warnings.ts'
import { classTally, valueTally } from './tally.ts'
import { verdictOf } from './verdict.ts'

const noise = (row: number, stream = 0): number => word(3, stream, row, 0) / 2 ** 32
const classes = ['no', 'yes']

/** A model that gives each row this probability of `yes`, which is the class of `share` of the rows. */
function classified(rows: number, share: number, probability: (label: number, row: number) => number) {
  const truth = upTo(rows).map((row) => Number(noise(row) < share))
  const values = Float64Array.from(truth, probability)
  const tally = classTally(classes, 0)
  for (const [row, label] of truth.entries()) tally.add(Number(values[row]! > 0.5), label, 1)
  return [tally.scores(), { truth, values, classes }] as const
}

it.each<[string, number, number, (label: number, row: number) => number]>([
  ['better', 200, 0.4, (label) => label],
  ['slightly-better', 2000, 0.4, (label, row) => (row % 20 === 0 ? label : 0)],
  ['ranks-better', 2000, 0.03, (label, row) => 0.1 * label + 0.2 * noise(row, 1)],
  ['no-better', 2000, 0.03, (_, row) => 0.2 * noise(row, 1)],
  ['no-better', 6, 0.5, (label) => label],
  ['worse', 200, 0.4, (label) => 1 - label],
  ['untested', 200, 0, (label) => label],
])('the verdict on classes is %s for %d rows', (code, rows, share, probability) => {
  expect(verdictOf(...classified(rows, share, probability), []).code).toBe(code)
})

it.each<[string, (right: number, row: number) => number]>([
  ['better', (right) => right],
  ['better', (right, row) => right + 0.2 * noise(row, 1)],
  ['no-better', () => 0.5 + 1e-9],
  ['worse', (_, row) => noise(row, 1)],
])('the verdict on weighted values is %s', (code, predict) => {
  const truth = upTo(300).map((row) => noise(row))
  const [values, sampleWeight] = [Float64Array.from(truth, predict), truth.map((_, row) => row % 3)]
  const tally = valueTally(truth.reduce((sum, value, row) => sum + value * (row % 3), 0) / 300, 0.5)
  for (const [row, right] of truth.entries()) tally.add(values[row]!, right, row % 3)
  const [r2, error] = [r2Score, meanAbsoluteError].map((metric) => expect.closeTo(metric(truth, values, { sampleWeight }), 10) as number)
  expect(tally.scores()).toMatchObject({ r2, meanAbsoluteError: error })
  expect(verdictOf(tally.scores(), { truth, values, classes: [] }, []).code).toBe(code)
})

function regressed(usual: number, predict: (right: number) => number) {
  const tally = valueTally(0.5, usual)
  for (const row of upTo(80)) tally.add(predict(row / 79), row / 79, 1)
  return tally.scores()
}

it('a model whose R² may be 0 is not clearly better', () => {
  const scores = regressed(0.9, () => 0.51)
  const { code, headline } = verdictOf(scores, { truth: [], values: new Float64Array(), classes: [] }, [])
  expect([code, headline]).toEqual(['slightly-better', 'The model is better than the baseline, but perhaps only slightly.'])
})

it('a warning leaves out an interval whose ends look equal', () => {
  const messageAt = (error: number) => fewRowsWarnings(regressed(0.5, (right) => right + error))[0]!.message
  expect(messageAt(0.001)).toContain('only 80 rows. For')
  expect(messageAt(0.1)).toContain('probably between 0.8')
})

it.each([
  [400, 0.94, 1],
  [400, 0.55, 0],
  [400, 0.2, 1],
  [10, 0.75, 0],
])('an accuracy of 0.5 on %d rows and of %d in the leaderboard gives %d warnings', (rows, accuracy, count) => {
  const [scores] = classified(rows, 0.5, (label, row) => (row % 2 ? label : 1 - label))
  const row = { name: 'a', options: {}, score: 1, std: 0, fitSeconds: 0, predictSeconds: 0, kind: 'tuned', isChosen: true } as const
  const search = { leaderboard: [{ ...row, scores: { accuracy } }], metric: { name: 'log loss', better: 'lower' } } as const
  expect(scoreGapWarnings(scores, search)).toHaveLength(count)
})
