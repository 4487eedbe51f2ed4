/** Reads prompts with their answers, and plain texts. */
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { faultText, shownText } from '../../base/text/fault-text.ts'
import { ownDefaults } from '../../experiments/workloads/own-defaults.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { TextJSON } from '../../nn/onnx/metadata.ts'
import { nameOfData, pathOfTable } from '../read/load-data.ts'
import { noteRowsRead } from '../read/local-copies.ts'
import type { Material } from './recipe.ts'
import { isTextTask, type OwnSettings } from './own-settings.ts'
import type { Reporter } from '../caller.ts'
import { flagOf } from '../flags.ts'

/** Reads the file of `--data` for a new translator. */
export async function readForTranslator(settings: OwnSettings, output: Reporter): Promise<Material> {
  const { model = '' } = settings
  if (model !== ownDefaults.translator.name) throw writesNoText(model)
  const { rows, columns } = (await readPairs(undefined, settings, output))!
  if (columns.answerColumn === undefined)
    throw new ConfigError(
      'run: a new translator reads no conversations — expected two columns of texts (name a language model with --model)',
    )
  return { data: rows, model, pairs: columns }
}

/** Reads the file of `--data` for a new language model. */
export async function readPlainText(settings: OwnSettings, output: Reporter): Promise<Material> {
  const { isTextFile } = await import('../../data/files/text-file.ts')
  const path = await pathOfTable(settings.data ?? '', settings, output)
  if (isTextFile(path)) return { data: await readLines(path, settings), model: ownDefaults.languageModel.name }
  throw new ConfigError(faultText('run: a new language model needs a plain text', 'a .txt file', nameOfData(path), 'save the texts as one'))
}

/** A table with one row for each line of a .txt file. */
export async function readLines(
  path: string,
  { rows: most = Infinity, encoding }: OwnSettings,
  isKept = (_: string) => true,
): Promise<Dataset> {
  const { linesOf } = await import('../../data/files/text-file.ts')
  const lines: { text: string }[] = []
  for await (const line of linesOf(path, 'run', {}, encoding)) if (isKept(line) && lines.push({ text: line }) >= most) break
  if (lines.length === 0) throw new DataError(shownText(`run: ${path} has no texts — expected one in each line`))
  const { fromRecords } = await import('../../data/convert/from-records.ts')
  return fromRecords(lines, { name: nameOfData(path), target: 'none', categorical: ['text'], missingValues: [] })
}

export const writesNoText = (model: string): ConfigError =>
  new ConfigError(faultText('--task text: the model writes no text', 'a language model', model, 'leave out --model for a new translator'))

/** Reads the file of `--data` for a trained model, which then knows its columns. Undefined unless the model is to learn answers. */
export async function pairsFor(opened: TrainedModel, settings: OwnSettings, output: Reporter) {
  const { generates } = await import('../../nn/inference/generation/generates.ts')
  if (isTextTask(settings) && !generates(opened)) throw writesNoText(opened.model.name)
  const mayAnswer = generates(opened) && settings.rowRules?.findsAnswers !== false && (settings.task === undefined || isTextTask(settings))
  const found = mayAnswer ? await readPairs(opened.table.text, settings, output) : undefined
  const isPlain = settings.template === false
  if (isPlain && found?.columns.answerColumn === undefined)
    throw new ConfigError('--no-template: does not apply — expected a column of prompts and one of answers (leave the flag out)')
  if (!found) return undefined
  const { TrainedModel } = await import('../../nn/inference/trained-model.ts')
  const { answeringText } = await import('../../nn/pretrained/chat/find-examples.ts')
  const { chat, ...plain } = answeringText(opened.table.text!, found.columns)
  const text = { ...plain, ...(chat && !isPlain && { chat }) }
  return { rows: found.rows, given: new TrainedModel(opened.model, opened.values, { ...opened.table, text }) }
}

/** These flags say how cells become numbers. */
export const forNumbers = ['numeric', 'categorical', 'missingValues', 'decimal', 'dtype', 'dates', 'zones', 'detect', 'guessTypes'] as const

async function readPairs(known: TextJSON | undefined, settings: OwnSettings, output: Reporter) {
  const { readExamples } = await import('../predict/read-examples.ts')
  const { data = '', text, target, ignore, rows, sheet, headerRow, encoding } = settings
  const path = await pathOfTable(data, settings, output)
  const found = await readExamples(path, known ?? {}, {
    ...present({
      text: text && String(text),
      target,
      ignore: ignore?.flat(),
      rows,
      sheet,
      headerRow,
      encoding,
      isLenient: settings.rowRules?.isLenient,
    }),
    isRequired: isTextTask(settings) || known?.source !== undefined || (settings.template === false && target !== undefined),
    note: (line) => output.note(line),
  })
  const unused = found && forNumbers.find((name) => settings[name] !== undefined)
  if (unused) throw new ConfigError(`${flagOf(unused)}: does not apply — prompts and answers are read unchanged (leave the flag out)`)
  if (found) noteRowsRead(path, found.rows.rows, output)
  return found
}
