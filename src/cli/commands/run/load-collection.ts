/** `tutti run` on recordings, images or clips. */
import { ConfigError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { parseSplit } from '../../../estimators/model-selection/split-rule.ts'
import type { ScoreModel } from '../../../experiments/workloads/workload.ts'
import type { TrainedModel } from '../../../nn/inference/trained-model.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { type RunSettings, spreadOf } from '../../options/run-options.ts'
import { flagOf, type Output } from '../../terminal/output.ts'
import { ownWorkloadId } from './model-flag.ts'
import { forNumbers } from './text-pairs.ts'

/** The first flag that only an ordinary table can take. */
const tableFlagOf = (settings: RunSettings) =>
  ([...forNumbers, 'text', 'query', 'loss', 'maxTokens', 'template'] as const).find(
    (name) => name !== 'missingValues' && settings[name] !== undefined,
  )

function sourceOptions(settings: RunSettings) {
  const { target, task, ignore, split, sheet, headerRow, encoding, missingValues } = settings
  const rule = parseSplit(split)
  return {
    ...present({ target, task, sheet, headerRow, encoding, ignore: ignore?.flat(), missingValues: missingValues?.flat() }),
    ...(rule.kind === 'by' && { group: rule.column }),
  }
}

/** Whether `--data` names files to decode. Paths stay texts with a flag for tables. */
export async function hasCollection(settings: RunSettings): Promise<boolean> {
  if (settings.rowRules?.findsInputs === false) return false
  const { listsFiles, namesFiles } = await import('../../../data/media/find-collection.ts')
  return await (tableFlagOf(settings) ? listsFiles : namesFiles)(settings.data!, sourceOptions(settings))
}

/** The folders of classes that `--data` names. Some flags need them as a dataset of pixels. */
async function imageClassesOf(settings: RunSettings) {
  const { task = 'classes', ...ofTables } = sourceOptions(settings)
  const isTable = tableFlagOf(settings) || task !== 'classes' || Object.keys(ofTables).length > 0
  if (settings.rowRules?.findsInputs === false || isTable || parseSplit(settings.split).kind === 'last') return undefined
  const collection = await (await import('../../../data/media/find-collection.ts')).imageClassesIn(settings.data!)
  // In a dataset, --split divides only the training folder.
  return collection?.test && settings.split !== undefined ? undefined : collection
}

/** Whether `--data` names classes of images that differ in size, so that they give no dataset of pixels. */
export async function hasPhotos(settings: RunSettings): Promise<boolean> {
  const collection = await imageClassesOf(settings)
  return collection !== undefined && (await (await import('../../../data/media/inputs/image.ts')).differInSize(collection))
}

/** Whether a given network reads the files that `--data` names. A model of texts or tables reads its columns as in its training. */
export async function readsCollection({ table }: TrainedModel, settings: RunSettings): Promise<boolean> {
  if (table.media && !table.image) return true
  if (table.image && (await imageClassesOf(settings))) return true
  return !(table.text ?? table.preparation ?? table.columns) && (await hasCollection(settings))
}

/** Lists the files of `--data`, lets the workers decode them, and makes the workload. */
export async function loadCollection(settings: RunSettings, system: AnySystem | undefined, output: Output, given?: TrainedModel) {
  const unused = tableFlagOf(settings)
  if (unused) throw new ConfigError(`${flagOf(unused)}: does not apply to recordings, images or clips (leave the flag out)`)
  const { openCollection } = await import('../../../data/media/find-collection.ts')
  const { holdOutFiles } = await import('../../../estimators/media/hold-out-files.ts')
  const { mediaWorkload } = await import('../../../experiments/workloads/media-workload.ts')
  const note = (text: string): void => output.note(shownText(text))
  const { data: path = '', task = given?.table.media?.target?.kind, adapt, freeze, augment, steps, epochs, globalBatchSize } = settings
  const collection = holdOutFiles(await openCollection(path, { ...sourceOptions(settings), task, note }), settings)
  const spread = spreadOf({ ...settings })
  // A pretrained model was already built for its image size.
  const imageSize = given ? undefined : settings.imageSize
  const decoded = await mediaWorkload(collection, ownWorkloadId(settings), {
    ...spread,
    ...present({ system, given, adapt, freeze, augment, imageSize }),
    until: present({ steps, epochs }),
    train: present({ globalBatchSize }),
    note,
  })
  const scoreModel: ScoreModel = async (trained, _, run) => {
    using _decoded = decoded
    const { scoreRunOnFiles } = await import('../../../estimators/media/score-files.ts')
    return await scoreRunOnFiles(trained, collection, decoded.data.rows, { ...spread, ...present({ out: run.out }) }, run)
  }
  return { workload: { ...decoded.workload, scoreModel }, data: decoded.data, hasNewHead: decoded.hasNewHead, hasFiles: true }
}

/** @throws {ConfigError} because only collections are augmented */
export function refuseAugment({ augment }: RunSettings): void {
  if (augment !== undefined)
    throw new ConfigError('--no-augment: does not apply — these rows are never flipped or shifted (leave the flag out)')
}
