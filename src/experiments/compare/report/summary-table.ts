import { reportedText } from '../../../engine/records/run-score.ts'
import { isNoisy } from '../verdict/warnings.ts'
import { replacementText, restartText } from '../../../engine/records/run-outcome.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { type Case, type Cell, losesOnPurpose } from '../verdict/case.ts'
import {
  formatBytes,
  formatFactor,
  formatMetric,
  formatRate,
  formatSeconds,
  formatShare,
  isShareMetric,
} from '../../../base/text/format.ts'
import type { Spread } from '../../../base/statistics.ts'
import { type Markup, html } from '../../../base/text/html.ts'
import { scrollFrame } from './frames.ts'
import { sideName } from './verdict-chip.ts'

const columns = [
  'Mode',
  'Configuration',
  'Train time',
  'Total time',
  'Speed-up',
  'Throughput',
  'Final score',
  'Sent per step',
  'CPU time',
  'Peak memory',
  'Status',
]

/** One row per configuration, grouped by case. */
export function summaryTable(cases: readonly Case[]): Markup {
  return scrollFrame(
    html`<table class="summary">
<thead><tr>${columns.map(columnHead)}</tr></thead>
${cases.map(
  (of) =>
    html`<tbody>
<tr class="group"><th colspan="${columns.length}" scope="rowgroup">
<span>${of.title} · ${of.score ? `${of.metricTitle}, ${of.better} is better` : 'no score'}</span></th></tr>
${of.cells.map((cell) => row(cell, of))}</tbody>`,
)}
</table>`,
    true,
  )
}

function columnHead(name: string): Markup {
  return html`<th scope="col" class="${name === 'Configuration' ? 'label' : 'figure'}">${name}</th>`
}

function row(cell: Cell, of: Case): Markup {
  if (cell.runs.every(losesOnPurpose)) return faultyRow(cell)
  const rate = cell.samplesPerSecond && formatRate(cell.samplesPerSecond.median).replace(' samples/s', '/s')
  const simulated = cell.paradigm === 'virtual' && cell.done.length > 0 && html`<small>simulated</small>`
  return html`<tr data-row="${cell.index}">
<th scope="row">${sideName(cell.paradigm)}</th>
<td class="label" title="${cell.label}">${cell.label}</td>
<td>${spread(cell.trainSeconds, formatSeconds)}${simulated}</td>
<td>${spread(cell.totalSeconds, formatSeconds)}</td>
<td>${formatFactor(cell.speedup)}${cell.speedup !== undefined && simulated}</td>
<td>${rate ?? '–'}${rate !== undefined && simulated}</td>
<td>${spread(cell.score, (value) => formatMetric(of.metricName, value), isShareMetric(of.metricName))}${scoreNote(cell)}</td>
<td>${cell.workers === 1 ? '–' : formatBytes(cell.bytesPerStep?.median)}</td>
<td>${spread(cell.cpuSeconds, formatSeconds)}</td>
<td>${formatBytes(cell.peakBytesPerHost?.median)}</td>
<td class="status">${status(cell)}</td>
</tr>`
}

/** The runs that reached the target, or the system's own figure if there is no score. */
function scoreNote({ score, finalMetric, reached, runs }: Cell): Markup | false {
  if (!score && finalMetric) return html`<small>${reportedText(runs[0]!.metricName, finalMetric.median)}</small>`
  return reached !== undefined && html`<small>${reached} of ${runs.length} reached</small>`
}

/**
 * The median, and below it half the interquartile range if there are repeats. The range is relative, or in percentage points for fractions.
 */
function spread(values: Spread | undefined, format: (value: number) => string, points = false): Markup | string {
  if (!values) return '–'
  if (values.runs < 2) return format(values.median)
  const half = (values.high - values.low) / 2
  const around = half === 0 ? '0' : points ? `${(half * 100).toFixed(2)} points` : formatShare(half / Math.abs(values.median || 1))
  return html`${format(values.median)}<small>± ${around}</small>`
}

/** A run that loses a worker on purpose is not compared, so its row has a note instead of numbers. */
function faultyRow(cell: Cell): Markup {
  const unique = (words: (run: RunRow) => string) => [...new Set(cell.runs.map(words))].join(', ')
  return html`<tr data-row="${cell.index}">
<th scope="row">${sideName(cell.paradigm)}</th>
<td class="label" title="${cell.label}">${cell.label.replace(/ · (worker lost on purpose|fault injected)$/, '')}</td>
<td class="fault" colspan="${columns.length - 3}">${unique(lossWords)}; not compared</td>
<td class="status"><span class="quiet">${unique(outcome)}</span></td>
</tr>`
}

function status(cell: Cell): Markup {
  const bad = cell.runs.filter((run) => run.status !== 'done')
  const words = bad.length === 0 ? `${cell.runs.length} done` : `${cell.runs.length - bad.length} of ${cell.runs.length} done`
  const mood = bad.length === 0 ? 'good' : bad.length === cell.runs.length ? 'bad' : 'mixed'
  const notes = [
    ...new Set(bad.map((run) => (run.error ? `${outcome(run)}: ${run.error.code}` : outcome(run)))),
    ...cell.runs.flatMap(({ loss }) => loss?.replaced?.map(replacementText) ?? []),
    ...cell.runs.flatMap(({ restarts = [] }) => restarts.map(restartText)),
    ...(cell.done.some(isNoisy) ? ['busy machine'] : []),
    ...(cell.oversubscribed ? ['workers share cores'] : []),
  ]
  return html`<span class="${mood}">${words}</span>${notes.map((note) => html`<small>${note}</small>`)}`
}

/** Explains why a row has no numbers: `rank 1 was lost on purpose at step 48`. */
function lossWords({ loss, restarts }: RunRow): string {
  if (!loss) return 'a fault was injected'
  if (loss.isMissed) return `rank ${loss.ranks.join(', ')} ended before its fault was due`
  if (restarts) return restarts.map(restartText).join('; ')
  if (loss.replaced) return loss.replaced.map(replacementText).join('; ')
  return `rank ${loss.ranks.join(', ') || '?'} was lost on purpose${loss.level === 3 ? '' : ` at step ${loss.step}`}`
}

/** How one run ended, in a word or two. */
function outcome(run: RunRow): string {
  if (run.status === 'done') return run.faulty && !run.loss?.isMissed ? 'continued' : 'done'
  const resumable = run.checkpoint !== undefined
  return run.faulty && resumable ? 'resumable' : resumable ? `${run.status}, resumable` : run.status
}
