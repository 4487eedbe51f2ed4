/** Tells the user what the models leave out, and what they cannot learn. */
import { listed } from '../../base/text/fault-text.ts'
import { counted, formatShort } from '../../base/text/format.ts'
import { stepDays, textAt } from '../../data/series/timeline.ts'
import { wildOf } from './adjust.ts'
import type { Frame, Series } from './past.ts'

const within = ({ key }: Series): string => (key.length > 0 ? ` in ${key.join(' ')}` : '')

/** Names the wild values, with the latest first. @param isNew - Selects the positions to report (default: all) */
export function wildNotes(all: readonly Series[], frame: Frame, isNew = (_series: Series, _position: number) => true): string[] {
  const found = all
    .flatMap((series) => [...wildOf(series, frame)].map((at) => ({ series, at, age: series.values.length - at })))
    .filter(({ series, at }) => isNew(series, series.start + at))
    .sort((a, b) => a.age - b.age)
  if (found.length === 0) return []
  const names = found.map(
    ({ series, at }) => `${formatShort(series.values[at])} at ${textAt(series.timeline, series.start + at)}${within(series)}`,
  )
  const hint = found[0].age === 1 ? ' (if a new level has begun, forecasts follow it after at most four values)' : ''
  return [`the models and their errors ignore ${counted(found.length, 'wild value')}, far from all others: ${listed(names)}${hint}`]
}

/** Names the known columns and the holidays that can have no effect. */
export function effectNotes(all: readonly Series[], { known = [], holidays, timeline }: Frame): string[] {
  const constant = known.flatMap((name, index) => {
    const own = all.filter((series) => series.values.every((_, at) => series.known[index][at] === series.known[index][0]))
    return own.length === all.length ? [name] : own.map((series) => name + within(series))
  })
  return [
    ...(constant.length > 0 ? [`these known columns never change, so their effect cannot be learned: ${listed(constant)}`] : []),
    ...(holidays && stepDays(timeline) > 31 ? ['holidays have no effect, because a step is longer than a month'] : []),
  ]
}
