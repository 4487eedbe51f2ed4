import type { Calibration } from '../intervals.ts'
import { seasonalNaive } from '../local/naive.ts'
import type { Outlook } from '../outlook.ts'
import { type Frame, type Past, usualChange } from '../past.ts'
import { smoothing } from './smoothing.ts'

/** The outlook of a forecaster from version 0.4. It adjusts nothing, and its intervals have one unit for all steps. */
export function releasedOutlook(past: Past, frame: Frame & Partial<Calibration>): Outlook {
  const [{ values }, { horizon, seasons, lag = 1 }] = [past, frame]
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
