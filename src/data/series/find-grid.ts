/** Finds the grid of each series: a timeline without closed times. */
import { mean } from '../../base/statistics.ts'
import { datePart } from '../dates/date-parts.ts'
import { findMonthDays, monthOf } from './month-days.ts'
import { cycleOf, distinct, gapsOf, middleOf, modulo, mostFrequent, offStep, shareOf } from './spacing.ts'
import { dateOf, daySeconds, type Step, slotOf, stepDays, type Timeline, timeOfSlot } from './timeline.ts'

/** Distinct times in ascending order. */
type Times = readonly number[]

/** The kind of the times. Those with a `zone` move by an hour when the clocks change. */
export type TimeKind = 'numbers' | 'dates' | 'zone'

const monthDays = 365.2425 / 12

/** The grid that suits most rows of some series. At least one must have two times. */
export function findGrid(series: readonly Times[], kind: TimeKind, given?: Step): Timeline {
  const found = kind === 'numbers' ? gridOfNumbers(series) : areWholeDays(series) ? gridOfDays(series, kind) : gridOfSeconds(series)
  if (
    !given ||
    (hasStep(found, given) && shareOf(series, (times) => fitOf(withEarlierWeekday(shifted(found, times), times), times) > 0.9) > 0.9)
  )
    return found
  // Weeks start on Monday, which day 4 is.
  return { ...given, origin: given.unit === 'second' ? 4 * daySeconds : 0, snap: 'start' }
}

/** A series keeps its own weekday or time of day. It keeps another step than the `usual` grid only if that cannot be chance. */
export function ownGrid(times: Times, usual: Timeline, kind: TimeKind, isStepGiven: boolean): Timeline {
  const last = slotOf(usual, times.at(-1)!)
  const isUsual = times.slice(-9).every((time, at, { length }) => time === timeOfSlot(usual, last + 1 - length + at))
  if (isUsual || usual.snap === 'start') return usual
  const own = times.length > 2 ? { ...findGrid([times], kind), ...(usual.isTime && { isTime: true }), format: usual.format } : usual
  if (!hasStep(own, usual) && !isStepGiven && times.length > 6 && fitOf(withEarlierWeekday(own, times), times) > 0.9) {
    const gaps = gapsOf(times.map((time) => slotOf(own, time)))
    if (shareOf(gaps, (gap) => gap === 1) > 0.7) return own
  }
  const recent = times.slice(-24)
  const offBy = (grid: Timeline): number => mean(recent.map((time) => Math.abs(time - timeOfSlot(grid, slotOf(grid, time)))))
  const other = hasStep(own, usual) && own !== usual ? own : shifted(usual, times)
  return offBy(withEarlierWeekday(other, times)) < offBy(usual) - 1e-9 ? other : usual
}

/** If a weekly series has changed its weekday, its rows before the change keep their dates, and each keeps its own step. */
export function withEarlierWeekday(grid: Timeline, times: Times): Timeline {
  if (grid.unit !== 'second' || grid.snap === 'start' || stepDays(grid) % 7 !== 0) return grid
  const moves = times.map((time) => Math.round(movedBy(grid, time) * stepDays(grid)))
  const last = moves.findLastIndex((move, at) => move !== 0 && move === moves[at - 1] && move === moves[at - 2])
  if (last < 0 || moves[last + 1] !== 0) return grid
  const gap = Math.round(times[last + 1] - times[last])
  const shift = gap < stepDays(grid) ? gap - stepDays(grid) : gap % stepDays(grid)
  const changed = { ...grid, earlier: { until: dateOf(times[last]), shift } }
  return fitOf(changed, times) > fitOf(grid, times) ? changed : grid
}

/** The distance of a time from its slot, in steps. */
export function movedBy(grid: Timeline, time: number): number {
  if (grid.snap === 'start') return 0
  const own = timeOfSlot(grid, slotOf(grid, time))
  return (grid.snap ? dateOf(time) - dateOf(own) : time - own) / (grid.unit === 'number' ? grid.step : stepDays(grid))
}

/** Whether a distance in steps is more than the delay of a logger. */
export const isFar = (steps: number): boolean => Math.abs(steps) > 1 / 8

const fitOf = (grid: Timeline, times: Times): number => shareOf(times, (time) => !isFar(movedBy(grid, time)))

const hasStep = (grid: Timeline, { unit, step, days }: Step & Partial<Timeline>): boolean =>
  grid.unit === unit && Math.abs(grid.step / step - 1) < 0.01 && (grid.days?.length ?? 1) === (days?.length ?? 1)

/** Moves a grid of weeks or several days to the weekday of some times. */
export function shifted(grid: Timeline, times: Times): Timeline {
  if (grid.unit !== 'second' || grid.step <= daySeconds) return grid
  const days = mostFrequent(times.slice(-5).map((time) => Math.round(movedBy(grid, time) * stepDays(grid))))
  return { ...grid, origin: grid.origin + days * daySeconds }
}

/** The most frequent gap, unless the latest rows have changed to a shorter one. `uneven` is the share of gaps that are no multiples of it. */
function usualGap(bySeries: readonly Times[]): { usual: number; uneven: number; gaps: number[] } {
  const [gaps, recent] = [bySeries.flat(), bySeries.flatMap((each) => each.slice(-8))]
  const [overall, latest] = [mostFrequent(gaps), mostFrequent(recent)]
  const usual = latest < 0.6 * overall && shareOf(recent, (gap) => gap === latest) > 0.6 ? latest : overall
  return { usual, gaps, uneven: shareOf(gaps, (gap) => offStep(gap, usual) > 1e-6) }
}

/** Mondays, Wednesdays and Fridays are days with gaps, and not steps of two days. So are rare sales on any day. */
function wholeStep({ usual, uneven, gaps }: ReturnType<typeof usualGap>): number {
  return uneven > 0.2 && (usual < 7 || shareOf(gaps, (gap) => Math.abs(gap - usual) < 0.3 * usual) < 0.7) ? 1 : usual
}

/** A time near the first one, from which most recent times are whole steps away. */
function originOf(series: readonly Times[], step: number, usual = mostFrequent): number {
  const phase = usual(series.flatMap((counts) => counts.slice(-5)).map((count) => modulo(count, step)))
  return phase + Math.round((series[0][0] - phase) / step) * step
}

function gridOfNumbers(series: readonly Times[]): Timeline {
  const found = usualGap(series.map(gapsOf))
  const { usual, gaps } = found
  // Fractions such as 1949.083 are rounded, so the mean is more exact than any single gap.
  const step = Number.isInteger(usual) ? wholeStep(found) : mean(gaps.filter((gap) => Math.abs(gap - usual) < usual / 4))
  return { unit: 'number', step, origin: Number.isInteger(step) ? originOf(series, step, middleOf) : middleOf(series.flat()) }
}

function areWholeDays(series: readonly Times[]): boolean {
  const middle = middleOf(series.flatMap(gapsOf))
  return (
    middle > 0.9 ||
    (middle > 0.2 &&
      shareOf(
        series.flatMap((times) => gapsOf(times.map(dateOf))),
        (gap) => gap > 0,
      ) > 0.9)
  )
}

function gridOfDays(series: readonly Times[], kind: TimeKind): Timeline {
  const clocks = series.flat().map((time) => modulo(time, 1))
  const middle = middleOf(clocks)
  const isPunctual = shareOf(clocks, (each) => offStep(each - middle, 1) < 0.1) > 0.9
  // Only a clock change or a small delay around midnight lets a row count for another date.
  const mayCross =
    isPunctual && offStep(middle, 1) < 0.05 && clocks.every((each) => offStep(each, 1) < 0.15) && (kind === 'zone' || clocks.some(Boolean))
  const clock = !isPunctual || (mayCross && clocks.at(-1) === 0) ? 0 : Math.round(middle * daySeconds) / daySeconds
  const dates = series.map((times) => times.map((time) => (mayCross ? Math.round(time - clock) : dateOf(time))))
  const snap = !mayCross && ({ snap: 'date' } as const)
  const found = usualGap(dates.map((each) => gapsOf(each).map((gap) => Math.max(1, gap))))
  const monthly = gridOfMonths(dates, found)
  // Fiscal months of 4, 4 and 5 weeks move through the calendar.
  const isCycle = found.uneven > 0 && found.gaps.every((gap) => gap % 7 === 0) && dates.some(cycleOf)
  if (monthly && (!isCycle || dates.flat().every((date) => movedBy(monthly, date) === 0)))
    return { ...monthly, day: (monthly.day ?? 1) + clock, ...snap }
  const step = isCycle ? 7 : wholeStep(found)
  return { unit: 'second', step: step * daySeconds, origin: Math.round((originOf(dates, step) + clock) * daySeconds), ...snap }
}

/** The last day of any month counts as 31. */
const dayInMonth = (date: number): number => (datePart(date + 1, 'day') === 0 ? 31 : datePart(date, 'day') + 1)

function gridOfMonths(series: readonly Times[], { usual, uneven, gaps }: ReturnType<typeof usualGap>): Timeline | undefined {
  if (mean(gaps) < 1.5) return undefined
  const recent = series.map((dates) => dates.slice(-144))
  const [all, months] = [distinct(recent.flat()), recent.map((dates) => dates.map(monthOf))]
  const gridOf = (step: number) => ({ unit: 'month', step, origin: originOf(months, step) }) as const
  const used = distinct(all.map(dayInMonth))
  if (used.length === 1 && usual > 27) return { ...gridOf(Math.max(1, wholeStep(usualGap(months.map(gapsOf))))), day: used[0] }
  const count = distinct(all.map(monthOf)).length
  // With more days in each month, the weekday matters, so they stay days with gaps.
  if (mean(gaps) < 20 && count > 3 && all.length > 0.85 * count * used.length && used.length <= 10)
    return { ...gridOf(1), days: used.map((day) => ({ day })) }
  const step = Math.max(1, Math.round(usual / monthDays))
  const isMonthly = Math.abs(usual - step * monthDays) <= 5
  // Steps of exactly 28 or 30 days move through the month.
  if (isMonthly ? uneven === 0 : step > 1 || uneven < 0.1 || mean(gaps) < 7) return undefined
  const days = findMonthDays(all, isMonthly ? 1 : 4)
  if (days) return days.length > 1 || days[0].roll ? { ...gridOf(step), days } : { ...gridOf(step), day: days[0].day }
  return isMonthly ? { ...gridOf(step), day: mostFrequent(recent.flat().map(dayInMonth)) } : undefined
}

/** Rounds to the largest unit that is within 4 %, because loggers are not punctual. */
function roundSeconds(seconds: number): number {
  const candidates = [3600, 300, 60, 1].map((unit) => Math.round(seconds / unit) * unit)
  return candidates.find((each) => Math.abs(each - seconds) <= 0.04 * seconds) ?? Math.max(1, Math.round(seconds * 1000)) / 1000
}

function gridOfSeconds(series: readonly Times[]): Timeline {
  const seconds = series.map((times) => times.map((time) => Math.round(time * daySeconds * 1000) / 1000))
  const { usual, uneven } = usualGap(seconds.map((each) => gapsOf(each).map(roundSeconds)))
  // Readings at 08:00 and 18:00 are hours, of which most are closed.
  const shorter = uneven > 0.1 ? [3600, 1800, 900, 300].filter((step) => step < usual) : []
  const step = shorter.find((each) => shareOf(seconds.flat(), (second) => !isFar(offStep(second / each, 1))) > 0.9)
  return { unit: 'second', step: step ?? usual, origin: step ? 0 : originOf(seconds, usual, middleOf) }
}
