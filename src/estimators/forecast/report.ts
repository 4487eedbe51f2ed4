import { capital, formatNumber, formatShare, joinWords } from '../../base/text/format.ts'
import { html } from '../../base/text/html.ts'
import { stepDays, stepText, textAt, type Timeline } from '../../data/series/timeline.ts'
import { type Axis, plot, rangeOf } from '../../base/charts/plot.ts'
import { stackCharts } from '../charts/stack-charts.ts'
import { shortened } from '../../base/charts/svg.ts'
import { facts, figure, figures, table, verdictBox, warningList } from '../../report/parts.ts'
import type { Setup } from './setup.ts'
import { type Band, bandsOf, usualLevel } from './intervals.ts'
import { wildOf } from './adjust.ts'
import { baseline } from './members.ts'
import { meanOver, type Series } from './past.ts'
import { type Errors, type ForecastScores, type Ranked, whyNotFirst } from './scores.ts'
import type { Window } from './windows.ts'
import { pageOf } from '../../report/page.ts'

/** The forecast of a series after the position `origin`. */
export interface Continued {
  readonly series: Series
  readonly origin: number
  readonly bands: readonly Band[]
  /** The steps from 0 at which the series is open (default: all). */
  readonly open?: readonly number[]
}

const mostCharts = 12

/** The ticks count back from the last forecast. A date with a time is too wide for them, so only the label has it in full. */
function timeAxis(first: number, last: number, own: Timeline, time: string): Axis {
  const timeline = own.format?.example.includes(':') ? { ...own, format: undefined } : own
  const kept = stepDays(timeline) >= 1 ? '$<year>-$<day>' : timeline.step < 60 ? '$<clock>$<rest>' : '$<day> $<clock>'
  const labelAt = (value: number): string =>
    textAt(timeline, value).replace(/^(?<year>\d+)-(?<day>.+)T(?<clock>\d\d:\d\d)(?<rest>.*)/, kept)
  const end = textAt(timeline, last)
  const gap = Math.ceil((last - first) / (labelAt(last).length > 11 ? 2 : 3))
  const values = [3, 2, 1, 0].map((gaps) => last - gaps * gap).filter((value) => value >= first)
  return {
    label: labelAt(last) === end ? shortened(time) : `${shortened(time, 14)}, until ${end.replace('T', ' ')}`,
    // The margin leaves room for the label of the last tick.
    range: [first, last + 0.12 * (last - first)],
    ticks: values.map((value) => ({ value, label: labelAt(value) })),
  }
}

/** The series that get a chart, by the size of their latest values. */
export function largestOf<Each extends Pick<Series, 'values'>>(all: readonly Each[]): Each[] {
  const sized = all.map((each) => ({ each, size: meanOver(28, (ago) => Math.abs(each.values[each.values.length - 1 - ago])) || 0 }))
  return sized
    .sort((a, b) => b.size - a.size)
    .slice(0, mostCharts)
    .map(({ each }) => each)
}

/** One chart for each of the largest series. */
function chartsOf(all: readonly Continued[], setup: Setup, level: number): string[] {
  const { target, time } = setup
  return largestOf(all.map((each) => ({ ...each, values: each.series.values }))).map(
    ({ series, origin, bands, open = [...bands.keys()] }) => {
      const { key, start, timeline, seasons } = series
      // A wild value would flatten the rest of the chart.
      const wild = wildOf(series, setup)
      const values = series.values.map((value, at) => (wild.has(at) ? Number.NaN : value))
      const [first, last] = [
        Math.max(start, Math.min(origin, start + values.findLastIndex(Number.isFinite)) - 3 * Math.max(bands.length, seasons[0] ?? 0, 8)),
        origin + bands.length,
      ]
      const known = values.subarray(first - start, last - start + 1)
      const line = (part: keyof Band): number[] => [
        Number.isNaN(values[origin - start]) ? bands[0].forecast : values[origin - start],
        ...open.map((step) => bands[step][part]),
      ]
      const [y, band] = [line('forecast'), [line('lower'), line('upper')] as const]
      return plot({
        title: shortened(key.join(', ') || target),
        x: timeAxis(first, last, timeline, time),
        y: { label: shortened(target), range: rangeOf(known, ...band) },
        series: [
          { name: 'True values', x: known.map((_, at) => first + at), y: known },
          { name: `Forecast with ${formatShare(level)} interval`, x: [origin, ...open.map((step) => origin + 1 + step)], y, band },
        ],
      })
    },
  )
}

const someOf = (count: number): string => (count > mostCharts ? ` (${mostCharts} largest of ${count} series)` : '')

/** One SVG image with the forecasts. @param count - The number of all series */
export function forecastImage(all: readonly Continued[], setup: Setup, level: number, count = all.length): string {
  const charts = chartsOf(all, setup, level).map((chart) => ['', chart] as const)
  return charts.length === 1 ? charts[0][1] : stackCharts(`Forecasts${someOf(count)}`, charts)
}

interface OfFit {
  readonly leaderboard: readonly Ranked[]
  readonly skipped: readonly { readonly name: string; readonly reason: string }[]
  readonly notes: readonly string[]
  readonly future: readonly Continued[]
  readonly count: number
}

/** The page about the forecasts `paths` for the tested windows. Without `fit`, it is that of `tutti evaluate`. */
export function reportOf(
  setup: Setup,
  scores: ForecastScores,
  windows: readonly Window[],
  paths: readonly number[][],
  fit?: OfFit,
): string {
  const { target, horizon, timeline, seasons, metric, holidays, knownColumns } = setup
  const known = knownColumns.map(({ column }) => column.name)
  const inputs = [`Earlier values of ${target}`, 'the calendar', ...(holidays ? ['public holidays'] : []), ...known]
  const charts = (heading: string, all: readonly Continued[], count = all.length) => ({
    title: `${heading}${someOf(count)}`,
    body: figures(chartsOf(all, setup, usualLevel).map((chart) => figure(chart, ''))),
  })
  const errors = (rows: readonly (Errors & { readonly name: string })[]) =>
    table(
      ['Model', 'MASE', 'MAE', 'RMSE'],
      rows.map((row) => ({ ...row, cells: [row.mase, row.mae, row.rmse].map((value) => formatNumber(value, 4)) })),
    )
  const lastOfSeries = new Map(windows.map(({ series }, at) => [series, at]))
  const latest = [...lastOfSeries.values()].map((at) => ({ ...windows[at], bands: bandsOf(windows[at], paths[at], setup) }))
  const tested = [
    { name: 'this model', ...scores.testScores },
    { name: baseline, ...scores.baselineScores },
  ]
  const method: [string, string][] = [
    ['Steps', `${horizon} ahead. One step: ${stepText(timeline)}. Steps in a season: ${seasons.join(' and ') || 'no season'}.`],
    ['Inputs', `${joinWords(inputs)}. No other column is used.`],
    ...(fit?.skipped ?? []).map(({ name, reason }): [string, string] => [name, `Not tried, because ${reason}.`]),
  ]
  const scored = html`<p class="soft">These windows did not choose the model. Lower errors are better. MAE is the mean absolute error.
MASE divides it by the usual change of each series, so that all series count alike. RMSE stresses large errors.</p>${errors(tested)}`
  const leaderboard =
    fit &&
    html`<p class="soft">The ${metric.toUpperCase()} on earlier windows chose the marked model.
${!fit.leaderboard[0].isChosen && whyNotFirst}</p>${errors(fit.leaderboard)}`
  const sections = [
    { body: verdictBox(scores.verdict, scores.verdict.code === 'better') },
    fit && fit.notes.length > 0 && { title: 'Notes', body: warningList(fit.notes.map(capital)) },
    fit && charts(known.length > 0 ? `Forecast with the usual ${joinWords(known)}` : 'Forecast', fit.future, fit.count),
    { title: 'Scores', body: scored },
    charts('The last tested window', latest),
    leaderboard && { title: 'Leaderboard', body: leaderboard },
    { title: 'Method', body: facts(method) },
  ]
  return pageOf({ command: fit ? 'fit' : 'evaluate', title: `Forecast of ${target}`, sections })
}
