/** `tutti run` on prompts with their answers. */
import { ConfigError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { ownDefaults } from '../../../experiments/workloads/own-defaults.ts'
import type { TrainedModel } from '../../../nn/inference/trained-model.ts'
import type { TextJSON } from '../../../nn/onnx/metadata.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { pathOfTable, withTestRows } from '../../files/load-data.ts'
import { noteRowsRead } from '../../files/local-copies.ts'
import { isTextTask, type RunSettings } from '../../options/run-options.ts'
import { flagOf, type Output } from '../../terminal/output.ts'
import { ownWorkloadId } from './model-flag.ts'

/** Reads the file of `--data`, and makes the workload of a new translator. */
export async function loadTranslator(settings: RunSettings, system: AnySystem | undefined, output: Output) {
  const { model = '', seed, maxTokens } = settings
  if (model !== ownDefaults.translator.name) throw writesNoText(model)
  const { rows, columns } = (await readPairs(undefined, settings, output))!
  if (columns.answerColumn === undefined)
    throw new ConfigError(
      'run: a new translator reads no conversations — expected two columns of texts (name a language model with --model)',
    )
  const { translatorWorkload } = await import('../../../experiments/workloads/translator.ts')
  return translatorWorkload(await withTestRows(rows, settings), columns, ownWorkloadId(settings), present({ seed, system, maxTokens }))
}

export const writesNoText = (model: string): ConfigError =>
  new ConfigError(faultText('--task text: the model writes no text', 'a language model', model, 'leave out --model for a new translator'))

/** Reads the file of `--data` for a trained model, which then knows its columns. Undefined unless the model is to learn answers. */
export async function pairsFor(opened: TrainedModel, settings: RunSettings, output: Output) {
  const { generates } = await import('../../../nn/inference/generation/generates.ts')
  if (isTextTask(settings) && !generates(opened)) throw writesNoText(opened.model.name)
  const mayAnswer = generates(opened) && settings.rowRules?.findsAnswers !== false && (settings.task === undefined || isTextTask(settings))
  const found = mayAnswer ? await readPairs(opened.table.text, settings, output) : undefined
  const isPlain = settings.template === false
  if (isPlain && found?.columns.answerColumn === undefined)
    throw new ConfigError('--no-template: does not apply — expected a column of prompts and one of answers (leave the flag out)')
  if (!found) return undefined
  const { TrainedModel } = await import('../../../nn/inference/trained-model.ts')
  const { answeringText } = await import('../../../nn/pretrained/chat/find-examples.ts')
  const { chat, ...plain } = answeringText(opened.table.text!, found.columns)
  const text = { ...plain, ...(chat && !isPlain && { chat }) }
  return { rows: found.rows, given: new TrainedModel(opened.model, opened.values, { ...opened.table, text }) }
}

/** These flags say how cells become numbers. */
export const forNumbers = ['numeric', 'categorical', 'missingValues', 'decimal', 'dtype', 'dates', 'zones', 'detect', 'guessTypes'] as const

async function readPairs(known: TextJSON | undefined, settings: RunSettings, output: Output) {
  const { readExamples } = await import('../../../estimators/predict/read-examples.ts')
  const { data = '', text, target, ignore, rows, sheet, headerRow, encoding } = settings
  const path = await pathOfTable(data, settings, output)
  const found = await readExamples(path, known ?? {}, {
    ...present({ text: text && String(text), target, ignore: ignore?.flat(), rows, sheet, headerRow, encoding }),
    isRequired: isTextTask(settings) || known?.source !== undefined || (settings.template === false && target !== undefined),
    note: (line) => output.note(line),
  })
  const unused = found && forNumbers.find((name) => settings[name] !== undefined)
  if (unused) throw new ConfigError(`${flagOf(unused)}: does not apply — prompts and answers are read unchanged (leave the flag out)`)
  if (found) noteRowsRead(path, found.rows.rows, output)
  return found
}
