import { expect, it } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import { verdictOf } from '../../estimators/trust/verdict.ts'
import { agreedDataset } from './agreed-dataset.ts'
import type { Summed } from './fixed-point.ts'
import type { RequestFor } from './request.ts'
import { pooledScores, sendScores } from './scores.ts'

/** Scores 100 persons with equal visits. Every fifth has the target 1. */
async function scoresOf(classes: string[] | undefined, visits: number, shareOf: (person: number) => number) {
  const request = { table: 'visits', columns: [{ name: 'x' }], target: { name: 'y', classes }, usual: 0 } as RequestFor<'score'>
  const owners = upTo(100 * visits).map((row) => row % 100)
  const truth = Float64Array.from(owners, (person) => Number(person % 5 === 0))
  const rows = agreedDataset(request, truth.length, new Float32Array(truth.length), truth)
  const persons = upTo(100).map((person) => upTo(visits).map((visit) => person + 100 * visit))
  const shares = owners.map(shareOf)
  const scored = { rows, truth, persons, shares, predicted: shares.map(Math.round) }
  const totals: Summed[] = []
  await sendScores(request, scored, { predict: async () => scored }, async (term) => {
    totals.push(term)
    return term
  })
  return pooledScores(request, totals)
}

it.each([
  ['classes', ['no', 'yes'], 10],
  ['classes without an error', ['no', 'yes'], 5],
  ['values', undefined, 10],
])('twelve equal visits make a score of %s no more certain than one', async (_, classes, every) => {
  const shareOf = (person: number) => Number(person % every === 0)
  const [{ scores: once }, { scores: often }] = [await scoresOf(classes, 1, shareOf), await scoresOf(classes, 12, shareOf)]
  const interval = once.interval.map((end) => expect.closeTo(end, 9))
  expect(often).toMatchObject({ rows: 1200, persons: 100, interval, lead: expect.closeTo(once.lead, 9) })
})

it('the verdict counts the rows in the bins of the probabilities, not the bins', async () => {
  const { scores, sample } = await scoresOf(['no', 'yes'], 1, (person) => (person % 5 === 0 ? 0.3 : 0.1))
  expect(verdictOf(scores, sample, []).code).toBe('ranks-better')
})
