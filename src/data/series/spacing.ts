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

/** Finds gaps that repeat exactly, such as four days of work and four days off. */
export function cycleOf(slots: readonly number[]): { steps: number[]; perDay: number; period: number } | undefined {
  const gaps = gapsOf(slots)
  if (gaps.length < 12 || gaps.every((gap) => gap === gaps[0])) return undefined
  for (let length = 2; length <= Math.min(100, gaps.length / 3); length++) {
    if (!gaps.every((gap, at) => gap === gaps[at % length])) continue
    const period = slots[length] - slots[0]
    // A year of days is no fixed cycle, because of leap years.
    return period === 365 ? undefined : { steps: distinct(slots.slice(0, length).map((slot) => modulo(slot, period))), perDay: 1, period }
  }
  return undefined
}
