import { basename } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { requireWritable } from '../../base/files/replace-file.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { findModelToUse, isPretrained } from '../../engine/records/find-model.ts'
import { readProfile } from '../../estimators/trust/profile.ts'
import { defaultRunFolder } from '../../run/launch/run-config.ts'
import { nameOfData } from '../read/load-data.ts'
import { noteRowsRead } from '../read/local-copies.ts'
import { judgeFile, scoreFile } from './judge-file.ts'
import { withRelatedRows } from './related-rows.ts'
import { readTruth } from './read-truth.ts'
import { type EvaluateFlags, type Evaluation, evaluationOf, reportPath } from './evaluation.ts'
import { openAnswerer, openNetwork, rankerOf } from '../predict/open-answerer.ts'
import { StageClock } from '../../base/stage-clock.ts'
import { showJob } from '../predict/show-job.ts'
import { openPretrained } from '../read/pretrained-model.ts'
import { deviceOf } from '../../nn/device-choice.ts'
import { requireFitsModel } from '../../nn/inference/answerer.ts'
import type { Caller, Reporter } from '../caller.ts'
import { asErrorOf } from '../flags.ts'
import { headerOf } from '../predict/kept-columns.ts'
import { rowOptions, usualBatchSize } from '../predict/file-reading.ts'

/** The workflow of `tutti evaluate` and `evaluateFile`. */
export function evaluateModel(from: string, file: string, flags: EvaluateFlags, caller: Caller): Promise<Evaluation> {
  return evaluateAny(from, file, flags, caller).catch((error: unknown) => Promise.reject(asErrorOf('evaluate', error, '--keep')))
}

async function evaluateAny(from: string, file: string, flags: EvaluateFlags, caller: Caller): Promise<Evaluation> {
  const { output } = caller
  const clock = new StageClock('start', caller.startedMs)
  const source = isPretrained(from) ? from : findModelToUse('evaluate', from)
  const report = reportPath(flags.out ?? defaultRunFolder(`evaluate-${nameOfData(file)}`, new Date()))
  await using opened = isPretrained(from)
    ? await openNetwork(await openPretrained(from, {}, output), {})
    : await openAnswerer('evaluate', source)
  requireFitsModel('evaluate', opened.answerer, flags)
  if (opened.kind === 'network' && opened.answerer.task === 'texts')
    return await (await import('./evaluate-texts.ts')).evaluateTexts(opened.model, file, report, flags, output)
  if (opened.answerer.inputs.kind === 'files')
    return await (await import('./evaluate-media.ts')).evaluateMedia(opened, file, report, flags, caller)
  if (opened.file === undefined)
    throw new ConfigError(`evaluate: ${from} is no language model — expected one, or a saved model (save it first, with tutti import)`)
  const forTexts = (['text', 'rows', 'generate', 'tokens'] as const).find((name) => flags[name] !== undefined)
  if (forTexts) throw new ConfigError(`evaluate: --${forTexts} applies only to a model that writes text (leave the flag out)`)
  if (opened.kind === 'forecaster')
    return await (await import('../forecast/use-forecaster.ts')).evaluateForecast(opened.model, file, report, flags, output)
  if (opened.kind === 'links' || rankerOf(opened))
    return await (await import('./evaluate-order.ts')).evaluateOrder(opened, { from, file, report }, flags, caller)
  const model = opened.answerer
  const ofTargets =
    opened.kind === 'network' && (await (await import('./evaluate-targets.ts')).evaluateTargets(opened.model, file, flags, caller))
  if (ofTargets) return ofTargets
  if (!['classes', 'values'].includes(model.task))
    throw new ConfigError(`evaluate: ${source} predicts no column of a table — expected a classifier or a regressor (use tutti predict)`)
  const profile = readProfile(source)
  const targetName = model.target ?? profile?.table?.target
  const asked = { network: flags.device === 'gpu' || model.inputs.kind === 'texts' ? deviceOf(flags) : { batchSize: usualBatchSize } }
  const weight = await weightColumn(file, flags, profile?.weight, output)
  using stop = caller.interrupts()
  const scored = await showJob(opened, asked, { command: 'evaluate', flags, output, stop }, async (job) => {
    clock.enter('read')
    const truth = await readTruth(job, file, { ...model, target: targetName }, { ...flags, weight }, (text) => output.note(shownText(text)))
    noteRowsRead(file, truth.sums.rows, output)
    requireWritable(report)
    clock.enter('score')
    const found = await scoreFile(job, truth)
    return { ...found, scores: await withRelatedRows(found.scores, truth, profile?.split ?? 'random', flags) }
  })
  await stop.close()
  stop.signal.throwIfAborted()
  clock.enter('importances')
  const findings = await judgeFile(scored, scored.job.askedOfDriver, output)
  const { rows } = findings.scores
  const { name: target, sums } = scored.truth
  const skippedRows = sums.rows - rows
  const weighted = weight === undefined ? '' : `, weighted by ${weight}`
  const skipped = skippedRows > 0 ? ` This leaves out ${counted(skippedRows, 'row')} without a target.` : ''
  const origin = `The model ${basename(from)} was scored on ${counted(rows, 'row')} of ${basename(file)}${weighted}.${skipped}`
  const frame = { title: `Predicting ${target} in ${basename(file)}`, target, origin, meanOf: 'these rows', showsRows: flags.saveRows }
  return evaluationOf(findings, frame, { model: model.name, target, weight, skippedRows, report, stages: clock.times() })
}

/** The column of `--weight`, or else the one of the fit, because other weights give another score. */
async function weightColumn(file: string, flags: EvaluateFlags, ofFit: unknown, output: Reporter): Promise<string | undefined> {
  if (flags.weight !== undefined || typeof ofFit !== 'string') return flags.weight === 'none' ? undefined : flags.weight
  const header = await headerOf(file, rowOptions(flags))
  if (header.some(({ name }) => name === ofFit)) return ofFit
  output.note(shownText(`${basename(file)} lacks the column ${ofFit} that weighted the fit, so its rows count equally`))
  return undefined
}
