/** Finds out whether the file of a run names recordings, images or clips, and lists them. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { parseSplit } from '../../estimators/model-selection/split-rule.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { forNumbers } from './text-pairs.ts'
import type { Material } from './recipe.ts'
import type { OwnSettings } from './own-settings.ts'
import type { Reporter } from '../caller.ts'
import { flagOf } from '../flags.ts'
import { ownDefaults } from '../../experiments/workloads/own-defaults.ts'

/** The first flag that only an ordinary table can take. */
const tableFlagOf = (settings: OwnSettings) =>
  ([...forNumbers, 'text', 'query', 'loss', 'maxTokens', 'template'] as const).find(
    (name) => name !== 'missingValues' && (name === 'loss' ? settings.train?.loss : settings[name]) !== undefined,
  )

function sourceOptions(settings: OwnSettings) {
  const { target, task, ignore, split, sheet, headerRow, encoding, missingValues, frame, masks } = settings
  const rule = parseSplit(split)
  return {
    ...present({ target, task, sheet, headerRow, encoding, ignore: ignore?.flat(), missingValues: missingValues?.flat() }),
    ...present({ group: rule.column, frame, masks }),
  }
}

/** Whether `--data` names files to decode. Paths stay texts with a flag for tables. */
export async function hasCollection(settings: OwnSettings): Promise<boolean> {
  if (settings.rowRules?.findsInputs === false) return false
  const { listsFiles, namesFiles } = await import('../../data/media/find-collection.ts')
  return await (tableFlagOf(settings) ? listsFiles : namesFiles)(settings.data!, sourceOptions(settings))
}

/** The folders of classes that `--data` names. Some flags need them as a dataset of pixels. */
async function imageClassesOf(settings: OwnSettings) {
  const { task = 'classes', ...ofTables } = sourceOptions(settings)
  const isTable = tableFlagOf(settings) || task !== 'classes' || Object.keys(ofTables).length > 0
  if (settings.rowRules?.findsInputs === false || isTable || parseSplit(settings.split).kind === 'last') return undefined
  const collection = await (await import('../../data/media/find-collection.ts')).imageClassesIn(settings.data!)
  // In a dataset, --split divides only the training folder.
  return collection?.test && settings.split !== undefined ? undefined : collection
}

/** Whether `--data` names classes of images that give no dataset of bytes. */
export async function hasPhotos(settings: OwnSettings): Promise<boolean> {
  const collection = await imageClassesOf(settings)
  if (!collection) return false
  const { hasFurtherBand, needDecoding } = await import('../../data/media/inputs/image.ts')
  return (await needDecoding(collection)) || (settings.rowRules?.readsFurtherBand !== false && (await hasFurtherBand(collection)))
}

/** Whether a given network reads the files that `--data` names. A model of texts or tables reads its columns as in its training. */
export async function readsCollection({ table }: TrainedModel, settings: OwnSettings): Promise<boolean> {
  if (table.media && !table.image) return true
  if (table.image && (await imageClassesOf(settings))) return true
  return !(table.text ?? table.preparation ?? table.columns) && (await hasCollection(settings))
}

/** Lists the files of `--data`. */
export async function readFiles(settings: OwnSettings, output: Reporter, given?: TrainedModel): Promise<Material> {
  const unused = tableFlagOf(settings)
  if (unused) throw new ConfigError(`${flagOf(unused)}: does not apply to recordings, images or clips (leave the flag out)`)
  const { openCollection } = await import('../../data/media/find-collection.ts')
  const { data: path = '', task = given?.table.media?.target?.kind } = settings
  const note = (text: string): void => output.note(shownText(text))
  return { data: await openCollection(path, { ...sourceOptions(settings), task, note }), model: ownDefaults.media.name, given }
}

/** @throws {ConfigError} for a flag that only collections take */
export function refuseAugment({ augment, frame, masks }: OwnSettings): void {
  const [ofLabels] = Object.keys(present({ frame, masks }))
  if (ofLabels) throw new ConfigError(`${flagOf(ofLabels)}: does not apply — expected photos with boxes or masks (leave the flag out)`)
  if (augment !== undefined)
    throw new ConfigError('--no-augment: does not apply — these rows are never flipped or shifted (leave the flag out)')
}
