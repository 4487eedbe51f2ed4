/** Checks the steps that a forecast covers against the closed dates, the known columns and the holidays. */
import { DataError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { counted, joinWords } from '../../base/text/format.ts'
import { upTo } from '../../base/up-to.ts'
import { closedDates } from '../../data/series/closed-dates.ts'
import { endTime } from '../../data/series/extend-series.ts'
import { nameOf, type Series } from '../../data/series/points.ts'
import { stepDays, textAt } from '../../data/series/timeline.ts'
import type { Setup } from './setup.ts'

/** The steps after the last value of a series count from 0. */
type Steps = readonly (readonly number[])[]

/** The steps of each series that get a forecast. */
export function openSteps(
  all: readonly Series[],
  horizon: number,
  { holidays, gaps }: Pick<Setup, 'holidays' | 'gaps'>,
  onNote: (text: string) => void,
): Steps {
  const closed = all.map((series) => {
    const isClosed = gaps ? closedDates(series, holidays) : () => false
    return upTo(horizon).filter((step) => isClosed(series.start + series.values.length + step))
  })
  const shut = all.filter((_, at) => closed[at].length === horizon)
  const partly = closed.map((steps) => (steps.length < horizon ? steps : []))
  if (shut.length > 0) onNote(offSeasonNote(shut, holidays))
  if (partly.flat().length > 0)
    onNote(`there is no forecast for ${described(all, partly)}, because the series is usually closed on such days`)
  const lastHoliday = holidays ? Math.max(...Object.keys(holidays).map(Number)) : Infinity
  if (all.some((series) => endTime(series) > lastHoliday)) onNote('the model has no holidays for these years (fit it again)')
  return closed.map((steps) => upTo(horizon).filter((step) => !steps.includes(step)))
}

function offSeasonNote(shut: readonly Series[], holidays: Setup['holidays']): string {
  const [{ timeline, start, values }] = shut
  const [isClosed, next] = [closedDates(shut[0], holidays), start + values.length]
  let steps = 0
  while (steps * stepDays(timeline) < 366 && isClosed(next + steps)) steps++
  const names = shut[0].key.length > 0 ? ` for ${listed(shut.map(nameOf))}` : ''
  const reason = `${nameOf(shut[0]) || 'the series'} is usually closed until ${textAt(timeline, next + steps)}`
  return `there is no forecast${names}, because ${reason} (fit with a --horizon above ${steps}, or with --gaps zero to count closed days as 0)`
}

/** Notes future values that are far from all earlier ones of their series, such as a price in cents. */
export function noteWildPlans(all: readonly Series[], open: Steps, { known: names = [] }: Setup, onNote: (text: string) => void): void {
  for (const [channel, name] of names.entries()) {
    const wild = all.map(({ known, values }, at) => {
      const past = known[channel].subarray(0, values.length).filter(Number.isFinite).sort()
      const [least, most] = [past[0], past.at(-1)!]
      const isWild = (value: number): boolean => most > least && Math.max(least - value, value - most) > most - least
      return open[at].filter((step) => isWild(known[channel][values.length + step]))
    })
    if (wild.flat().length > 0) onNote(`${name} is far from all its earlier values for ${described(all, wild)}, so its effect is uncertain`)
  }
}

/** Notes the steps that lack a known value. @throws {DataError} if no step has one */
export function requirePlans(
  all: readonly Series[],
  open: Steps,
  { knownColumns = [], time, by }: Setup,
  onNote: (text: string) => void,
): void {
  const givenAt = ({ known, values }: Series, step: number): boolean[] =>
    known.map((channel) => Number.isFinite(channel[values.length + step]))
  const lacking = all.map((series, at) => open[at].filter((step) => givenAt(series, step).includes(false)))
  if (lacking.flat().length === 0) return
  const names = knownColumns.map(({ column }) => column.name)
  if (all.some((series, at) => open[at].some((step) => givenAt(series, step).includes(true))))
    return onNote(`${joinWords(names, 'or')} is missing for ${described(all, lacking)}, so the median of the latest values is assumed`)
  const fix = `pass rows with ${listed([...by, time, ...names])}, and without a value of the target; the training file works if it has them`
  throw new DataError(faultText(`forecast: the model needs the future values of ${joinWords(names)}`, described(all, lacking), 'none', fix))
}

function described(all: readonly Series[], steps: Steps): string {
  const at = steps.findIndex(({ length }) => length > 0)
  const { timeline, start, values } = all[at]
  const example = `${nameOf(all[at])} ${textAt(timeline, start + values.length + steps[at][0])}`.trim()
  return `${counted(steps.flat().length, 'step')}, such as ${example}`
}
