import { heldOutText, reasonText } from '../../model-selection/split-rule.ts'
import { costText } from '../../../engine/records/run-outcome.ts'
import type { Restart } from '../../../engine/records/record.ts'
import { html } from '../../../base/text/html.ts'
import {
  capital,
  counted,
  formatCount,
  formatDeviation,
  formatMetric,
  formatSeconds,
  formatShare,
  formatShort,
  joinWords,
} from '../../../base/text/format.ts'
import { ownersOf } from '../../../run/owners.ts'
import type { Found } from '../../automl/search-models.ts'
import { historyChart, leaderboard, type LeaderboardRow, ranked, type Search } from '../../charts/leaderboard.ts'
import type { HeldOut } from '../../model-selection/hold-out.ts'
import type { Pipeline } from '../../pipeline.ts'
import type { ColumnUse } from '../column-uses.ts'
import { type Findings, findingsPage } from './findings.ts'
import { facts, figure, figures, table } from '../../../report/parts.ts'
import { type Threshold, thresholdText } from '../threshold-text.ts'
import { orderTitle } from '../order-scores.ts'
import type { PageSection, PageSections } from '../../../report/page.ts'

/** The contents of the report of a fit. The scores are those of `parts.test`, or of `parts.train` if no rows were held out. */
export interface FitReport extends Findings {
  /** The name of the model. */
  readonly name: string
  /** Fitted on `parts.train`. The report of a network lacks it. */
  readonly model?: Pipeline
  readonly parts: Omit<HeldOut, 'folds'>
  /** The duration of the fit. */
  readonly seconds: number
  /** For a model without a target: the name and the number of rows of each cluster, the largest first. */
  readonly clusters?: readonly { readonly name: string; readonly rows: number }[] | undefined
  readonly columns?: readonly ColumnUse[] | undefined
  /** The pretrained encoder of free text. */
  readonly encoder?: object | undefined
  /** The budget for differential privacy that the sites have spent. */
  readonly epsilon?: number | undefined
  readonly threshold?: Threshold
  readonly restarts?: readonly Restart[]
  readonly search?: (Search & Partial<Pick<Found, 'skipped'>>) | undefined
}

const [mostClusters, mostNames] = [50, 40]

/** Builds the report of a fit. */
export function reportPage(report: FitReport, command: 'fit' | 'run' = 'fit'): string {
  const { name, model, parts, seconds, scores, order, clusters, columns, search, epsilon } = report
  const { all, train, weights } = parts
  const title = titleOf(report)
  const fitted = `${capital(name)} was fitted on ${counted(train.rows, 'row')} in ${formatSeconds(seconds)}.`
  const sites = ownersOf(train)?.sites
  const unlabelled = all.assumed?.find(({ kind }) => kind === 'unlabelled')
  const origin = [
    fitted,
    sites && `The rows stayed at the sites ${joinWords(sites.map(({ name }) => name))}.`,
    (scores ?? order) && scoredOn(parts),
    report.threshold && thresholdText(report.threshold, scores),
    epsilon && `The sites used differential privacy at epsilon ${epsilon}, so they could not check for leaks, duplicates or rare classes.`,
    weights && `The rows are weighted by ${weights.column}.`,
    unlabelled && `${unlabelled.text}.`,
  ]
  const end = [
    clusters && clusterSection(clusters, train.rows),
    ...(columns ? columnSections(columns, sites !== undefined) : []),
    (scores ?? order) && !sites && untriedSection(report),
    restartSection(report),
    ...(search ? searchSections(search) : [optionSection([{ name, options: model?.estimator_.options ?? {} }])]),
  ]
  return findingsPage(report, { command, title, target: all.targetName, origin: origin.filter(Boolean).join(' '), end })
}

function titleOf({ parts: { all }, scores, order, verdict }: FitReport): string {
  if (order) return orderTitle(order, all.name)
  return (scores ?? verdict) && all.targetName !== undefined ? `Predicting ${all.targetName} in ${all.name}` : `Model of ${all.name}`
}

function scoredOn({ rule, test }: FitReport['parts']): string {
  if (!test) return 'No rows were held out, so the scores come from the training rows and are probably too good.'
  return `It was scored on ${heldOutText(rule, `${counted(test.rows, 'row')} that it had not seen`)}. ${reasonText(rule) ?? ''}`.trim()
}

function clusterSection(clusters: NonNullable<FitReport['clusters']>, total: number): PageSection {
  const rows = clusters.slice(0, mostClusters).map(({ name, rows: own }) => ({ name, cells: [formatCount(own), formatShare(own / total)] }))
  const some = clusters.length > rows.length && ` Only the ${rows.length} largest of ${clusters.length} groups are shown.`
  const body = html`<p class="soft">The model assigns each row to one of these groups.${some}</p>${table(['Group', 'Rows', 'Share'], rows)}`
  return { title: 'Groups', body }
}

const uses: Readonly<Record<Exclude<ColumnUse['use'], 'dropped'>, string>> = {
  number: 'Numbers',
  date: 'Dates and times, with their parts',
  category: 'Categories',
  code: 'Numbers that are codes',
  'many categories': 'Many categories, encoded',
  text: 'Free text',
}

function columnSections(columns: readonly ColumnUse[], hasOwners: boolean): PageSections {
  const groups = Object.entries(uses).flatMap(([kind, title]) => {
    const names = columns.filter(({ use }) => use === kind).map(({ column }) => column)
    const more = names.length > mostNames ? ` and ${formatCount(names.length - mostNames)} more` : ''
    return names.length > 0 ? [[title, names.slice(0, mostNames).join(', ') + more] as const] : []
  })
  const dropped = columns.flatMap(({ column, reason }) => (reason ? [[column, `${capital(reason)}.`] as const] : []))
  const used = html`${facts(groups)}
<p class="soft">${hasOwners ? 'The owners decide which columns their sites offer, and how they are read.' : html`To read a column differently, name it in <code>--numeric</code>, <code>--categorical</code> or <code>--text</code>.`}</p>`
  return [
    { title: 'How the columns were used', body: used },
    { title: 'Dropped columns', body: dropped.length > 0 ? facts(dropped) : html`<p class="soft">No column was dropped.</p>` },
  ]
}

function restartSection({ restarts = [] }: FitReport): PageSection | false {
  const lines = restarts.map((each) => [`After ${formatSeconds(each.seconds)}`, `${capital(each.cause)}${costText(each)}.`] as const)
  return lines.length > 0 && { title: 'Restarts', body: facts(lines) }
}

function untriedSection({ search, columns, encoder }: FitReport): PageSection | false {
  const lines = (search?.skipped ?? []).map(({ name, reason }): [string, string] => [name, `${capital(reason)}.`])
  if (!search) lines.push(['Other models and options', 'To compare and tune several models, leave out --estimator.'])
  else if (!search.leaderboard.some(({ kind }) => kind === 'tuned'))
    lines.push(['Tuned options', 'No tuned model was scored on all folds. To search longer, raise --trials, or use more --minutes.'])
  if (!encoder && columns?.some(({ use }) => use === 'text'))
    lines.push(['A pretrained text model', 'To use the meaning of free text, add --embed hf:sentence-transformers/all-MiniLM-L6-v2.'])
  return lines.length > 0 && { title: 'Not tried', body: facts(lines) }
}

const mostRows = 30

/** The leaderboard of a search as a chart and a table, the progress of the search, and the options of its models. */
function searchSections({ leaderboard: all, metric, history = [] }: Search): PageSections {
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
  const body = html`<p class="soft">These scores come from cross-validation on the training rows. The chosen model is highlighted.${metric.positive !== undefined && ` The ${metric.name} is that of the class '${metric.positive}'.`}${shown.length < all.length && ` The table lists ${shown.length} of ${all.length} models.`}</p>
${figures([figure(leaderboard(all, metric), captions.scores), history.length > 1 && figure(historyChart(history, metric), captions.history)])}
${table(['Model', metric.name, ...others, 'Fit', 'Predict 1,000 rows'], rows, 'models')}`
  const models = shown.map(({ name, score, options }) => ({ name: `${name} (${formatMetric(metric.name, score)})`, options }))
  return [{ title: 'Leaderboard', body }, optionSection(models)]
}

function noteOf({ name, kind, weight }: LeaderboardRow): string {
  return [kind !== name && kind, weight !== undefined && `weight ${formatShort(weight, 2)} in the ensemble`].filter(Boolean).join(' · ')
}

/** The options of the models, in the order of the leaderboard. */
function optionSection(models: readonly Pick<LeaderboardRow, 'name' | 'options'>[]): PageSection | false {
  const rounded = (_: string, value: unknown): unknown =>
    typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(3)) : value
  const lines = models.flatMap(({ name, options }) => {
    const given = Object.entries(options).filter(([, value]) => value !== undefined)
    const settings = given.map(([key, value]) => `${key}=${typeof value === 'string' ? value : JSON.stringify(value, rounded)}`)
    return settings.length > 0 ? [[name, settings.join(', ')] as const] : []
  })
  return lines.length > 0 && { title: 'Options', body: facts(lines) }
}
