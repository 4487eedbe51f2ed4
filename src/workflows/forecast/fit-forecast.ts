/** The workflow of `autofit` and `tutti fit` for time series. It has the stages of any other fit, but holds out the latest windows. */
import { ConfigError } from '../../base/errors.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { nameOf } from '../../data/series/points.ts'
import { type RunEvent, tell } from '../../run/options/events.ts'
import { FitFolder } from '../fit/fit-folder.ts'
import type { FittedFile } from '../fit/fitted-file.ts'
import { inStages } from '../fit/run-stages.ts'
import type { WorkflowListener, WorkflowOptions } from '../fit/workflow.ts'
import { Contest, type ContestOptions } from './choose.ts'
import { type ForecastOptions, forecastChecks, requireConsistent } from './forecast-options.ts'
import { ForecastRecord } from './forecast-record.ts'
import { Forecaster } from '../../estimators/forecast/forecaster.ts'
import { nextSteps } from '../../estimators/forecast/future-steps.ts'
import { calibrate, usualLevel } from '../../estimators/forecast/intervals.ts'
import { averaged, type Member } from '../../estimators/forecast/members.ts'
import { effectNotes, wildNotes } from '../../estimators/forecast/notes.ts'
import { detectSeasons, meanOver, pastUntil } from '../../estimators/forecast/past.ts'
import { sharedWeek } from '../../estimators/forecast/local/shared-week.ts'
import { readTable, type SeriesTable } from './read-table.ts'
import { forecastImage, largestOf, reportOf } from '../../estimators/forecast/report.ts'
import { type Errors, type ForecastScores, judge, type Ranked } from '../../estimators/forecast/scores.ts'
import { forModels } from '../../estimators/forecast/setup.ts'
import { rollingFolds } from '../../estimators/forecast/windows.ts'
import { StageClock, type StageTime } from '../../base/stage-clock.ts'
import { leaderboardFormat } from '../../stored/fit-results.ts'
import { headOf } from '../../stored/format.ts'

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
  /** The time of each stage of the fit. */
  readonly stages: readonly StageTime[]
}

type Options = ForecastOptions & Pick<WorkflowOptions, 'flags'>

interface Listener extends WorkflowListener {
  /** Called before each fit of a regressor. */
  onFit?(name: string): void
}

/** Chooses a model on earlier windows, scores it on later ones, and fits it on all rows. `file` is that of the model in the run folder. */
export async function fitForecast(
  table: Dataset,
  options: Options,
  listener: Listener,
): Promise<{ result: ForecastResult; file?: FittedFile }> {
  requireConsistent(options)
  const clock = listener.clock ?? new StageClock('prepare')
  clock.enter('prepare')
  const parts = divided(await readTable(table, options), options)
  const dir = options.out ?? options.resume
  const folder = dir === undefined ? undefined : new FitFolder(dir, table, { ...options, metric: undefined }, listener)
  using record = dir === undefined ? undefined : new ForecastRecord(dir, table, options, parts.metric, (text) => listener.onNote(text))
  folder?.begin()
  try {
    clock.enter('search')
    const contest = contestOf(parts, options, listener, record)
    const stages = { ...stagesOf(parts, contest, clock), rows: { train: table.rows, all: table.rows }, folder }
    const { judged, model, failure } = await inStages(stages, listener, options.signal)
    if (!model) throw failure
    const { facts, setup, tested } = judged
    if (!folder) return { result: { model, ...facts, stages: clock.times() } }
    clock.enter('report')
    const charted = nextSteps(largestOf(parts.given), setup.horizon, setup, () => {})
    const [future, count] = [await model.assumed(charted.all, charted.open), parts.given.length]
    const page = reportOf(setup, facts, parts.later, tested, { ...facts, future, count })
    record?.finish(facts.testScores[facts.metric])
    folder.finishWith(page, {
      'leaderboard.json': `${JSON.stringify({ ...headOf(leaderboardFormat), ...facts }, undefined, 2)}\n`,
      'forecast.svg': forecastImage(future, setup, usualLevel, count),
    })
    const times = clock.times()
    folder.saveTimes(times)
    return { result: { model, ...facts, stages: times }, file: folder.file }
  } catch (error) {
    record?.fail(error, options.signal?.aborted === true)
    throw error
  }
}

type Parts = ReturnType<typeof divided>

/** Divides the series into the windows of the choice and those of the test. */
function divided(table: SeriesTable, options: Options) {
  const withSeasons = { ...table.frame, seasons: seasonsIn(table) }
  const { horizon } = withSeasons
  const series = table.series.map((each) => forModels(each, withSeasons))
  const { choice, test, steps } = rollingFolds(series, horizon)
  const frame = { ...withSeasons, week: sharedWeek(series.map((each) => pastUntil(each, choice.at(-1)!.cutoff))) }
  if (horizon > 6 * steps)
    throw new ConfigError(`forecast: the horizon is too long for these series — expected at most ${6 * steps} steps, got ${horizon}`)
  const [earlier, later] = [choice.flatMap(({ windows }) => windows), test.flatMap(({ windows }) => windows)]
  // If most values are 0, then always forecasting 0 has the least absolute error.
  const zeros = meanOver(earlier.length, (at) => earlier[at].truth.filter((value) => value === 0).length / earlier[at].truth.length)
  const { metric = zeros > 0.5 ? 'rmse' : 'mase' } = options
  const short = listed(series.filter(({ values, seasons }) => values.length < 2 * (seasons[0] ?? 4)).map(nameOf))
  const notes = [
    ...table.notes,
    short && `these series are short, so their forecasts and intervals are rough: ${short}`,
    steps < horizon ? `the history is short, so only the first ${counted(steps, 'step')} of ${horizon} could be tested` : '',
  ]
  return { given: table.series, series, frame, choice, test, earlier, later, metric, notes: notes.filter(Boolean) }
}

/** If the calendar has no season, the values before the test decide. */
function seasonsIn({ series, frame }: SeriesTable): readonly number[] {
  if (frame.seasons.length > 0) return frame.seasons
  const all = series.map((each) => forModels(each, frame))
  const { windows } = rollingFolds(all, frame.horizon).choice.at(-1)!
  return detectSeasons([...new Map(windows.map((window) => [window.series, window.values])).values()])
}

function contestOf({ series, frame }: Parts, options: Options, listener: Listener, record: ForecastRecord | undefined): Contest {
  const { flags: _, out, overwrite, resume, workers = 'auto', ...others } = options
  const how = Object.fromEntries(Object.entries(others).filter(([name]) => !(name in forecastChecks))) as ContestOptions
  const onEvent = (event: RunEvent): void => {
    if (event.type === 'preflight') record?.countWorkers(event.preflight.ranks)
    tell(event, options)
  }
  const onFit = (name: string): void => listener.onFit?.(name)
  return new Contest(series, frame, { ...how, workers, onEvent }, { onFit, remember: (key, work) => record?.remember(key, work) ?? work() })
}

function stagesOf(
  { given, series, frame, choice, test, earlier, later, metric, notes: ofRows }: Parts,
  contest: Contest,
  clock: StageClock,
) {
  const fit = () => contest.choose(choice, metric)
  async function scored({ names, paths, leaderboard }: Awaited<ReturnType<typeof fit>>) {
    clock.enter('score')
    const tests: number[][][] = []
    for (const name of names) tests.push(await contest.backtest(name, test))
    const tested = averaged(tests)
    const setup = { ...frame, ...calibrate(earlier, paths, frame), metric }
    const notes = [...ofRows, ...wildNotes(series, frame), ...effectNotes(series, frame)]
    const facts = { ...judge(later, tested, setup, metric), leaderboard, metric, skipped: contest.skipped, notes }
    return { names, paths, tested, setup, facts }
  }
  async function refit({ names, paths, tested, setup }: Awaited<ReturnType<typeof scored>>): Promise<Forecaster> {
    clock.enter('second fit')
    const members: Member[] = []
    for (const name of names) members.push(await contest.fit(name, Infinity))
    return new Forecaster({ ...setup, ...calibrate([...earlier, ...later], [...paths, ...tested], frame) }, members, given)
  }
  return { fit, judge: scored, refit }
}
