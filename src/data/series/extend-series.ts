/** Adds new rows to the series of a model. They keep their grids, but their open times follow the rows. */
import { DataError } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { sumOf } from '../../base/sums.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { ownGrid, shifted, withEarlierWeekday } from './find-grid.ts'
import { withOpenTimes } from './open-times.ts'
import { idOf, nameOf, type Point, pointsIn, type Series, seriesOf, slotsWithValue } from './points.ts'
import { noteClosed, type SeriesOptions } from './regular-series.ts'
import type { Group, SeriesRows } from './series-rows.ts'
import { distinct } from './spacing.ts'
import { firstUsual, lastUsual } from './stray-times.ts'
import { isOpen, lastPositionAt, positionUpTo, slotOf, type Timeline, timeAt, timeOfSlot } from './timeline.ts'

export interface Extension {
  /** The timeline of most saved values. */
  readonly timeline: Timeline
  readonly gaps: SeriesOptions['gaps']
  /** Whether all series have `timeline` for ever, whatever their new rows (default: false). */
  readonly keepsTimeline?: boolean
}

export const endTime = ({ timeline, start, values }: Series): number => timeAt(timeline, start + values.length - 1)

/** @param savedKey - Gives the spelling that a key has in the saved series */
export function extendSeries(
  saved: readonly Series[],
  rows: SeriesRows,
  rules: Extension,
  savedKey = (key: readonly string[]) => key,
): { series: Series[]; notes: string[] } {
  const all = new Map(saved.map((each) => [idOf(each), each]))
  const [first, last] = usualRange(saved, rows, rules.timeline)
  const zerosUntil = rules.gaps === 'zero' ? last : undefined
  const [unseen, empty, steps]: [string[], string[], { missing: number; isLate: boolean }[]] = [[], [], []]
  for (const group of rows.groups.map((each) => rows.between({ ...each, key: savedKey(each.key) }, first, last))) {
    const found = all.get(idOf(group))
    const older = found && !rules.keepsTimeline ? onNewWeekday(found, rows.timesOf([group])) : found
    const usual = older?.timeline ?? firstTimeline(group, rows, rules)
    const newer = rows.pointsOf(group, usual)
    const points = older ? joined(pointsIn(older), newer) : newer
    const timeline = currentTimeline(usual, points, slotsWithValue(newer), rules)
    noteClosed(rows, { key: group.key, timeline, points: newer })
    const open = slotsWithValue(newer).filter((slot) => isOpen(timeline, slot))
    if (!older) (open.length > 0 ? unseen : empty).push(nameOf(group))
    if (!older && open.length === 0) continue
    all.set(idOf(group), seriesOf(group.key, timeline, points, zerosUntil))
    if (open.length === 0) continue
    const [from, to] = [open[0], open.at(-1)!].map((slot) => positionUpTo(timeline, slot))
    steps.push({
      missing: to - from + 1 - open.length,
      isLate: older !== undefined && from > positionUpTo(timeline, slotOf(timeline, endTime(older))) + 1,
    })
  }
  const isBehind = (each: Series): boolean => lastPositionAt(each.timeline, zerosUntil ?? -Infinity) >= each.start + each.values.length
  const silent = [...all.values()].filter(isBehind)
  for (const each of silent) all.set(idOf(each), seriesOf(each.key, each.timeline, pointsIn(each), zerosUntil))
  const gaps = sumOf(steps.map(({ missing }) => missing))
  const notes = [
    ...rows.notes(),
    gaps > 0 && `${zerosUntil === undefined ? 'found no value' : 'filled in 0'} for ${counted(gaps, 'step')} between the new rows`,
    silent.length > 0 && `these series have no new rows, which counts as 0: ${listed(silent.map(nameOf))}`,
    unseen.length > 0 && `these series are new to the model: ${listed(unseen)}`,
    empty.length > 0 && `these series have no value yet, so they get no forecast: ${listed(empty)}`,
    steps.some(({ isLate }) => isLate) && 'there is a gap between the saved series and the new rows (pass all rows since the fit)',
  ]
  return { series: [...all.values()], notes: notes.filter((note) => typeof note === 'string') }
}

/** The first and the last time without strays. @throws {DataError} if the series would become huge */
function usualRange(saved: readonly Series[], rows: SeriesRows, timeline: Timeline): [number, number] {
  const ends = distinct(saved.flatMap((each) => [timeAt(each.timeline, each.start), endTime(each)]))
  const times = rows.timesOf(rows.groups)
  const [all, areDays] = [distinct([...ends, ...times]), timeline.unit !== 'number']
  const [first, last] = [Math.min(ends[0], firstUsual(all, areDays)), Math.max(ends.at(-1)!, lastUsual(all, areDays))]
  const steps = (from: number, to: number): number => lastPositionAt(timeline, to) - lastPositionAt(timeline, from)
  if (steps(first, last) <= steps(ends[0], ends.at(-1)!) + times.length + 1e6) return [first, last]
  throw new DataError('forecast: the new rows are over a million steps from the saved series — expected times that continue them')
}

/** A weekly series follows its newer rows to another weekday. */
function onNewWeekday(series: Series, times: readonly number[]): Series {
  const { timeline: saved, start, values } = series
  const end = endTime(series)
  const later = times.filter((time) => time > end)
  if (later.length < 3 || saved.open) return series
  const grid = shifted({ ...saved, earlier: undefined }, later)
  if (grid.origin === saved.origin) return series
  const timeline = withEarlierWeekday(grid, [...Array.from(values, (_, at) => timeOfSlot(saved, start + at)), ...later])
  return timeline.earlier ? { ...series, timeline, start: slotOf(timeline, end) + 1 - values.length } : series
}

/** A new series starts with the step and the open times of the others. */
function firstTimeline(group: Group, rows: SeriesRows, { timeline: usual, keepsTimeline }: Extension): Timeline {
  const timeline = { ...usual, earlier: undefined }
  const times = rows.timesOf([group])
  return !keepsTimeline && times.length > 0 ? ownGrid(times, timeline, timeline.unit === 'number' ? 'numbers' : 'dates', false) : timeline
}

function currentTimeline(
  usual: Timeline,
  points: readonly Point[],
  newSlots: readonly number[],
  { gaps, keepsTimeline }: Extension,
): Timeline {
  if (keepsTimeline || newSlots.length === 0) return usual
  if (gaps === 'unknown') return withOpenTimes(usual, slotsWithValue(points), usual)
  // The saved zeros may stand for missing rows, so they do not show when the series is open.
  const slots = distinct([...slotsWithValue(points.filter(({ value }) => value !== 0)), ...newSlots])
  return newSlots.every((slot) => isOpen(usual, slot)) ? usual : withOpenTimes(usual, slots, usual)
}

/** Where both have a value, the newer one counts. */
function joined(older: readonly Point[], newer: readonly Point[]): Point[] {
  const either = (old: number, value: number): number => (Number.isNaN(value) ? old : value)
  return groupBy([...older, ...newer], ({ slot }) => slot)
    .map(([a, b]) => (b ? { slot: a.slot, value: either(a.value, b.value), known: a.known.map((old, at) => either(old, b.known[at])) } : a))
    .sort((a, b) => a.slot - b.slot)
}
