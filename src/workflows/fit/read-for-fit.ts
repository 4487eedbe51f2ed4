import { existsSync } from 'node:fs'
import type { EdgeOptions } from '../../data/graphs/read-edges.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isTable } from '../../data/is-table.ts'
import { isSparse } from '../../data/sparse.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { faultText, shownText } from '../../base/text/fault-text.ts'
import type { Embedded } from '../../data/preprocessing/automatic.ts'
import { embeddedOf } from '../../data/preprocessing/embedding/embed-ahead.ts'
import { Encoder } from '../../data/preprocessing/embedding/encoder.ts'
import { namesInFile, tableOf } from '../../data/preprocessing/table.ts'
import { originText } from '../../engine/records/origin-text.ts'
import { takesUnlabelled } from '../../estimators/few-labels/partly-labelled.ts'
import { estimatorClasses } from '../../estimators/choose-estimator.ts'
import { requireRoom } from './fit-one.ts'
import { rulesOfFit } from './fit-state.ts'
import type { WorkflowOptions } from './workflow.ts'
import {
  checkEarly,
  type FileSettings,
  noteAssumptions,
  pathOfTable,
  type ReadBy,
  readFeatures,
  type RoomCheck,
} from '../read/load-data.ts'
import { showLoading } from '../read/show-loading.ts'
import { choosesOnHosts } from '../../fabric/host-choice.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { unusedQids } from '../../data/readers/libsvm-queries.ts'
import { edgeFlags, loadEdges } from '../read/load-edges.ts'
import type { Reporter } from '../caller.ts'
import { readingNames, refuseForListed, type TableSettings } from '../read/reading-settings.ts'
import { flagOf } from '../flags.ts'

/** The options of a fit that say which rows are read, and by whom. */
export type FitSettings = TableSettings & ReadBy & Pick<EdgeOptions, 'sides'>

/** The options of estimators that can list columns, in the spellings of `--set`. */
const columnOptions = /^(categorical.?features|monotonic.?cst|nominal.?attributes|init)$/i

/** Loads the dataset of `tutti fit`, and the encoder of `--embed`. It prints how the columns are used. */
export async function loadForFit(
  from: string,
  settings: FitSettings,
  { resume, task, within, better: _, ...options }: WorkflowOptions,
  output: Reporter,
): Promise<Dataset> {
  const rowRules = rulesOfFit(resume)
  // A lenient reader takes every name at its word.
  if (task === 'links') return await loadGraph(from, rowRules.isLenient ? { sides: 1, missingValues: [], ...settings } : settings, output)
  if (settings.sides !== undefined) throw new ConfigError('--sides: it describes a list of edges (add --task links, or leave it out)')
  const { estimator: id } = options
  const classes = id === undefined ? {} : estimatorClasses(id)
  const check: RoomCheck = async (sample, factor) => (choosesOnHosts(options) ? undefined : await requireRoom(sample, factor, options))
  const listed = await loadListed(from, settings, output, check)
  const unlabelled = classes.classes && takesUnlabelled(classes.classes.prototype as object) ? 'keep' : 'drop'
  const fixesColumns = Object.entries(options.set ?? {}).some(([name, value]) => columnOptions.test(name) && typeof value === 'object')
  const needsIds = Object.values(classes).some(({ prototype }: { prototype: object }) => 'needsIds' in prototype)
  // Without `--embed-columns`, the texts themselves decide which columns are embedded.
  const needsAllTexts = needsIds || (options.embed !== undefined && !options.embedColumns)
  const usedColumns = needsAllTexts ? undefined : [options.weight ?? [], within ?? [], options.embedColumns ?? []].flat()
  // Without a target to predict, all columns are features unless `--target` is given.
  const data =
    listed ??
    (await readFeatures(
      from,
      {
        ...('nothing' in classes && { target: 'none' }),
        ...settings,
        ...(task === 'ranking' && (await rankingSettings(from, settings, within, output))),
        unlabelled,
        fixesColumns,
        rowRules,
        readBy: { ...settings, ...present({ split: options.split }) },
        usedColumns,
      },
      output,
      check,
    ).catch((error: unknown) => explainCollection(error, from)))
  const embedded = embeddedOf(data, options.embed, options.embedColumns, '--embed-columns')
  if (!listed) {
    await noteAssumptions(task === 'ranking' ? withoutQidNote(data) : data, settings.task, output)
    if (isSparse(data.features) && !isTable(data)) output.note('the rows stay sparse, so their columns are neither scaled nor ranked')
  }
  if (embedded) await loadEncoder(data, { ...embedded, isBasic: rowRules.hasBasicEncoder }, output)
  return data
}

/** Throws `error`, or a clearer one if the path lists recordings, images or clips in another form than a table. */
async function explainCollection(error: unknown, path: string): Promise<never> {
  const { listsFiles } = await import('../../data/media/find-collection.ts')
  if (!(error instanceof ConfigError || error instanceof DataError) || !(await listsFiles(path))) throw error
  throw new ConfigError(faultText(`fit: ${path} is no table`, 'rows and columns', 'recordings, images or clips', 'use tutti run --data'))
}

async function loadGraph(from: string, settings: FitSettings, output: Reporter): Promise<Dataset> {
  const ofTables = ['target', ...readingNames].filter((name) => !edgeFlags.some((own) => own === name))
  const unused = Object.keys(present(settings)).find((name) => ofTables.includes(name))
  if (unused) throw new ConfigError(`fit: ${flagOf(unused)} does not apply to a list of edges (leave it out)`)
  return await loadEdges(from, settings, output)
}

/** The grades are values, and the queries keep their exact texts. */
async function rankingSettings(from: string, settings: FitSettings, within: string | undefined, output: Reporter): Promise<FileSettings> {
  const reader = await findReader(await pathOfTable(from, settings, output))
  return { task: 'values', keys: within !== undefined && 'keys' in reader.options ? [within] : undefined }
}

const withoutQidNote = (data: Dataset): Dataset => changeDataset(data, { assumed: data.assumed?.filter(({ text }) => text !== unusedQids) })

/** Undefined unless `from` is the id of a built-in dataset. */
async function loadListed(from: string, settings: FitSettings, output: Reporter, check: RoomCheck): Promise<Dataset | undefined> {
  const { datasetIds } = await import('../../data/registry/registry.ts')
  const { load } = await import('../../data/registry/load.ts')
  const id = existsSync(from) ? undefined : datasetIds.find((known) => known === from)
  if (!id) return undefined
  refuseForListed('fit', settings)
  const limit = settings.rows === undefined ? {} : { rows: settings.rows }
  await checkEarly(
    () => settings.rows,
    (rows) => load(id, { rows, offline: true }),
    check,
  )
  const listed = await showLoading(output, id, (onProgress) => load(id, { ...limit, onProgress }))
  requireSettled(listed, settings)
  return listed
}

/** Prints the licence of the encoder. The workflow then finds it in memory. */
async function loadEncoder(data: Dataset, { model, columns, isBasic = false }: Embedded, output: Reporter): Promise<void> {
  const { facts } = await showLoading(output, shownText(model), async (onProgress) => Encoder.of(model, { isBasic }, onProgress))
  const names = columns.map((at) => namesInFile(data)(tableOf(data).columns[at]!.name))
  output.note(`model ${originText(facts.origin)}`)
  output.note(shownText(`embedding ${names.join(', ')} as ${facts.width} features${names.length > 1 ? ' each' : ''}`))
}

/** For a built-in dataset, `--target` and `--task` must match the dataset. @throws {ConfigError} if they do not */
function requireSettled({ name, targetName = 'settled', classes }: Dataset, settings: FitSettings): void {
  const settled = { target: targetName, task: classes ? 'classes' : 'values' }
  for (const option of ['target', 'task'] as const) {
    const [given, is] = [settings[option], settled[option]]
    if (given === undefined || given === is) continue
    const why = `the ${option} of ${name} is ${is}`
    throw new ConfigError(`fit: --${option} ${given} applies only to your own files, and ${why} — expected a file, such as my.csv`)
  }
}
