import { expect, it } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import type { SearchTrial } from '../../systems/search/autofit.ts'
import { keepsLimit, overrunText } from './final-time.ts'
import { ModelSearch } from './model-search.ts'
import type { SearchSite } from './search-setup.ts'

const targets = Float64Array.from(upTo(200), Math.sin)
const halves = [0, 100].map((first) => Int32Array.from(upTo(100), (row) => first + row))
const folds = [halves, halves.toReversed()]
/** The forest is better than the first estimator, but slower. */
const trials: Record<string, { seconds: number; quality: number }> = {
  DummyRegressor: { seconds: 0, quality: 0 },
  Ridge: { seconds: 0.5, quality: 0.5 },
  RandomForestRegressor: { seconds: 2, quality: 0.9 },
}

/** Starts a search of one minute. @param growth - The rows of the final fit, divided by those of a trial */
function start(growth: number, spentSeconds: number, request = {}, workers = 1) {
  const large = { spentSeconds, refitRows: [100 * growth], refitWorkers: workers, scoredRows: 0 }
  const columns = { numbers: [], codes: [], fewCodes: [], unscaled: [] }
  const input = { folds, columns, large, estimators: ['ridge', 'random-forest'], isEager: true, ...request }
  const options = { seconds: 60, trials: 0, members: 7, heldOutFolds: 0 }
  const site = { rows: 200, width: 1, classes: 0, seed: 1, worldSize: workers + 1, data: { targets }, journal: { next() {}, append() {} } }
  const searcher = new ModelSearch({ ...site, input, options } as unknown as SearchSite)
  return { searcher, large }
}

/** Plays a search with made-up times. */
function search(growth: number, spentSeconds: number) {
  const { searcher, large } = start(growth, spentSeconds)
  let now = 0
  for (let trial = searcher.next(now); trial; trial = searcher.next(now)) {
    const { seconds, quality } = trials[trial.model.kind]
    const predictions = Float64Array.from(folds[trial.fold][1], (row) => quality * targets[row])
    now += seconds
    searcher.done(trial, { scores: [], predictions, fitSeconds: seconds, scoreSeconds: 0 })
  }
  const { chosen, skipped } = searcher.outcome()
  return { ids: chosen.members.map(({ id }) => id), skipped, large, spent: spentSeconds + now, more: chosen.seconds! }
}

it.each([
  [15, 5, 'random-forest'],
  [20, 30, 'ridge'],
  [60, 5, 'ridge'],
])('keeps the limit with %i times the rows, after %i s of reading', (growth, reading, id) => {
  const { ids, skipped, spent, more } = search(growth, reading)
  expect(ids).toEqual([id])
  expect(Math.abs(spent + more - 60)).toBeLessThan(6)
  expect(skipped.map(({ reason }) => reason)).toEqual(id === 'ridge' ? ['its final fits are too slow for the time limit'] : [])
})

it('says of no estimator that others scored better, if the search ends before it can show its lead', () => {
  const reasons = upTo(40).flatMap((numTrials) => {
    // The first five folds decide which estimators get the others.
    const { searcher } = start(1, 0, { folds: upTo(4).flatMap(() => folds), large: undefined })
    for (let count = 0, trial = searcher.next(0); trial && count <= numTrials; count++, trial = searcher.next(0)) {
      const predictions = Float64Array.from(folds[trial.fold % 2][1], (row) => trials[trial.model.kind].quality * targets[row])
      searcher.done(trial, { scores: [], predictions, fitSeconds: 0.1, scoreSeconds: 0 })
    }
    return searcher.outcome().skipped.flatMap(({ name, reason }) => (name === 'random-forest' ? [reason] : []))
  })
  expect(new Set(reasons)).toEqual(new Set(['the search ended before its turn', 'stopped early, because the search ended']))
})

it('gives idle workers no other estimator without a deadline, unless the first one fails', () => {
  const { searcher } = start(15, 5)
  const asked = upTo(5).map(() => searcher.next(0))
  expect(asked.map((trial) => trial?.model.kind)).toEqual(['DummyRegressor', 'DummyRegressor', 'Ridge', 'Ridge', undefined])
  searcher.failed(asked[2]!, 'no')
  expect(searcher.next(1)?.model.kind).toBe('RandomForestRegressor')
})

it('ends after the first model if even that cannot keep the limit, and says why', () => {
  const { ids, large, spent, more } = search(400, 5)
  expect([ids, spent, more, keepsLimit(60, spent, more)]).toEqual([['ridge'], 6, 160, false])
  expect(overrunText(large, 60, spent, more)).toContain('raise --minutes to 5')
})

/** Plays a search of one minute with the times of boosting on three million rows. The second fold of the default ends before the first. */
function boost({ workers = 2, growth = 24, shortQuality = 0.89, set = {} }) {
  const id = 'hist-gradient-boosting'
  const { searcher } = start(growth, 4, { estimators: [id, 'ridge'], fixed: { [id]: set }, folds: [...folds, halves] }, workers)
  const running: { trial: SearchTrial; fitSeconds: number; quality: number; end: number }[] = []
  let now = 0
  for (;;) {
    const trial = running.length < workers && searcher.next(now)
    if (trial) {
      const trees = Number(trial.model.options?.['maxIter'])
      const { seconds, quality } = trials[trial.model.kind] ?? { seconds: 0.6 + 0.042 * trees, quality: trees < 60 ? shortQuality : 0.9 }
      running.push({ trial, fitSeconds: seconds, quality, end: now + Math.min(seconds * (1 - trial.fold / 100), trial.limitSeconds ?? 60) })
      continue
    }
    const ended = running.sort((a, b) => a.end - b.end).shift()
    if (!ended) break
    now = ended.end
    const { fitSeconds, quality } = ended
    const predictions = Float64Array.from(folds[ended.trial.fold % 2][1], (row) => quality * targets[row])
    const isLate = fitSeconds > (ended.trial.limitSeconds ?? 60)
    searcher.done(ended.trial, { scores: [], predictions, fitSeconds, scoreSeconds: 0, ...(isLate && { isLate }) })
  }
  const { chosen, tried } = searcher.outcome()
  const { members, seconds, shortened } = chosen
  return { trees: members[0].model.options?.['maxIter'], seconds: 4 + now + seconds!, isShortened: shortened === id, tried }
}

it.each([
  [1, 24, 30],
  [2, 24, 60],
  [3, 60, 30],
])('keeps the limit with fewer trees on %i workers', (workers, growth, trees) => {
  const found = boost({ workers, growth })
  expect(found).toMatchObject({ trees, isShortened: true, tried: 2 })
  expect(found.seconds).toBeLessThan(60)
})

it.each([
  ['they fit into the limit', { growth: 15 }],
  ['the user has set them', { set: { maxIter: 100 } }],
  ['the user has set the learning rate', { set: { learningRate: 0.1 } }],
  ['fewer are much worse', { growth: 40, shortQuality: 0.6 }],
  ['fewer diverge', { growth: 40, shortQuality: Number.NaN }],
])('keeps all trees if %s', (_, options) => {
  expect(boost(options)).toMatchObject({ trees: 100, isShortened: false })
})
