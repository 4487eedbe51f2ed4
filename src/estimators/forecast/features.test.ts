import { expect, it } from 'vitest'
import { featuresOf, trainingRows } from './features.ts'
import { outlookOf } from './outlook.ts'
import { detectSeasons, type Frame, pastUntil, type Series } from './past.ts'
import { errorsOf } from './scores.ts'
import { study } from './study.ts'
import { rollingFolds, windowAt } from './windows.ts'

let state = 7
function random(): number {
  state = (state * 48271) % 2147483647
  return state / 2147483647
}

const frame: Frame = { timeline: { unit: 'number', origin: 0, step: 1 }, seasons: [4, 12], horizon: 6 }
const steps = { timeline: frame.timeline, seasons: frame.seasons, known: [] }
const all: Series[] = [0, 3, 30].map((start) => ({
  ...steps,
  key: [String(start)],
  start,
  values: Float64Array.from({ length: 70 - start }, (_, at) => (at % 11 === 5 ? Number.NaN : 10 * random())),
}))
const changedAfter = (series: Series, position: number): Series => ({
  ...series,
  values: series.values.map((value, at) => (series.start + at > position ? -1000 * random() : value)),
})

it('lets no feature and no method see a value after the origin', () => {
  const seen = (series: Series, origin: number) =>
    windowAt(series, origin, 6).map((window) => [
      [1, 2, 3, 4, 5, 6].map((step) => featuresOf(window, frame)?.row(step)),
      outlookOf(window, frame),
    ])
  for (let origin = 3; origin < 68; origin += 3) expect(seen(changedAfter(all[1], origin), origin)).toEqual(seen(all[1], origin))
  expect(seen(changedAfter(all[1], 39), 40)[0][0]).not.toEqual(seen(all[1], 40)[0][0])
})

it('trains each fold only on values before its windows, in all series', () => {
  const { choice, test } = rollingFolds(all, 6)
  expect([choice.length, test.length]).toEqual([3, 2])
  for (const { cutoff, windows } of [...choice, ...test]) {
    const changed = all.map((series) => changedAfter(series, cutoff))
    const adjusted = (series: Series) => ({ ...pastUntil(series, cutoff), ...study({ series, cutoff, origins: [] }, frame) })
    expect(trainingRows(changed.map(adjusted), frame)).toEqual(trainingRows(all.map(adjusted), frame))
    expect(Math.min(...windows.map(({ origin }) => origin))).toBeGreaterThanOrEqual(cutoff)
  }
  expect(Math.max(...choice[2].windows.map(({ origin, truth }) => origin + truth.length))).toBe(test[0].cutoff)
})

it('repeats the last known season, and scores only known values', () => {
  const values = Float64Array.of(1, 2, 3, 4, 5, 6, Number.NaN, 8, 6, Number.NaN, 12)
  const [windows, pairs] = [windowAt({ ...steps, seasons: [2], key: [], start: 0, values }, 7, 3), { ...frame, seasons: [2], horizon: 3 }]
  expect(outlookOf(windows[0], pairs).naive).toEqual([5, 8, 5])
  expect(errorsOf(windows, [[5, 8, 5]], pairs)).toEqual({ mae: 4, mase: 2, rmse: 5 })
})

it('finds a season only if there is one', () => {
  expect(detectSeasons([Float64Array.from({ length: 200 }, (_, at) => at + (at % 9) + random())])).toEqual([9])
  expect(detectSeasons([Float64Array.from({ length: 200 }, random)])).toEqual([])
})
