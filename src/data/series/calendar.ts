import { type DatePart, datePart } from '../dates/date-parts.ts'
import { stepDays, timeAt, type Timeline } from './timeline.ts'

const scaled = (part: DatePart, largest: number) => (days: number) => datePart(days, part) / largest

/** Each feature, after the length in days that a step must stay below for the feature to be useful. */
const features: readonly (readonly [limit: number, name: string, of: (days: number) => number])[] = [
  [1, 'hour', scaled('hour', 23)],
  [1, 'daySin', scaled('daySin', 1)],
  [1, 'dayCos', scaled('dayCos', 1)],
  [7, 'weekday', scaled('weekday', 6)],
  [7, 'weekSin', (days) => Math.sin((2 * Math.PI * days) / 7)],
  [7, 'weekCos', (days) => Math.cos((2 * Math.PI * days) / 7)],
  [28, 'day', scaled('day', 30)],
  [360, 'yearSin', scaled('yearSin', 1)],
  [360, 'yearCos', scaled('yearCos', 1)],
]

/** The calendar features of any position, each from −1 to 1. Years and plain numbers have none. @param like - Its step chooses the features */
export function calendarOf(timeline: Timeline, like = timeline): { readonly names: string[]; at(position: number): number[] } {
  const used = features.filter(([limit]) => stepDays(like) < limit)
  return { names: used.map(([, name]) => name), at: (position) => used.map(([, , of]) => of(timeAt(timeline, position))) }
}
