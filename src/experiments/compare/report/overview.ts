import { warningsOf } from '../verdict/warnings.ts'
import { comparedParadigms } from '../verdict/case.ts'
import type { JudgedCase } from '../verdict/judge.ts'
import type { OverallVerdict } from '../verdict/overall.ts'
import { type Verdict, dimensionTitles, dimensions } from '../verdict/verdict.ts'
import { type Markup, html } from '../../../base/text/html.ts'
import { chart, scrollFrame } from './frames.ts'
import { sideName, verdictChip } from './verdict-chip.ts'

/** The overview: the verdicts of all cases, their summary, and the speed-ups. */
export function overview(judged: readonly JudgedCase[], overall: readonly OverallVerdict[]): Markup {
  const several = judged.length > 1
  const present = comparedParadigms.filter((one) => judged.some(({ case: of }) => of.cells.some((cell) => cell.paradigm === one)))
  return html`<section id="glance">
<h2>At a glance</h2>
${warningsOf(judged.map((entry) => entry.case)).map((warning) => html`<p class="caution"><b>Warning:</b> ${warning}</p>`)}
${scrollFrame(html`<table class="matrix">
<thead><tr><th scope="col">Case</th>${dimensions.map((dimension) => html`<th scope="col">${dimensionTitles[dimension]}${dimension === 'cost' && html`<small>train clock</small>`}</th>`)}</tr></thead>
<tbody>${judged.map(
  ({ case: of, verdicts }, i) =>
    html`<tr><th scope="row"><a href="#case-${i}" data-open="${i}">${of.title}</a></th>${verdicts.map(
      (verdict) => html`<td title="${verdict.sentences[0]}">${verdictChip(verdict, true)}${totalNote(verdict)}</td>`,
    )}</tr>`,
)}</tbody>
</table>`)}
<p class="key">${present.map((paradigm) => html`${sideName(paradigm)} `)}<span>a = b: a tie</span>
<span>a or b?: unclear from these runs</span> <span>a / b: each is better in one respect</span></p>
<div class="glance">
${
  several &&
  html`<div><h3>Over all cases</h3><dl class="overall">${overall.map(
    (entry) => html`<div><dt>${dimensionTitles[entry.dimension]}</dt><dd>${entry.sentence}</dd></div>`,
  )}</dl></div>`
}
${chart('speedup', 'Speed-up over solo', 'On the train clock, for each case and configuration. Crosses are simulated. Above 1, several workers are faster than one.')}
</div>
</section>`
}

/** Names the winner by total time, if it differs from the winner on the train clock. */
function totalNote({ ahead, outcome, leaders }: Verdict): Markup | false {
  const first = ahead?.['total']
  if (first === undefined || (outcome === 'wins' && leaders[0] === first)) return false
  return html`<small>by total time: ${first}</small>`
}
