import type { RunRow } from '../../../engine/records/summary.ts'
import { chart } from './frames.ts'
import { plottedOf, shownRun } from './view.ts'
import type { MachineInfo } from '../../../engine/records/record.ts'
import { type Case, isOfAgents, losesOnPurpose } from '../verdict/case.ts'
import { counted, formatRows, formatShort } from '../../../base/text/format.ts'
import type { Skipped } from '../verdict/missing.ts'
import type { JudgedCase, JudgedContest } from '../verdict/judge.ts'
import { dimensionTitles } from '../verdict/verdict.ts'
import { type Markup, html } from '../../../base/text/html.ts'
import { missingOf } from './results.ts'
import { sideBySide } from './side-by-side.ts'
import { stepTable } from './step-table.ts'
import { verdictChip } from './verdict-chip.ts'

const tall = { scroll: true } as const
const wide = { wide: true, scroll: true } as const

/** The section for one case: the comparison table, the verdicts and the charts. */
export function casePanel(
  judged: JudgedCase,
  index: number,
  machine: MachineInfo,
  skipped: readonly Skipped[],
  animationOf: AnimationOf,
): Markup {
  const { case: of, shown } = judged
  const isOnlySimulated = skipped.length === 0 && of.cells.every((cell) => cell.paradigm === 'virtual')
  const missing = isOnlySimulated ? [] : Object.values(missingOf(of, machine, skipped))
  const { title: metric, better } = plottedOf(of)
  const lost = of.cells.some((cell) => cell.runs.every(losesOnPurpose)) ? ' Runs that lose a worker on purpose are excluded.' : ''
  const [progress, meaning] =
    of.rows === 0
      ? ['steps', 'Environment steps, summed over all workers.']
      : ['epochs', 'Passes over the dataset. If two lines coincide, those runs learn equally well from the same number of samples.']
  const virtual = of.cells.some((cell) => cell.paradigm === 'virtual') ? '; virtual runs are excluded, because their time is simulated' : ''
  const hasRestarts = of.cells.some((cell) => cell.runs.some((run) => run.restarts))
  return html`<article class="panel" id="case-${index}" data-case="${index}" role="tabpanel" aria-label="${of.title}">
<h3 class="case">${of.title}</h3>
<p class="lead">${facts(of)}</p>
${shown.map((contest, at) => html`${at > 0 && html`<h3>${contest.title}</h3>`}${sideBySide(of, contest)}${verdictList(contest)}`)}
${missing.length > 0 && html`<p class="note">${missing.join(' ')}</p>`}
${animations(of, animationOf)}
<div class="legend" data-legend></div>
<div class="charts">
${chart('metric-time', `${metric} against time`, `Train time, evaluation ${isOfAgents(of) ? 'included' : 'excluded'}; ${better} is better. One line per run${virtual}.${lost}`)}
${chart('metric-epoch', `${metric} against ${progress}`, meaning)}
${chart('throughput', 'Throughput against workers', 'Samples/s by system and fabric. The dashed line is perfect scaling. Hollow markers mean that workers share cores.')}
${chart('efficiency', 'Efficiency against workers', 'Samples/s ÷ (workers × samples/s of one worker). At 0.5, half of the computing power is wasted.')}
${chart('bytes', 'Bytes per worker and step', 'Bytes sent in each phase, averaged over the workers. The mark shows the busiest worker.', tall)}
${chart('rounds', 'Rounds per worker and step', 'Number of consecutive messages on the critical path, by phase.', tall)}
${chart('step', 'Where the time of a step goes', 'Mean time per step of each worker. The number is its time for computing and communicating. The mark is T_step, and the gap before it is overhead.', wide)}
${stepTable(of)}
${chart('timeline', 'A few steps, worker by worker', 'From one trace of each configuration. “Communicate” includes waiting if the trace does not separate them.', wide)}
${hasRestarts && chart('workers', 'Workers over time', 'Only runs that restarted. No worker trains during a gap.', wide)}
${chart('cpu', 'CPU time', 'Sum over all workers, for the whole run.', tall)}
${chart('memory', 'Peak memory', 'Resident memory of all processes on the busiest host.', tall)}
</div>
</article>`
}

/** The sentences name every contender, so they start folded if there are more than this. */
const mostContenders = 6

function verdictList({ verdicts, chosen }: JudgedContest): Markup {
  const list = html`<div class="verdicts">${verdicts.map(
    (verdict) =>
      html`<section><h4>${dimensionTitles[verdict.dimension]} ${verdictChip(verdict)}</h4>
${verdict.sentences.map((sentence) => html`<p>${sentence}</p>`)}</section>`,
  )}</div>`
  if (Object.keys(chosen).length <= mostContenders) return list
  return html`<details class="contest"><summary>The verdicts in detail</summary>${list}</details>`
}

function facts(of: Case): string {
  const runs = of.cells.flatMap((cell) => cell.runs)
  const distinct = (values: readonly (number | undefined)[]) =>
    [...new Set(values.filter((value) => value !== undefined))].sort((a, b) => a - b)
  const batches = distinct(runs.map((run) => run.globalBatchSize)).filter((size) => size < of.rows)
  const epochs = distinct(of.cells.flatMap((cell) => cell.done.map((run) => run.epochs)))
  const parts = [
    // Reinforcement learning has no rows, and therefore no epochs.
    ...(of.rows === 0 ? [] : [`${formatRows(of.rows)} rows`]),
    ...(batches.length > 0 ? [`global batch ${batches.join(', ')}`] : []),
    ...(of.rows > 0 && epochs.length > 0 && epochs.length <= 3
      ? [`${epochs.map((value) => formatShort(value)).join(', ')} ${epochs.at(-1) === 1 ? 'epoch' : 'epochs'}`]
      : []),
    `${counted(of.cells.length, 'configuration')}, ${counted(runs.length, 'run')}`,
    of.score ? `judged by ${of.metricTitle} (${of.better} is better)` : 'no score',
  ]
  return parts.join(' · ')
}

/** The animation of a run, if it has one. */
export type AnimationOf = (run: RunRow) => string | undefined

/** The trained agent of each configuration. The files are embedded as images, in which browsers run no script. */
function animations(of: Case, animationOf: AnimationOf): Markup | undefined {
  const figures = of.cells.flatMap((cell) => {
    const svg = animationOf(shownRun(cell))
    if (svg === undefined) return []
    const source = `data:image/svg+xml;base64,${Buffer.from(svg).toString('base64')}`
    return [html`<figure><img src="${source}" alt="One episode of ${cell.label}"><figcaption>${cell.label}</figcaption></figure>`]
  })
  return figures.length === 0 ? undefined : html`<h4>The trained agents, each in one episode</h4><div class="agents">${figures}</div>`
}
