/**
 * Folds and their scores equal those of scikit-learn for random tables. tests/golden/differential/selection.py writes the expected values.
 */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { crossValidate, GaussianNB, GroupKFold, KFold, Ridge, StratifiedKFold } from '../../dist/index.js'
import type { Scoring } from '../../dist/estimators/model-selection/index.js'
import { drawTable } from './differential.ts'

type Label = string | number
interface Cut {
  readonly splits: number
  readonly y: readonly Label[]
  readonly groups: readonly number[]
  /** The test rows of each fold, or the error of scikit-learn. */
  readonly found: Readonly<Record<'KFold' | 'StratifiedKFold' | 'GroupKFold', readonly (readonly number[])[] | string>>
}
interface Scored {
  readonly seed: number
  readonly splits: number
  readonly found: Readonly<Partial<Record<'Ridge' | 'GaussianNB', Readonly<Record<'test' | 'train', Readonly<Record<string, number[]>>>>>>>
}
const golden = JSON.parse(readFileSync(new URL('../golden/differential/selection.json', import.meta.url), 'utf8')) as {
  readonly folds: readonly Cut[]
  readonly scores: readonly Scored[]
}
const makers = { KFold, StratifiedKFold, GroupKFold }

describe.each(Object.entries(makers))('%s', (name, Maker) => {
  const cuts = golden.folds.map((cut) => ({ ...cut, expected: cut.found[name as keyof typeof makers] }))
  const split = ({ splits: nSplits, y, groups }: Cut, more = {}): number[][] =>
    new Maker({ nSplits, ...more })
      .split(
        y.map(() => [0]),
        y,
        groups,
      )
      .map(([, test]) => [...test])

  it('splits rows as scikit-learn does', () => {
    for (const cut of cuts)
      if (typeof cut.expected === 'string') expect(() => split(cut)).toThrow(/ are too few for \d folds — expected a smaller nSplits$/)
      else expect(split(cut)).toEqual(cut.expected)
  })

  it('shuffling keeps every row in one fold, with the same sizes and classes, and whole groups', () => {
    for (const cut of cuts) {
      if (typeof cut.expected === 'string') continue
      const found = split(cut, { shuffle: true, seed: 3 })
      expect(found.flat().sort((a, b) => a - b)).toEqual(cut.y.map((_, row) => row))
      const classesOf = (fold: readonly number[]): string =>
        fold
          .map((row) => cut.y[row]!)
          .sort()
          .join()
      if (name === 'KFold') expect(found.map((fold) => fold.length)).toEqual(cut.expected.map((fold) => fold.length))
      if (name === 'StratifiedKFold') expect(found.map(classesOf)).toEqual(cut.expected.map(classesOf))
      if (name === 'GroupKFold')
        expect(found.flatMap((fold) => [...new Set(fold.map((row) => cut.groups[row]))])).toHaveLength(new Set(cut.groups).size)
    }
  })
})

it.each([
  ['Ridge', new Ridge(), 'values'],
  ['GaussianNB', new GaussianNB({ varSmoothing: 0.01 }), 'classes'],
] as const)('%s has the scores of scikit-learn on every fold', async (name, model, target) => {
  for (const { seed, splits, found } of golden.scores) {
    const expected = found[name]
    if (!expected) continue
    const { rows, x, weights, ...table } = drawTable(seed, { plain: true, least: 40 })
    const width = x.length / (rows + 5)
    const list = Array.from({ length: rows }, (_, row) => Array.from(x.subarray(row * width, (row + 1) * width)))
    const scoring = Object.keys(expected.test) as Scoring[]
    const how = { cv: splits, scoring, returnTrainScore: true, fabric: 'virtual', ...(weights && { sampleWeight: weights }) } as const
    const { testScores, trainScores } = await crossValidate(model, list, table[target], how)
    for (const each of Object.keys(expected.test))
      for (const [ours, theirs] of [
        [testScores[each]!, expected.test[each]!],
        [trainScores![each]!, expected.train[each]!],
      ] as const)
        for (const [fold, score] of theirs.entries()) expect(ours[fold], `${each} of seed ${seed}`).toBeCloseTo(score, 5)
  }
})
