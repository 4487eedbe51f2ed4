/** Tables as CSV and Markdown. */
import { CsvCells } from '../../data/cell-text.ts'
import type { RunRow } from '../../engine/records/summary.ts'
import { scoreCurve } from '../compare/verdict/case.ts'
import { networkText } from '../compare/verdict/cell-label.ts'
import { clockOf, type Figure, type Source, type Table, textOf, titleOf } from './section.ts'

type Value = string | number | boolean | undefined

function csv(header: readonly string[], rows: readonly (readonly Value[])[]): string {
  const { text } = new CsvCells()
  const cell = (value: Value = ''): string =>
    value === Number.POSITIVE_INFINITY ? 'Inf' : text(typeof value === 'boolean' ? `${value}` : value)
  return [header, ...rows].map((row) => `${row.map(cell).join(',')}\n`).join('')
}

/** `Time (s, measured)`. */
function heading(title: string, ...details: readonly (string | undefined)[]): string {
  const notes = details.filter(Boolean)
  return notes.length === 0 ? title : `${title} (${notes.join(', ')})`
}

/** The last column has the conditions, because CSV has no place for a caption. */
export function tableCsv({ columns, rows }: Table, conditions: string): string {
  const values = rows.map((row) => [...row.map((cell) => (typeof cell === 'string' ? cell : cell.value)), conditions])
  return csv([...columns.map((column) => heading(column.title, column.unit, column.basis)), 'Conditions'], values)
}

export function figureCsv({ x, y, lines }: Figure): string {
  const rows = lines.flatMap(({ name, basis, points }) => points.map(([across, up, label]) => [name, label, basis, across, up]))
  return csv(['series', 'label', 'basis', x.label, y.label], rows)
}

const identity: Readonly<Record<string, (run: RunRow) => Value>> = {
  id: (run) => run.id,
  group: (run) => run.group,
  workload: (run) => run.workload,
  system: (run) => run.variant ?? run.system,
  fabric: (run) => run.fabric,
  workers: (run) => run.workers,
  seed: (run) => run.seed,
  'basis of times': clockOf,
}

const results: Readonly<Record<string, (run: RunRow) => Value>> = {
  rows: (run) => run.rows,
  network: (run) => run.emulated ?? (run.network && networkText(run.network)),
  fault: (run) => run.slowed ?? (run.faulty ? 'lost worker' : undefined),
  status: (run) => run.status,
  'steps (counted)': (run) => run.steps,
  'train time (s)': (run) => run.trainSeconds,
  'total time (s)': (run) => (run.paradigm === 'virtual' ? undefined : run.totalSeconds),
  'CPU time (s)': (run) => run.cpuSeconds,
  metric: (run) => run.score?.name,
  'score (counted)': (run) => run.score?.value,
  target: (run) => run.reach ?? run.target,
  'sent per step (bytes, counted)': (run) => run.bytesPerStep,
  'waiting (fraction)': (run) => run.waitShare,
  'peak memory per host (bytes)': (run) => run.peakBytesPerHost,
  commit: (run) => run.commit,
}

/** One line for each run. If they come from several versions of the suite, a last column names these. */
export function runsCsv(runs: readonly RunRow[], suiteOf?: Source['suiteOf']): string {
  const columns = { ...identity, ...results, ...(suiteOf && { suite: (run: RunRow) => suiteOf([run]) }) }
  const rows = runs.map((run) => Object.values(columns).map((read) => read(run)))
  return csv(Object.keys(columns), rows)
}

/** One line for each evaluation. */
export function curvesCsv(runs: readonly RunRow[]): string {
  const rows = runs.flatMap((run) => {
    const first = Object.values(identity).map((read) => read(run))
    return scoreCurve(run).map(({ time, epoch, step, metric }) => [...first, step, epoch, time, run.score?.name, metric])
  })
  return csv([...Object.keys(identity), 'step', 'epoch', 'train time (s)', 'metric', 'score (counted)'], rows)
}

/** Text that Markdown shows as it is. */
export const markdownText = (text: string): string => text.replaceAll(/[\\`*_[\]<>|&~]/g, '\\$&').replaceAll(/\p{Cc}+/gu, ' ')

export function tableMarkdown({ columns, rows, caption }: Table, conditions: string): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`
  const rule = line(columns.map(({ unit }) => (unit === undefined ? '---' : '---:')))
  const [head, ...body] = [columns.map((column) => heading(titleOf(column), column.basis)), ...rows.map((row) => row.map(textOf))].map(
    (cells) => line(cells.map(markdownText)),
  )
  return `${head}${rule}${body.join('')}\n${markdownText(`${caption} ${conditions}`.trim())}\n`
}
