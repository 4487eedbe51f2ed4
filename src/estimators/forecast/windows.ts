/** Rolling windows: forecasts from earlier times, whose true values are known. */
import { DataError } from '../../base/errors.ts'
import { median } from '../../base/quantile.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { endOf, isKnown, type Past, pastOf, type Series } from './past.ts'

/** A past with the values that followed it. */
export interface Window extends Past {
  readonly series: Series
  readonly truth: Float64Array
}

/** Windows whose models are fitted on the values up to the position `cutoff`. All their true values are before those of the next fold. */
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

/**
 * Divides about the last half of the time into up to five folds. The earlier ones choose the model, and the later ones test it. All series
 * are cut at the same times, because one series may reveal the future of another.
 * @returns also `steps`, the length of a window, which is below the horizon if the series are short
 */
export function rollingFolds(all: readonly Series[], horizon: number): { choice: Fold[]; test: Fold[]; steps: number } {
  const times = usualTimes(all.filter(({ values }) => values.length >= fewestTimes))
  const steps = Math.min(horizon, Math.floor(times.length / 3))
  const length = Math.max(steps, Math.floor(times.length / 10))
  const count = times.length < fewestTimes ? 0 : Math.max(2, Math.min(5, Math.floor((0.6 * times.length) / length)))
  const origins = Math.min(length - steps + 1, 24, Math.ceil(400 / all.length))
  const folds = Array.from({ length: count }, (_, fold): Fold => {
    const first = times.length - 1 - (count - fold) * length
    const starts = Array.from(
      { length: origins },
      (_, at) => times[first + length - steps - Math.floor((at * (length - steps + 1)) / origins)],
    )
    const windows = starts.toReversed().flatMap((origin) => all.flatMap((series) => windowAt(series, origin, steps)))
    // The first few values of a new series give no reliable scale for its errors.
    return { cutoff: times[first], windows: windows.filter(({ values }) => values.length > Math.min(first, 5)) }
  }).filter(({ windows }) => windows.length > 0)
  if (folds.length < 2) {
    const most = all.reduce((count, { values }) => Math.max(count, values.filter(Number.isFinite).length), 0)
    const got = most < fewestTimes ? `at most ${most}` : 'too many gaps'
    throw new DataError(faultText('forecast: the series are too short', `${fewestTimes} times in a row`, got, 'add more history'))
  }
  const middle = Math.ceil(folds.length / 2)
  return { choice: folds.slice(0, middle), test: folds.slice(middle), steps }
}

/** The positions with a value, from the median start to the median end. So one very long series does not decide the folds. */
function usualTimes(all: readonly Series[]): number[] {
  if (all.length === 0) return []
  const [first, last] = [Math.floor(median(all.map(({ start }) => start))), median(all.map(endOf))]
  const positions = Array.from({ length: last - first + 1 }, (_, at) => first + at)
  return positions.filter((position) => all.some((series) => isKnown(series, position)))
}
