/** Sorts the rows of a table into series with equal steps: it finds the grid of each series, and then the times at which it is open. */
import { isDeepStrictEqual } from 'node:util'
import { ConfigError, DataError } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { type Kind, kinds, oneOf, required } from '../../base/option-checks.ts'
import { sumOf } from '../../base/sums.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { counted, formatCount } from '../../base/text/format.ts'
import type { Dataset } from '../dataset.ts'
import { findGrid, isFar, movedBy, ownGrid, withEarlierWeekday } from './find-grid.ts'
import type { KnownColumn } from './known-columns.ts'
import { withOpenTimes } from './open-times.ts'
import { nameOf, type Point, type Series, seriesOf, slotsWithValue } from './points.ts'
import { targetValues } from './series-columns.ts'
import { type Group, type SeriesColumns, SeriesRows } from './series-rows.ts'
import { distinct, gapsOf, middleOf, modulo, shareOf } from './spacing.ts'
import { firstUsual, lastUsual } from './stray-times.ts'
import { timeCodes } from './time-codes.ts'
import { refuseTimes, type TimeColumn } from './time-column.ts'
import { dateOf, daySeconds, isOpen, parseStep, positionUpTo, stepDays, stepText, type Timeline, timeOfSlot } from './timeline.ts'

/** The columns that make series of a table. */
export interface SeriesOptions {
  /** The column with the dates or numbers that order the rows. Commas join several, such as `year,month,day`. */
  readonly time: string
  /** The columns that identify a series, such as the shop (default: all rows are one series). */
  readonly by?: string | readonly string[] | undefined
  /** The length of a step, such as `day`, `15 minutes` or `month`, or a number if the times are numbers (default: detected). */
  readonly step?: string | number | undefined
  /** How rows of one series in the same step are combined (default: `mean`, with a note). */
  readonly duplicates?: 'mean' | 'sum' | undefined
  /** The value of an open step without a row (default: `unknown`, but `zero` in a forecast that sums its duplicates). */
  readonly gaps?: 'unknown' | 'zero' | undefined
}

export const columnNames: Kind = { expected: 'a column name, or a list of them', fits: (value) => [value].flat().every(kinds.text.fits) }

/** The checks of {@link SeriesOptions}. */
export const seriesChecks = {
  time: required(kinds.text),
  by: columnNames,
  step: {
    expected: "a length such as hour, day, week, month or '15 minutes', or a number",
    fits: (step: unknown) => (typeof step === 'string' || typeof step === 'number') && parseStep(step) !== undefined,
  },
  duplicates: oneOf('mean', 'sum'),
  gaps: oneOf('unknown', 'zero'),
}

export interface RegularSeries {
  /** The timeline of most values. */
  readonly timeline: Timeline
  readonly series: Series[]
  /** They tell the user about each repair. */
  readonly notes: string[]
}

type Placed = Group & Readonly<{ timeline: Timeline; points: readonly Point[] }>

/** The most steps that series may have per row. This limits their memory. */
const maxStepsPerRow = 50

export function regularSeries(
  dataset: Dataset,
  options: SeriesOptions & Pick<SeriesColumns, 'onDoubt'>,
  knownColumns: readonly KnownColumn[] = [],
): RegularSeries {
  const rows = new SeriesRows(dataset, targetValues(dataset), { ...options, by: [options.by ?? []].flat(), knownColumns })
  const isDated = rows.time.date !== undefined
  const last = lastUsual(rows.timesOf(rows.groups), isDated)
  const groups = rows.groups
    .map((group) => rows.between(group, firstUsual(rows.timesOf([group]), isDated), last))
    .filter((group) => group.rows.length > 0)
  const times = groups.map((group) => rows.timesOf([group]))
  const grids = gridsOf(times, rows.time, options.step)
  const placed = withPatterns(groups.map((group, at) => ({ ...group, timeline: grids[at], points: rows.pointsOf(group, grids[at]) })))
  const alike = groupBy(placed, ({ timeline }) => patternOf(timeline))
  const sizes = alike.map((some) => sumOf(some.map(({ points }) => points.length)))
  const [{ timeline }] = alike[sizes.indexOf(Math.max(...sizes))]
  const doubt = doubtAbout(placed, times, timeline, options)
  if (doubt) {
    const { onDoubt = refuseTimes, step } = options
    if (doubt.isTooLong && step !== undefined) refuseTimes(doubt.text)
    onDoubt(doubt.text)
    if (doubt.isTooLong) return regularSeries(dataset, { ...options, step: medianStep(times, isDated) }, knownColumns)
  }
  const ofDuplicates = rows.doubtAboutDuplicates()
  if (ofDuplicates !== undefined) (options.onDoubt ?? refuseTimes)(ofDuplicates)
  for (const each of placed) noteClosed(rows, each)
  const series = placed.map((each) => seriesOf(each.key, each.timeline, each.points, options.gaps === 'zero' ? last : undefined))
  const others = placed.filter((each) => patternOf(each.timeline) !== patternOf(timeline)).map(nameOf)
  const steps = sumOf(series.map(({ values }) => values.length))
  const gaps = steps - sumOf(placed.map((each) => positionsOf(each).length))
  const { name, format } = rows.time
  const notes = [
    format?.code && `column ${name} is read as ${timeCodes[format.code].title} (numeric: ['${name}'] keeps plain numbers)`,
    ...rows.notes(),
    others.length > 0 && `these series have their own pattern of times, which their forecasts follow: ${listed(others)}`,
    gaps > 0 && `${options.gaps === 'zero' ? 'filled in 0' : 'found no value'} for ${counted(gaps, 'step')} of ${formatCount(steps)}`,
  ]
  return { timeline, series, notes: notes.filter((note) => typeof note === 'string') }
}

export function noteClosed(rows: SeriesRows, { key, timeline, points }: Omit<Placed, 'rows'>): void {
  for (const slot of slotsWithValue(points).reverse())
    if (!isOpen(timeline, slot)) rows.repair('did not use ROWS at times that are closed now', timeOfSlot(timeline, slot), nameOf({ key }))
}

/** Equal grids become one object. */
function gridsOf(times: readonly (readonly number[])[], { name, date, format }: TimeColumn, step: SeriesOptions['step']): Timeline[] {
  if (times.every(({ length }) => length < 2))
    throw new DataError(`time: no series has values at two different times in column ${name} (check the options time and by)`)
  const given = step === undefined ? undefined : parseStep(step)
  if (given && (given.unit === 'number') !== !date)
    throw new ConfigError(
      `step: column ${name} has ${date ? 'dates — expected a unit, such as day' : 'numbers — expected a number'}, got ${step}`,
    )
  const kind = date ? (format?.zone ? 'zone' : 'dates') : 'numbers'
  const usual = { ...findGrid(times, kind, given), ...(date === 'time' && { isTime: true }), format }
  const shared = sharing()
  let grid: Timeline = usual
  return times.map((own, at) => {
    // In most tables, all series have the same times.
    if (times.length > 1 && !isDeepStrictEqual(own, times[at - 1])) grid = ownGrid(own, usual, kind, given !== undefined)
    const near = grid.unit === usual.unit ? usual.origin : 0
    return shared({ ...withEarlierWeekday(grid, own), origin: near + modulo(grid.origin - near, grid.step) })
  })
}

function sharing(): (timeline: Timeline) => Timeline {
  const all = new Map<string, Timeline>()
  return (timeline) => {
    const id = JSON.stringify(timeline)
    if (!all.has(id)) all.set(id, timeline)
    return all.get(id)!
  }
}

/** A young or sparse series cannot show when it is closed, but all series of its grid together can. */
function withPatterns(all: readonly Placed[]): Placed[] {
  const usual = new Map<Timeline, Timeline>()
  for (const same of groupBy(all, ({ timeline }) => timeline).filter(({ length }) => length > 1))
    usual.set(same[0].timeline, withOpenTimes(same[0].timeline, distinct(same.flatMap(({ points }) => slotsWithValue(points)))))
  const shared = sharing()
  return all.map((each) => ({
    ...each,
    timeline: shared(withOpenTimes(each.timeline, slotsWithValue(each.points), usual.get(each.timeline))),
  }))
}

/** Describes a timeline without its time of day. */
function patternOf(timeline: Timeline): string {
  const date = timeline.unit !== 'number' && stepDays(timeline) > 1 && dateOf(timeOfSlot({ ...timeline, earlier: undefined }, 0))
  return JSON.stringify([stepText(timeline), date, timeline.days, timeline.open])
}

const positionsOf = ({ timeline, points }: Placed): number[] =>
  points.filter(({ slot }) => isOpen(timeline, slot)).map(({ slot }) => positionUpTo(timeline, slot))

function medianStep(times: readonly (readonly number[])[], isDated: boolean): string | number {
  const gap = middleOf(times.flatMap(gapsOf))
  if (!isDated) return gap
  return gap < 1 ? `${Math.ceil(gap * daySeconds)} seconds` : `${Math.round(gap)} days`
}

function stepAdvice(usual: Timeline): string {
  if (usual.unit === 'month') return "write fiscal months like 2024-01, or set step: 'month' for calendar months"
  const longer = stepDays(usual) < 1 ? 'day' : stepDays(usual) <= 7 ? 'week' : 'month'
  return `correct wrong times, or set the step, as in step: '${usual.unit === 'number' ? 10 : longer}'`
}

/** Says whether the step was a bad guess. With `isTooLong`, the series would consist of gaps. */
function doubtAbout(
  all: readonly Placed[],
  times: readonly (readonly number[])[],
  usual: Timeline,
  options: SeriesOptions,
): { text: string; isTooLong?: boolean } | undefined {
  const fault = (got: string): string =>
    faultText(`time: column ${options.time} is not regular`, `a value every ${stepText(usual)}`, got, stepAdvice(usual))
  const gaps = all.flatMap((each) => gapsOf(positionsOf(each)))
  const [count, steps] = [gaps.length + all.length, sumOf(gaps) + all.length]
  const areEvents = options.step === undefined && stepDays(usual) < 1 / 24 && shareOf(gaps, (gap) => gap === 1) < 0.5
  const isTooLong = steps > maxStepsPerRow * count + 1000
  if (areEvents || isTooLong) return { text: fault(`${counted(count, 'value')} in ${counted(steps, 'step')}`), isTooLong }
  const moves = all.map(({ timeline }, at) => times[at].map((time) => movedBy(timeline, time)))
  // If neighbours move alike, the step is right, and the series has only changed its weekday or its clock.
  const isOff = shareOf(moves.flat(), isFar) >= 0.5 && shareOf(moves.flatMap(gapsOf), isFar) > 0.2
  return isOff ? { text: fault('most rows between two steps') } : undefined
}
