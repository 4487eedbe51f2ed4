import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { shownText } from '../../base/text/fault-text.ts'
import type { Scores } from '../../estimators/trust/held-out-scores.ts'
import { type Findings, findingsPage, type Frame } from '../../estimators/trust/report/findings.ts'
import { withTimes } from '../../estimators/trust/report/times.ts'
import { stagesText, type StageTime } from '../../base/stage-clock.ts'
import type { OrderScores } from '../../estimators/trust/order-scores.ts'
import type { DeviceChoice } from '../../nn/device-choice.ts'
import type { FileReading } from '../predict/file-reading.ts'
import type { Typed } from '../flags.ts'
import { orderFacts, scoreFacts } from './score-facts.ts'
import type { WorkerOptions } from '../../run/options/spec.ts'

/** The options of `tutti evaluate`. */
export interface EvaluateFlags extends Omit<FileReading, 'device'>, DeviceChoice, WorkerOptions, Typed {
  /** The column with the weight of each row, or `none` (default: that of the fit). */
  readonly weight?: string | undefined
  /** The folder for the report, or its HTML file (default: a new folder in `runs/`). */
  readonly out?: string
  /** Scores only this many texts or files. */
  readonly rows?: number
  /** Whether a model that writes text also generates its answers. */
  readonly generate?: boolean
  /** The most tokens of a generated answer. */
  readonly tokens?: number
  /** Whether the report may show single rows. */
  readonly saveRows?: boolean
  /** Whether the boxes of a rotated photo belong to it as a viewer shows it, or to its stored pixels (default: detected). */
  readonly frame?: 'upright' | 'stored'
}

/** The result of an evaluation. The other keys are the scores of the task, such as `accuracy` or `rmse`. */
export type EvaluationFacts = { readonly model: string; readonly report?: string } & Readonly<Record<string, unknown>>

export interface Evaluation {
  /** Computes the result for scripts and `--json`. A confusion matrix of many classes is too large to build in vain. */
  facts(): EvaluationFacts
  /** Says what was scored. */
  readonly lead: string
  /** The scores of a table or of an order, with their verdict. */
  readonly findings?: Findings
  /** Other scores and files, as titles and texts. */
  readonly lines: readonly (readonly [title: string, text: string])[]
}

/** Writes the report of the findings. @param more - Further keys of the result */
export function evaluationOf(
  findings: Findings & ({ readonly scores: Scores } | { readonly order: OrderScores }),
  frame: Omit<Frame, 'command'>,
  { report, ...more }: EvaluationFacts & { readonly report: string; readonly stages?: readonly StageTime[] },
): Evaluation {
  const { scores, order, sample: _, ...others } = findings
  const { task, rows } = order ?? scores!
  const page = findingsPage(findings, { ...frame, command: 'evaluate' })
  replaceFile(report, new TextEncoder().encode(more.stages ? withTimes(page, more.stages) : page))
  return {
    facts: () => ({ ...more, task, rows, ...(order ? orderFacts(order) : scoreFacts(scores!)), ...others, report }),
    lead: shownText(frame.origin),
    findings,
    lines: [...(more.stages ? [['time', stagesText(more.stages)] as const] : []), ['report', report]],
  }
}

/** The file for the report. It may replace only an earlier report of this command. @throws {ConfigError} if there is no such place */
export function reportPath(out: string): string {
  const paths = /\.html?$/i.test(out) ? [out] : [join(out, 'report.html'), join(out, 'evaluation.html')]
  const free = paths.find(
    (path) => !existsSync(path) || (statSync(path).isFile() && readFileSync(path, 'utf8').includes('<b>tutti</b> evaluate')),
  )
  if (free !== undefined) return free
  throw new ConfigError(`--out: ${paths.at(-1)} would be overwritten — expected a new file, or a report of tutti evaluate (name another)`)
}
