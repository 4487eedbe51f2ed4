import { seasonalNaive } from '../local/naive.ts'
import type { Outlook } from '../outlook.ts'
import { type Frame, type Past, usualChange } from '../past.ts'
import { smoothing } from './smoothing.ts'

/** The outlook from the values as they are. Its intervals have one unit for all steps, which is the usual change over `lag` steps. */
export function unadjustedOutlook(past: Past, frame: Frame, lag: number): Outlook {
  const [{ values }, { horizon, seasons }] = [past, frame]
  const [naive, flat] = [seasonalNaive(values, seasons[0] ?? 1, horizon), seasonalNaive(values, 1, horizon)]
  const change = usualChange(values, lag, Math.max(3 * lag, 56)) || usualChange(values, lag)
  const unit = change + (values.length < 4 ? Math.abs(flat[0]) / (2 * values.length) : 0)
  return {
    values,
    paths: { 'seasonal naive': naive, 'last value': flat, 'exponential smoothing': smoothing(past, frame), theta: [] },
    trust: flat.map(() => 1),
    factors: flat.map(() => 1),
    shifts: flat.map(() => 0),
    units: flat.map(() => unit),
    min: values.some((value) => value < 0) ? -Infinity : 0,
    max: Infinity,
    naive,
    flat,
    change: usualChange(values, seasons[0], 5000),
  }
}
