import { ConfigError, DataError, ShapeError } from '../../base/errors.ts'
import { type Kind, kinds, oneOf, required, requireKind, requireOptions } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { upTo } from '../../base/up-to.ts'
import { type Dataset, isDataset } from '../dataset.ts'
import { requireRoomToStore, RowWriter } from '../disk/row-writer.ts'
import { makeDataset } from '../make-dataset.ts'
import { calendarOf } from './calendar.ts'
import type { Series } from './points.ts'
import { type RegularSeries, regularSeries, type SeriesOptions, seriesChecks } from './regular-series.ts'
import { lastPositionAt, seasonsOf, textAt, timeAt } from './timeline.ts'
import { warn } from '../../base/warn.ts'

/** Options of {@link windows}. */
export interface WindowOptions extends SeriesOptions {
  /** Number of future steps in the target. */
  readonly horizon: number
  /** Number of past steps in the features (default: twice the horizon or the season, whichever is longer, and at least 8). */
  readonly length?: number
  /** The last steps, which only test rows have as targets: a fraction below 1, or a number; 0 for none (default: 0.2). */
  readonly test?: number
  /** Add calendar features to each step (default: true). */
  readonly calendar?: boolean
  /** Subtract the mean of a window's past values, and divide by the standard deviation of the series so far (default: true). */
  readonly scale?: boolean
}

/** The result of {@link windows}. */
export interface Windows {
  /** Features `[rows, length, channels]` and targets `[rows, horizon]`. Its field `test` has the later windows. */
  readonly train: Dataset
  /** The last window of each series, without a target. */
  readonly next: Dataset
  /** The names of the channels: `value`, then the calendar features. */
  readonly channels: readonly string[]
  /** The repairs that the table needed. */
  readonly notes: readonly string[]
  /** Gives the outputs of a network for one part their series, times and original units. */
  restore(part: 'train' | 'test' | 'next', outputs: ArrayLike<number>): { by: string[]; time: string; value: number }[]
}

/** A window whose target starts at index `at` of a series. `steps` has the channels of the whole series. */
type Window = Readonly<{ series: Series; steps: readonly number[][]; at: number; level: number; spread: number }>

const size: Kind = { expected: 'a fraction or a number of steps', fits: (value) => kinds.share.fits(value) || kinds.count.fits(value) }
const windowChecks = { horizon: required(kinds.count), length: kinds.count, test: size, calendar: kinds.flag, scale: kinds.flag }

/** Cuts the time series of a table into rows for a network. No feature depends on a value after its window. */
export function windows(dataset: Dataset, options: WindowOptions): Windows {
  requireKind('data.windows', 'dataset', required({ expected: 'a dataset', fits: isDataset }), dataset)
  requireOptions('data.windows', options ?? {}, { ...seriesChecks, ...windowChecks })
  if (dataset.test) throw new ConfigError(`data.windows: ${dataset.name} is already split (pass all rows, and set the option test)`)
  const { timeline, series, notes } = seriesDespiteDoubts(dataset, options)
  const { horizon, length = 2 * Math.max(4, horizon, seasonsOf(timeline)[0] ?? 0), test = 0.2, scale = true } = options
  const calendarFor = (own = timeline) => (options.calendar === false ? { names: [], at: () => [] } : calendarOf(own, timeline))
  const channels = ['value', ...calendarFor().names]
  const usualPosition = (each: Series, at: number): number => lastPositionAt(timeline, timeAt(each.timeline, each.start + at))
  const first = series.reduce((least, each) => Math.min(least, usualPosition(each, 0)), Infinity)
  const end = series.reduce((most, each) => Math.max(most, usualPosition(each, each.values.length - 1) + 1), -Infinity)
  const cut = end - (test > 0 && test < 1 ? Math.max(horizon, Math.round(test * (end - first))) : test)
  const parts = { train: [] as Window[], test: [] as Window[], next: [] as Window[] }
  for (const each of series)
    for (const found of windowsOf(each, length, calendarFor(each.timeline).at)) {
      const window = scale ? { ...found, spread: found.spread || 1 } : { ...found, level: 0, spread: 1 }
      const future = each.values.subarray(window.at, window.at + horizon)
      if (future.length === 0) parts.next.push(window)
      if (future.length < horizon || future.includes(Number.NaN)) continue
      if (usualPosition(each, window.at) >= cut) parts.test.push(window)
      // A series that has not changed yet has no scale, so its targets could dominate the loss.
      else if (usualPosition(each, window.at + horizon - 1) < cut && (found.spread > 0 || !scale)) parts.train.push(window)
    }
  if (parts.next.length < series.length) notes.push(`left out ${series.length - parts.next.length} series with fewer than ${length} steps`)
  const rowsOf = (part: keyof typeof parts) => {
    if (parts[part].length > 0) return arraysOf(`${dataset.name} ${part}`, parts[part], length, part === 'next' ? 0 : horizon)
    const expected = `${length} steps that vary, then ${horizon} without a gap`
    const got = `${end - first} steps, with ${end - cut} for testing`
    throw new DataError(faultText(`data.windows: ${dataset.name} has no ${part} windows`, expected, got, 'change length, horizon or test'))
  }
  const restore: Windows['restore'] = (part, outputs) => {
    requireKind('restore', 'part', required(oneOf(...Object.keys(parts))), part)
    const count = parts[part].length * horizon
    if (outputs?.length !== count) throw new ShapeError(`restore: the outputs do not fit the ${part} windows — expected ${count} numbers`)
    return parts[part].flatMap(({ series: { key, start, timeline: own }, at, level, spread }, row) =>
      upTo(horizon).map((i) => ({ by: [...key], time: textAt(own, start + at + i), value: level + spread * outputs[row * horizon + i] })),
    )
  }
  const train = makeDataset({ ...rowsOf('train'), name: dataset.name, test: test > 0 ? makeDataset(rowsOf('test')) : undefined })
  return { train, next: makeDataset(rowsOf('next')), channels, notes, restore }
}

/** Irregular times give a warning and a guessed step. */
function seriesDespiteDoubts(dataset: Dataset, options: SeriesOptions): RegularSeries {
  const doubts = new Set<string>()
  const found = regularSeries(dataset, { ...options, onDoubt: (text) => void doubts.add(text) })
  for (const text of doubts) warn(text)
  return { ...found, notes: [...doubts, ...found.notes] }
}

/** Fills each gap with the last value before it. Interpolation would reveal the value after the gap. */
function filledForward(values: Float64Array): Float64Array {
  const filled = values.slice()
  for (let at = 1; at < filled.length; at++) if (Number.isNaN(filled[at])) filled[at] = filled[at - 1]
  return filled
}

function* windowsOf(series: Series, length: number, calendarAt: (position: number) => number[]): Generator<Window> {
  const values = filledForward(series.values)
  const steps = Array.from(values, (value, at) => [value, ...calendarAt(series.start + at)])
  let [sum, mean, squares] = [0, 0, 0]
  for (const [last, value] of values.entries()) {
    const [at, difference] = [last + 1, value - mean]
    mean += difference / at
    squares += difference * (value - mean)
    sum += value - (last < length ? 0 : values[last - length])
    if (at >= length) yield { series, steps, at, level: sum / length, spread: Math.sqrt(squares / at) }
  }
}

function arraysOf(name: string, rows: readonly Window[], length: number, horizon: number) {
  const width = rows[0].steps[0].length
  requireRoomToStore(rows.length, 4 * (length * width + horizon), `the windows of ${name}`)
  const features = new RowWriter('float32', rows.length * length * width)
  const targets = new RowWriter('float32', rows.length * horizon, 'target')
  for (const { steps, at, level, spread } of rows) {
    for (const step of steps.slice(at - length, at))
      for (let channel = 0; channel < width; channel++) features.push(channel === 0 ? (step[0] - level) / spread : step[channel])
    for (const [value] of steps.slice(at, at + horizon)) targets.push((value - level) / spread)
  }
  const target = horizon > 0 ? targets.finish([horizon]) : undefined
  return { name, features: features.finish([length, width]), target }
}
