/** Loads the rows and the model that the options of a run name. */
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { warningText } from '../../estimators/trust/warning.ts'
import { defaultModelFor, learnsFromUnlabelled, ownDefaults } from '../../experiments/workloads/own-defaults.ts'
import type { AnyWorkload, Workload } from '../../experiments/workloads/workload.ts'
import { checkEarly, type FileSettings, noteAssumptions, pathOfTable, readFeatures } from '../read/load-data.ts'
import { showLoading } from '../read/show-loading.ts'
import { isTrained, loadFineTuning } from './fine-tune.ts'
import { modelOf } from './model-flag.ts'
import { hasCollection, hasPhotos, readFiles, readsCollection, refuseAugment } from './load-collection.ts'
import { isModuleFile } from '../../base/files/module-file.ts'
import { isTextTask, type OwnSettings, recipeOptions } from './own-settings.ts'
import { type Recipe, recipeFor, type RecipeOptions } from './recipe.ts'
import type { Reporter } from '../caller.ts'
import { readForTranslator, readPlainText } from './text-pairs.ts'

/** `model` replaces `--model` in the saved settings. */
export type Loaded = Omit<Recipe, 'workload'> & { readonly workload: AnyWorkload; readonly model?: string }

/** Checks whether a workload fits into memory with `factor` times the rows of `sample`. @throws {MemoryError} if not */
export type WorkloadCheck = (workload: AnyWorkload, sample: Dataset, factor: number) => Promise<void>

const noCheck: WorkloadCheck = () => Promise.resolve()

/** The model for `--data` without `--model`. */
export async function defaultModelOf(settings: OwnSettings): Promise<string> {
  const { system } = settings
  if (settings.edges !== undefined) return ownDefaults.nodes.model
  if ((await hasCollection(settings)) || (!learnsFromUnlabelled(system) && (await hasPhotos(settings)))) return ownDefaults.media.name
  if (!isTextTask(settings)) return defaultModelFor(system, settings.train?.optimizer?.kind)
  const { isTextFile } = await import('../../data/files/text-file.ts')
  const isPlain = isTextFile(settings.data ?? '') && settings.target === undefined
  return (isPlain ? ownDefaults.languageModel : ownDefaults.translator).name
}

/** Loads the dataset of `--workload`. */
export async function loadListed(
  workload: Workload,
  { rows }: Pick<OwnSettings, 'rows'>,
  output: Reporter,
  check = noCheck,
): Promise<Loaded> {
  const { workloadData } = await import('../../experiments/workloads/run.ts')
  const readFirst = (first: number) => workloadData(workload, first, { offline: true })
  await checkEarly(() => rows, readFirst, check.bind(undefined, workload))
  return { workload, data: await showLoading(output, workload.data, (onProgress) => workloadData(workload, rows, { onProgress })) }
}

/** Reads the file of `--data`, and makes a workload from it and `--model`. */
export async function loadOwn(settings: OwnSettings, output: Reporter, check = noCheck): Promise<Loaded> {
  const options = recipeOptions(settings, output)
  if (settings.edges !== undefined) return await recipeFor(await (await import('./load-nodes.ts')).readNodes(settings, output), options)
  if (settings.nodes !== undefined) throw new ConfigError('--nodes: it applies to a graph (add --edges, or leave it out)')
  if (isTrained(settings.model)) return await loadFineTuning(settings, output)
  if (settings.model === ownDefaults.media.name) return await recipeFor(await readFiles(settings, output), options)
  const own = isModuleFile(settings.model ?? '') && (await hasCollection(settings)) ? await modelOf(settings.model) : undefined
  if (typeof own === 'object') {
    const { TrainedModel } = await import('../../nn/inference/trained-model.ts')
    const given = own instanceof TrainedModel ? own : new TrainedModel(own, {})
    if (await readsCollection(given, settings)) return await recipeFor(await readFiles(settings, output, given), options)
  }
  refuseAugment(settings)
  if (settings.model === ownDefaults.languageModel.name) return await recipeFor(await readPlainText(settings, output), options)
  if (isTextTask(settings)) return await recipeFor(await readForTranslator(settings, output), options)
  return await loadTable(settings, output, check).catch((error: unknown) => {
    const mayBeText = error instanceof DataError && /\.txt$/i.test(settings.data ?? '') && error.message.startsWith('csv:')
    throw mayBeText ? new DataError(error.message.replace(/\)$/, '; for a plain text, add --task text)'), error.details, error) : error
  })
}

async function loadTable(settings: OwnSettings, output: Reporter, check: WorkloadCheck): Promise<Loaded> {
  const { withAskedLoss, withSeveralTargets } = await import('../read/rows-for-model.ts')
  const { data: path = '' } = settings
  const model = await modelOf(settings.model)
  const recipeOf = (rows: Dataset, more?: Partial<RecipeOptions>) =>
    recipeFor({ data: rows, model }, { ...recipeOptions(withAskedLoss(settings, rows), output), ...more })
  const reading: FileSettings = {
    ...(await withSeveralTargets(await pathOfTable(path, settings, output), settings)),
    unlabelled: learnsFromUnlabelled(settings.system) ? 'keep' : 'drop',
    fixesColumns: typeof model !== 'string',
    readBy: { ...settings, partition: settings.train?.partition },
    usedColumns: [],
  }
  const read = await readFeatures(path, reading, output, async (sample, factor) => {
    const { workload, data } = await recipeOf(sample, { note() {} })
    return check(workload, data, factor)
  })
  const recipe = await recipeOf(read)
  await noteAssumptions(read, settings.task, output, recipe.workload.recipe.prepare && recipe.data, settings.rowRules)
  for (const warning of recipe.warnings ?? []) output.note(warningText(warning))
  return recipe
}
