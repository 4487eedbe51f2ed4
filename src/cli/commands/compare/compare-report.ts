import { costText } from '../../../engine/records/run-outcome.ts'
import type { ReportPaths } from '../../../experiments/compare/report/write-report.ts'
import { networkText } from '../../../experiments/compare/verdict/cell-label.ts'
import { reportedText, scoreText } from '../../../engine/records/run-score.ts'
import type { ResultsDocument } from '../../../experiments/compare/report/results.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import type { Skipped } from '../../../experiments/compare/verdict/missing.ts'
import { findingsOf } from '../../../experiments/compare/answers/findings.ts'
import { groupCases } from '../../../experiments/compare/verdict/case.ts'
import { type JudgedCase, judge } from '../../../experiments/compare/verdict/judge.ts'
import { dimensions, dimensionTitles, type Verdict } from '../../../experiments/compare/verdict/verdict.ts'
import { formatBytes, formatCount, formatNumber, formatSeconds } from '../../../base/text/format.ts'
import { type Column, formatFacts, formatTable } from '../../terminal/table.ts'
import { median } from '../../../base/quantile.ts'
import { shortPath } from './short-path.ts'

interface TableRow {
  readonly workload: string
  readonly rows: number
  readonly metric: string
  readonly score: ResultsDocument['cases'][number]['score']
  /** The simulated network and the slowed workers. */
  readonly conditions: readonly string[]
  readonly cell: ResultsDocument['cases'][number]['cells'][number]
  /** The most that one worker sends or receives in a step. */
  readonly busiestBytes: number
  /** Text that replaces the figures of a run with an injected fault, because such a run is not compared. */
  readonly loss?: string
}

/** Formats the answers, the verdicts, the table of runs, the warnings and the paths of the report. */
export function formatComparison(results: ResultsDocument, paths: ReportPaths, skipped: readonly Skipped[] = []): string {
  const judged = groupCases(results.rows).map(judge)
  // A case with a target has its own answer.
  const findings = findingsOf(judged).filter(({ of }) => of.target === undefined)
  const fastest = { title: 'Which is fastest?', sentences: findings.map(({ title, quantity, text }) => `${title}, ${quantity}: ${text}`) }
  const answers = [...results.answers, fastest]
    .filter(({ sentences }) => sentences.length > 0)
    .map(({ title, sentences }) => `${title}\n${formatFacts(sentences.map((sentence) => ['-', sentence]))}`)
  const warnings = results.warnings.map((warning) => `Warning: ${warning}`).join('\n')
  const files = formatFacts([...leftOut(skipped), ['report', shortPath(paths.reportPath)], ['results', shortPath(paths.resultsPath)]])
  return [...answers, verdictTable(judged), runTable(results), warnings, files].filter(Boolean).join('\n\n')
}

/** A row for each dimension, and a column for each case. */
function verdictTable(judged: readonly JudgedCase[]): string {
  const contests = judged.flatMap(({ shown }) => shown)
  return formatTable(dimensions, [
    { title: 'best in', value: (dimension) => dimensionTitles[dimension] },
    ...contests.map(({ title, verdicts }) => ({
      title,
      value: (dimension: Verdict['dimension']) => verdictText(verdicts.find((each) => each.dimension === dimension)!),
    })),
  ])
}

function verdictText({ outcome, leaders }: Verdict): string {
  if (outcome === 'not measured') return outcome
  if (outcome === 'wins') return leaders[0]!
  if (outcome === 'no contest') return `only ${leaders[0]} measured`
  return leaders.length === 2 ? `${outcome}: ${leaders.join(', ')}` : leaders.length === 0 ? outcome : `${outcome} among ${leaders.length}`
}

/** Shows a server or a root that carries most of the traffic. With two workers, it adds nothing to the sum. */
const busiestColumn: Column<TableRow> = {
  title: 'busiest worker',
  value: ({ cell, busiestBytes }) => (cell.workers > 1 && cell.bytesPerStep ? formatBytes(Math.round(busiestBytes)) : undefined),
  align: 'right',
}

function runTable(results: ResultsDocument): string {
  const runs = new Map(results.rows.map((row) => [row.id, row]))
  const rows = results.cases.flatMap(({ workload, rows: numRows, metric, score, cells }) =>
    cells.map((cell): TableRow => {
      const losses = cell.runs.flatMap((id) => runs.get(id)?.loss ?? [])
      const loss = losses.find((one) => one.injected)
      const { metricName = metric.name, network } = runs.get(cell.runs[0] ?? '') ?? {}
      const conditions = [network && networkText(network), cell.slowed].flatMap((text) => text ?? [])
      const busiestBytes = median(cell.runs.flatMap((id) => runs.get(id)?.busiestWorkerBytes ?? []))
      return {
        busiestBytes,
        workload,
        rows: numRows,
        metric: metricName,
        score,
        conditions,
        cell,
        ...(loss ? { loss: lossText(loss) } : {}),
      }
    }),
  )
  const table = formatTable(rows, [
    { title: 'workload', value: (row) => row.workload },
    { title: 'rows', value: (row) => (row.rows === 0 ? undefined : formatCount(row.rows)), align: 'right' },
    { title: 'system', value: (row) => row.cell.variant ?? row.cell.system },
    {
      title: 'mode',
      endsName: true,
      value: (row) => [spreadOf(row.cell), ...row.conditions].join(', '),
    },
    { title: 'result', value: resultOf, rest: (row) => row.loss },
    ...(rows.some(({ cell }) => cell.reached !== undefined) ? [{ title: 'target', value: targetOf }] : []),
    {
      title: 'train time',
      value: (row) => simulated(row, row.cell.trainSeconds && formatSeconds(row.cell.trainSeconds.median)),
      align: 'right',
    },
    { title: 'total time', value: (row) => row.cell.totalSeconds && formatSeconds(row.cell.totalSeconds.median), align: 'right' },
    {
      title: rows.every((row) => row.rows === 0) ? 'steps/s' : 'rows/s',
      value: (row) => simulated(row, row.cell.samplesPerSecond && formatNumber(row.cell.samplesPerSecond.median)),
      align: 'right',
    },
    { title: 'speed-up', value: (row) => simulated(row, row.cell.speedup?.toFixed(2)), align: 'right' },
    {
      title: 'sent per step',
      value: (row) => (row.cell.workers === 1 ? undefined : row.cell.bytesPerStep && formatBytes(Math.round(row.cell.bytesPerStep.median))),
      align: 'right',
    },
    ...(rows.some(({ cell }) => cell.workers > 2) ? [busiestColumn] : []),
    { title: 'CPU time', value: (row) => row.cell.cpuSeconds && formatSeconds(row.cell.cpuSeconds.median), align: 'right' },
    { title: 'peak memory', value: (row) => row.cell.peakBytesPerHost && formatBytes(row.cell.peakBytesPerHost.median), align: 'right' },
  ])
  const notes = rows.some(({ cell }) => cell.paradigm === 'virtual') ? ['~ simulated time on the virtual fabric, not a measurement'] : []
  return [table, ...notes].join('\n')
}

/** `solo`, `parallel, threads ×2`, `hybrid ×4`. */
function spreadOf({ workers, paradigm, fabric }: TableRow['cell']): string {
  if (workers === 1 && paradigm === 'solo') return 'solo'
  return `${paradigm === fabric ? '' : `${paradigm}, `}${fabric} ×${workers}`
}

function resultOf({ cell, metric, score }: TableRow): string | undefined {
  if (score && cell.score) return scoreText({ ...score, value: cell.score.median })
  return cell.finalMetric && reportedText(metric, cell.finalMetric.median)
}

/** `2 of 3 reached, in 1.20 s`. */
function targetOf(row: TableRow): string | undefined {
  const { reached, runs, secondsToTarget } = row.cell
  const time = secondsToTarget ? `, in ${simulated(row, formatSeconds(secondsToTarget.median))}` : ''
  return reached === undefined ? undefined : `${reached} of ${runs.length} reached${time}`
}

/** `rank 1 lost on purpose at step 48; resumable`. */
function lossText({ ranks, step, level, recovery, isMissed }: NonNullable<RunRow['loss']>): string {
  if (isMissed) return `rank ${ranks.join(', ')} ended before its fault was due`
  const end = { 3: 'continued', 2: 'resumable', 1: 'not resumable', 0: 'end unknown' }[level]
  return `rank ${ranks.join(', ')} lost on purpose${level === 3 ? '' : ` at step ${step}`}; ${end}${costText(recovery)}`
}

function simulated({ cell }: TableRow, text: string | undefined): string | undefined {
  return text !== undefined && cell.paradigm === 'virtual' ? `~${text}` : text
}

/** Lists each combination of a skipped paradigm and its reason once. */
function leftOut(skipped: readonly Skipped[]): (readonly [string, string])[] {
  const texts = new Set(skipped.map(({ paradigm, reason }) => `${paradigm}: ${reason}`))
  return [...texts].map((text, i) => [i === 0 ? 'left out' : '', text] as const)
}
