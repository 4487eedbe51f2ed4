import { shownText } from '../../../base/text/fault-text.ts'
import type { Found } from '../../../estimators/automl/search-models.ts'
import type { LeaderboardRow } from '../../../estimators/charts/leaderboard.ts'
import { counted, formatCount, formatDeviation, formatMetric, formatSeconds } from '../../../base/text/format.ts'
import { type Column, formatTable } from '../../terminal/table.ts'

/** Formats the chosen model, the members of an ensemble, the best model of each estimator, and the baseline. */
export function leaderboardText({ leaderboard, metric, skipped, tried, folds, rows, seconds }: Found): string {
  const isBest = (row: LeaderboardRow): boolean => leaderboard.find(({ name }) => name === row.name) === row
  const shown = leaderboard.filter((row) => isBest(row) || row.isChosen || row.weight !== undefined)
  const number = (title: string, value: (row: LeaderboardRow) => string | undefined): Column<LeaderboardRow> => ({
    title,
    value,
    align: 'right',
  })
  const table = formatTable(shown, [
    { title: 'model', value: ({ name, isChosen }) => `${isChosen ? '*' : ' '} ${name}` },
    number(metric.name, ({ score }) => formatMetric(metric.name, score)),
    number('± std', ({ std }) => formatDeviation(metric.name, std)),
    ...Object.keys(leaderboard[0]?.scores ?? {}).map((name) => number(name, ({ scores }) => formatMetric(name, scores[name]))),
    number('fit', ({ fitSeconds }) => formatSeconds(fitSeconds)),
    number('predict', ({ predictSeconds }) => formatSeconds(predictSeconds)),
    ...(shown.some(({ weight }) => weight) ? [number('weight', ({ weight }) => weight?.toFixed(2) ?? '')] : []),
  ])
  const isMean = metric.positive === undefined && ['F1', 'average precision'].includes(metric.name)
  return [
    `Tried ${counted(tried, 'model')} in ${formatSeconds(seconds)}, by cross-validation of ${formatCount(rows)} rows with ${folds} folds:`,
    '',
    table,
    '',
    `* is the chosen model. A ${metric.better} ${metric.name} is better. The time to predict is for 1,000 rows.`,
    ...(metric.positive === undefined
      ? []
      : [`The ${metric.name} is that of the class '${shownText(metric.positive)}'. --positive chooses the class.`]),
    ...(isMean ? [`The ${metric.name} is the mean of all classes.`] : []),
    ...(leaderboard[0]?.isChosen ? [] : ['With so few rows, the small lead of a single model may be luck, so the ensemble is chosen.']),
    ...skipped.map(({ name, reason }) => `${name} is not listed: ${reason}`),
  ].join('\n')
}
