/**
 * Groups runs for comparison. A *case* is one workload at one size, and a *cell* is the repeats of one configuration in a case. Time,
 * quality and memory are compared only within a case. A *mode* (`paradigm` in the code) is solo, parallel, distributed, hybrid or virtual.
 */
import { groupBy } from '../../../base/group-by.ts'
import { present } from '../../../base/present.ts'
import { scoreTitle } from '../../../engine/records/run-score.ts'
import type { Score } from '../../../engine/records/record.ts'
import type { Paradigm, RunRow } from '../../../engine/records/summary.ts'
import { cellLabels } from './cell-label.ts'
import { formatRows, metricTitle } from '../../../base/text/format.ts'
import { type Sample, type Spread, median, spreadOf } from '../../../base/statistics.ts'

/** The modes, in the order of columns, legends and sentences. */
export const paradigms = ['solo', 'parallel', 'distributed', 'hybrid', 'virtual'] as const satisfies readonly Paradigm[]

/** The modes that the verdicts compare. `virtual` is excluded, because its time is simulated. */
export const comparedParadigms = ['solo', 'parallel', 'distributed', 'hybrid'] as const
export type ComparedParadigm = (typeof comparedParadigms)[number]

/** Repeats of one configuration. */
export interface Cell
  extends Pick<RunRow, 'system' | 'variant' | 'paradigm' | 'fabric' | 'workers' | 'processes' | 'threadsPerProcess' | 'slowed'> {
  /** Position in the report, from 0. It selects the colour and the toggle. */
  readonly index: number
  /** `bsp · threads × 2`, plus any options that distinguish it from the other cells of the case. */
  readonly label: string
  readonly runs: readonly RunRow[]
  /** The runs that finished without losing a worker on purpose. Only these are compared. */
  readonly done: readonly RunRow[]
  /** Whether a machine had more workers than cores. If so, the time is not representative of the mode. */
  readonly oversubscribed: boolean
  readonly trainSeconds?: Spread
  readonly totalSeconds?: Spread
  readonly samplesPerSecond?: Spread
  /** The figure that the system reports. Compare systems by `score` instead. */
  readonly finalMetric?: Spread
  readonly score?: Spread
  /** If the case has a target: the number of runs that reached it, and their time on the train clock until then. */
  readonly reached?: number
  readonly secondsToTarget?: Spread
  readonly cpuSeconds?: Spread
  readonly peakBytesPerHost?: Spread
  readonly bytesPerStep?: Spread
  /** Solo's time ÷ this time, for the same work. On `virtual`, both times are simulated. */
  readonly speedup?: number
  /** Samples/s ÷ (workers × solo's samples/s). */
  readonly efficiency?: number
}

/** One workload at one size, within a group of runs. */
export interface Case {
  /** Position in the report, from 1. Titles may differ only in characters that file names lack. */
  readonly index: number
  readonly group?: string
  readonly title: string
  readonly workload: string
  readonly rows: number
  /** How the models were scored. It is absent if no run has a score; the metric is then that of the first system. */
  readonly score?: Omit<Score, 'value'>
  /** The score that `reach` or `until` asks for. */
  readonly target?: number
  readonly metricName: string
  readonly metricTitle: string
  readonly better: 'higher' | 'lower'
  readonly cells: readonly Cell[]
  /** The fastest solo cell, to which speed-ups refer. */
  readonly baseline?: Cell
  /** Runs that lost a worker. */
  readonly losses: readonly RunRow[]
}

/** The system of a cell or a run, with its own settings. */
export const nameOfSystem = ({ system, variant }: Pick<Cell, 'system' | 'variant'>): string => variant ?? system

/** Whether the runs of a case train agents. */
export function isOfAgents({ rows, metricName }: Case): boolean {
  return rows === 0 && metricName === 'return'
}

/** Classical systems have no batches. Their curves show their own objectives. */
export function isClassical({ rows, globalBatchSize }: RunRow): boolean {
  return rows > 0 && globalBatchSize === undefined
}

/** Whether a run has an injected fault other than a slow worker. */
export function losesOnPurpose({ faulty, slowed }: RunRow): boolean {
  return faulty && slowed === undefined
}

/** The scores of a run over time. The `curve` of a classical run has the system's own figure instead. */
export function scoreCurve(run: RunRow): RunRow['curve'] {
  if (run.score === undefined) return []
  const { earlier = [], value } = run.score
  return isClassical(run) ? [...earlier, { time: run.trainSeconds, epoch: run.epochs, step: run.steps, metric: value }] : run.curve
}

/** Train seconds until the score of a run reaches the target. Undefined if it never does. */
export function timeToScore(run: RunRow, target: number): number | undefined {
  return run.score && timeToReach({ curve: scoreCurve(run), better: run.score.better }, target)
}

/** Train seconds until the metric first reaches the target, interpolated between evaluations. Undefined if it never does. */
export function timeToReach(run: Pick<RunRow, 'curve' | 'better'>, target: number): number | undefined {
  const reached = (metric: number) => (run.better === 'higher' ? metric >= target : metric <= target)
  const index = run.curve.findIndex((point) => reached(point.metric))
  const point = run.curve[index]
  const before = run.curve[index - 1]
  if (!point || !before) return point?.time
  const part = point.metric === before.metric ? 1 : (target - before.metric) / (point.metric - before.metric)
  return before.time + part * (point.time - before.time)
}

/** Groups rows into cases. Workloads and groups are in order of appearance, and their sizes are ascending. */
export function groupCases(rows: readonly RunRow[]): Case[] {
  let [numCases, numCells] = [0, 0]
  return groupBy(rows, (row) => `${row.workload}#${row.group}`).flatMap((ofWorkload) => {
    const sizes = [...new Set(ofWorkload.map((row) => row.rows))].sort((a, b) => a - b)
    return sizes.map((size) => {
      const ofCase = ofWorkload.filter((row) => row.rows === size)
      const built = buildCase(ofCase, sizes.length > 1, numCells)
      numCells += built.cells.length
      return { ...built, index: ++numCases }
    })
  })
}

function buildCase(rows: readonly RunRow[], showSize: boolean, firstIndex: number): Omit<Case, 'index'> {
  const first = rows[0] as RunRow
  const ordered = groupBy(rows, cellKey).sort(([a], [b]) => byPlace(a, b))
  const labels = cellLabels(ordered.map(([run]) => run))
  const plain = ordered.map((runs, i) => buildCell(runs, labels[i] as string, firstIndex + i))
  const baseline = fastest(plain.filter((cell) => cell.paradigm === 'solo'))
  const simulated = fastest(plain.filter((cell) => cell.paradigm === 'virtual' && cell.workers === 1))
  const score = scoringOf(rows)
  const { name, better } = score ?? { name: first.metricName, better: first.better }
  const targets = rows.flatMap((row) => row.reach ?? row.target ?? [])
  const target = targets.length === 0 ? undefined : Math[better === 'higher' ? 'min' : 'max'](...targets)
  const cells = plain.map((cell) => withTarget(withBaseline(cell, cell.paradigm === 'virtual' ? simulated : baseline), target))
  const withSpeedup = baseline && cells.find((cell) => cell.index === baseline.index)
  return {
    title: [first.workload, showSize && `${formatRows(first.rows)} rows`, first.group].filter(Boolean).join(' · '),
    workload: first.workload,
    rows: first.rows,
    ...present({ score, target, group: first.group }),
    metricName: name,
    metricTitle: score && isClassical(first) ? scoreTitle(score) : metricTitle(name),
    better,
    cells,
    ...(withSpeedup ? { baseline: withSpeedup } : {}),
    losses: rows.filter((row) => row.loss && !row.loss.isMissed),
  }
}

function scoringOf(rows: readonly RunRow[]): Case['score'] {
  const score = rows.find((row) => row.score)?.score
  if (score === undefined) return undefined
  const { value: _, ...scoring } = score
  return scoring
}

function withTarget(cell: Cell, target: number | undefined): Cell {
  if (target === undefined) return cell
  const times = cell.done.flatMap((run) => timeToScore(run, target) ?? [])
  return { ...cell, reached: times.length, ...present({ secondsToTarget: spreadOf(times) }) }
}

/** A key that is equal for the repeats of one configuration. */
function cellKey(row: RunRow): string {
  const options = Object.entries(row.systemOptions).sort(([a], [b]) => (a < b ? -1 : 1))
  const { system, paradigm, fabric, workers, processes, threadsPerProcess, hosts, globalBatchSize, network } = row
  const faults = row.slowed ?? row.faulty
  const place = [paradigm, fabric, workers, processes, threadsPerProcess, row.emulated ?? hosts, row.isForecast]
  return JSON.stringify([system, options, ...place, globalBatchSize, network, faults])
}

function byPlace(a: RunRow, b: RunRow): number {
  return (
    paradigms.indexOf(a.paradigm) - paradigms.indexOf(b.paradigm) ||
    Number(a.faulty) - Number(b.faulty) ||
    (a.system < b.system ? -1 : a.system > b.system ? 1 : 0) ||
    a.workers - b.workers
  )
}

function buildCell(runs: readonly RunRow[], label: string, index: number): Cell {
  const first = runs[0] as RunRow
  const done = runs.filter((run) => run.status === 'done' && !losesOnPurpose(run))
  const { system, paradigm, fabric, workers, processes, threadsPerProcess, slowed, variant } = first
  const spread = (pick: (run: RunRow) => number | undefined) => spreadOf(done.flatMap((run) => pick(run) ?? []))
  return {
    ...{ index, label, system, paradigm, fabric, workers, processes, threadsPerProcess },
    ...present({ slowed, variant }),
    runs,
    done,
    oversubscribed: paradigm !== 'virtual' && runs.some((run) => run.ranksPerHost > run.cores),
    ...present({
      trainSeconds: spread((run) => run.trainSeconds),
      totalSeconds: spread((run) => run.totalSeconds),
      samplesPerSecond: spread((run) => run.samplesPerSecond),
      finalMetric: spread((run) => run.finalMetric),
      score: spread((run) => run.score?.value),
      cpuSeconds: spread((run) => run.cpuSeconds),
      peakBytesPerHost: spread((run) => run.peakBytesPerHost),
      bytesPerStep: spread((run) => run.bytesPerStep),
    }),
  }
}

function withBaseline(cell: Cell, baseline: Cell | undefined): Cell {
  if (!baseline || cell.done.length === 0) return cell
  const seconds = comparableSeconds([baseline, cell])
  const speedup = middle(baseline, seconds) / middle(cell, seconds)
  const rate = stepsDiffer([baseline, cell])
    ? speedup
    : (cell.samplesPerSecond?.median ?? Number.NaN) / (baseline.samplesPerSecond?.median ?? Number.NaN)
  return {
    ...cell,
    ...(Number.isFinite(speedup) ? { speedup } : {}),
    ...(Number.isFinite(rate) && rate > 0 ? { efficiency: rate / cell.workers } : {}),
  }
}

/** Train seconds per epoch, or for the whole run if it has no epochs. */
export function secondsPerEpoch(run: RunRow): number {
  return run.epochs > 0 ? run.trainSeconds / run.epochs : run.trainSeconds
}

/** Whether the cells have several classical systems. A step of one may be a tree, and that of another a batch or a whole solve. */
export function stepsDiffer(cells: readonly Cell[]): boolean {
  return new Set(cells.filter((cell) => cell.runs.some(isClassical)).map((cell) => cell.system)).size > 1
}

function comparableSeconds(cells: readonly Cell[]): (run: RunRow) => number {
  return stepsDiffer(cells) ? (run) => run.trainSeconds : secondsPerEpoch
}

/** The cell with the smallest median time for the same work, among those that finished. */
export function fastest(cells: readonly Cell[]): Cell | undefined {
  const time = (cell: Cell) => middle(cell, comparableSeconds(cells))
  return cells
    .filter((cell) => cell.done.length > 0)
    .reduce<Cell | undefined>((best, cell) => (best && time(best) <= time(cell) ? best : cell), undefined)
}

/** The median of a quantity over a cell's finished runs. It is NaN if none reports it. */
export function middle(cell: Cell, pick: (run: RunRow) => number | undefined): number {
  return median(cell.done.flatMap((run) => pick(run) ?? []))
}

/** The values of a cell's finished runs, by seed. */
export function samples(cell: Cell, pick: (run: RunRow) => number | undefined): Sample[] {
  return cell.done.flatMap((run) => {
    const value = pick(run)
    return value !== undefined && Number.isFinite(value) ? [{ seed: run.seed, value }] : []
  })
}
