import type { RunRecord } from '../../../engine/records/record.ts'
import type { Skipped } from '../verdict/missing.ts'
import type { JudgedCase } from '../verdict/judge.ts'
import { type AnimationOf, casePanel } from './case-panel.ts'
import { definitions } from './definitions.ts'
import { setUp } from './set-up.ts'
import { type Markup, html } from '../../../base/text/html.ts'
import type { Section } from '../../publish/section.ts'
import { overview, result } from './overview.ts'
import { uniqueMachines } from './results.ts'
import { summaryTable } from './summary-table.ts'
import type { ReportView } from './view.ts'
import { answerSection } from '../../publish/section-html.ts'
import { pageOf } from '../../../report/page.ts'

/** The inputs of {@link renderPage}. */
export interface PageParts {
  readonly records: readonly RunRecord[]
  readonly judged: readonly JudgedCase[]
  /** The colour of each configuration. */
  readonly colours: readonly string[]
  readonly answers: readonly Section[]
  readonly view: ReportView
  readonly animationOf: AnimationOf
  readonly title: string
  readonly command: string | undefined
  readonly skipped: readonly Skipped[]
  /** The page's bundled script. */
  readonly script: string
}

/** Renders the whole page. Tables and verdicts are plain HTML, and the script draws the charts. */
export function renderPage(parts: PageParts): string {
  const { records, judged, answers, title, command } = parts
  const all = html`<p class="lead">${repeats(judged)} The times are those of whole runs. Speed-up refers to the fastest solo run of the same case, on the train clock. Simulated runs refer to one simulated worker.</p>
${summaryTable(judged.map((entry) => entry.case))}`
  const sections = [
    result(judged, answers),
    ...answers.map((section) => answerSection(section, { mostRows: 8 })),
    overview(judged),
    { id: 'all', title: 'All configurations', body: all },
    { id: 'cases', title: 'Case by case', body: cases(parts) },
    setUp(records, command),
    definitions,
  ]
  const footer = html`Written by tutti ${records[0]?.config.version} from ${records.length} run records.
The same numbers as JSON: <a href="results.json">results.json</a>.`
  return pageOf({
    command: 'compare',
    title,
    sections,
    footer,
    isWide: true,
    script: { code: parts.script, view: parts.view, colours: parts.colours },
  })
}

/** Explains whether the numbers in a table come from single runs or are medians. */
function repeats(judged: readonly JudgedCase[]): string {
  const counts = judged.flatMap((entry) => entry.case.cells.map((cell) => cell.runs.length))
  return counts.every((n) => n === 1) ? 'One run each.' : 'Medians over the repeats.'
}

function cases({ records, judged, skipped, animationOf }: PageParts): Markup {
  const machine = uniqueMachines(records)[0] as RunRecord['config']['machine']
  return html`${
    judged.length > 1 &&
    html`<nav class="tabs" role="tablist" aria-label="Cases">${judged.map(
      ({ case: of }, i) =>
        html`<button type="button" role="tab" id="tab-${i}" data-tab="${i}" aria-controls="case-${i}"
aria-selected="${i === 0 ? 'true' : 'false'}">${of.title}</button>`,
    )}</nav>`
  }
${judged.map((entry, i) => casePanel(entry, i, machine, skipped, animationOf))}`
}
