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
export type Steps = readonly (readonly number[])[]

type Rules = Pick<Setup, 'holidays' | 'gaps'>

/** The steps to forecast. `all` has the series, of which those that are off season end with a gap up to their next open day. */
export function nextSteps(
  given: readonly Series[],
  horizon: number,
  rules: Rules,
  onNote: (text: string) => void,
): { all: Series[]; open: Steps } {
  const { holidays, gaps } = rules
  const tests = given.map((series) => closedTest(series, rules))
  const all = given.map((series, at) => (gaps === 'zero' ? series : afterPause(series, horizon, tests[at])))
  const closed = all.map(({ start, values }, at) => upTo(horizon).filter((step) => tests[at](start + values.length + step)))
  const paused = all.filter((series, at) => series !== given[at]).map((series) => stepName(series, 0))
  if (paused.length > 0)
    onNote(`the whole horizon is usually closed, so the forecast starts later, where it is untested and rough: ${listed(paused)}`)
  const result = gaps === 'zero' ? 'the forecast is 0' : 'there is no forecast'
  if (closed.flat().length > 0) onNote(`${result} for ${described(all, closed)}, because the series is usually closed on such days`)
  const lastHoliday = holidays ? Math.max(...Object.keys(holidays).map(Number)) : Infinity
  if (all.some((series) => endTime(series) > lastHoliday)) onNote('the model has no holidays for these years (fit it again)')
  return { all, open: closed.map((steps) => upTo(horizon).filter((step) => !steps.includes(step))) }
}

/** If gaps became zeros, these show the closed days. */
function closedTest(series: Series, { holidays, gaps }: Rules): (position: number) => boolean {
  if (!gaps) return () => false
  return closedDates(gaps === 'zero' ? { ...series, values: series.values.map((value) => value || Number.NaN) } : series, holidays)
}

function afterPause(series: Series, horizon: number, isClosed: (position: number) => boolean): Series {
  const { timeline, start, values } = series
  let steps = 0
  while (steps * stepDays(timeline) < 366 && isClosed(start + values.length + steps)) steps++
  if (steps < horizon) return series
  return { ...series, values: Float64Array.from({ length: values.length + steps }, (_, at) => values[at] ?? Number.NaN) }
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
export function requirePlans(all: readonly Series[], open: Steps, { knownColumns, time, by }: Setup, onNote: (text: string) => void): void {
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
  return `${counted(steps.flat().length, 'step')}, such as ${stepName(all[at], steps[at][0])}`
}

const stepName = ({ key, timeline, start, values }: Series, step: number): string =>
  `${nameOf({ key })} ${textAt(timeline, start + values.length + step)}`.trim()

export const latestOf = (all: readonly Series[]): Series => all.reduce((a, b) => (endTime(b) > endTime(a) ? b : a))

export const endText = ({ timeline, start, values }: Series): string => textAt(timeline, start + values.length - 1)
