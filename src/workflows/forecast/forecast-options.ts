import { ConfigError } from '../../base/errors.ts'
import { type KnownOptions, kinds, oneOf, required, requireOptions } from '../../base/option-checks.ts'
import { columnNames, type SeriesOptions, seriesChecks } from '../../data/series/regular-series.ts'
import type { AutofitOptions } from '../fit/workflow.ts'
import { type Errors, metrics } from '../../estimators/forecast/scores.ts'

/** The other options of `autofit` that do not apply to forecasts. */
export const notForForecasts = [
  'positive',
  'threshold',
  'split',
  'test',
  'refit',
  'weight',
  'embed',
  'embedColumns',
  'device',
  'precision',
  'system',
  'systemOptions',
  'onProgress',
] as const

/** Options of `autofit` for a forecast. */
export interface ForecastOptions extends SeriesOptions, Omit<AutofitOptions, (typeof notForForecasts)[number] | 'metric'> {
  /** The number of steps to forecast. Each series counts the steps at which it is open. */
  readonly horizon: number
  /** The columns whose future values are known, such as a price. Each forecast then needs these values (default: none). */
  readonly known?: string | readonly string[] | undefined
  /** The place whose public holidays are learned, such as `DE` or `US-CA`. It needs the package `date-holidays` (default: none). */
  readonly holidays?: string | undefined
  /** The lowest possible value (default: 0 for a series without negative values). */
  readonly min?: number | undefined
  /** The highest possible value (default: none). */
  readonly max?: number | undefined
  /** The id of the one regressor to use, with the options in `set` (default: the best models are chosen). */
  readonly estimator?: string | undefined
  /** Ranks the models (default: `mase`, or `rmse` if most values are 0). */
  readonly metric?: keyof Errors | undefined
}

/** The checks of the options that describe the series. */
export const forecastChecks = {
  ...seriesChecks,
  horizon: required(kinds.count),
  known: columnNames,
  holidays: kinds.text,
  min: kinds.number,
  max: kinds.number,
  metric: oneOf(...metrics),
}

/** @param shared - The checks of `autofit` @throws {ConfigError} for an invalid option, or one that does not apply */
export function requireForecastOptions(options: ForecastOptions, shared: KnownOptions): void {
  requireOptions('autofit', options, { ...shared, ...forecastChecks })
  const refused = notForForecasts.find((name) => (options as AutofitOptions)[name] !== undefined)
  if (refused) throw new ConfigError(`autofit: ${refused} does not apply to a forecast (leave it out)`)
  if (options.estimator && options.estimators)
    throw new ConfigError('autofit: estimator and estimators are both set — expected one of them')
}

/** @throws {ConfigError} if two options contradict each other */
export function requireConsistent({ set = {}, estimator, estimators, min = -Infinity, max = Infinity }: ForecastOptions): void {
  if (Object.keys(set).length > 0 && estimator === undefined && estimators?.length !== 1)
    throw new ConfigError('set: the options belong to no estimator — expected exactly one estimator, such as ridge')
  if (min >= max) throw new ConfigError(`forecast: the bounds leave no room — expected min below max, got ${min} and ${max}`)
}
