/** Repeats the last known value at the same point of the season. Without one, it repeats the last known value of all. */
export function seasonalNaive(values: Float64Array, season: number, horizon: number): number[] {
  return Array.from({ length: horizon }, (_, step) => {
    let at = values.length - season + (step % season)
    while (Number.isNaN(values[at])) at -= season
    return values[at] ?? values.findLast(Number.isFinite) ?? 0
  })
}
