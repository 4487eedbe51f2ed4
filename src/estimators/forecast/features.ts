/**
 * The rows from which one regressor learns all series and all steps. Values are relative to the recent level and spread of their series.
 * So trees can follow a trend beyond the training values, and large series do not outweigh small ones.
 */
import { calendarOf } from '../../data/series/calendar.ts'
import { type Frame, meanOver, type Past } from './past.ts'

/** The features at one origin. A prediction p stands for the value `level + p * scale`. */
interface Features {
  readonly level: number
  readonly scale: number
  /** @param step - From 1 to the horizon */
  row(step: number): number[]
}

/** Limits outliers, and turns a missing value into the recent level. */
const bounded = (value: number): number => Math.max(-12, Math.min(12, value)) || 0

/** Undefined if the past is too short for lags, has just restarted, or has been constant of late. */
export function featuresOf(past: Past, frame: Frame): Features | undefined {
  const [{ values, origin }, { horizon }] = [past, frame]
  // All series need the same number of features.
  const seasons = frame.seasons.map((_, at) => past.seasons[at] ?? past.seasons[0] ?? 1)
  const span = Math.max(seasons[0] ?? 1, 3)
  const lag = (ago: number): number => (ago < values.length ? values[values.length - 1 - ago] : Number.NaN)
  const mean = (count: number, ago = 0): number => meanOver(Math.min(count, values.length - ago), (at) => lag(ago + at))
  const level = mean(span)
  const memory = Math.min(values.length, Math.max(3 * span, 2 * horizon, 36))
  const scale = Math.sqrt(meanOver(memory, (ago) => (lag(ago) - level) ** 2))
  if (values.length <= span || !(scale > 1e-12 * Math.abs(level))) return undefined
  // After a long gap, the first few values give no reliable level and spread.
  if (!frame.unadjusted && Number.isNaN(mean(memory - span, span))) return undefined
  const recent = [lag(0), lag(1), lag(2), mean(Math.ceil(span / 2)), mean(2 * span), mean(4 * span), mean(12 * span)]
  const drift = (level - mean(span, memory - span)) / (memory - span)
  // The usual distance from the level, `step` steps after the same point of `count` earlier seasons.
  const levels: number[] = []
  const profile = (season: number, step: number, count: number): number =>
    meanOver(count, (cycle) => {
      const ago = (Math.max(1, Math.ceil(step / season)) + cycle) * season
      levels[ago] ??= mean(span, ago)
      return lag(ago - step) - levels[ago]
    })
  const surprises = seasons.map((season) => lag(0) - level - profile(season, 0, 4))
  const state = [...recent.map((value) => value - level), ...surprises]
  const calendar = calendarOf(past.timeline, frame.timeline)
  const row = (step: number): number[] => {
    // With the fading copies, a linear model can trust recent values less for later steps.
    const distances = state.concat(state.map((value) => value / Math.sqrt(step)))
    for (const season of seasons) {
      const latest = lag(Math.ceil(step / season) * season - step) - level
      distances.push(latest, profile(season, step, 1), profile(season, step, 3), profile(season, step, 8))
    }
    distances.push(drift * (step + span / 2))
    return distances.map((value) => bounded(value / scale)).concat(step / horizon, calendar.at(origin + step))
  }
  return { level, scale, row }
}

const stepsPerOrigin = 6
/** The multiples of this number spread evenly from 0 to 1, and repeat with no season. */
const golden = (Math.sqrt(5) - 1) / 2

/** A sample of the pairs of origin and step within the pasts. */
export function trainingRows(pasts: readonly Past[], frame: Frame): { x: number[][]; y: number[] } {
  const steps = Math.min(frame.horizon, stepsPerOrigin)
  // Without a season, a row has few features, so fewer rows are enough.
  const mostRows = frame.seasons.length > 0 ? 30_000 : 10_000
  const origins = pasts.reduce((sum, { values }) => sum + values.filter(Number.isFinite).length, 0)
  const rows = { x: [] as number[][], y: [] as number[] }
  let seen = 0
  for (const past of pasts) {
    const { values, origin } = past
    for (let last = 0; last < values.length - 1; last++) {
      if (Number.isNaN(values[last]) || (seen++ * golden) % 1 > mostRows / steps / origins) continue
      const features = featuresOf({ ...past, values: values.subarray(0, last + 1), origin: origin - (values.length - 1 - last) }, frame)
      for (let part = 0; features && part < steps; part++) {
        const step = 1 + Math.floor(((part + ((seen * Math.SQRT2) % 1)) * frame.horizon) / steps)
        if (!Number.isFinite(values[last + step])) continue
        rows.x.push(features.row(step))
        rows.y.push(bounded((values[last + step] - features.level) / features.scale))
      }
    }
  }
  return rows
}
