import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Command } from 'commander'
import { shellWord } from '../../../base/text/shell-word.ts'
import { ConfigError } from '../../../base/errors.ts'
import { replaceFile, requireWritable } from '../../../base/files/replace-file.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { counted } from '../../../base/text/format.ts'
import { findModelToUse } from '../../../engine/records/find-model.ts'
import { readProfile } from '../../../estimators/trust/profile.ts'
import { findingsPage } from '../../../estimators/trust/report/findings.ts'
import { defaultRunFolder } from '../../../run/launch/run-config.ts'
import { nameOfData } from '../../files/load-data.ts'
import { noteRowsRead } from '../../files/local-copies.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { scoreSection, verdictText } from '../fit/fit-report.ts'
import type { EvaluateFlags } from './evaluate.ts'
import { judgeFile } from './judge-file.ts'
import { readTruth } from './read-truth.ts'
import { openAnswerer } from '../../../estimators/predict/open-answerer.ts'

export async function runEvaluate(from: string, file: string, command: Command, { output }: CommandContext): Promise<void> {
  const flags = command.opts<EvaluateFlags>()
  const source = findModelToUse('evaluate', from)
  const report = reportPath(flags.out ?? defaultRunFolder(`evaluate-${nameOfData(file)}`, new Date()))
  await using opened = await openAnswerer('evaluate', source)
  if (opened.kind === 'forecaster')
    return await (await import('../forecast/use-forecaster.ts')).evaluateForecast(opened.model, file, report, command, output)
  const model = opened.answerer
  if (!['classes', 'values'].includes(model.task) || model.inputs.kind === 'images')
    throw new ConfigError(`evaluate: ${source} predicts no column of a table — expected a classifier or a regressor (use tutti predict)`)
  const profile = readProfile(source)
  const targetName = model.target ?? profile?.table?.target
  const truth = await readTruth(file, { ...model, target: targetName }, flags, (text) => output.note(shownText(text)))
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
  output.result({ model: model.name, task, target, weight, rows, skippedRows, ...facts, ...others, report }, () =>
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
