import { html, type Markup } from '../../../base/text/html.ts'
import { historyChart, type LeaderboardRow, leaderboard, ranked, type Search } from '../../charts/leaderboard.ts'
import { formatDeviation, formatMetric, formatSeconds, formatShort } from '../../../base/text/format.ts'
import { figure, figures, table } from './parts.ts'

const mostRows = 30

/** The leaderboard of a search as a chart and a table, and the progress of the search. */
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
${table(['Model', metric.name, ...others, 'Fit', 'Predict 1,000 rows'], rows, 'models')}`
}

function noteOf({ name: own, kind, weight, options }: LeaderboardRow): string {
  const rounded = (_: string, value: unknown): unknown =>
    typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(3)) : value
  const settings = Object.entries(options).map(
    ([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value, rounded)}`,
  )
  return [kind !== own && kind, weight !== undefined && `weight ${formatShort(weight, 2)} in the ensemble`, settings.join(', ')]
    .filter(Boolean)
    .join(' · ')
}
