import { shownText } from '../../../base/text/fault-text.ts'
import type { Findings } from '../../../estimators/trust/report/findings.ts'
import { type Column, formatTable, terminalWidth, wrapText } from '../../terminal/table.ts'
import { classesReport, valuesReport } from '../../../data/metrics/report.ts'
import { namesInFile } from '../../../data/preprocessing/table.ts'
import { labelledRows } from '../../../data/rows/unlabelled.ts'
import { readSummary } from '../../../engine/records/run-folder.ts'
import { intervalText } from '../../../engine/records/run-score.ts'
import { DBSCAN, GaussianMixture } from '../../../estimators/index.ts'
import type { Scores } from '../../../estimators/trust/held-out-scores.ts'
import { noiseText, siteScoreTable } from '../../../estimators/trust/site-findings.ts'
import { warningText } from '../../../estimators/trust/warning.ts'
import type { Cluster } from '../../../workflows/fit/judge.ts'
import type { Fitted } from '../../../workflows/fit/workflow.ts'
import { ownersOf } from '../../../run/owners.ts'
import { formatCount, formatSeconds, joinWords } from '../../../base/text/format.ts'
import { padText, shortened, textWidth } from '../../../base/text/text-width.ts'
import type { Output } from '../../terminal/output.ts'
import { formatPrivacy } from '../run/run-report.ts'
import { leaderboardText } from './leaderboard-text.ts'
import { stagesText } from '../../../base/stage-clock.ts'
import { type OrderScores, scoreDigits } from '../../../estimators/trust/order-scores.ts'
import { heldOutText, reasonText, splitFacts } from '../../../estimators/model-selection/split-rule.ts'
import { thresholdText } from '../../../estimators/trust/threshold-text.ts'
import { contentsOf } from '../../../estimators/model-contents.ts'
import { orderFacts, scoreFacts, weightedPairs } from '../../../workflows/evaluate/score-facts.ts'

/** A part of the result, as text and as keys of the JSON document. */
export interface Section {
  readonly text: string
  readonly facts: object
}

/** Prints the result of `tutti fit`. */
export function printFit(fit: Fitted, dir: string, output: Output, task: string = fit.task): void {
  const { parts, seconds, search, importances, warnings, encoder, modelRows, verdict, drivers, columns, siteScores } = fit
  const { model, onnx, leaderboard, pictures, report: page } = fit.files!
  const { text, facts } = resultSection(fit, output.json)
  const privacy = readSummary(dir)?.privacy
  const isScored = fit.model === fit.scored
  // Sites may have left out rows.
  const again = ownersOf(parts.all) ? 'fitted again, on' : 'fitted again, on all'
  const origin = `${isScored ? 'the one that was scored, on' : again} ${formatCount(modelRows)} rows`
  const contains = contentsOf(fit.complete)
  const lines = [
    ['time', stagesText(fit.stages)],
    ['privacy', privacy && formatPrivacy(privacy)],
    ['model', model.path],
    ['', parts.train !== parts.all && origin],
    ['', contains.length > 0 && `contains ${joinWords(contains)}`],
    ['onnx', onnx],
    ['scores', leaderboard],
    ['report', page],
    ['pictures', pictures.join(', ')],
  ] as const
  const fileText = lines.flatMap(([kind, line]) => (line ? `${kind.padEnd(9)} ${line}` : [])).join('\n')
  const counts = { rows: parts.train.rows, testRows: parts.test?.rows ?? 0, split: splitFacts(parts.rule), seconds, stages: fit.stages }
  const files = { model: model.path, contains, onnx, scores: leaderboard, modelRows, pictures, report: page, dir }
  const findings = {
    verdict,
    drivers,
    importances,
    columns,
    warnings,
    siteScores,
    weight: parts.weights?.column,
    threshold: fit.threshold?.value,
  }
  output.result({ estimator: fit.id, task, ...counts, ...facts, ...findings, privacy, encoder, ...files, ...search?.facts }, () =>
    [
      search && leaderboardText(search),
      heading(fit),
      text,
      fit.threshold && wrapText(shownText(thresholdText(fit.threshold, fit.scores))),
      siteScoreText(fit),
      importanceText(fit),
      verdictText(fit),
      ...warnings.map(warningText),
      fileText,
    ]
      .filter(Boolean)
      .join('\n\n'),
  )
}

function resultSection(fit: Fitted, isJson: boolean): Section {
  if (fit.order) return { text: orderText(fit.order), facts: orderFacts(fit.order) }
  if (fit.scores)
    return { text: scoreText(fit.scores, fit.parts.weights !== undefined), facts: isJson ? scoreFacts(fit.scores, fit.positive) : {} }
  return clusterSection(fit)
}

/** The scores of a ranking or of new links. */
export function orderText({ metrics, method, baseline: title }: OrderScores): string {
  const table = formatTable(metrics, [
    { title: 'metric', value: ({ name }) => name },
    { title: 'model', value: ({ value }) => scoreDigits(value), align: 'right' },
    { title, value: ({ baseline }) => scoreDigits(baseline), align: 'right' },
  ])
  return `${table}\n\n${wrapText(method)}`
}

/** The verdict, and the columns that drive the target. */
export function verdictText({ verdict, drivers = [] }: Findings): string | undefined {
  const lines = drivers.map(({ column, effect }) => `\n  ${shownText(effect ? `${column}: ${effect}` : column)}`).join('')
  return verdict && `Verdict: ${verdict.headline}\n${wrapText(verdict.text)}${lines && `\nThe predictions depend most on:${lines}`}`
}

/** The scores of the sites that share them. */
export function siteScoreText({ scores, siteScores = [] }: Findings): string | undefined {
  if (!scores || siteScores.length === 0) return undefined
  const { caption, titles, lines } = siteScoreTable(siteScores, scores)
  const columns = titles.map((title, at): Column<string[]> => ({ title, value: (line) => line[at], align: at === 0 ? 'left' : 'right' }))
  return `${wrapText(caption)}\n\n${formatTable(lines, columns)}`
}

function heading({ name, parts: { rule, train, test, all, weights }, seconds, scores, order }: Fitted): string {
  const sites = ownersOf(train)?.sites.length
  const labelled = sites ? train.rows : labelledRows(train).rows
  const some = labelled < train.rows ? ` (${formatCount(labelled)} with a label)` : ''
  const weighted = weights ? `, weighted by ${shownText(weights.column)}` : ''
  const head = `Scores of ${name}, fitted on ${formatCount(train.rows)} rows ${sites ? `at ${sites} sites` : `of ${all.name}`}${some} in ${formatSeconds(seconds)}${weighted}`
  if (!scores && !order) return head
  if (!test) return `${head}\n\nOn the training rows, because no rows were held out:`
  const rows = `${formatCount(test.rows)} ${test.rows === 1 ? 'row that was' : 'rows that were'} held out`
  const reason = reasonText(rule)
  return `${head}\n\n${reason ? `${wrapText(shownText(reason))}\n` : ''}On ${shownText(heldOutText(rule, rows))}:`
}

/** The scores of a classifier or a regressor. */
export function scoreText(scores: Scores, isWeighted: boolean): string {
  if (scores.task === 'values') return valuesReport(scores.r2, scores.rootMeanSquaredError, scores.meanAbsoluteError).trimEnd()
  if (scores.noise) return wrapText(`The accuracy is probably ${intervalText(scores.interval)} (95 % interval). ${noiseText(scores)}`)
  // Sums of weights would be printed with all their digits.
  const text = classesReport(...weightedPairs(scores), terminalWidth()).replaceAll(
    / +(\d+\.\d{4,})$/gm,
    (_, sum: string) => ` ${Number(sum).toFixed(3).padStart(9)}`,
  )
  return text.trimEnd() + (isWeighted ? '\n\nThe support and the other counts are sums of weights, not numbers of rows.' : '')
}

/** The most clusters that are printed. Noise is always printed. */
const shownClusters = 50

function clusterSection({ scored, parts: { train }, clusters = [] }: Fitted): Section {
  const estimator: object = scored.estimator_
  const shown = clusters.filter(({ cluster }, at) => at < shownClusters || cluster === -1)
  const lines = shown.map(({ name, rows }) => `${name}  ${formatCount(rows)} rows`)
  if (shown.length < clusters.length) lines.push(`and ${formatCount(clusters.length - shown.length)} smaller clusters (--json lists all)`)
  const bic = estimator instanceof GaussianMixture ? estimator.bic(scored.transform(labelledRows(train))) : undefined
  if (bic !== undefined) lines.push('', `BIC ${bic.toFixed(1)}. Try other values for --set n-components=N, and keep the lowest BIC.`)
  if (estimator instanceof DBSCAN) lines.push(...adviceOn(estimator.options.eps, clusters, train.rows))
  return { text: lines.join('\n'), facts: { clusters: clusters.map(({ cluster, rows }) => ({ cluster, rows })), bic } }
}

/** Says what noise is, and how to change `eps` if the clusters are of little use. */
function adviceOn(eps: number, clusters: readonly Cluster[], rows: number): readonly string[] {
  const noise = clusters.find(({ cluster }) => cluster === -1)?.rows ?? 0
  const advice = noise > 0 ? ['Noise rows belong to no cluster, and tutti predict prints -1 for them.'] : []
  if (noise > rows / 2) advice.push(`Most rows are noise. Try a larger distance between neighbours, such as --set eps=${2 * eps}.`)
  else if (!clusters.some(({ cluster }) => cluster === 1))
    advice.push(`There is only one cluster. Try a smaller distance between neighbours, such as --set eps=${eps / 2}.`)
  return advice.length > 0 ? ['', ...advice] : []
}

/** The maximum number of columns in the printed importances. */
const shownColumns = 10
const barLength = 30

/** Formats the most important columns, with a bar for each. */
function importanceText({ importances, task, parts, order }: Fitted): string {
  const shown = importances.slice(0, shownColumns).filter(({ importance }) => importance >= 5e-5)
  const [most] = shown
  if (most === undefined)
    return importances.length === 0 ? '' : 'No single column is important: shuffling any one of them does not lower the score.'
  const nameOf = namesInFile(parts.all)
  const names = shown.map(({ column }) => shortened(nameOf(column), Math.max(12, terminalWidth() - barLength - 10)))
  const width = Math.max(...names.map(textWidth))
  const lines = shown.map(({ importance }, at) => {
    const bar = '█'.repeat(Math.max(1, Math.round((barLength * importance) / most.importance)))
    return `${padText(names[at]!, width)}  ${importance.toFixed(4)}  ${bar}`
  })
  const score = order?.metrics[0]?.name ?? (task === 'classes' ? 'the accuracy' : 'R²')
  return [`Most important columns (${score} drops by this much if the column is shuffled):`, ...lines].join('\n')
}
