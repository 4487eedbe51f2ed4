/** Decides whether the times of a table are better features in their own zones than in UTC. */
import type { Dataset } from '../dataset.ts'
import { datePairs } from '../dates/date-parts.ts'
import { localAdvice } from '../readers/date-column.ts'
import { sampleOf } from './column-kinds.ts'
import { type Table, tableOf } from './table.ts'

export const hasSeveralZones = ({ assumed = [] }: Dataset): boolean => assumed.some(({ text }) => text.includes(localAdvice))

/** Local times may change the time between two columns by this fraction, as a change to summer time does. */
const largestChange = 0.02

/** Whether the time between the columns is the same in both readings. It is not for the departure and the arrival of a flight. */
export function keepsDurations(inUtc: Dataset, local: Dataset): boolean {
  const tables = [inUtc, local].map(tableOf)
  return datePairs(tables[0].columns).every((pair) => {
    const [real, onClocks] = tables.map((table) => durations(table, pair))
    return sizeOf(real.map((days, row) => days - onClocks[row])) <= largestChange * sizeOf(real)
  })
}

function durations(table: Table, [from, to]: readonly [number, number]): Float64Array {
  const starts = sampleOf(table, from)
  return sampleOf(table, to).map((end, row) => end - starts[row])
}

const sizeOf = (days: Float64Array): number => days.reduce((sum, each) => sum + (Math.abs(each) || 0), 0)
