/** Finds the times at which a series is closed now: weekdays, hours, months of the year, or places in another cycle. */
import { groupBy } from '../../base/group-by.ts'
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import { cycleOf, distinct, modulo } from './spacing.ts'
import { dateOf, daySeconds, isOpen, type Timeline, timeOfSlot } from './timeline.ts'

/**
 * @param slots - The slots with a value, in ascending order
 * @param usual - The pattern of similar series on the same grid. It decides about the times at which this one never had a value
 */
export function withOpenTimes(grid: Timeline, slots: readonly number[], usual?: Timeline): Timeline {
  const perDay = daySeconds / grid.step
  const isWeekly = grid.unit === 'second' && grid.step >= 60 && Number.isInteger(perDay)
  const isYearly = grid.unit === 'month' && 12 % grid.step === 0
  const period = isWeekly ? 7 * perDay : isYearly ? (12 / grid.step) * (grid.days?.length ?? 1) : 1
  const hasGaps = slots.at(-1)! - slots[0] >= slots.length
  if (!hasGaps && !usual?.open) return { ...grid, open: undefined }
  const cycle = cycleOf(slots)
  if (cycle && period % cycle.period !== 0) return { ...grid, open: cycle }
  if (usual?.open && (usual.open.period ?? period) !== period && slots.every((slot) => isOpen(usual, slot))) return usual
  const isClosed = isWeekly ? closedInWeek(grid, slots) : closedIn(slots, period, { never: 2, stopped: 3 })
  const used = new Set(slots.map((slot) => modulo(slot, period)))
  const isUsual = (slot: number): boolean => !usual || (usual.open?.period ?? period) !== period || isOpen(usual, slot)
  const steps = upTo(period).filter((slot) => !isClosed(slot) && (used.has(slot) || isUsual(slot)))
  if (steps.length === period) return { ...grid, open: undefined }
  if (!isWeekly) return { ...grid, open: { steps, perDay: 1, period } }
  const sizes = distinct(groupBy(steps, (slot) => modulo(dateOf(timeOfSlot(grid, slot)), 7)).map(({ length }) => length))
  return { ...grid, open: { steps, perDay: sizes.length === 1 ? sizes[0] : 1 } }
}

/** This needs values on ten dates. @param rare - The weeks that a weekday with only rare values must miss */
export const closedWeekdays = (dates: readonly number[], rare: number): ((date: number) => boolean) =>
  dates.length < 10 ? () => false : closedIn(dates, 7, { never: 1, stopped: 3, rare })

/** Whole weekdays and daily hours show sooner than the hours of one weekday. */
function closedInWeek(grid: Timeline, slots: readonly number[]): (slot: number) => boolean {
  const perDay = daySeconds / grid.step
  const dateAt = (slot: number): number => dateOf(timeOfSlot(grid, slot))
  const dates = distinct(slots.map(dateAt))
  // A single recent Sunday stays in the series, because it may start a pattern.
  const onWeekday = closedWeekdays(dates, 3)
  if (perDay === 1) return (slot) => onWeekday(dateAt(slot))
  const closedBefore = new Map(dates.map((date, at) => [date, date - dates[0] - at]))
  const onOpenDates = slots.map((slot) => slot - perDay * closedBefore.get(dateAt(slot))!)
  const atClock = closedIn(onOpenDates, perDay, { never: 3, stopped: 7, rare: 7 })
  const inWeek = closedIn(slots, 7 * perDay, { never: 2, stopped: 3 })
  // An hour that began within the last week also counts for the weekdays that have not had it yet.
  const last = slots.at(-1)!
  const byClock = groupBy(slots, (slot) => modulo(slot, perDay)).filter(({ length }) => length > 1)
  const since = new Map(byClock.map(([first]) => [modulo(first, perDay), first]))
  const isNew = (slot: number): boolean => (since.get(modulo(slot, perDay)) ?? -Infinity) > last - modulo(last - slot, 7 * perDay)
  // The hours of a rare weekday stay as long as that weekday does.
  const isPaused = closedWeekdays(dates, 1)
  const paused = new Set(slots.filter((slot) => isPaused(dateAt(slot))).map((slot) => modulo(slot, 7 * perDay)))
  const isClosedHour = (slot: number): boolean => atClock(slot) || (inWeek(slot) && !isNew(slot))
  return (slot) => onWeekday(dateAt(slot)) || (isClosedHour(slot) && !paused.has(modulo(slot, 7 * perDay)))
}

/** The periods in a row that a place must miss, if it `never` had a value, has `stopped`, or had only `rare` ones (default: 1). */
type Patience = Readonly<{ never: number; stopped: number; rare?: number }>

/** A place of a period is closed if its latest values are missing, and if the other gaps of the series make that unlikely as chance. */
function closedIn(slots: readonly number[], period: number, { never, stopped, rare = 1 }: Patience): (slot: number) => boolean {
  const places = presenceIn(slots, period)
  const counts = places.map((seen) => sumOf(seen))
  const rates = places.map((seen, at) => {
    if (counts[at] === seen.length) return 1
    // The weeks before a new weekday opens are no gaps. Its first and last value only mark the time in which it was open.
    return counts[at] < 4 ? counts[at] / (seen.length + 1) : (counts[at] - 2) / (seen.lastIndexOf(1) - seen.indexOf(1) - 1)
  })
  const usualRate = sumOf(rates.map((rate, at) => rate * counts[at])) / slots.length
  const isUnlikely = (rate: number, missed: number): boolean => (1 - rate) ** missed < 0.05 / period
  const closed = places.map((seen, at) => {
    const [count, missed] = [counts[at], seen.length - 1 - seen.lastIndexOf(1)]
    if (count === 0) return missed >= never && isUnlikely(usualRate, missed)
    if (usualRate < 0.7) return false
    if (count <= 0.15 * seen.length) return missed >= Math.max(rare, Math.min(stopped, sumOf(seen.slice(-6))))
    return missed >= stopped && isUnlikely(Math.min(usualRate, count / (seen.length - missed)), missed)
  })
  return (slot) => closed[modulo(slot, period)]
}

/** For each place of a period, 1 or 0 for each time that it had a value or not. A pause of more than a period says nothing. */
function presenceIn(slots: readonly number[], period: number): number[][] {
  const places = upTo(period).map((): number[] => [])
  for (const [at, slot] of slots.entries()) {
    const gap = at === 0 ? 1 : slot - slots[at - 1]
    if (gap <= period) for (let missed = slot - gap + 1; missed < slot; missed++) places[modulo(missed, period)].push(0)
    places[modulo(slot, period)].push(1)
  }
  return places
}
