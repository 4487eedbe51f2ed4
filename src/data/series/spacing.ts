/** Small statistics of times and their distances. */

/** The remainder of a division, which is never negative. */
export const modulo = (value: number, divisor: number): number => value - Math.floor(value / divisor) * divisor

/** The distance of a value from the nearest multiple of a step. */
export const offStep = (value: number, step: number): number => Math.abs(value - Math.round(value / step) * step)

/** The differences between neighbours. */
export const gapsOf = (sorted: readonly number[]): number[] => sorted.slice(1).map((value, i) => value - sorted[i])

/** The lower median, which is always one of the values. */
export const middleOf = (values: readonly number[]): number => Float64Array.from(values).sort()[(values.length - 1) >> 1]

/** The different values in ascending order. */
export const distinct = (values: Iterable<number>): number[] => [...new Set(values)].sort((a, b) => a - b)

/** The share of the items that pass a test. It is 0 without items. */
export const shareOf = <T>(items: readonly T[], test: (item: T, at: number) => boolean): number =>
  items.filter(test).length / (items.length || 1)

/** The different values, from the most frequent to the rarest. Of equally frequent ones, the smaller is first. */
export function byFrequency(values: Iterable<number>): number[] {
  const counts = new Map<number, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  return [...counts].sort((a, b) => b[1] - a[1] || a[0] - b[0]).map(([value]) => value)
}

export const mostFrequent = (values: readonly number[]): number => byFrequency(values)[0]
