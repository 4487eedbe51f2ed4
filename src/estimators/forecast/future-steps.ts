/** Checks the steps that a forecast covers against the closed dates, the known columns and the holidays. */
import { DataError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { counted, joinWords } from '../../base/text/format.ts'
import { upTo } from '../../base/up-to.ts'
import { closedDates } from '../../data/series/closed-dates.ts'
import { endTime } from '../../data/series/extend-series.ts'
import { nameOf, type Series } from '../../data/series/points.ts'
import { textAt } from '../../data/series/timeline.ts'
import type { Setup } from './setup.ts'

/** The steps after the last value of a series count from 0. */
type Steps = readonly (readonly number[])[]

/** The steps of each series that get a forecast. */
export function openSteps(all: readonly Series[], horizon: number, { holidays, gaps }: Setup, onNote: (text: string) => void): Steps {
  const closed = all.map((series) => {
    const isClosed = gaps ? closedDates(series, holidays) : () => false
    return upTo(horizon).filter((step) => isClosed(series.start + series.values.length + step))
  })
  if (closed.flat().length > 0)
    onNote(`there is no forecast for ${described(all, closed)}, because such holidays or dates never had a value`)
  const lastHoliday = holidays ? Math.max(...Object.keys(holidays).map(Number)) : Infinity
  if (all.some((series) => endTime(series) > lastHoliday)) onNote('the model has no holidays for these years (fit it again)')
  return closed.map((steps) => upTo(horizon).filter((step) => !steps.includes(step)))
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
  const fix = `pass rows with ${listed([...by, time, ...names])}, and without a value of the target`
  throw new DataError(faultText(`forecast: the model needs the future values of ${joinWords(names)}`, described(all, lacking), 'none', fix))
}

function described(all: readonly Series[], steps: Steps): string {
  const at = steps.findIndex(({ length }) => length > 0)
  const { timeline, start, values } = all[at]
  const example = `${nameOf(all[at])} ${textAt(timeline, start + values.length + steps[at][0])}`.trim()
  return `${counted(steps.flat().length, 'step')}, such as ${example}`
}
