import { expect, it } from 'vitest'
import type { StreamTask } from './block.ts'
import { RunningScores } from './running-scores.ts'

function scoresOf(task: StreamTask, predictions: readonly number[], targets: readonly number[]) {
  const running = new RunningScores(task, 3, 4)
  for (const [row, prediction] of predictions.entries()) running.add(prediction, prediction, targets[row])
  return running.scores
}

// The expected values are those of scikit-learn's accuracy_score, cohen_kappa_score, r2_score and roc_auc_score.
it('gives accuracy and kappa, and counts a missing prediction as an error', () => {
  const { score, windowScore, kappa } = scoresOf('classification', [0, 0, 2, 2, 0, 2], [2, 0, 2, 2, 0, 1])
  expect([score, windowScore, kappa]).toEqual([4 / 6, 3 / 4, expect.closeTo(0.428571, 5)])
  expect(scoresOf('classification', [Number.NaN, 0], [0, 0]).score).toBe(0.5)
})

it('gives the score of the most frequent class, or of the mean', () => {
  expect(scoresOf('classification', [0, 0, 0, 0, 0, 0], [2, 0, 2, 2, 0, 1]).baselineScore).toBe(3 / 6)
  expect(scoresOf('regression', [5, 5], [1, 2]).baselineScore).toBe(0)
})

it('gives R², also far from 0', () => {
  const far = (values: number[]): number[] => values.map((value) => 1e9 + value)
  expect(scoresOf('regression', far([2.5, 0, 2, 8]), far([3, -0.5, 2, 7])).score).toBeCloseTo(0.948608, 5)
  expect(scoresOf('regression', [1], [2]).score).toBeNaN()
})

it('counts a missing value like a prediction of the mean so far', () => {
  expect(scoresOf('regression', [Number.NaN, 3, Number.NaN], [1, 3, 5]).score).toBe(1 - 9 / 8)
})

it('gives the AUC of the rarer class, whichever number it has', () => {
  const anomalies = [0.1, 0.4, 0.35, 0.8, 0.2]
  expect(scoresOf('anomalies', anomalies, [0, 0, 1, 1, 0]).score).toBeCloseTo(5 / 6)
  expect(scoresOf('anomalies', anomalies, [1, 1, 0, 0, 1]).score).toBeCloseTo(5 / 6)
})

it('gives the mean distance of clusters', () => {
  expect(scoresOf('clustering', [6, 1, 1, 1, 1], [])).toEqual({ score: 2, windowScore: 1, kappa: Number.NaN, baselineScore: Number.NaN })
})
