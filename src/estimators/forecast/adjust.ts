/** Takes out of a series what the models should not continue: known columns, special days, closed times and wild values. */
import { closedTimes } from './effects/changes.ts'
import { type ColumnEffects, columnEffects } from './effects/known-columns.ts'
import { type DayEffect, specialDays } from './effects/special-days.ts'
import { wildValues } from './effects/wild-values.ts'
import { endOf, type Frame, type Past, pastOf, type Series, weekOf } from './past.ts'
import type { Window } from './windows.ts'

/** The effects on each step of a series, from its first value. Those of days apply after those of columns. */
export interface Effects extends ColumnEffects {
  readonly days: ReadonlyMap<number, DayEffect>
}

/** Values without their effects. They are NaN at the indices in `wild` and `closed`, so even the last may be unknown. */
export interface Adjusted {
  readonly values: Float64Array
  /** The same values, but with the wild ones. */
  readonly withWild: Float64Array
  readonly wild: ReadonlySet<number>
  readonly closed: ReadonlySet<number>
}

/** Learns from a past. @param length - The number of steps that need effects (default: the past and its horizon) */
export function effectsOf(past: Past, frame: Frame, length = past.values.length + frame.horizon): Effects {
  const columns = columnEffects(past, length)
  return { ...columns, days: specialDays(past, columns, length, frame) }
}

/** Adjusts the values of a past from the index `first` on. */
export function adjust(past: Past, { factors, shifts, days }: Effects, first = 0): Adjusted {
  const given = past.values.subarray(first)
  const closed = closedTimes(given, weekOf(past))
  const withWild = given.map((value, index) => {
    const at = first + index
    return closed.has(index) || factors[at] === 0 ? Number.NaN : (usualValue(value, days.get(at)) - shifts[at]) / factors[at]
  })
  const wild = new Set(wildValues(withWild, past.seasons))
  return { values: withWild.map((value, index) => (wild.has(index) ? Number.NaN : value)), withWild, wild, closed }
}

function usualValue(value: number, day: DayEffect | undefined): number {
  // A special day may have a wild value, too.
  if (!day || Math.abs(value) > 10 * day.size) return value
  return day.hidesLevel ? Number.NaN : (value - day.shift) / day.factor
}

const wholes = new WeakMap<Series, Adjusted>()

/** Adjusts a whole series, once. */
export function wholeOf(series: Series, frame: Frame): Adjusted {
  if (!wholes.has(series)) {
    const past = pastOf(series, endOf(series))
    wholes.set(series, adjust(past, effectsOf(past, frame)))
  }
  return wholes.get(series)!
}

/** The indices of the wild values of a series. */
export const wildOf = (series: Series, frame: Frame): ReadonlySet<number> => (frame.unadjusted ? new Set() : wholeOf(series, frame).wild)

/** The true values of a window, with NaN instead of wild ones. */
export function truthOf({ series, values, truth }: Window, frame: Frame): Float64Array {
  const wild = wildOf(series, frame)
  return wild.size === 0 ? truth : truth.map((value, step) => (wild.has(values.length + step) ? Number.NaN : value))
}
