/** The workflow of `autofit` and `tutti fit` for time series. */
import { join } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { type KnownOptions, kinds, oneOf, required, requireOptions } from '../../base/option-checks.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { regularSeries } from '../../data/series/regular-series.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { namedColumn } from '../../data/series/series-columns.ts'
import { seasonsOf, textAt } from '../../data/series/timeline.ts'
import { lockFolder } from '../../engine/records/folder-lock.ts'
import { RunFolder } from '../../engine/records/run-folder.ts'
import type { AutofitOptions } from '../workflow/workflow.ts'
import { Contest, type Ranked } from './choose.ts'
import { Forecaster, type Setup } from './forecaster.ts'
import { calibrate, usualLevel } from './intervals.ts'
import { averaged, type Member } from './members.ts'
import { detectSeasons, endOf, latestEnd, meanOver, type Series } from './past.ts'
import { forecastImage, reportOf } from './report.ts'
import { type Errors, type ForecastScores, judge, metrics } from './scores.ts'
import { rollingFolds } from './windows.ts'

/** The other options of `autofit` that do not apply to forecasts. */
export const notForForecasts = [
  'positive',
  'split',
  'test',
  'refit',
  'weight',
  'embed',
  'embedColumns',
  'resume',
  'system',
  'systemOptions',
  'onProgress',
] as const

const forDuplicates = 'separate several series with --by COLUMN, or add the rows with --duplicates sum'

/** Options of `autofit` for a forecast. */
export interface ForecastOptions extends Omit<AutofitOptions, (typeof notForForecasts)[number] | 'metric'> {
  /** The column with the date or the number of each row. */
  readonly time: string
  /** With `auto`, a repeated call returns the finished result in `out`. An unfinished forecast starts again. */
  readonly resume?: 'auto'
  /** The number of steps to forecast. */
  readonly horizon: number
  /** The columns that tell several series apart (default: one series). */
  readonly by?: string | readonly string[] | undefined
  /** How rows of the same time and series are combined (default: `mean`, with a note). */
  readonly duplicates?: 'mean' | 'sum' | undefined
  /** The id of the one regressor to use, with the options in `set` (default: the best models are chosen). */
  readonly estimator?: string | undefined
  /** Ranks the models (default: `mase`, or `rmse` if most values are 0). */
  readonly metric?: keyof Errors | undefined
}

/** The result of `autofit` for a forecast. */
export interface ForecastResult extends ForecastScores {
  /** The chosen model, fitted on all rows. */
  readonly model: Forecaster
  /** The errors on the windows that chose the model, from the best to the worst by `metric`. */
  readonly leaderboard: readonly Ranked[]
  readonly metric: keyof Errors
  readonly skipped: readonly { readonly name: string; readonly reason: string }[]
  /** Remarks about the rows, such as gaps, short series and unused columns. */
  readonly notes: readonly string[]
}

/** @param shared - The checks of `autofit` @throws {ConfigError} for an invalid option, or one that does not apply */
export function requireForecastOptions(options: ForecastOptions, shared: KnownOptions): void {
  const by = { expected: 'a column name, or a list of them', fits: (names: unknown) => [names].flat().every(kinds.text.fits) }
  const own = {
    time: required(kinds.text),
    horizon: required(kinds.count),
    by,
    metric: oneOf(...metrics),
    duplicates: oneOf('mean', 'sum'),
  }
  requireOptions('autofit', options, { ...shared, ...own })
  const refused = notForForecasts.find((name) => (options as AutofitOptions)[name] !== undefined)
  if (refused) throw new ConfigError(`autofit: ${refused} does not apply to a forecast (leave it out)`)
  if (options.estimator && options.estimators)
    throw new ConfigError('autofit: estimator and estimators are both set — expected one of them')
}

/** Chooses a model on earlier windows, scores it on later ones, and fits it on all rows. @param onFit - Called before each fit */
export async function fitForecast(
  table: Dataset,
  options: ForecastOptions,
  onFit: (name: string) => void = () => {},
): Promise<ForecastResult> {
  const { time, horizon, duplicates, out } = options
  if (Object.keys(options.set ?? {}).length > 0 && options.estimator === undefined && options.estimators?.length !== 1)
    throw new ConfigError('set: the options belong to no estimator — expected exactly one estimator, such as ridge')
  const by = [options.by ?? []].flat()
  const { timeline, series, notes: ofRows } = regularSeries(table, { time, by, duplicates })
  const { choice, test, steps } = rollingFolds(series, horizon)
  const [earlier, later] = [choice.flatMap(({ windows }) => windows), test.flatMap(({ windows }) => windows)]
  if (horizon > 6 * steps)
    throw new ConfigError(`forecast: the horizon is too long for these series — expected at most ${6 * steps} steps, got ${horizon}`)
  const longest = earlier.reduce((a, b) => (b.values.length > a.values.length ? b : a))
  const frame = { timeline, horizon, seasons: seasonsOf(timeline).length > 0 ? seasonsOf(timeline) : detectSeasons(longest.values) }
  // If most values are 0, then always forecasting 0 has the least absolute error.
  const zeros = meanOver(earlier.length, (at) => earlier[at].truth.filter((value) => value === 0).length / earlier[at].truth.length)
  const { metric = zeros > 0.5 ? 'rmse' : 'mase' } = options
  const folder = out === undefined ? undefined : new RunFolder(out)
  using _ = folder && lockFolder(folder.dir)

  const contest = new Contest(series, frame, options, onFit)
  const { names, paths, leaderboard } = await contest.choose(choice, metric)
  const [members, tests]: [Member[], number[][][]] = [[], []]
  for (const name of names) {
    tests.push(await contest.backtest(name, test))
    members.push(await contest.fit(name, Number.POSITIVE_INFINITY))
  }
  const tested = averaged(tests)
  const columnOf = (name: string) => namedColumn(tableOf(table), 'by', name)
  const textKeys = by.map(columnOf).flatMap(({ name, words }) => (words ? [name] : []))
  const reading = { time, by, duplicates, dates: columnOf(time).date, textKeys }
  const setup = { ...frame, ...calibrate(earlier, paths, frame), target: table.targetName ?? 'target', metric, ...reading }
  const model = new Forecaster({ ...setup, ...calibrate([...earlier, ...later], [...paths, ...tested], frame) }, members, series)
  const notes = [...ofRows.map((note) => note.replace(/^averaged .*/, `$& (${forDuplicates})`)), ...notesOf(table, series, setup, steps)]
  const facts = { ...judge(later, tested, setup, metric), leaderboard, metric, skipped: contest.skipped, notes }
  if (!folder) return { model, ...facts }

  const future = await model.continued()
  const files = {
    'leaderboard.json': `${JSON.stringify(facts, undefined, 2)}\n`,
    'forecast.svg': forecastImage(future, setup, usualLevel),
    'report.html': reportOf(setup, facts, later, tested, { ...facts, future }),
  }
  folder.clear(options.overwrite ? 'remove' : 'keep')
  model.save(join(folder.dir, 'model.safetensors'))
  folder.removeReplaced(['model.safetensors'])
  for (const [name, text] of Object.entries(files)) replaceFile(join(folder.dir, name), new TextEncoder().encode(text))
  return { model, ...facts }
}

function notesOf(table: Dataset, all: readonly Series[], { time, by, timeline, seasons, horizon }: Setup, steps: number): string[] {
  const end = latestEnd(all)
  const names = (has: (series: Series) => boolean): string => listed(all.filter(has).map(({ key }) => key.join(' ')))
  const [ended, short] = [names((series) => endOf(series) < end), names(({ values }) => values.length < 2 * (seasons[0] ?? 4))]
  const used = [time, ...by].map((name) => namedColumn(tableOf(table), 'by', name).name)
  const unused = listed(table.featureNames?.filter((name) => !used.includes(name)) ?? [])
  return [
    unused && `these columns are not used, because their future values are unknown: ${unused}`,
    ended && `these series end before ${textAt(timeline, end)}, so their forecasts start earlier: ${ended}`,
    short && `these series are short, so their forecasts and intervals are rough: ${short}`,
    steps < horizon ? `the history is short, so only the first ${counted(steps, 'step')} of ${horizon} could be tested` : '',
  ].filter(Boolean)
}
