import { join } from 'node:path'
import { ConfigError, DataError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { kinds, requireKind, requireOptions, shown } from '../../base/option-checks.ts'
import { present } from '../../base/present.ts'
import type { CorpusOptions } from '../corpora/corpus.ts'
import { corpora } from '../corpora/index.ts'
import type { Dataset, DatasetSource } from '../dataset.ts'
import { download } from '../files/download.ts'
import { cacheFolder, candidates, dataRoots, isFile } from '../../base/files/search-path.ts'
import { contentSha256 } from '../files/verify-file.ts'
import { generate, type GenerateOptions } from '../generators/generate.ts'
import type { GeneratorId } from '../generators/index.ts'
import { changeDataset } from '../make-dataset.ts'
import { type ReadContext, splitContext } from '../read-context.ts'
import { readerById } from '../readers/index.ts'
import { type DatasetId, datasetIds, type Registered, registry } from './registry.ts'
import type { CorpusEntry, FileEntry, RegistryEntry, RegistryFile, RegistryPart } from './registry-entry.ts'
import { take } from '../rows/take.ts'
import { faultText } from '../../base/text/fault-text.ts'

/** Options of {@link load}, as plain data. */
export interface LoadOptions extends GenerateOptions, CorpusOptions {
  /** Load only this many training rows, from the start. */
  readonly rows?: number
  /** Load only this many test rows, from the start; 0 for none. For a generator, the number of test rows to generate. */
  readonly testRows?: number
  /** A predefined size: S for smoke tests, M for ranking systems. It sets `rows`, or `tokens` for `ptb`. */
  readonly size?: 'S' | 'M'
  /** Use `test` to get only the test rows (default: `train`, which includes them as the field `test`). */
  readonly part?: 'train' | 'test'
  /** A folder to search before all others. */
  readonly folder?: string
  /** Never download missing files (default: false, or true if TUTTI_OFFLINE=1). */
  readonly offline?: boolean
}

/** Options of {@link load}, with an abort signal and a progress listener. */
export type LoadArguments = LoadOptions & ReadContext

const realOptions = ['rows', 'testRows', 'size', 'part', 'folder', 'offline']
const generatorOptions = [...realOptions, 'dims', 'classes', 'values', 'noise', 'seed', 'dtype']

/**
 * Loads or generates a dataset by its id. Files come from the first data folder that has them: `TUTTI_DATA`, `./data`, `../shared/data` or
 * the user's cache. Missing files are downloaded into the cache. The checksum of each file is verified once.
 * @throws {DataError} if no file with the right checksum is found or can be downloaded; the message lists the searched folders
 * @throws {ConfigError} for an unknown id or option
 */
export async function load(id: DatasetId, options: LoadArguments = {}): Promise<Dataset> {
  requireKind('data.load', 'options', kinds.object, options)
  const [plain, context] = splitContext<LoadOptions>('data.load', options)
  const { size, ...chosen } = present(plain)
  if (!Object.hasOwn(registry, id)) {
    const nearest = typeof id === 'string' ? nearestName(id, datasetIds) : undefined
    throw new ConfigError(
      faultText(
        'data: unknown dataset',
        `one of ${datasetIds.join(', ')}`,
        shown(id),
        nearest === undefined ? 'see tutti data list' : `did you mean ${nearest}?`,
      ),
    )
  }
  const entry = registry[id]
  const known = knownOptions(entry)
  requireOptions(`data: ${id}`, chosen, Object.fromEntries(known.map((name) => [name, true])))
  if (size !== undefined && entry.sizes?.[size] === undefined) {
    throw new ConfigError(
      faultText(
        `data: ${id} has no size ${size}`,
        entry.sizes ? Object.keys(entry.sizes).join(' or ') : 'no size',
        size,
        'set rows instead',
      ),
    )
  }
  const sizesAre = (entry.kind === 'files' && entry.entry.reader === 'corpus' && entry.entry.sizesAre) || 'rows'
  const sized: LoadOptions = size === undefined ? chosen : { [sizesAre]: entry.sizes![size], ...chosen }
  if (entry.kind === 'generated') return loadGenerated(id as GeneratorId, sized, context)
  return loadEntry(entry.entry, sized, context)
}

function knownOptions(registered: Registered): readonly string[] {
  if (registered.kind === 'generated') return generatorOptions
  const { entry } = registered
  return entry.reader === 'corpus' ? [...new Set([...realOptions, ...corpora[entry.corpus].options])] : realOptions
}

async function loadGenerated(id: GeneratorId, options: LoadOptions, context: ReadContext): Promise<Dataset> {
  const { part, folder: _, offline: __, ...rest } = options
  // If only the test rows are needed, a single training row is generated.
  const dataset = await generate(id, part === 'test' ? { ...rest, rows: 1 } : rest, context)
  if (part !== 'test') return dataset
  if (!dataset.test) throw new ConfigError(faultText(`${id}: there are no test rows`, 'testRows above 0', rest.testRows, 'raise testRows'))
  return changeDataset(dataset.test, { source: { kind: 'registry', id, options: { ...options } } })
}

/** Loads a dataset from an entry, which does not have to be in the registry. */
export async function loadEntry(entry: RegistryEntry, options: LoadOptions, context: ReadContext): Promise<Dataset> {
  const paths = await locate(entry, options, context)
  if (entry.reader === 'corpus') return loadCorpus(entry, paths, options, context)
  const { part, rows, testRows, ...where } = options
  const source = (own: Record<string, unknown>): Dataset['source'] => ({ kind: 'registry', id: entry.id, options: { ...where, ...own } })
  if (part === 'test' && !entry.test)
    throw new ConfigError(faultText(`data: ${entry.id} has no test rows`, "part 'train'", "'test'", 'hold out some rows with data.split'))
  // The test rows must use the category codes of the whole training file.
  const needsTrain = part !== 'test' || entry.reader === 'csv'
  const train = needsTrain ? await readPart(entry, entry.train, paths, part === 'test' ? undefined : rows, {}, context) : undefined
  const wantsTest = entry.test !== undefined && testRows !== 0
  const categories = train?.categories && { categories: train.categories }
  const test = wantsTest
    ? await readPart(entry, entry.test!, paths, testRows, { name: `${entry.id} test`, ...categories }, context)
    : undefined
  const evaluation = test && changeDataset(test, { source: source(present({ part: 'test', testRows })) })
  if (part === 'test') {
    if (evaluation) return evaluation
    throw new ConfigError(faultText(`data: no test rows of ${entry.id} were requested`, 'testRows above 0', '0', 'omit testRows'))
  }
  return changeDataset(train!, { test: evaluation, source: source(present({ rows, testRows })) })
}

async function loadCorpus(entry: CorpusEntry, paths: readonly string[], options: LoadOptions, context: ReadContext): Promise<Dataset> {
  const { part, testRows, folder: _, offline: __, ...own } = options
  const corpus = corpora[entry.corpus]
  const { rows, ...others } = own
  const takesRows = corpus.options.includes('rows')
  const { train, test } = await corpus.read(entry.id, paths, takesRows ? own : others, context)
  const source = (more: Partial<LoadOptions>): Dataset['source'] => ({ kind: 'registry', id: entry.id, options: { ...options, ...more } })
  const cut = (whole: Dataset, count: number | undefined): Dataset => {
    if (count === undefined || count === whole.rows) return whole
    if (Number.isInteger(count) && count >= 1 && count < whole.rows) return take(whole, count)
    throw new ConfigError(faultText(`data: ${whole.name} does not have ${count} rows`, `1 to ${whole.rows}`, count, 'load fewer rows'))
  }
  if (part === 'test') return changeDataset(cut(test, testRows), { source: source({}) })
  const evaluation = testRows === 0 ? undefined : changeDataset(cut(test, testRows), { source: source({ part: 'test' }) })
  return changeDataset(takesRows ? train : cut(train, rows), { test: evaluation, source: source({}) })
}

async function readPart(
  entry: FileEntry,
  part: RegistryPart<object>,
  paths: readonly string[],
  rows: number | undefined,
  more: Readonly<Record<string, unknown>>,
  context: ReadContext,
): Promise<Dataset> {
  if (rows !== undefined && !(Number.isInteger(rows) && rows >= 1 && rows <= part.rows)) {
    throw new ConfigError(faultText(`data: ${entry.id} does not have ${rows} rows`, `1 to ${part.rows}`, rows, 'load fewer rows'))
  }
  const options = { ...readerOptions(entry, part, paths), ...more }
  const reader = readerById(entry.reader)!
  // Images are read only up to `rows`. A table is always read completely, so that its category codes do not depend on `rows`.
  if (entry.reader === 'idx' || entry.reader === 'cifar')
    return reader.read(paths[part.file], { ...options, rows: rows ?? part.rows }, context)
  const whole = await reader.read(paths[part.file], options, context)
  if (whole.rows !== part.rows)
    throw new DataError(faultText(`data: ${entry.id} has the wrong number of rows`, part.rows, whole.rows, 'report this as a bug'))
  return rows === undefined || rows === part.rows ? whole : changeDataset(take(whole, rows), { source: undefined })
}

/** The file source of a registered dataset, for reading a range of its rows. Undefined for generated datasets and corpora. */
export async function fileSourceOf(
  { id, options }: Extract<DatasetSource, { kind: 'registry' }>,
  context: ReadContext = {},
): Promise<Extract<DatasetSource, { kind: 'file' }> | undefined> {
  const registered = registry[id as DatasetId] as Registered | undefined
  if (registered?.kind !== 'files' || registered.entry.reader === 'corpus') return undefined
  const { entry } = registered
  const part: RegistryPart<object> | undefined = (options as LoadOptions).part === 'test' ? entry.test : entry.train
  if (part === undefined) return undefined
  const paths = await locate(entry, options, context)
  return { kind: 'file', path: paths[part.file], reader: entry.reader, options: readerOptions(entry, part, paths) }
}

function readerOptions({ id }: FileEntry, { options, labels }: RegistryPart<object>, paths: readonly string[]) {
  return { name: id, ...options, ...(labels !== undefined && { labels: paths[labels] }) }
}

/** Finds or fetches all files of an entry; returns their paths in the entry's order. */
async function locate(entry: RegistryEntry, options: LoadOptions, context: ReadContext): Promise<string[]> {
  const roots = options.folder === undefined ? dataRoots() : [options.folder, ...dataRoots()]
  const offline = options.offline ?? process.env['TUTTI_OFFLINE'] === '1'
  const paths: string[] = []
  for (const file of entry.files) paths.push(await findOrFetch(entry, file, roots, offline, context))
  return paths
}

/** Yields the paths at which a file with this name exists, in the order of the search. */
async function* copiesOf(file: RegistryFile, { folders }: RegistryEntry, roots: readonly string[]): AsyncGenerator<string, undefined> {
  for (const root of roots) for (const path of candidates(root, folders, file.name)) if (await isFile(path)) yield path
}

async function findOrFetch(
  entry: RegistryEntry,
  file: RegistryFile,
  roots: readonly string[],
  offline: boolean,
  context: ReadContext,
): Promise<string> {
  const rejected: string[] = []
  for await (const path of copiesOf(file, entry, roots)) {
    const sha256 = await contentSha256(path, cacheFolder(), context).catch((error: unknown) => {
      if (error instanceof DataError) return error.message
      throw error
    })
    if (sha256 === file.sha256) return path
    rejected.push(`${path} (${sha256})`)
  }
  const folder = entry.folders[0]
  const fix = `copy it to ./data/${folder}/, or set TUTTI_DATA to the folder that contains ${folder}/`
  const details = { id: entry.id, file: file.name, roots, rejected }
  const others = rejected.length > 0 ? `; wrong checksum in ${rejected.join(', ')}` : ''
  const looked = `looked in ${roots.map((root) => join(root, folder)).join(', ')}${others}`
  const expected = `${file.name} with SHA-256 ${file.sha256}`
  const missing = (reason: string, cause?: unknown): DataError =>
    new DataError(faultText(`data: dataset ${entry.id} not found`, expected, `no such file: ${looked}; ${reason}`, fix), details, cause)
  if (file.urls.length === 0) throw missing(`it has no download URL (${entry.origin})`)
  if (offline) throw missing(`downloads are disabled; the file is at ${file.urls[0]}`)
  const path = join(cacheFolder(), folder, file.name)
  try {
    await download(file.urls, path, { ...context, sha256: file.sha256 })
  } catch (error) {
    if (error instanceof DataError) throw missing(error.message, error)
    throw error
  }
  return path
}

/** Finds the files of a dataset without reading or downloading them. */
export async function whereIs(id: DatasetId): Promise<{ readonly found: boolean; readonly paths: readonly (string | undefined)[] }> {
  const entry = registry[id]
  if (entry.kind === 'generated') return { found: true, paths: [] }
  const paths = await Promise.all(entry.entry.files.map(async (file) => (await copiesOf(file, entry.entry, dataRoots()).next()).value))
  return { found: paths.every((path) => path !== undefined), paths }
}
