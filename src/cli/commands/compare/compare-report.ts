import { relative } from 'node:path'
import { costText } from '../../../engine/records/run-outcome.ts'
import type { ReportPaths } from '../../../experiments/compare/report/write-report.ts'
import { networkText } from '../../../experiments/compare/verdict/cell-label.ts'
import { reportedText, scoreText } from '../../../engine/records/run-score.ts'
import type { ResultsDocument } from '../../../experiments/compare/report/results.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import type { Skipped } from '../../../experiments/compare/verdict/missing.ts'
import type { Section } from '../../../experiments/publish/section.ts'
import { dimensionTitles } from '../../../experiments/compare/verdict/verdict.ts'
import { formatBytes, formatCount, formatNumber, formatSeconds } from '../../../base/text/format.ts'
import { formatFacts, formatTable } from '../../terminal/table.ts'

interface TableRow {
  readonly workload: string
  readonly rows: number
  readonly metric: string
  readonly score: ResultsDocument['cases'][number]['score']
  /** The simulated network and the slowed workers. */
  readonly conditions: readonly string[]
  readonly cell: ResultsDocument['cases'][number]['cells'][number]
  /** Text that replaces the figures of a run with an injected fault, because such a run is not compared. */
  readonly loss?: string
}

/** Formats the table of results, the overall verdicts, the skipped runs and the paths of the report. */
export function formatComparison(
  results: ResultsDocument,
  paths: ReportPaths,
  skipped: readonly Skipped[] = [],
  answers: readonly Section[] = [],
): string {
  const runs = new Map(results.rows.map((row) => [row.id, row]))
  const rows = results.cases.flatMap(({ workload, rows: numRows, metric, score, cells }) =>
    cells.map((cell): TableRow => {
      const losses = cell.runs.flatMap((id) => runs.get(id)?.loss ?? [])
      const loss = losses.find((one) => one.injected)
      const { metricName = metric.name, network } = runs.get(cell.runs[0] ?? '') ?? {}
      const conditions = [network && networkText(network), cell.slowed].flatMap((text) => text ?? [])
      return { workload, rows: numRows, metric: metricName, score, conditions, cell, ...(loss ? { loss: lossText(loss) } : {}) }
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
      title: 'train clock',
      value: (row) => simulated(row, row.cell.trainSeconds && formatSeconds(row.cell.trainSeconds.median)),
      align: 'right',
    },
    { title: 'total', value: (row) => row.cell.totalSeconds && formatSeconds(row.cell.totalSeconds.median), align: 'right' },
    {
      title: rows.every((row) => row.rows === 0) ? 'steps/s' : 'rows/s',
      value: (row) => simulated(row, row.cell.samplesPerSecond && formatNumber(row.cell.samplesPerSecond.median)),
      align: 'right',
    },
    { title: 'speed-up', value: (row) => simulated(row, row.cell.speedup?.toFixed(2)), align: 'right' },
    {
      title: 'total sent/step',
      value: (row) => (row.cell.workers === 1 ? undefined : row.cell.bytesPerStep && formatBytes(Math.round(row.cell.bytesPerStep.median))),
      align: 'right',
    },
    { title: 'CPU', value: (row) => row.cell.cpuSeconds && formatSeconds(row.cell.cpuSeconds.median), align: 'right' },
    { title: 'memory', value: (row) => row.cell.peakBytesPerHost && formatBytes(row.cell.peakBytesPerHost.median), align: 'right' },
  ])
  const notes = rows.some(({ cell }) => cell.paradigm === 'virtual') ? ['~ simulated time on the virtual fabric, not a measurement'] : []
  const factsOf = (overall: ResultsDocument['overall']) =>
    formatFacts(overall.map(({ dimension, sentence }) => [dimensionTitles[dimension], sentence]))
  const between = results.systems.map(
    ({ on, overall }) => `Systems, ${on}:\n${factsOf(overall.filter(({ outcome }) => outcome !== 'not measured'))}`,
  )
  const files = formatFacts([...leftOut(skipped), ['report', shortPath(paths.reportPath)], ['results', shortPath(paths.resultsPath)]])
  const warnings = results.warnings.map((warning) => `Warning: ${warning}`).join('\n')
  const answered = answers.map(({ title, sentences }) =>
    formatFacts([['', title], ...sentences.map((sentence) => ['-', sentence] as const)]).trimStart(),
  )
  return [[table, ...notes].join('\n'), factsOf(results.overall), ...between, ...answered, warnings, files].filter(Boolean).join('\n\n')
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

/** A relative path if the file is inside the working directory. */
export function shortPath(path: string): string {
  const short = relative('', path)
  return short.startsWith('..') ? path : short
}
