import { timeOf, timeText } from '../answers/standing.ts'
import { worstLoss } from '../verdict/faults.ts'
import { costText } from '../../../engine/records/run-outcome.ts'
import { type Case, type Cell, isOfAgents, middle } from '../verdict/case.ts'
import {
  formatBytes,
  formatFactor,
  formatMetric,
  formatNumber,
  formatRate,
  formatSeconds,
  formatShare,
  formatShort,
} from '../../../base/text/format.ts'
import type { JudgedContest } from '../verdict/judge.ts'
import { efficiencyOf } from '../verdict/scalability.ts'
import type { Dimension } from '../verdict/verdict.ts'
import { type Markup, html } from '../../../base/text/html.ts'
import { scrollFrame } from './frames.ts'
import { sideName } from './verdict-chip.ts'

interface Line {
  readonly title: string
  /** The verdict whose winner is highlighted in this row. `quantity` selects one of its quantities, if it has several. */
  readonly dimension?: Dimension
  readonly quantity?: string
  /** Restricts the highlight to this kind of contest. */
  readonly among?: JudgedContest['among']
  /** The row exists only for agents. */
  readonly isForAgents?: boolean
  /** The row exists only if the case has a target. */
  readonly needsTarget?: boolean
  readonly text: (cell: Cell, of: Case, lost: string) => string
}

/** Shows a dash for a single worker, which does not communicate. */
const shared = (cell: Cell, text: () => string) => (cell.workers === 1 ? '–' : text())

const lines: readonly Line[] = [
  { title: 'Configuration', text: (cell) => cell.label },
  { title: 'Train time', dimension: 'cost', quantity: 'train', text: (cell) => formatSeconds(cell.trainSeconds?.median) },
  {
    title: 'Train time to target',
    dimension: 'cost',
    quantity: 'train',
    needsTarget: true,
    text: (cell, of) => `${timeText(timeOf({ of, cell }).value)} (${cell.reached} of ${cell.runs.length} reached)`,
  },
  { title: 'Total time', dimension: 'cost', quantity: 'total', text: (cell) => formatSeconds(cell.totalSeconds?.median) },
  { title: 'Speed-up', text: (cell) => formatFactor(cell.speedup) },
  { title: 'Throughput', text: (cell) => formatRate(cell.samplesPerSecond?.median) },
  { title: 'Efficiency', dimension: 'scalability', text: (cell, of) => formatShare(efficiencyOf(cell, of)) },
  { title: 'Final score', dimension: 'accuracy', text: (cell, of) => formatMetric(of.metricName, cell.score?.median) },
  { title: 'Environment steps', isForAgents: true, text: (cell) => formatShort(middle(cell, (run) => run.steps)) },
  { title: 'Policy lag, in updates', isForAgents: true, text: (cell) => formatNumber(middle(cell, (run) => run.policyLag)) },
  {
    title: 'Evaluation, on the train clock',
    isForAgents: true,
    text: (cell) => formatSeconds(middle(cell, (run) => run.evaluationSeconds)),
  },
  {
    title: 'Sent per step',
    dimension: 'communication',
    quantity: 'bytes',
    among: 'systems',
    text: (cell) => shared(cell, () => formatBytes(cell.bytesPerStep?.median)),
  },
  {
    title: '… of it between processes',
    dimension: 'communication',
    quantity: 'bytes',
    among: 'ways of running',
    text: (cell) => shared(cell, () => formatBytes(middle(cell, (run) => run.bytesBetweenProcesses))),
  },
  {
    title: 'Rounds per worker and step',
    text: (cell) => shared(cell, () => formatShort(middle(cell, (run) => run.roundsPerWorkerStep))),
  },
  {
    title: 'Time communicating / waiting',
    dimension: 'communication',
    quantity: 'time',
    text: (cell) =>
      shared(
        cell,
        () => `${formatShare(middle(cell, (run) => run.communicateShare))} / ${formatShare(middle(cell, (run) => run.waitShare))}`,
      ),
  },
  { title: 'CPU time', text: (cell) => formatSeconds(cell.cpuSeconds?.median) },
  { title: 'Peak memory', dimension: 'memory', text: (cell) => formatBytes(cell.peakBytesPerHost?.median) },
  { title: 'A lost worker', dimension: 'faults', text: (_cell, _of, lost) => lost },
]

/** A table with one column per contender, in which the winner of each row is highlighted. */
export function sideBySide(of: Case, { chosen, verdicts, nameOf, among }: JudgedContest): Markup {
  const columns = Object.entries(chosen)
  const marked = ({ dimension, quantity, needsTarget, among: only = among }: Line, name: string) => {
    if (only !== among) return false
    // The first to reach a target may have the longest whole run.
    if (quantity === 'train' && of.target !== undefined && !needsTarget) return false
    const verdict = verdicts.find((candidate) => candidate.dimension === dimension)
    if (verdict?.ahead && quantity !== undefined) return verdict.ahead[quantity] === name
    return verdict?.outcome === 'wins' && verdict.leaders.includes(name)
  }
  const cellOf = (line: Line, [name, cell]: readonly [string, Cell]) => {
    const text = line.text(cell, of, lossWords(of, name, nameOf))
    return marked(line, name) ? html`<td class="best">${text}</td>` : html`<td>${text}</td>`
  }
  const shown = lines.filter(
    ({ isForAgents, needsTarget }) => (!isForAgents || isOfAgents(of)) && (!needsTarget || of.target !== undefined),
  )
  if (columns.length === 0) return html`<p class="note">No run of this case finished.</p>`
  return scrollFrame(html`<table class="sides">
<thead><tr><th scope="col"><span class="quiet">fastest of each${among === 'systems' && ' system'}</span></th>
${columns.map(([name]) => html`<th scope="col">${sideName(name)}</th>`)}</tr></thead>
<tbody>${shown.map((line) => html`<tr><th scope="row">${line.title}</th>${columns.map((column) => cellOf(line, column))}</tr>`)}</tbody>
</table>`)
}

function lossWords(of: Case, name: string, nameOf: JudgedContest['nameOf']): string {
  const loss = worstLoss(of, name, nameOf)[0]?.loss
  if (!loss) return 'not measured'
  return ['outcome unknown', 'stops, no checkpoint', 'stops, can be resumed', `continues${costText(loss.recovery)}`][loss.level] as string
}
