/** The rows and the folds on which a search compares its models. */
import { permutation, u } from '../../base/rng.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { take } from '../../data/rows/take.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import type { Fold } from '../model-selection/folds.ts'
import type { HeldOut } from '../model-selection/hold-out.ts'
import { foldsBy } from '../model-selection/rule-folds.ts'
import { pick } from '../model-selection/rows.ts'
import { evenSample, evenWeights } from '../trust/sample.ts'
import type { SearchBudget } from './search-budget.ts'

/** The search uses a random sample of a table with more rows or values than this. */
const largest = { rows: 300_000, values: 2 ** 26 } as const
const sampleStream = 32
const testStream = 33

interface SearchRows {
  readonly data: Dataset
  readonly folds: readonly Fold[]
  readonly weights: Float64Array | undefined
}

const mostRows = (data: Dataset): number => Math.min(largest.rows, isSparse(data.features) ? largest.rows : largest.values / widthOf(data))

/** @param isLarge - Whether the sample is drawn before the folds, so that no list of all rows is needed */
export function searchRows(parts: HeldOut, budget: SearchBudget, isLarge: boolean, seed: number): SearchRows {
  const train = changeDataset(parts.train, { test: undefined, assumed: undefined })
  const found = (isLarge ? foldsOfSample : sampleOfFolds)({ ...parts, train }, seed)
  return { ...found, folds: limitedFolds(found.folds, budget, seed) }
}

function foldsOfSample({ train, rule, weights }: HeldOut, seed: number): SearchRows {
  const size = Math.floor(mostRows(train))
  const data = evenSample(train, size)
  const folds = (): readonly Fold[] => foldsBy(rule, data, seed)
  return {
    data,
    folds: foldsOf({ train: data, all: data, rule, folds }, seed),
    weights: weights && evenWeights(weights.forFit.train, size),
  }
}

function sampleOfFolds(parts: HeldOut, seed: number): SearchRows {
  const [data, folds, weights] = [parts.train, foldsOf(parts, seed), parts.weights?.train]
  const most = mostRows(data)
  if (data.rows <= most) return { data, folds, weights }
  const kept: number[] = []
  const places = new Int32Array(data.rows).map((_, row) => (u(seed, sampleStream, row, 0) < most / data.rows ? kept.push(row) - 1 : -1))
  const within = (rows: Int32Array): Int32Array => rows.map((row) => places[row]).filter((place) => place >= 0)
  return {
    data: take(data, kept),
    folds: folds.map(([train, test]) => [within(train), within(test)] as Fold),
    weights: weights && pick(weights, Int32Array.from(kept)),
  }
}

/** Five folds. A small table is divided several times, because its scores are noisy. For a large table, three folds are enough. */
function foldsOf({ train, rule, folds }: HeldOut, seed: number): readonly Fold[] {
  // The latest folds of a time series come first, because they resemble the final fit most.
  const first = rule.kind === 'last' ? folds().toReversed() : folds()
  if (train.rows > 10_000) return first.slice(0, 3)
  const repeats = rule.kind === 'random' && train.rows < 600 ? [1] : []
  return [...first, ...repeats.flatMap((repeat) => foldsBy(rule, train, seed + repeat))]
}

function limitedFolds(all: readonly Fold[], { maxFolds, maxTestRows = Number.POSITIVE_INFINITY }: SearchBudget, seed: number): Fold[] {
  const folds = all.slice(0, maxFolds)
  const most = Math.ceil(maxTestRows / folds.length)
  const some = (rows: Int32Array): Int32Array =>
    permutation(seed, testStream, rows.length)
      .slice(0, most)
      .map((at) => rows[at])
  return folds.map(([train, test]) => [train, test.length > most ? some(test).sort() : test])
}
