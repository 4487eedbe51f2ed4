/** Finds numbers that stand for a missing value, such as a cholesterol of 0. */
import { median } from '../../../base/quantile.ts'
import { formatShare } from '../../../base/text/format.ts'
import type { Column } from '../../../data/preprocessing/table.ts'
import { type Comparison, countValues, type Difference, sumVotes, withoutGaps } from './comparison.ts'

const usualMarkers = [0, -1, -9, -99, -999, -9999, 9, 99, 999, 9999]
const leastShare = 0.02
/** The distance from a marker to the nearest value is more than this many usual steps between values. */
const leastSteps = 5

/** The usual markers that are frequent in a column, and far outside its other values. */
function markersIn({ values, words, date }: Column): number[] {
  if (words || date) return []
  const counts = countValues(withoutGaps(values))
  const sorted = [...counts.keys()].sort((a, b) => a - b)
  return usualMarkers.filter((marker) => {
    if ((counts.get(marker) ?? 0) < leastShare * values.length) return false
    const others = sorted.filter((value) => value !== marker)
    if (others.length === 0) return true
    const step = others.length > 1 ? median(others.slice(1).map((value, at) => value - others[at]!)) : 1
    return Math.max(others[0]! - marker, marker - others.at(-1)!) > leastSteps * step
  })
}

/** Markers would distort the other comparisons. */
export function withoutMarkers(column: Column): Column {
  const markers = markersIn(column)
  return { ...column, values: column.values.map((value) => (markers.includes(value) ? Number.NaN : value)) }
}

/** A marker that is frequent at all sites is no difference. It is often a real value, such as a gain of 0. */
export async function compareMarkers(columns: readonly Column[], { sum, leastCount }: Comparison): Promise<Difference[]> {
  const numeric = columns.filter(({ words }) => !words)
  const rowsWith = (values: Float64Array, marker: number): number => values.filter((value) => value === marker).length
  const lacking = await sumVotes(
    sum,
    numeric.map(({ values }) => {
      const votes = withoutGaps(values).length >= leastCount
      return usualMarkers.map((marker) => votes && rowsWith(values, marker) < leastCount)
    }),
  )
  return numeric.flatMap((column, at) => {
    const { name, values } = column
    const marker = markersIn(column).find((each) => rowsWith(values, each) >= leastCount && lacking[at]![usualMarkers.indexOf(each)]! > 0)
    if (marker === undefined) return []
    const found = `${name} is ${marker} in ${formatShare(rowsWith(values, marker) / values.length)} of your rows, but hardly ever at some other sites`
    const rule = JSON.stringify({ [name]: { [marker]: null } })
    return { column: name, kind: 'marker', text: `${found}. If it means a missing value, add the rule "words": ${rule}.` }
  })
}
