import { shownText } from '../../../base/text/fault-text.ts'
import { html, type Markup } from '../../../base/text/html.ts'
import { type ImportanceOptions, importances as barChart } from '../../charts/importances.ts'
import { narrow } from '../../../base/charts/svg.ts'
import type { Importance } from '../../explain/permutation-importance.ts'
import type { Driver } from '../drivers.ts'
import type { Scores } from '../held-out-scores.ts'
import type { PredictedSample } from '../predicted-sample.ts'
import { type SiteScore, siteScoreTable } from '../site-findings.ts'
import { sizeText, type Verdict } from '../verdict.ts'
import { savedMessage, type Warning } from '../warning.ts'
import { classSections } from './classes.ts'
import { facts, figure, figures, table, verdictBox, warningList } from '../../../report/parts.ts'
import { valueSections } from './values.ts'
import type { OrderScores } from '../order-scores.ts'
import { orderSections } from './order.ts'
import { pageOf, type PageSections } from '../../../report/page.ts'

/** The results of scoring a model. A model without a target lacks the optional ones. */
export interface Findings {
  readonly verdict?: Verdict | undefined
  readonly drivers?: readonly Driver[] | undefined
  readonly scores?: Scores | undefined
  /** Replaces `scores` for a ranking and for new links. */
  readonly order?: OrderScores | undefined
  readonly sample?: PredictedSample | undefined
  readonly warnings: readonly Warning[]
  readonly importances: readonly Importance[]
  /** The sites of a group that share their own scores. */
  readonly siteScores?: readonly SiteScore[] | undefined
}

/** The parts of a report that depend on the command. */
export interface Frame {
  readonly command: 'fit' | 'run' | 'evaluate'
  readonly title: string
  readonly target: string | undefined
  /** The sentences about the model and the rows. */
  readonly origin: string
  /** The rows whose mean the baseline predicts (default: the training rows). */
  readonly meanOf?: string
  /** Whether the page has examples and values of single rows (default: false). */
  readonly showsRows?: boolean | undefined
  readonly end?: PageSections
}

/** Builds a report: one HTML page that has no scripts and loads nothing. Its size does not grow with the rows. */
export function findingsPage(findings: Findings, frame: Frame): string {
  const { command, title, target = 'the target', origin, meanOf = 'the training rows', showsRows = false, end = [] } = frame
  const { verdict, scores, sample, warnings } = findings
  const messages = warnings.map((warning) => (showsRows ? warning.message : savedMessage(warning)))
  const scored = scores && sample && (scores.task === 'classes' ? classSections(scores, sample) : valueSections(scores, sample, meanOf))
  const top = html`${verdict && verdictBox(verdict, verdict.code === 'better' && warnings.length === 0)}
<p class="soft">${shownText(origin)}</p>`
  const sections = [
    { body: top },
    warnings.length > 0 && { title: 'Warnings', body: warningList(messages) },
    findings.importances.length > 0 && { title: `What drives ${target}`, body: driverSection(findings) },
    ...(scored ? [...scoreSections(scored.summary, scores, findings), ...scored.details] : []),
    ...(findings.order ? orderSections(findings.order, showsRows) : []),
    ...end,
  ]
  return pageOf({ command, title, sections })
}

/** Draws the columns that improve the score. An unused column has the importance 0, and a negative one is usually noise. */
export function importanceChart(all: readonly Importance[], options?: ImportanceOptions): string {
  const useful = all.filter(({ importance }) => importance > 0 && Number.isFinite(importance))
  const [names, values] = [useful.map(({ column }) => column), useful.map(({ importance }) => importance)]
  return barChart(names, values, useful.length > 0 ? options : { title: 'No single column improves the score' })
}

function scoreSections(summary: Markup, scores: Scores, { siteScores = [] }: Findings): PageSections {
  const { caption, titles, lines } = siteScoreTable(siteScores, scores)
  const rows = lines.map(([name, ...cells]) => ({ name, cells }))
  const persons =
    scores.persons !== undefined && html`<p class="soft">The rows belong to ${sizeText(scores)}, and the interval allows for that.</p>`
  return [
    { title: 'Scores', body: html`${summary}${persons}` },
    rows.length > 0 && { title: 'Scores at each site', body: html`<p class="soft">${caption}</p>${table(titles, rows)}` },
  ]
}

function driverSection({ importances, drivers = [], verdict }: Findings): Markup {
  if (drivers.length === 0) return html`<p class="soft">No single column clearly improves the predictions.</p>`
  const chart = importanceChart(importances, { width: narrow, most: 15 })
  const caption =
    'Each bar shows how much the score drops if the column is shuffled; similar columns can hide each other. Columns without a drop are left out.'
  return html`<p class="soft">The most important column comes first. The effects describe the model, and need not be causes.</p>
${(drivers.some(({ effect }) => effect) || verdict?.code === 'ranks-better') && facts(drivers.map(({ column, effect = 'No direction is known.' }) => [column, effect]))}
${verdict?.code !== 'ranks-better' && figures([figure(chart, caption)])}`
}
