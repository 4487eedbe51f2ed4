/** Loads the rows and the model that the flags of `tutti run` or `tutti plan` name. */
import type { Dataset } from '../../../data/dataset.ts'
import { warningText } from '../../../estimators/trust/warning.ts'
import { defaultModelFor, learnsFromUnlabelled, ownDefaults } from '../../../experiments/workloads/own-defaults.ts'
import type { AnyWorkload, Workload } from '../../../experiments/workloads/workload.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { checkEarly, noteAssumptions, pathOfTable, readFeatures, withTestRows } from '../../files/load-data.ts'
import { showLoading } from '../../files/show-loading.ts'
import { isTextTask, readingOptions, type RunSettings, runOptions } from '../../options/run-options.ts'
import type { Output } from '../../terminal/output.ts'
import { isTrained, loadFineTuning } from './fine-tune.ts'
import { modelOf, ownWorkloadId } from './model-flag.ts'
import { loadTranslator } from './text-pairs.ts'
import { hasCollection, hasPhotos, loadCollection, readsCollection, refuseAugment } from './load-collection.ts'
import { isModuleFile } from '../../../base/files/module-file.ts'

/** `model` replaces `--model` in the saved settings. `hasFiles` is set for a collection. */
export type Loaded = { readonly workload: AnyWorkload; readonly data: Dataset; readonly model?: string; readonly hasFiles?: boolean }

/** Checks whether a workload fits into memory with `factor` times the rows of `sample`. @throws {MemoryError} if not */
export type WorkloadCheck = (workload: AnyWorkload, sample: Dataset, factor: number) => Promise<void>

const noCheck: WorkloadCheck = () => Promise.resolve()

/** The flags that apply only with `--data`. */
export const ownOptions = [
  ...runOptions.filter(({ name }) => ['target', 'task', 'split', 'model', 'loss', 'augment', 'edges'].includes(name)),
  ...readingOptions,
]

/** The model for `--data` without `--model`. */
export async function defaultModelOf(settings: RunSettings, system?: AnySystem): Promise<string> {
  if (settings.edges !== undefined) return ownDefaults.nodes.model
  if ((await hasCollection(settings)) || (!learnsFromUnlabelled(system) && (await hasPhotos(settings)))) return ownDefaults.media.name
  return isTextTask(settings) ? ownDefaults.translator.name : defaultModelFor(system, settings.optimizer)
}

/** Loads the dataset of `--workload`. */
export async function loadListed(workload: Workload, { rows }: RunSettings, output: Output, check = noCheck): Promise<Loaded> {
  const { workloadData } = await import('../../../experiments/workloads/run.ts')
  const readFirst = (first: number) => workloadData(workload, first, { offline: true })
  await checkEarly(() => rows, readFirst, check.bind(undefined, workload))
  return { workload, data: await showLoading(output, workload.data, (onProgress) => workloadData(workload, rows, { onProgress })) }
}

/** Reads the file of `--data`, and makes a workload from it and `--model`. */
export async function loadOwn(settings: RunSettings, system: AnySystem | undefined, output: Output, check = noCheck): Promise<Loaded> {
  if (settings.edges !== undefined) return (await import('./load-nodes.ts')).loadNodes(settings, system, output)
  if (isTrained(settings.model)) return loadFineTuning(settings, system, output)
  if (settings.model === ownDefaults.media.name) return loadCollection(settings, system, output)
  const own = isModuleFile(settings.model ?? '') && (await hasCollection(settings)) ? await modelOf(settings.model) : undefined
  if (typeof own === 'object') {
    const { TrainedModel } = await import('../../../nn/inference/trained-model.ts')
    const given = own instanceof TrainedModel ? own : new TrainedModel(own, {})
    if (await readsCollection(given, settings)) return loadCollection(settings, system, output, given)
  }
  refuseAugment(settings)
  if (isTextTask(settings)) return loadTranslator(settings, system, output)
  const { data: path = '', seed } = settings
  const { tableWorkload } = await import('../../../experiments/workloads/table-workload.ts')
  const { askedLoss, withSeveralTargets } = await import('../../files/rows-for-model.ts')
  const options = { id: ownWorkloadId(settings), model: await modelOf(settings.model), seed, system }
  const workloadOf = async (rows: Dataset) =>
    tableWorkload(await withTestRows(rows, settings), { ...options, loss: askedLoss(settings, rows) })
  const unlabelled = learnsFromUnlabelled(system) ? 'keep' : 'drop'
  const fixesColumns = typeof options.model !== 'string'
  const targets = await withSeveralTargets(await pathOfTable(path, settings, output), settings)
  const reading = { ...targets, unlabelled, fixesColumns, readBy: settings, usedColumns: [] } as const
  const read = await readFeatures(path, reading, output, async (sample, factor) => {
    const { workload, data } = await workloadOf(sample)
    return check(workload, data, factor)
  })
  const { workload, data } = await workloadOf(read)
  await noteAssumptions(read, settings.task, output, workload.recipe.prepare && data, settings.rowRules)
  const { extremeValueWarnings } = await import('../../../estimators/trust/extreme-values.ts')
  const { fileNameWarnings } = await import('../../../estimators/trust/file-names.ts')
  for (const warning of [...fileNameWarnings(read), ...extremeValueWarnings(read)]) output.note(warningText(warning))
  return { workload, data }
}
