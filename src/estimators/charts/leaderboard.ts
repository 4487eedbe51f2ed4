import { formatMetric } from '../../base/text/format.ts'
import { html } from '../../base/text/html.ts'
import { plot, rangeOf, scaleOf, ticksOf } from '../../base/charts/plot.ts'
import { colours, greys, image, narrow, shortened } from '../../base/charts/svg.ts'

/** One model of a comparison. */
export interface LeaderboardRow {
  readonly name: string
  readonly options: object
  /** Present if each column of words gave this model only one plain number. */
  readonly isLean?: true
  /** The mean of the metric over the folds. */
  readonly score: number
  /** The standard deviation of the metric over the folds. */
  readonly std: number
  /** The means of other metrics, by name. */
  readonly scores: Readonly<Record<string, number>>
  readonly fitSeconds: number
  /** The time to predict 1000 rows. */
  readonly predictSeconds: number
  readonly kind: 'baseline' | 'default' | 'tuned' | 'ensemble'
  /** The weight of the model in the ensemble. */
  readonly weight?: number | undefined
  readonly isChosen: boolean
}

/** The result of comparing models. */
export interface Search {
  readonly leaderboard: readonly LeaderboardRow[]
  /** `positive` is the class that the metric scores, if it scores only one. */
  readonly metric: { readonly name: string; readonly better: 'higher' | 'lower'; readonly positive?: string }
  /** The best score so far, at several times since the start. */
  readonly history?: readonly { readonly seconds: number; readonly score: number }[] | undefined
}

const [left, right, top, step] = [24, 24, 40, 34]
const mostModels = 12

/** Sorts models by their score, the best first. Models without a finite score are left out. */
export function ranked<Row extends { readonly score: number }>(rows: readonly Row[], { better }: Search['metric']): Row[] {
  return rows.filter(({ score }) => Number.isFinite(score)).sort((a, b) => (better === 'higher' ? b.score - a.score : a.score - b.score))
}

/**
 * Draws the best score of up to 12 kinds of model as an SVG image, with error bars of one standard deviation. Models with the same name
 * are of one kind. The chosen model and the baseline are always listed.
 */
export function leaderboard(
  rows: readonly (Pick<LeaderboardRow, 'name' | 'score' | 'std'> & Partial<Pick<LeaderboardRow, 'kind' | 'isChosen'>>)[],
  metric: Search['metric'],
): string {
  const all = ranked(rows, metric)
  const names = [...new Set(all.map(({ name }) => name))].slice(0, mostModels)
  const best = new Set(names.map((name) => all.find((row) => row.name === name)))
  const shown = all.filter((row) => best.has(row) || row.isChosen === true || row.kind === 'baseline')
  const ends = ({ score, std }: (typeof shown)[number]): [number, number] => [score - (std || 0), score + (std || 0)]
  // The baseline is usually far behind, so it would squeeze the other models together.
  const models = shown.filter(({ kind }) => kind !== 'baseline')
  const range = rangeOf((models.length > 1 ? models : shown).flatMap(ends))
  const across = scaleOf(range, left, narrow - right)
  const within = (value: number): number => across(Math.min(range[1], Math.max(range[0], value)))
  const bottom = top + shown.length * step
  const ticks = ticksOf(range).map(
    ({ value, label }) => html`<path d="M${across(value)} ${top}V${bottom}" stroke="${greys.grid}"/>
<text x="${across(value)}" y="${bottom + 16}" text-anchor="middle">${label}</text>
`,
  )
  const lines = shown.map((row, at) => {
    const { name, score, kind, isChosen = false } = row
    const [y, x, [low, high]] = [top + at * step + 23, within(score), ends(row)]
    const colour = isChosen ? colours[1] : kind === 'baseline' ? greys.guide : colours[0]
    const mark =
      score < range[0] || score > range[1]
        ? html`<path d="M${x} ${y}l${score < range[0] ? 9 : -9} -5v10z" fill="${colour}"/>`
        : html`<path d="M${within(low)} ${y - 3}v6m0 -3H${within(high)}m0 -3v6" fill="none" stroke="${colour}" stroke-width="2"/><circle cx="${x}" cy="${y}" r="4" fill="${colour}"/>`
    return html`<g font-weight="${isChosen ? 700 : 400}"><text x="12" y="${y - 10}">${shortened(name, 40)}</text>
<text x="${narrow - 12}" y="${y - 10}" text-anchor="end">${formatMetric(metric.name, score)}</text></g>
${mark}
`
  })
  const axis = html`<text x="${narrow / 2}" y="${bottom + 36}" text-anchor="middle">${metric.name} (${metric.better} is better)</text>`
  return image(narrow, bottom + 48, 'Scores in cross-validation', [...ticks, ...lines, axis])
}

/** Draws the best score of a search over time as an SVG image. */
export function historyChart(history: NonNullable<Search['history']>, metric: Search['metric']): string {
  const x = history.flatMap(({ seconds }, at) => [seconds, history[at + 1]?.seconds ?? seconds])
  const y = history.flatMap(({ score }) => [score, score])
  return plot({
    title: 'Best score so far',
    x: { label: 'Seconds', range: [0, Math.max(rangeOf(x)[1], 0.001)] },
    y: { label: metric.name, range: rangeOf(y) },
    series: [{ x, y, radius: (at) => (at % 2 === 0 ? 3 : 0) }],
  })
}
