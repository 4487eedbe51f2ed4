/** Rolling windows: forecasts from earlier times, whose true values are known. */
import { DataError } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { median } from '../../base/quantile.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { lastPositionAt, timeAt } from '../../data/series/timeline.ts'
import { endOf, isKnown, type Past, pastOf, type Series } from './past.ts'

/** A past with the values that followed it. */
export interface Window extends Past {
  readonly series: Series
  readonly truth: Float64Array
}

/** Windows whose models are fitted on the values up to the time `cutoff`. All their true values are before those of the next fold. */
export interface Fold {
  readonly cutoff: number
  readonly windows: readonly Window[]
}

/** A list with the window after `origin`. It is empty if the series has no value at the origin, or none in the window. */
export function windowAt(series: Series, origin: number, steps: number): Window[] {
  const first = origin - series.start + 1
  const truth = series.values.subarray(first, first + steps)
  return isKnown(series, origin) && truth.some(Number.isFinite) ? [{ ...pastOf(series, origin), series, truth }] : []
}

const fewestTimes = 9
/** With this many windows in a fold, more windows or folds hardly change a score. */
const enoughWindows = 400

/**
 * Divides about the last half of the time into up to five folds. The earlier ones choose the model, and the later ones test it. All series
 * are cut at the same times, because one series may reveal the future of another. Series that have ended get no windows.
 * @param mostSteps - The upper limit for the length of a window
 * @returns also `steps`, the length of a window, which is below the horizon if the series are short
 */
export function rollingFolds(
  all: readonly Series[],
  horizon: number,
  mostSteps = horizon,
): { choice: Fold[]; test: Fold[]; steps: number } {
  const long = all.filter(({ values }) => values.length >= fewestTimes)
  const current = goingOn(long, horizon)
  const times = usualTimes(current)
  const steps = Math.min(mostSteps, Math.floor(times.length / 3))
  const length = Math.max(steps, Math.floor(times.length / 10))
  const most = current.length < enoughWindows ? 5 : 3
  const count = times.length < fewestTimes ? 0 : Math.max(2, Math.min(most, Math.floor((0.6 * times.length) / length)))
  const origins = Math.min(length - steps + 1, 24, Math.ceil(enoughWindows / current.length))
  const folds = Array.from({ length: count }, (_, fold): Fold => {
    const first = times.length - 1 - (count - fold) * length
    const starts = Array.from(
      { length: origins },
      (_, at) => times[first + length - steps - Math.floor((at * (length - steps + 1)) / origins)],
    )
    const windows = current.flatMap((series) => windowsFrom(series, starts.toReversed(), steps, times[first + length]))
    // The first few values of a new series give no reliable scale for its errors.
    return { cutoff: times[first], windows: windows.filter(({ values }) => values.length > Math.min(first, 5)) }
  }).filter(({ windows }) => windows.length > 0)
  if (folds.length < 2) {
    // Long windows have few starting times, and each may be just before a gap.
    if (steps > 1) return rollingFolds(all, horizon, Math.ceil(steps / 2))
    const longest = all.reduce((count, { values }) => Math.max(count, values.filter(Number.isFinite).length), 0)
    const got = longest < fewestTimes ? `at most ${longest}` : 'too many gaps'
    throw new DataError(faultText('forecast: the series are too short', `${fewestTimes} times in a row`, got, 'add more history'))
  }
  const middle = Math.ceil(folds.length / 2)
  return { choice: folds.slice(0, middle), test: folds.slice(middle), steps }
}

/** The windows after the times `starts`. A series with fewer open times gets shorter windows, so that none passes the time `end`. */
function windowsFrom(series: Series, starts: readonly number[], steps: number, end: number): Window[] {
  const origins = new Set(starts.map((time) => lastPositionAt(series.timeline, time)))
  const last = lastPositionAt(series.timeline, end)
  return [...origins].flatMap((origin) => windowAt(series, origin, Math.min(steps, last - origin)))
}

const endTime = (series: Series): number => timeAt(series.timeline, endOf(series))

/** The series whose last value is at most a horizon, or a twentieth of their length, before the end of the table. */
function goingOn(all: readonly Series[], horizon: number): Series[] {
  const end = all.reduce((latest, series) => Math.max(latest, endTime(series)), -Infinity)
  return all.filter((series) => lastPositionAt(series.timeline, end) - endOf(series) <= Math.max(horizon, series.values.length / 20))
}

/** The times with a value on the most common timeline, from the median start to the median end. So no single series decides the folds. */
function usualTimes(all: readonly Series[]): number[] {
  if (all.length === 0) return []
  const alike = groupBy(all, ({ timeline }) => timeline).reduce((a, b) => (b.length > a.length ? b : a))
  const [first, last] = [Math.floor(median(alike.map(({ start }) => start))), median(alike.map(endOf))]
  const positions = Array.from({ length: last - first + 1 }, (_, at) => first + at)
  const known = positions.filter((position) => alike.some((series) => isKnown(series, position)))
  return known.map((position) => timeAt(alike[0].timeline, position))
}
