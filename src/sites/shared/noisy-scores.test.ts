import { describe, expect, it } from 'vitest'
import { slow } from '../../../tests/slow.ts'
import { type Rng, rng } from '../../base/rng.ts'
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import { verdictOf } from '../../estimators/trust/verdict.ts'
import { noisyScores, noisyTerm } from './noisy-scores.ts'
import type { Answered } from './person-scores.ts'
import { noSample, scoringCost } from './scores.ts'

const classes = ['no', 'yes']

/** Half of the persons have each class. All visits of a person are equal. */
function drawn(random: Rng, size: number, accuracy: number, visits: number): Answered {
  const rows = upTo(size).flatMap(() => {
    const truth = Number(random.uniform() < 0.5)
    const predicted = random.uniform() < accuracy ? truth : 1 - truth
    return upTo(visits).map(() => ({ truth, predicted }))
  })
  const persons = upTo(size).map((person) => upTo(visits).map((visit) => person * visits + visit))
  return { truth: rows.map(({ truth }) => truth), predicted: rows.map(({ predicted }) => predicted), persons }
}

/** Scores 200 samples of four sites. */
function trials(epsilon: number, accuracy: number, visits = 1) {
  const [scoring, sizes, random] = [{ classes, epsilon, heldOut: 2 }, [60, 60, 40, 25], rng(1, 0)]
  const rows = sizes.map((size) => size * visits)
  return upTo(200).map(() => {
    const terms = sizes.map((size) => noisyTerm(scoring, drawn(random, size, accuracy, visits), drawn(random, 4 * size, 1, 1), random))
    const total = terms.reduce((sum, term) => sum.map((value, at) => value + term[at]!))
    return noisyScores(scoring, total, rows)
  })
}

describe('a score with noise', slow, () => {
  it.each([
    [1, 0.8, 1],
    [5, 0.8, 1],
    [30, 0.6, 1],
    [10, 0.8, 12],
  ])(
    'at epsilon %d has an interval that contains the accuracy %d in 90 to 99 of 100 trials, with %d visits',
    (epsilon, accuracy, visits) => {
      const { length } = trials(epsilon, accuracy, visits).filter(({ interval: [low, high] }) => low <= accuracy && accuracy <= high)
      expect(length).toBeGreaterThanOrEqual(180)
      expect(length).toBeLessThanOrEqual(198)
    },
  )

  it('has a cautious interval near 1, where it can miss only on one side', () => {
    expect(trials(5, 0.97).filter(({ interval: [low, high] }) => low <= 0.97 && 0.97 <= high).length).toBeGreaterThanOrEqual(190)
  })

  it('keeps a wide interval if the noise moves it far above 1', () => {
    const { accuracy, interval } = noisyScores({ classes, epsilon: 1, heldOut: 2 }, [200, 800, 500, 400, 400, 0, 0, 0, 0], [50, 50, 50, 50])
    expect([accuracy, ...interval]).toEqual([1, expect.closeTo(0.85, 1), 1])
  })

  it('is not known if the noise can explain it, and is clear otherwise', () => {
    const count = (code: string, all: ReturnType<typeof trials>) => all.filter((each) => verdictOf(each, noSample, []).code === code).length
    expect(count('untested', trials(5, 0.5))).toBeGreaterThanOrEqual(180)
    expect(count('untested', trials(1, 0.8))).toBe(200)
    expect(count('better', trials(5, 0.8))).toBeGreaterThanOrEqual(190)
  })

  it('is no better than the baseline if the noise is too small to hide a lead', () => {
    const scores = noisyScores(
      { classes, epsilon: 3, heldOut: 2 },
      [9000, 36_000, 6840, 31_680, 4320, 7920, 0, 1080, 0],
      [3000, 3000, 3000],
    )
    expect([scores.accuracy, scores.baseline.accuracy]).toEqual([0.88, 0.88])
    expect(verdictOf(scores, noSample, []).code).toBe('no-better')
  })

  it('has whole counts that agree with its rows and its accuracy', () => {
    for (const { cells, support, hits, rows, accuracy } of trials(1, 0.8, 3)) {
      expect(cells.every((cell) => Number.isInteger(cell.rows) && cell.rows > 0)).toBe(true)
      expect([sumOf(support), sumOf(hits)]).toEqual([rows, Math.round(accuracy * rows)])
    }
  })

  it('has the true confusion matrix if the noise is 0', () => {
    const scoring = { classes: ['a', 'b', 'c'], epsilon: 1, heldOut: 2 }
    const test = { truth: [0, 0, 0, 1, 2, 2], predicted: [0, 0, 1, 1, 0, 0], persons: upTo(6).map((row) => [row]) }
    expect(noisyScores(scoring, noisyTerm(scoring, test, test, { normal: () => 0 }), [6]).cells).toEqual([
      { truth: 0, predicted: 0, rows: 2 },
      { truth: 1, predicted: 1, rows: 1 },
      { truth: 0, predicted: 1, rows: 1 },
      { truth: 2, predicted: 0, rows: 2 },
    ])
  })

  it.each([2, 3, 7])('hides a person with any rows behind the noise that the ledger counts, with %d classes', (count) => {
    const none = drawn(rng(1, 0), 0, 1, 1)
    /** The changes by one person in each part of the rows. The ledger allows 1. */
    function changes(truth: number[], predicted: number[]): number[] {
      const person = { truth, predicted, persons: [upTo(truth.length)] }
      const parts = [
        [2, person, none],
        [2, none, person],
        [0, person, person],
      ] as const
      return parts.map(([heldOut, test, train]) => {
        const scoring = { classes: upTo(count).map(String), epsilon: 2, heldOut }
        const noise = noisyTerm(scoring, none, none, { normal: () => 1 })
        const change = noisyTerm(scoring, test, train, { normal: () => 0 }).map((value, at) => value / noise[at]!)
        return Math.hypot(...change.slice(2)) * scoringCost(2).noise
      })
    }
    for (const change of [...changes([1, 1], [1, 1]), ...changes([0], [1])]) expect(change).toBeCloseTo(1, 9)
    for (const change of changes([0, 1, 1], [0, 0, 1])) expect(change).toBeLessThan(1)
  })
})
