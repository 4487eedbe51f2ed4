/** `tutti run` with a model that is already trained. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Dataset } from '../../../data/dataset.ts'
import { shownText } from '../../../data/fault-text.ts'
import { ConfigError } from '../../../errors.ts'
import type { TrainedModel } from '../../../inference/trained-model.ts'
import { originText } from '../../../records/origin-text.ts'
import type { FileSettings } from '../../files/load-data.ts'
import { findModelFile } from '../../files/model-file.ts'
import { isPretrained, openPretrained } from '../../files/pretrained-model.ts'
import { fineTuning } from '../../options/fine-tuning-options.ts'
import type { RunSettings } from '../../options/run-options.ts'
import { present } from '../../options/workload-options.ts'
import { flagOf, type Output } from '../../terminal/output.ts'
import { workloadName } from './model-flag.ts'

/** Whether `--model` names a model with weights: a pretrained one, an ONNX file, or the folder of a run. */
export function isTrained(model = ''): boolean {
  // A folder that happens to have the name of a built-in model is written with ./ in front.
  if (/^(|mlp(:.*|-bins)?|cnn)$/.test(model)) return false
  return /\.onnx$/i.test(model) || isPretrained(model) || existsSync(join(model, 'model.onnx'))
}

/** @throws {ConfigError} if flags for fine-tuning are given with a model that has no weights yet */
export function refuseFineTuning(settings: RunSettings): void {
  const flag = (Object.keys(fineTuning) as (keyof typeof fineTuning)[]).find((name) => settings[name] !== undefined)
  if (flag === undefined) return
  throw new ConfigError(
    `${flagOf(flag)}: needs a trained model — expected --model hf:NAME, a folder or an .onnx file, together with --data`,
  )
}

/** Opens the model of `--model`, and returns the steps from the user's file to the workload. @param hasRounds - See `FineTuning` */
export async function openFineTuning(settings: RunSettings, hasRounds: boolean, output: Output) {
  const { fineTuningWorkload } = await import('../../../workloads/fine-tuning.ts')
  const { predictsTokens } = await import('../../../nn/shorten.ts')
  const { areTokens, textsOf } = await import('../../../pretrained/text-rows.ts')
  const given = await openTrained(settings, output)
  const { seed = 1, adapt, freeze, steps, epochs, globalBatchSize, target } = settings
  const options = { id: workloadName(settings), seed, adapt, freeze, length: present({ steps, epochs, globalBatchSize }), hasRounds }
  const { text, image } = given.table
  return {
    /** The same model in a resumed run, even if the hub has a newer one by then. */
    pinned: pinnedName(settings.model!, given),
    reading: { ...(text && predictsTokens(given.model) && target === undefined && { target: 'none' }), image } satisfies FileSettings,
    workloadOf(rows: Dataset) {
      if (image && !rows.target)
        throw new ConfigError(`run: the images of ${rows.name} have no classes — expected a folder with one subfolder of images per class`)
      return fineTuningWorkload(rows, given, options)
    },
    /** Says which column is read, if there are others. */
    noteColumn(rows: Dataset): void {
      const others = (rows.featureNames?.length ?? 1) - 1
      const column = text && others > 0 && !areTokens(rows) ? textsOf(rows, text.column).column : undefined
      if (column !== undefined && settings.text === undefined)
        output.note(shownText(`the model reads only the column ${column} (choose another with --text)`))
    },
  }
}

async function openTrained({ model: name = '', maxTokens, imageSize, text: column }: RunSettings, output: Output): Promise<TrainedModel> {
  if (isPretrained(name)) return openPretrained(name, present({ maxTokens, imageSize, textColumn: column }), output)
  const { loadModel, TrainedModel } = await import('../../../inference/trained-model.ts')
  const { model, values, table } = loadModel(await findModelFile('run', name))
  if (table.origin) output.note(`model ${originText(table.origin)}`)
  const [fixed] = Object.keys(present({ maxTokens, imageSize, text: table.text ? undefined : column }))
  if (fixed !== undefined) throw new ConfigError(`${flagOf(fixed)}: does not apply — the input of ${name} is already fixed`)
  return new TrainedModel(model, values, table.text && column !== undefined ? { ...table, text: { ...table.text, column } } : table)
}

function pinnedName(name: string, { origin }: TrainedModel): string {
  return name.startsWith('hf:') && origin?.commit !== undefined ? `${name.replace(/@.*/, '')}@${origin.commit}` : name
}
