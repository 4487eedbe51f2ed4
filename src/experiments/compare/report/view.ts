/** The data that the page's script draws. It is already aggregated, so the script computes only positions. */
import { restartText } from '../../../engine/records/run-outcome.ts'
import type { RunRecord } from '../../../engine/records/record.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { type Case, type Cell, isClassical, losesOnPurpose, scoreCurve, stepsDiffer } from '../verdict/case.ts'
import { isShareMetric } from '../../../base/text/format.ts'
import { efficiencyOf } from '../verdict/scalability.ts'
import type { Spread } from '../../../base/statistics.ts'
import { present } from '../../../base/present.ts'
import { type Timeline, timelineOf } from './timeline.ts'

/** The data of one configuration for the charts and the legend. */
export interface CellView extends Pick<Cell, 'index' | 'label' | 'paradigm' | 'workers' | 'oversubscribed' | 'efficiency' | 'speedup'> {
  /** Configurations with the same series name form one line over the worker counts. */
  readonly series: string
  readonly runs: number
  readonly done: number
  readonly rate?: Spread
  readonly cpu?: Spread
  readonly memory?: Spread
  readonly bytes: number
  readonly busiestBytes: number
  readonly rounds: number
  readonly phases: readonly { readonly phase: string; readonly bytes: number; readonly rounds: number }[]
  /** The duration of a step. `ranks` has how each worker spent it. */
  readonly stepSeconds?: number
  readonly ranks: readonly Readonly<Record<'rank' | 'compute' | 'communicate' | 'wait', number>>[]
  readonly timeline?: Timeline
}

/** The learning curve of one run. */
export interface CurveView {
  readonly cell: number
  readonly name: string
  /** Each point is [seconds, epoch or step (see {@link CaseView.progress}), score]. */
  readonly points: readonly (readonly [number, number, number])[]
}

/** The workers of a run that restarted. Each point holds until the next one. */
export interface WorkersView extends Pick<CurveView, 'cell' | 'name'> {
  readonly points: readonly { readonly seconds: number; readonly workers: number; readonly text: string }[]
}

/** One case. */
export interface CaseView {
  readonly title: string
  readonly metric: { readonly title: string; readonly name: string; readonly better: 'higher' | 'lower'; readonly share: boolean }
  readonly cells: readonly CellView[]
  /** The unit of progress: epochs, or steps for reinforcement learning, which has no rows. */
  readonly progress: 'epoch' | 'step'
  readonly curves: readonly CurveView[]
  readonly workers: readonly WorkersView[]
  /** Samples/s of one worker, for the ideal line. */
  readonly oneRate?: number
  readonly windowSeconds: number
}

/** Everything that is drawn. */
export interface ReportView {
  readonly cases: readonly CaseView[]
}

const stepsInTimeline = 3
const maxPoints = 300

/** Reduces cases, and the records behind their runs, to what the charts need. */
export function buildView(cases: readonly Case[], recordOf: ReadonlyMap<RunRow, RunRecord>): ReportView {
  return { cases: cases.map((of) => caseView(of, recordOf)) }
}

/** The charts exclude runs that lose a worker on purpose, because their few steps would distort every axis. */
function drawn(of: Case): readonly Cell[] {
  const sound = of.cells.filter((cell) => !cell.runs.every(losesOnPurpose))
  return sound.length > 0 ? sound : of.cells
}

/** The quantity in the learning curves. Objectives of classical systems differ, so one is drawn only if the case has a single system. */
export function plottedOf(of: Case): Omit<CaseView['metric'], 'share'> & { curveOf(run: RunRow): RunRow['curve'] } {
  const first = of.cells[0]!.runs[0]!
  if (!isClassical(first) || stepsDiffer(of.cells))
    return { title: of.score ? of.metricTitle : 'score', name: of.metricName, better: of.better, curveOf: scoreCurve }
  return { title: `self-reported ${first.metricName}`, name: first.metricName, better: first.better, curveOf: (run) => run.curve }
}

function caseView(of: Case, recordOf: ReadonlyMap<RunRow, RunRecord>): CaseView {
  const cells = drawn(of)
  const steps = cells.flatMap((cell) => (cell.paradigm === 'virtual' ? [] : (shownRun(cell).stepCheck?.stepSeconds ?? [])))
  const traced = cells.flatMap((cell) => traceSeconds(recordOf.get(shownRun(cell))))
  const windowSeconds = Math.min(stepsInTimeline * Math.max(0, ...steps), Math.max(0, ...traced))
  const progress = of.rows === 0 ? 'step' : 'epoch'
  const { curveOf, ...metric } = plottedOf(of)
  const oneRate = of.baseline?.samplesPerSecond?.median
  return {
    title: of.title,
    metric: { ...metric, share: isShareMetric(metric.name) },
    progress,
    cells: cells.map((cell) => cellView(cell, of, recordOf, windowSeconds)),
    curves: cells.flatMap((cell) =>
      cell.runs.map((run) => ({
        cell: cell.index,
        name: runName(cell, run),
        points: thin(curveOf(run)).map((point) => [point.time, point[progress], point.metric] as const),
      })),
    ),
    workers: of.cells.flatMap((cell) => cell.runs.flatMap((run) => workersView(cell, run) ?? [])),
    ...(oneRate === undefined ? {} : { oneRate }),
    windowSeconds,
  }
}

function runName({ label, runs }: Cell, { seed }: RunRow): string {
  return runs.length > 1 ? `${label}, seed ${seed}` : label
}

function workersView(cell: Cell, run: RunRow): WorkersView | undefined {
  const [first] = run.restarts ?? []
  if (!first) return undefined
  const points = [{ seconds: 0, workers: first.workersBefore, text: 'start' }]
  const add = (seconds: number, workers: number, text: string) =>
    points.push({ seconds: Math.max(seconds, points.at(-1)!.seconds), workers, text })
  for (const restart of run.restarts!) {
    add(restart.seconds, 0, restart.cause)
    add(restart.seconds + restart.delaySeconds, restart.workers, restartText(restart))
  }
  add(run.totalSeconds, points.at(-1)!.workers, run.status)
  return { cell: cell.index, name: runName(cell, run), points }
}

/** The duration of a record's trace. Empty if there is no trace, or if the time is simulated. */
function traceSeconds(record: RunRecord | undefined): number[] {
  if (!record || record.trace.length === 0 || record.config.paradigm === 'virtual') return []
  const [first, last] = [Math.min(...record.trace.map((event) => event.ts)), Math.max(...record.trace.map((event) => event.ts + event.dur))]
  return [(last - first) / 1e6]
}

/** The finished run with the median time, or the first run if none finished. */
export function shownRun(cell: Cell): RunRow {
  const byTime = [...cell.done].sort((a, b) => a.trainSeconds - b.trainSeconds)
  return byTime[Math.floor((byTime.length - 1) / 2)] ?? (cell.runs[0] as RunRow)
}

function thin<T>(points: readonly T[]): T[] {
  const every = Math.ceil(points.length / maxPoints)
  return every <= 1 ? [...points] : points.filter((_, i) => i % every === 0 || i === points.length - 1)
}

function cellView(cell: Cell, of: Case, recordOf: ReadonlyMap<RunRow, RunRecord>, windowSeconds: number): CellView {
  const run = shownRun(cell)
  const record = recordOf.get(run)
  const step = run.stepCheck?.stepSeconds ?? 0
  const timeline = record && windowSeconds > 0 && cell.paradigm !== 'virtual' ? timelineOf(record, windowSeconds) : undefined
  const efficiency = cell.done.length > 0 && cell.paradigm !== 'virtual' ? efficiencyOf(cell, of) : undefined
  return {
    index: cell.index,
    label: cell.label,
    paradigm: cell.paradigm,
    series: seriesOf(cell),
    workers: cell.workers,
    runs: cell.runs.length,
    done: cell.done.length,
    oversubscribed: cell.oversubscribed,
    ...present({ rate: cell.samplesPerSecond, efficiency, speedup: cell.speedup, cpu: cell.cpuSeconds, memory: cell.peakBytesPerHost }),
    bytes: run.bytesPerWorkerStep,
    busiestBytes: run.busiestWorkerBytes,
    rounds: run.workers === 1 ? 0 : run.roundsPerWorkerStep,
    phases: run.workers === 1 ? [] : run.phases.map(({ phase, bytes, rounds }) => ({ phase, bytes, rounds })),
    ...present({ stepSeconds: run.stepCheck?.stepSeconds }),
    ranks: run.ranks.map(({ rank, compute, communicate, wait }) => ({
      rank,
      compute: compute * step,
      communicate: communicate * step,
      wait: wait * step,
    })),
    ...(timeline ? { timeline } : {}),
  }
}

/** The label without the worker count, which identifies a line over the worker counts. */
export function seriesOf(cell: Cell): string {
  return cell.label.replace(/ × \d+(×\d+)?/, '')
}
