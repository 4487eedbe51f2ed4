import type { Section } from '../../publish/section.ts'
import { withBoundUnits } from '../../publish/section-html.ts'
import { findingsOf } from '../answers/findings.ts'
import { warningsOf } from '../verdict/warnings.ts'
import { comparedParadigms } from '../verdict/case.ts'
import type { JudgedCase } from '../verdict/judge.ts'
import { type Verdict, dimensionTitles, dimensions } from '../verdict/verdict.ts'
import { type Markup, html } from '../../../base/text/html.ts'
import { chart, scrollFrame } from './frames.ts'
import { sideName, verdictChip } from './verdict-chip.ts'
import type { PageSection } from '../../../report/page.ts'

/** The start of the report: the fastest of each case, the effect of a lost worker, and the reasons to distrust them. */
export function result(judged: readonly JudgedCase[], answers: readonly Section[]): PageSection {
  const faults = answers.find(({ name }) => name === 'faults')
  const body = html`<dl class="result">
${findingsOf(judged).map(({ title, quantity, text }) => html`<div><dt>${title}: ${quantity}</dt><dd>${withBoundUnits(text)}</dd></div>`)}
${faults && html`<div><dt>A worker was lost on purpose</dt><dd>${withBoundUnits(faults.sentences.join(' '))}</dd></div>`}
</dl>
${warningsOf(judged.map((entry) => entry.case)).map((warning) => html`<p class="caution"><b>Warning:</b> ${warning}</p>`)}`
  return { id: 'result', body }
}

/** The verdicts of all cases in one table, and the speed-ups. */
export function overview(judged: readonly JudgedCase[]): PageSection {
  const rows = judged.flatMap(({ shown }, i) => shown.map(({ title, verdicts }) => ({ title, verdicts, i })))
  const present = comparedParadigms.filter((one) => judged.some(({ case: of }) => of.cells.some((cell) => cell.paradigm === one)))
  const body = html`${scrollFrame(html`<table class="matrix">
<thead><tr><th scope="col">Case</th>${dimensions.map((dimension) => html`<th scope="col">${dimensionTitles[dimension]}${dimension === 'cost' && html`<small>train time</small>`}</th>`)}</tr></thead>
<tbody>${rows.map(
    ({ title, verdicts, i }) =>
      html`<tr><th scope="row"><a href="#case-${i}" data-open="${i}">${title}</a></th>${verdicts.map(
        (verdict) => html`<td title="${verdict.sentences[0]}">${verdictChip(verdict, true)}${totalNote(verdict)}</td>`,
      )}</tr>`,
  )}</tbody>
</table>`)}
<p class="key">${present.map((paradigm) => html`${sideName(paradigm)} `)}<span>a = b: a tie</span>
<span>a or b?: unclear from these runs</span> <span>a / b: each is better in one respect</span></p>
<div class="glance">
${chart('speedup', 'Speed-up over solo', 'By the train time of whole runs, for each case and configuration. Crosses are simulated. Above 1, several workers are faster than one.')}
</div>`
  return { id: 'glance', title: 'At a glance', body }
}

/** Names the winner by total time, if it differs from the winner on the train clock. */
function totalNote({ ahead, outcome, leaders }: Verdict): Markup | false {
  const first = ahead?.['total']
  if (first === undefined || (outcome === 'wins' && leaders[0] === first)) return false
  return html`<small>by total time: ${first}</small>`
}
