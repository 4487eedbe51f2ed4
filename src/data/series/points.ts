/** A series as arrays on its timeline, and as points on its grid. The points stay the same when the open times change. */
import { isOpen, lastPositionAt, positionUpTo, slotAt, type Timeline } from './timeline.ts'

/** One value for each open step. */
export interface Series {
  /** The text of each `by` column. */
  readonly key: readonly string[]
  readonly timeline: Timeline
  /** The position of the first value. */
  readonly start: number
  /** NaN in gaps. The first and the last value are known. */
  readonly values: Float64Array
  /** The channels of the known columns from `start`, with NaN in gaps. They may continue after the values. */
  readonly known: readonly Float64Array[]
}

/** `value` is NaN if only the known columns are given. */
export type Point = Readonly<{ slot: number; value: number; known: readonly number[] }>

export const slotsWithValue = (points: readonly Point[]): number[] =>
  points.filter(({ value }) => !Number.isNaN(value)).map(({ slot }) => slot)

/** This limits the memory for a known value with a stray date. It covers a year of quarter hours. */
const mostPlannedSteps = 40_000

/**
 * Leaves out the points at closed times.
 * @param zerosUntil - If it is set, each step without a value up to this time is 0
 */
export function seriesOf(key: readonly string[], timeline: Timeline, all: readonly Point[], zerosUntil?: number): Series {
  const points = all.filter(({ slot }) => isOpen(timeline, slot))
  const slots = slotsWithValue(points)
  const start = positionUpTo(timeline, slots[0])
  const end = Math.max(positionUpTo(timeline, slots.at(-1)!), lastPositionAt(timeline, zerosUntil ?? -Infinity))
  const values = new Float64Array(end - start + 1).fill(zerosUntil === undefined ? Number.NaN : 0)
  const ahead = Math.min(mostPlannedSteps, Math.max(0, positionUpTo(timeline, points.at(-1)!.slot) - end))
  const known = points[0].known.map(() => new Float64Array(values.length + ahead).fill(Number.NaN))
  for (const point of points) {
    const at = positionUpTo(timeline, point.slot) - start
    if (!Number.isNaN(point.value)) values[at] = point.value
    if (at >= 0 && at < values.length + ahead)
      for (let channel = 0; channel < known.length; channel++) known[channel][at] = point.known[channel]
  }
  return { key, timeline, start, values, known }
}

export function pointsIn({ timeline, start, values, known }: Series): Point[] {
  return Array.from(known[0] ?? values, (_, at) => ({
    slot: slotAt(timeline, start + at),
    value: values[at] ?? Number.NaN,
    known: known.map((channel) => channel[at]),
  }))
}

export const nameOf = ({ key }: Pick<Series, 'key'>): string => key.join(' ')
export const idOf = ({ key }: Pick<Series, 'key'>): string => JSON.stringify(key)
