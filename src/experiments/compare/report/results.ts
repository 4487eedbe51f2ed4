import type { Section } from '../../publish/section.ts'
import { present } from '../../../base/present.ts'
import { warningsOf } from '../verdict/warnings.ts'
import type { MachineInfo, RunRecord } from '../../../engine/records/record.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { resultsFormat } from '../../../stored/comparison.ts'
import { type Case, type Cell, type ComparedParadigm, comparedParadigms, paradigms } from '../verdict/case.ts'
import { type Skipped, whyMissing } from '../verdict/missing.ts'
import { amongWays, type Chosen } from '../verdict/contest.ts'
import type { JudgedCase, JudgedContest } from '../verdict/judge.ts'
import { type OverallVerdict, overallVerdicts } from '../verdict/overall.ts'
import type { Verdict } from '../verdict/verdict.ts'

/**
 * The content of `results.json`: everything in the report, as data. Times are in seconds, sizes in bytes, and shares and efficiencies are
 * fractions of 1. A spread is `{ median, low, high, runs }`, where `low` and `high` are the quartiles. Fields that were not measured are
 * absent.
 */
export interface ResultsDocument {
  readonly form: 'tutti-results'
  readonly version: number
  readonly tutti: string
  readonly title: string
  /** Start of the first and of the last run, ISO 8601. */
  readonly startedAt: string
  readonly lastStartedAt: string
  readonly machines: readonly MachineInfo[]
  /** The reasons to distrust the verdicts, such as single runs or a busy machine. */
  readonly warnings: readonly string[]
  /** One object per run. */
  readonly rows: readonly RunRow[]
  readonly cases: readonly CaseResult[]
  /** The answers to the questions that the runs can decide, such as the first to reach a target. */
  readonly answers: readonly Pick<Section, 'name' | 'title' | 'sentences'>[]
  readonly overall: readonly OverallVerdict[]
  /** The overall verdicts between systems within each mode (solo, parallel, …), if `overall` compares the modes. */
  readonly systems: readonly { readonly on: Cell['paradigm']; readonly overall: readonly OverallVerdict[] }[]
}

/** One workload at one size. */
export interface CaseResult extends Pick<Case, 'score' | 'target' | 'group'> {
  readonly workload: string
  readonly rows: number
  /** The figure that the first system reports. The verdicts use `score`. */
  readonly metric: { readonly name: string; readonly better: 'higher' | 'lower' }
  readonly cells: readonly CellResult[]
  /** The label of the configuration that represents each mode, and each system if `verdicts` compares systems. */
  readonly representatives: Readonly<Record<string, string>>
  /** For each mode without a result, the reason. */
  readonly missing: Readonly<Partial<Record<ComparedParadigm, string>>>
  /** What `verdicts` compares: modes, or systems if the case ran in only one mode. */
  readonly among: JudgedContest['among']
  readonly verdicts: readonly Verdict[]
  /** The verdicts between systems within each mode, if `verdicts` compares the modes. */
  readonly systems: readonly {
    readonly on: Cell['paradigm']
    readonly representatives: Readonly<Record<string, string>>
    readonly verdicts: readonly Verdict[]
  }[]
}

/** One configuration with its repeats. */
export type CellResult = Omit<Cell, 'index' | 'runs' | 'done'> & {
  /** The ids of all runs. `finished` counts those that finished. */
  readonly runs: readonly string[]
  readonly finished: number
}

/** Combines the runs, configurations and verdicts into the document. */
export function resultsDocument(
  records: readonly RunRecord[],
  rows: readonly RunRow[],
  judged: readonly JudgedCase[],
  overall: readonly OverallVerdict[],
  options: { readonly title: string; readonly skipped: readonly Skipped[]; readonly answers: readonly Section[] },
): ResultsDocument {
  const starts = records.map((record) => record.config.startedAt).sort()
  const machines = uniqueMachines(records)
  return {
    form: resultsFormat.kind,
    version: resultsFormat.version,
    tutti: records[0]?.config.version ?? '',
    title: options.title,
    startedAt: starts[0] ?? '',
    lastStartedAt: starts.at(-1) ?? '',
    machines,
    warnings: warningsOf(judged.map((entry) => entry.case)),
    rows,
    cases: judged.map((entry) => caseResult(entry, rows, machines[0] as MachineInfo, options.skipped)),
    answers: options.answers.map(({ name, title, sentences }) => ({ name, title, sentences })),
    overall,
    systems: paradigms.flatMap((on) => {
      const contests = judged.flatMap((entry) => entry.others.flatMap((other) => (other.on === on ? [{ ...other, case: entry.case }] : [])))
      return contests.length === 0 ? [] : [{ on, overall: overallVerdicts(contests) }]
    }),
  }
}

/** The distinct machines of the records. */
export function uniqueMachines(records: readonly RunRecord[]): MachineInfo[] {
  const byContent = new Map(records.map((record) => [JSON.stringify(record.config.machine), record.config.machine]))
  return [...byContent.values()]
}

function caseResult(
  { case: of, among, chosen, verdicts, others }: JudgedCase,
  rows: readonly RunRow[],
  machine: MachineInfo,
  skipped: readonly Skipped[],
): CaseResult {
  const first = rows.find((row) => row.workload === of.workload && row.rows === of.rows && row.group === of.group) as RunRow
  return {
    workload: of.workload,
    rows: of.rows,
    metric: { name: first.metricName, better: first.better },
    ...present({ score: of.score, target: of.target, group: of.group }),
    cells: of.cells.map(({ index: _, runs, done, ...cell }) => ({
      ...cell,
      runs: runs.map((run) => run.id),
      finished: done.length,
    })),
    representatives: { ...labels(amongWays(of).chosen), ...labels(chosen) },
    missing: missingOf(of, machine, skipped),
    among,
    verdicts,
    systems: others.flatMap(({ on, chosen: best, verdicts: found }) =>
      on ? [{ on, representatives: labels(best), verdicts: found }] : [],
    ),
  }
}

function labels(chosen: Chosen): Record<string, string> {
  return Object.fromEntries(Object.entries(chosen).map(([name, cell]) => [name, cell.label]))
}

/** For each mode without a result in a case, the reason. */
export function missingOf(of: Case, machine: MachineInfo, skipped: readonly Skipped[]): Partial<Record<ComparedParadigm, string>> {
  return Object.fromEntries(
    comparedParadigms.flatMap((paradigm) => {
      const why = whyMissing(paradigm, of, machine, skipped)
      return why === undefined ? [] : [[paradigm, why]]
    }),
  )
}
