import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../../../base/errors.ts'
import { replaceFile } from '../../../base/files/replace-file.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import type { Scores } from '../../../estimators/trust/held-out-scores.ts'
import { type Findings, findingsPage, type Frame } from '../../../estimators/trust/report/findings.ts'
import { withTimes } from '../../../estimators/trust/report/times.ts'
import type { Output } from '../../terminal/output.ts'
import { orderSection, scoreSection, siteScoreText, verdictText } from '../fit/fit-report.ts'
import { stagesText, type StageTime } from '../../../base/stage-clock.ts'
import type { OrderScores } from '../../../estimators/trust/order-scores.ts'

/** Writes the report of `tutti evaluate`, and prints the result. @param more - Further keys of the JSON document */
export function reportEvaluation(
  findings: Findings & ({ readonly scores: Scores } | { readonly order: OrderScores }),
  frame: Omit<Frame, 'command'>,
  { report, ...more }: { readonly report: string; readonly stages?: readonly StageTime[]; readonly [key: string]: unknown },
  output: Output,
): void {
  const { scores, order, sample, ...others } = findings
  const { task, rows } = order ?? scores!
  const page = findingsPage(findings, { ...frame, command: 'evaluate' })
  replaceFile(report, new TextEncoder().encode(more.stages ? withTimes(page, more.stages) : page))
  const { text, facts } = order
    ? orderSection(order)
    : scoreSection(scores!, output.json, sample?.weights !== undefined && !sample.areCounts)
  const time = more.stages ? `time      ${stagesText(more.stages)}\n` : ''
  output.result({ ...more, task, rows, ...facts, ...others, report }, () =>
    [shownText(frame.origin), text, siteScoreText(findings), verdictText(findings), `${time}report    ${report}`]
      .filter(Boolean)
      .join('\n\n'),
  )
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
