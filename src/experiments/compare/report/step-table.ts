import type { Case, Cell } from '../verdict/case.ts'
import { formatSeconds, formatShare } from '../../../base/text/format.ts'
import { type Markup, html } from '../../../base/text/html.ts'
import { scrollFrame } from './frames.ts'
import { sideName } from './verdict-chip.ts'
import { shownRun } from './view.ts'

const figures = ['T_step', 'max T_rank', 'Residual', 'waiting', 'between', 'Slowest worker', 'Steps sampled']

/** The check T_step = max(T_rank) for every configuration, with the residual and its causes. */
export function stepTable(of: Case): Markup {
  const rows = of.cells.flatMap((cell) => row(cell))
  if (rows.length === 0) return html`<p class="note wide">No run of this case recorded the time of its steps.</p>`
  return html`<div class="wide check"><h4>Is a step as long as its slowest worker? T_step = max(T_rank)</h4>
<p>T_step is the train clock ÷ steps. T_rank is the time that one worker spends computing and communicating.
max T_rank uses the slowest worker of each step, so it is at least as long as any worker’s mean above.
The residual is (T_step − max T_rank) ÷ T_step. It consists of the waiting time of the slowest worker and the time between instructions.</p>
${scrollFrame(
  html`<table>
<thead><tr><th scope="col">Mode</th><th scope="col" class="label">Configuration</th>
${figures.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead>
<tbody>${rows}</tbody></table>`,
  true,
)}</div>`
}

function row(cell: Cell): Markup[] {
  const check = shownRun(cell).stepCheck
  if (!check || cell.done.length === 0) return []
  const part = (seconds: number) => formatShare(seconds / check.stepSeconds)
  const slowest = cell.workers === 1 ? '–' : `${check.slowestRank} (${formatShare(check.slowestShare)})`
  const notes = [
    ...residualRange(cell),
    ...(check.synchronous ? [] : ['asynchronous: no common step']),
    ...(check.residual < -0.01 ? ['the workers recorded more time than the train clock'] : []),
  ]
  const residual = html`${formatShare(check.residual)}${notes.map((note) => html`<small>${note}</small>`)}`
  return [
    html`<tr data-row="${cell.index}"><th scope="row">${sideName(cell.paradigm)}</th><td class="label">${cell.label}</td>
<td>${formatSeconds(check.stepSeconds)}</td><td>${formatSeconds(check.slowestSeconds)}</td>
<td>${residual}</td><td>${part(check.waitSeconds)}</td><td>${part(check.outsideSeconds)}</td>
<td>${slowest}</td><td>${check.sampledSteps === 0 ? 'totals only' : check.sampledSteps}</td></tr>`,
  ]
}

/** The range of the residuals over the repeats. The table itself shows the run with the median time. */
function residualRange(cell: Cell): string[] {
  const residuals = cell.done.flatMap((run) => run.stepCheck?.residual ?? [])
  return residuals.length > 1
    ? [`${formatShare(Math.min(...residuals))} – ${formatShare(Math.max(...residuals))} in ${residuals.length} runs`]
    : []
}
