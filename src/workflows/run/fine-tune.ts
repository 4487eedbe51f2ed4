/** A run with a model that is already trained. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Dataset } from '../../data/dataset.ts'
import { faultText, listed, shownText } from '../../base/text/fault-text.ts'
import { ConfigError } from '../../base/errors.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { originText } from '../../engine/records/origin-text.ts'
import { noteAssumptions, pathOfTable, readUserFile } from '../read/load-data.ts'
import { findModelFile, hubHint, isPretrained } from '../../engine/records/find-model.ts'
import { openPretrained } from '../read/pretrained-model.ts'
import { present } from '../../base/present.ts'
import { pairsFor, readLines } from './text-pairs.ts'
import { readFiles, readsCollection, refuseAugment } from './load-collection.ts'
import { ownDefaults } from '../../experiments/workloads/own-defaults.ts'
import { changeGraph } from '../../nn/onnx/options.ts'
import { withoutTrainingFacts } from '../../stored/imported-graph.ts'
import type { Loaded } from './load-workload.ts'
import { isTextTask, type OwnSettings, recipeOptions } from './own-settings.ts'
import { type Recipe, recipeFor } from './recipe.ts'
import type { Reporter } from '../caller.ts'
import { flagOf } from '../flags.ts'

/** Whether `--model` names a model with weights: a pretrained one, an ONNX file, or the folder of a run. */
export function isTrained(model = ''): boolean {
  // A folder that happens to have the name of a built-in model is written with ./ in front.
  if (/^(|mlp(:.*|-bins)?|(media-)?cnn|transformer-(seq2seq|lm))$/.test(model)) return false
  return /\.onnx$/i.test(model) || isPretrained(model) || existsSync(join(model, 'model.onnx'))
}

/** @throws {ConfigError} if flags for fine-tuning are given with a model that has no weights yet */
export function refuseFineTuning(
  settings: Pick<OwnSettings, 'model' | 'task' | 'adapt' | 'freeze' | 'maxTokens' | 'template' | 'imageSize' | 'sampleRate'>,
): void {
  if (settings.sampleRate !== undefined && settings.model !== ownDefaults.media.name)
    throw new ConfigError('--sample-rate: does not apply — expected recordings in --data (leave the flag out)')
  const applies = (name: string): boolean =>
    settings.model === ownDefaults.media.name ? name === 'imageSize' : name === 'maxTokens' && isTextTask(settings)
  const names = (['adapt', 'freeze', 'maxTokens', 'template', 'imageSize'] as const).filter((name) => !applies(name))
  const flag = names.find((name) => settings[name] !== undefined)
  if (flag === undefined) return
  throw new ConfigError(
    `${flagOf(flag === 'template' ? 'noTemplate' : flag)}: needs a trained model — expected --model hf:NAME, a folder or an .onnx file, together with --data${hubHint(settings.model)}`,
  )
}

/** Opens the model of `--model`, and reads the file of `--data` for it. */
export async function loadFineTuning(settings: OwnSettings, output: Reporter): Promise<Loaded> {
  const given = await openTrained(settings, output)
  // A pretrained model was already built for its image size.
  const { imageSize: _, ...options } = recipeOptions(settings, output)
  const made = (await readsCollection(given, settings))
    ? await recipeFor(await readFiles(settings, output, given), options)
    : await loadRows(given, settings, output)
  if (given.classes && made.hasNewHead)
    output.note(
      shownText(
        `the model gets a new head, because its classes are ${listed(given.classes.slice(0, 4).map((name) => `'${name}'`))}${given.classes.length > 4 ? ', …' : ''}`,
      ),
    )
  else if (made.hasNewHead && given.origin && given.model.parameters.some(({ name }) => name === 'head.weight'))
    output.note('the model gets a new head, because its trained one does not fit this target')
  else if (made.hasNewHead && !given.origin && !given.preparation)
    output.note('the model gets a new last layer for this target (to keep one that fits, name the loss with --loss)')
  // A resumed run must get the same model, even if the hub has a newer one by then.
  return { ...made, model: pinnedName(settings.model!, given) }
}

async function loadRows(opened: TrainedModel, settings: OwnSettings, output: Reporter): Promise<Recipe> {
  const { withAskedLoss } = await import('../read/rows-for-model.ts')
  refuseAugment(settings)
  const pairs = await pairsFor(opened, settings, output)
  const rows = pairs?.rows ?? (await readRows(opened, settings, output))
  if (!pairs) await noteAssumptions(rows, settings.task, output)
  // The name of a column may contain commas.
  const column = settings.text && String(settings.text)
  const given = pairs?.given ?? (await withTextColumn(opened, rows, column, output))
  const options = recipeOptions(withAskedLoss(settings, rows, given), output)
  return await recipeFor({ data: rows, model: given, given }, { ...options, findsNoAnswers: !pairs })
}

/** Opens the model of `--model`. A resumed run gets the parameters that its checkpoint has. */
export async function openTrained(
  { model: name = '', maxTokens, imageSize, rowRules }: Pick<OwnSettings, 'model' | 'maxTokens' | 'imageSize' | 'rowRules'>,
  output: Reporter,
): Promise<TrainedModel> {
  const asStored = rowRules?.readsModules === false ? { [changeGraph]: withoutTrainingFacts } : {}
  if (isPretrained(name)) {
    const opened = await openPretrained(name, { ...present({ maxTokens, imageSize }), ...asStored }, output)
    if (!rowRules?.isLenient) return opened
    const { TrainedModel } = await import('../../nn/inference/trained-model.ts')
    const { readingWhole } = await import('../../nn/inference/pool-windows.ts')
    return new TrainedModel(opened.model, opened.values, readingWhole(opened.table, false))
  }
  const { loadModel } = await import('../../nn/inference/trained-model.ts')
  const trained = loadModel(findModelFile('run', name), asStored)
  if (trained.origin) output.note(`model ${originText(trained.origin)}`)
  const [fixed] = Object.keys(present({ maxTokens, imageSize }))
  if (fixed !== undefined) throw new ConfigError(`${flagOf(fixed)}: does not apply — the input of ${name} is already fixed`)
  return trained
}

/** Without `--target`, a language model needs no target, and reads a .txt file line by line. */
async function readRows(trained: TrainedModel, settings: OwnSettings, output: Reporter): Promise<Dataset> {
  const { model } = trained
  const { text, image } = trained.table
  const { readingFor } = await import('../read/rows-for-model.ts')
  const { predictsTokens } = await import('../../nn/shorten.ts')
  const { isTextFile } = await import('../../data/files/text-file.ts')
  const { data: source = '' } = settings
  const path = await pathOfTable(source, settings, output)
  const continuesTexts = text && predictsTokens(model) && settings.target === undefined
  if (continuesTexts && isTextFile(path)) return await readLines(path, settings, (line) => line.trim() !== '')
  const { text: _, ...reading } = await readingFor(trained, path, { ...settings, loss: settings.train?.loss })
  const rows = await readUserFile(source, { ...reading, ...(continuesTexts && { target: 'none' }), image }, output)
  if (!image || rows.target) return rows
  throw new ConfigError(`run: the images of ${rows.name} have no classes — expected a folder with one subfolder of images per class`)
}

/** Applies `--text`. Without it, a note says which column is read, if there are others. */
async function withTextColumn(given: TrainedModel, rows: Dataset, asked: string | undefined, output: Reporter): Promise<TrainedModel> {
  const { areTokens, textsOf } = await import('../../nn/pretrained/text-rows.ts')
  const { text } = given.table
  if (asked === undefined) {
    if (text?.secondColumn !== undefined) return given
    const column = text && (rows.featureNames?.length ?? 1) > 1 && !areTokens(rows) ? textsOf(rows, text.column).column : undefined
    if (column !== undefined) output.note(shownText(`the model reads only the column ${column} (choose another with --text)`))
    return given
  }
  if (!text) throw new ConfigError(`--text: does not apply — ${given.model.name} reads no texts`)
  // The columns of a file without a header have their numbers as names.
  const names = rows.featureNames ?? rows.columnNumbers?.map(String) ?? []
  const { askedTextColumns } = await import('../../data/text-column.ts')
  const places = askedTextColumns(asked, names).map((name) => names.indexOf(name))
  if (places.includes(-1))
    throw new ConfigError(
      faultText(`--text: ${rows.name} has no such feature`, `one of ${listed(names)}`, asked, 'check --target and --ignore'),
    )
  const [first, second] = places.map((place) => (rows.featureNames ? names[place]! : `x${place}`))
  if (second !== undefined) return (await import('../../nn/inference/with-two-texts.ts')).withTwoTexts(given, [first!, second])
  const { TrainedModel } = await import('../../nn/inference/trained-model.ts')
  const { continuingText } = await import('../../nn/pretrained/chat/find-examples.ts')
  return new TrainedModel(given.model, given.values, { ...given.table, text: continuingText(text, first) })
}

export function pinnedName(name: string, { origin }: TrainedModel): string {
  return name.startsWith('hf:') && origin?.commit !== undefined ? `${name.replace(/@.*/, '')}@${origin.commit}` : name
}
