import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Command } from 'commander'
import { shellWord } from '../../../base/text/shell-word.ts'
import { ConfigError } from '../../../base/errors.ts'
import { replaceFile, requireWritable } from '../../../base/files/replace-file.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { counted } from '../../../base/text/format.ts'
import { findModelToUse } from '../../../engine/records/find-model.ts'
import { openForecaster } from '../../../estimators/open-saved.ts'
import { readProfile } from '../../../estimators/trust/profile.ts'
import { findingsPage } from '../../../estimators/trust/report/findings.ts'
import { defaultRunFolder } from '../../../run/launch/run-config.ts'
import { nameOfData } from '../../files/load-data.ts'
import { noteRowsRead } from '../../files/local-copies.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { scoreSection, verdictText } from '../fit/fit-report.ts'
import type { EvaluateFlags } from './evaluate.ts'
import { judgeFile } from './judge-file.ts'
import { openEvaluated } from './open-evaluated.ts'
import { readTruth } from './read-truth.ts'

export async function runEvaluate(from: string, file: string, command: Command, { output }: CommandContext): Promise<void> {
  const flags = command.opts<EvaluateFlags>()
  const source = findModelToUse('evaluate', from)
  const report = reportPath(flags.out ?? defaultRunFolder(`evaluate-${nameOfData(file)}`, new Date()))
  const forecaster = await openForecaster('evaluate', source)
  if (forecaster) return (await import('../forecast/use-forecaster.ts')).evaluateForecast(forecaster, file, report, command, output)
  await using opened = await openEvaluated(source)
  const profile = readProfile(source)
  const targetName = opened.targetName ?? profile?.table?.target
  const truth = await readTruth(file, { ...opened, targetName }, flags, (text) => output.note(shownText(text)))
  noteRowsRead(file, truth.targets.length, output)
  if (typeof profile?.weight === 'string' && flags.weight === undefined)
    output.note(shownText(`the fit had weights, but these scores count all rows equally (add --weight ${shellWord(profile.weight)})`))
  requireWritable(report)
  const findings = await judgeFile(file, truth, { source, opened, flags, output })
  const { scores, sample: _, ...others } = findings
  const [{ task, rows }, { name: target }, { weight }] = [scores, truth, flags]
  const skippedRows = truth.targets.length - rows
  const weighted = weight === undefined ? '' : `, weighted by ${weight}`
  const skipped = skippedRows > 0 ? ` This leaves out ${counted(skippedRows, 'row')} without a target.` : ''
  const origin = `The model ${basename(from)} was scored on ${counted(rows, 'row')} of ${basename(file)}${weighted}.${skipped}`
  const page = findingsPage(findings, { command: 'evaluate', title: `Predicting ${target} in ${basename(file)}`, target, origin })
  replaceFile(report, new TextEncoder().encode(page))
  const { text, facts } = scoreSection(scores, output.json, findings.sample?.weights !== undefined)
  output.result({ model: opened.name, task, target, weight, rows, skippedRows, ...facts, ...others, report }, () =>
    [shownText(origin), text, verdictText(findings), `report    ${report}`].join('\n\n'),
  )
}

/** The file for the report. It may replace only an earlier report of this command. @throws {ConfigError} if there is no such place */
function reportPath(out: string): string {
  const paths = /\.html?$/i.test(out) ? [out] : [join(out, 'report.html'), join(out, 'evaluation.html')]
  const free = paths.find(
    (path) => !existsSync(path) || (statSync(path).isFile() && readFileSync(path, 'utf8').includes('<b>tutti</b> evaluate')),
  )
  if (free !== undefined) return free
  throw new ConfigError(`--out: ${paths.at(-1)} would be overwritten — expected a new file, or a report of tutti evaluate (name another)`)
}
