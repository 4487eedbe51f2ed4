/** Finds changes of a business in its values: closed times, and new levels. */
import { meanOver, noiseOver, quantileOver } from '../past.ts'

/** The indices of zeros that repeat at one point of at least three seasons in a row, in a series that otherwise sells steadily. */
export function closedTimes(values: Float64Array, period: number): Set<number> {
  const closed = new Set<number>()
  const steadiness = meanOver(values.length - period, (at) => (values[at] ? Math.abs(Math.sign(values[at + period])) : Number.NaN))
  if (period === 1 || !(steadiness > 0.9)) return closed
  const runs = Array.from({ length: period }, (): number[] => [])
  for (let at = 0, lastSale = 0; at < values.length; at++) {
    if (Number.isNaN(values[at])) continue
    if (values[at] !== 0) lastSale = at
    const run = runs[at % period]
    // A whole season of zeros is a level, and no closed time.
    if (values[at] !== 0 || at - lastSale >= period) run.length = 0
    else if (run.push(at) >= 3) for (const index of run.slice(-3)) closed.add(index)
  }
  return closed
}

/** Whether the series has jumped to a new level within the last 12 seasons, and did not do so one long season earlier. */
export function hasNewLevel(values: Float64Array, [period = 1, longer]: readonly number[]): boolean {
  const span = Math.max(period, 4)
  const first = Math.max(3 * span, values.length - 12 * span)
  const noise = noiseOver(values.length - first + 2 * span, (ago) => values.at(-1 - ago)! - values.at(-1 - ago - period)!)
  const jumpAt = (at: number): number => meanOver(2 * span, (step) => values[at + step] - values[at + step - 2 * span])
  for (let at = first; at <= values.length - 3; at++) {
    const jump = values[at] - values[at - period]
    if (!(Math.abs(jump) > 5 * noise)) continue
    const before = (step: number): number => quantileOver(3, 0.5, (cycle) => values[at + (step % period) - (cycle + 1) * period])
    const lasting = quantileOver(
      Math.min(values.length - at, 2 * span),
      0.2,
      (step) => Math.sign(jump) * (values[at + step] - before(step)),
    )
    if (lasting > 4 * noise && !(longer && jumpAt(at - longer) / jumpAt(at) > 0.5)) return true
  }
  return false
}

/** Removes the whole seasons of each long gap, because a pause says nothing about opening times. */
export function withoutPauses(values: Float64Array, season: number): Float64Array {
  const kept: number[] = []
  let gap = 0
  for (const value of values) {
    kept.push(value)
    gap = Number.isNaN(value) ? gap + 1 : 0
    if (season > 1 && gap > 0 && gap % season === 0) kept.length -= season
  }
  return Float64Array.from(kept)
}

/** Whether a point of the season has opened or closed within the last eight seasons, after eight seasons without such a change. */
export function hasNewTimes(values: Float64Array, season: number): boolean {
  if (season === 1 || values.length < 16 * season) return false
  return values.subarray(-season).some((_, phase) => {
    const isGap = (cycle: number): boolean => Number.isNaN(values[values.length - (cycle + 1) * season + phase])
    const earlierGaps = meanOver(8, (cycle) => Number(isGap(8 + cycle)))
    return earlierGaps === 1 ? !isGap(0) : earlierGaps === 0 && [0, 1, 2].every(isGap)
  })
}
