import { groupBy } from '../../base/group-by.ts'
import type { Column } from '../../data/preprocessing/table.ts'
import { foldCase } from '../../data/spellings.ts'

/** The number of persons with each value that is not missing. @param persons - Of each row (default: each row is a person) */
export function personsByValue(values: Float64Array, persons?: Uint32Array): Map<number, number> {
  const counts = new Map<number, number>()
  const seen = new Map<number, Set<number>>()
  for (const [row, value] of values.entries()) {
    if (Number.isNaN(value)) continue
    if (persons) seen.set(value, (seen.get(value) ?? new Set<number>()).add(persons[row]!))
    counts.set(value, seen.get(value)?.size ?? (counts.get(value) ?? 0) + 1)
  }
  return counts
}

/**
 * The words that `leastCount` persons have in any case, each in its most frequent spelling. They are sorted, so that their counts stay
 * secret.
 * @param size - The most words to return
 */
export function frequentWords({ words, values }: Column, leastCount: number, size: number, persons?: Uint32Array): string[] {
  const textOf = (value: number): string => words?.[value] ?? String(value)
  const mostFirst = (all: Float64Array): [number, number][] => [...personsByValue(all, persons)].sort((a, b) => b[1] - a[1])
  const usual = new Map<number, number>()
  for (const spellings of groupBy(mostFirst(values), ([value]) => foldCase(textOf(value))))
    for (const [value] of spellings) usual.set(value, spellings[0][0])
  return mostFirst(values.map((value) => usual.get(value) ?? Number.NaN))
    .filter(([value, count]) => count >= leastCount && textOf(value).length <= 200)
    .slice(0, size)
    .map(([value]) => textOf(value))
    .sort()
}
