import { html, type Markup } from '../../../base/text/html.ts'
import { historyChart, type LeaderboardRow, leaderboard, ranked, type Search } from '../../charts/leaderboard.ts'
import { formatDeviation, formatMetric, formatSeconds, formatShort } from '../../../base/text/format.ts'
import { facts, figure, figures, table } from './parts.ts'

const mostRows = 30

/** The leaderboard of a search as a chart and a table, the progress of the search, and the options of its models. */
export function searchSection({ leaderboard: all, metric, history = [] }: Search): Markup {
  const shown = ranked(all, metric).filter(({ kind, isChosen }, at) => at < mostRows || isChosen || kind === 'baseline')
  const others = [...new Set(shown.flatMap(({ scores }) => Object.keys(scores)))].filter((name) => name !== metric.name)
  const rows = shown.map((row) => ({
    name: row.name,
    note: noteOf(row),
    isChosen: row.isChosen,
    cells: [
      `${formatMetric(metric.name, row.score)} ± ${formatDeviation(metric.name, row.std)}`,
      ...others.map((name) => formatMetric(name, row.scores[name])),
      formatSeconds(row.fitSeconds),
      formatSeconds(row.predictSeconds),
    ],
  }))
  const captions = {
    scores: 'Each bar spans one standard deviation over the folds on both sides, so models whose bars overlap may be equally good.',
    history: 'If the line is flat at the end, a longer search will probably gain little.',
  }
  return html`<h2>Leaderboard</h2>
<p class="soft">These scores come from cross-validation on the training rows. The chosen model is highlighted.${metric.positive !== undefined && ` The ${metric.name} is that of the class '${metric.positive}'.`}${shown.length < all.length && ` The table lists ${shown.length} of ${all.length} models.`}</p>
${figures([figure(leaderboard(all, metric), captions.scores), history.length > 1 && figure(historyChart(history, metric), captions.history)])}
${table(['Model', metric.name, ...others, 'Fit', 'Predict 1,000 rows'], rows, 'models')}
${optionSection(shown.map(({ name, score, options }) => ({ name: `${name} (${formatMetric(metric.name, score)})`, options })))}`
}

function noteOf({ name, kind, weight }: LeaderboardRow): string {
  return [kind !== name && kind, weight !== undefined && `weight ${formatShort(weight, 2)} in the ensemble`].filter(Boolean).join(' · ')
}

/** The options of the models, in the order of the leaderboard. */
export function optionSection(models: readonly Pick<LeaderboardRow, 'name' | 'options'>[]): Markup {
  const rounded = (_: string, value: unknown): unknown =>
    typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(3)) : value
  const lines = models.flatMap(({ name, options }) => {
    const given = Object.entries(options).filter(([, value]) => value !== undefined)
    const settings = given.map(([key, value]) => `${key}=${typeof value === 'string' ? value : JSON.stringify(value, rounded)}`)
    return settings.length > 0 ? [[name, settings.join(', ')] as const] : []
  })
  return html`${lines.length > 0 && html`<h2>Options</h2>${facts(lines)}`}`
}
