import { basename, resolve } from 'node:path'
import { ConfigError, DataError } from '../../base/errors.ts'
import { kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import type { Assumption } from '../assumption.ts'
import type { Dataset } from '../dataset.ts'
import { withOrigin } from '../disk/row-writer.ts'
import { fileFault, openFault } from '../files/file-fault.ts'
import { currentParts, sourceName, trainAndTest } from '../files/part-files.ts'
import { changeDataset } from '../make-dataset.ts'
import { type ReadContext, splitContext } from '../read-context.ts'
import { remoteKind, withAddresses } from '../remote/remote-source.ts'
import type { CsvOptions } from './csv-options.ts'
import { findReader } from './find-reader.ts'
import { folderFault, folderNotes, mixedKeys, varyingKeys, withoutKeys } from './folder-columns.ts'
import type { IdxOptions } from './idx.ts'
import { readerById, readers, type ReaderId, type ReaderOptions } from './index.ts'
import type { LibsvmOptions } from './libsvm.ts'
import { Parts } from './parts.ts'
import { type Reader, type ReadOptions, textList } from './reader.ts'
import type { SelectingOptions, TableOptions } from './table-options.ts'
import { checkUnusedOptions } from './unused-options.ts'
import { faultText, shownText } from '../../base/text/fault-text.ts'
import { warningScope } from '../../base/warn.ts'
import { filesOf } from './splits/file-split.ts'
import { withTargetColumns } from './target-columns.ts'
import { withInput } from '../files/as-private-as.ts'
import { present } from '../../base/present.ts'

/** Options of {@link readFile}: those of the reader, and `reader` itself (default: detected from the file name and the content). */
export type ReadFileOptions<R extends ReaderId = ReaderId> = {
  readonly reader?: R
  /** The SQL whose result is read, for a `postgres://` address. */
  readonly query?: string
  /** Several target columns of a table, or target arrays of an `.npz` archive. Their numbers stay unchanged, and get no class names. */
  readonly targets?: readonly string[]
} & ReaderOptions[R]

/**
 * Reads a file of any known format, or a folder of images. The file may be compressed with gzip or zstd, or be the only member of a zip
 * archive. A pattern or a folder of parts is read like one joined file.
 * @param path - May also be `-` for standard input, or an address: `https://…`, `s3://…`, or `postgres://…` with `query`
 * @throws {DataError} if the format is unknown or the content is invalid
 */
export async function readFile<R extends ReaderId = ReaderId>(
  path: string,
  options?: ReadFileOptions<R> & ReadContext,
  outer: ReadContext = {},
): Promise<Dataset> {
  const [plain, context] = splitContext('readFile', options ?? {}, outer)
  const { query, ...ofFile } = plain as ReadFileOptions
  if (query !== undefined || remoteKind(path)) {
    const { localCopy, requireQuery } = await import('../remote/local-copy.ts')
    if (query !== undefined) requireKind('readFile', 'query', kinds.text, query)
    requireQuery([path], query, 'query')
    using copy = await localCopy(path, { ...context, query, encoding: (ofFile as CsvOptions).encoding })
    // Workers get their rows from this process, because the copy may be gone by then.
    const { tableWorkers, ...alone } = context
    const dataset = await readFile(copy.path, ofFile, remoteKind(path) === 's3' ? context : alone).catch((error: unknown) => {
      throw withAddresses(error, copy.bucket)
    })
    await tableWorkers?.attach(dataset)
    return withInput(changeDataset(dataset, { source: undefined }), path)
  }
  const { reader: id, ...rest } = ofFile as { reader?: string } & ReadOptions
  const reader = id === undefined ? await findReader(path, context) : readerById(id)
  if (!reader)
    throw new ConfigError(
      faultText(`data: unknown reader '${id}'`, `one of ${Object.keys(readers).join(', ')}`, `'${id}'`, 'correct the option reader'),
    )
  const { targets, ...others } = rest as TableOptions & Pick<ReadFileOptions, 'targets'>
  if (targets === undefined || reader.id === 'numpy' || !('ignore' in reader.options)) return readWith(reader, path, rest, context)
  requireKind('readFile', 'targets', textList, targets)
  const other = (['target', 'classes', 'task'] as const).find((name) => others[name] !== undefined)
  if (other) throw new ConfigError(`readFile: targets and ${other} exclude each other — expected one of them (leave out ${other})`)
  return withTargetColumns(await readWith<TableOptions>(reader, path, { ...others, target: 'none' }, context), targets)
}

/** Reads delimited text, with or without a header; see {@link CsvOptions}. */
export function readCsv(path: string, options?: CsvOptions & ReadContext, context: ReadContext = {}): Promise<Dataset> {
  return readWith(readers.csv, path, options ?? {}, context)
}

/** Reads an IDX file of rows (images) and the labels that belong to it; see {@link IdxOptions}. */
export function readIdx(path: string, options?: IdxOptions & ReadContext, context: ReadContext = {}): Promise<Dataset> {
  return readWith(readers.idx, path, options ?? {}, context)
}

/** Reads LIBSVM text. The rows stay sparse if most values are 0; see {@link LibsvmOptions}. */
export function readLibsvm(path: string, options?: LibsvmOptions & ReadContext, context: ReadContext = {}): Promise<Dataset> {
  return readWith(readers.libsvm, path, options ?? {}, context)
}

/** Reads a local table as a model needs it. The dataset has no source, because the options of `inner` cannot be saved. */
export async function readNeeded(path: string, options: CsvOptions, inner: SelectingOptions, context: ReadContext = {}): Promise<Dataset> {
  return changeDataset(await readWith(await findReader(path, context), path, options, context, inner), { source: undefined })
}

async function readWith<O extends ReadOptions>(
  reader: Reader<O>,
  path: string,
  given: O & ReadContext,
  outer: ReadContext,
  inner: SelectingOptions = {},
): Promise<Dataset> {
  using _warnings = warningScope()
  const [asked, context] = splitContext<O>(reader.id, given, outer)
  const { target } = asked as TableOptions
  if (target !== undefined && !('ignore' in reader.options) && !(target === 'none' && 'target' in reader.options)) {
    const what = `${reader.id}: ${basename(path)} has no columns to choose the target from`
    const why = reader.id === 'images' ? 'the folder of an image is its class' : 'the format defines which values are targets'
    throw new ConfigError(faultText(what, `no target, because ${why}`, `'${target}'`, 'leave out target'))
  }
  requireOptions(reader.id, asked, reader.options)
  checkOptions(reader.id, asked)
  const files = reader.id === 'images' ? undefined : (filesOf(context.split) ?? (await currentParts(path)))
  const options = context.isForUser && 'detect' in reader.options && reader.id !== 'numpy' ? withDefaults(reader.id, asked, files) : asked
  const findsBlanks = context.isForUser && !(options as TableOptions).lenient
  const read = async (more?: object) => {
    const parts = new Parts(files ?? [path])
    parts.workers = context.tableWorkers?.forFiles(reader.id, parts, options, context)
    const all = { ...(files && { name: sourceName(path) }), ...options, ...inner, ...(findsBlanks && { blanks: [] }), ...more }
    return { parts, dataset: await readParts(reader, path, all, context, files || parts.workers ? parts : undefined) }
  }
  // Some columns may turn out to be text after their first rows were stored as numbers, or to have empty texts beside NULL.
  const readAgain = (error: unknown, found: object): ReturnType<typeof read> => {
    const cause = error instanceof DataError && ['mixed', 'blanks'].find((name) => name in error.details && !Object.hasOwn(found, name))
    if (!cause) throw error
    const more = { ...found, [cause]: error.details[cause] }
    return read(more).catch((next: unknown) => readAgain(next, more))
  }
  const { parts, dataset } = await read().catch((error: unknown) => readAgain(error, {}))
  const isWhole = Object.keys(inner).length === 0 && options.rows === undefined && options.skipRows === undefined
  if (isWhole && !(options as TableOptions).lenient) {
    const hasTotal = dataset.assumed?.some((each) => each.totals)
    if (files && hasTotal && context.isForUser) {
      const fix = `remove it, or rows: ${dataset.rows} reads it`
      throw new DataError(faultText(`data: a part of ${dataset.name} ends with a total`, 'only rows of data', 'that row', fix))
    }
    // Totals come from spreadsheets.
    if (!files && (hasTotal || (context.isForUser && ['csv', 'tsv', 'xlsx'].includes(reader.id)))) {
      const { withoutTotal } = await import('./total-rows.ts')
      const shorter = await withoutTotal(dataset, (range) => readWith(reader, path, { ...options, ...range }, context))
      if (shorter) return shorter
    }
  }
  checkUnusedOptions(reader.id, options, dataset)
  // The reader chose these options after it saw all rows, so they also apply to any range of rows.
  const settled = dataset.source?.kind === 'file' ? dataset.source.options : {}
  // The paths are absolute, because another process may have a different working directory.
  const counts = files ? parts.counts.map((part) => ({ ...part, path: resolve(part.path) })) : []
  const index = counts.length > 0 ? { parts: { files: counts, ...(parts.settled && { settled: parts.settled }) } } : {}
  const source = { kind: 'file', path: resolve(path), reader: reader.id, options: { ...options, ...settled }, ...index } as const
  // If no row was dropped, workers can find their rows by counting lines.
  const { unlabelled, ...strict } = source.options as TableOptions
  const needsOption = unlabelled === 'keep' || dataset.assumed?.some(({ kind }) => kind === 'unlabelled') === true
  const assumed = [
    // The option `rows` says where the rows end.
    ...(dataset.assumed ?? []).filter((each) => !each.totals || options.rows === undefined),
    ...(parts.workers?.notes ?? []),
    ...testRowsNote(files ?? []),
    ...folderNotes(reader.id, files ?? [], dataset, { ...options, ...present({ ignore: (asked as TableOptions).ignore }) }),
  ]
  const noted = changeDataset(dataset, { source, assumed: assumed.length > 0 ? assumed : undefined })
  const table = withOrigin(noted, needsOption ? source : { ...source, options: strict })
  await context.tableWorkers?.attach(table)
  return table
}

/** The defaults for the table of a user, in commands and scripts alike. tutti's own files and a model's rows need no guesses. */
function withDefaults<O extends TableOptions>(reader: string, options: O, files: readonly string[] = []): O {
  if (options.lenient) return options
  const folderColumns = options.folderColumns ?? varyingKeys(reader, files, options)
  const ignore = options.ignore && withoutKeys(reader, files, options.ignore)
  const mixed = mixedKeys(reader, files, folderColumns)
  const texts = mixed.length > 0 && { categorical: [...(options.categorical ?? []), ...mixed] }
  return {
    ...options,
    ...texts,
    ...(ignore && { ignore }),
    detect: options.detect ?? 'full',
    ...(folderColumns.length > 0 && { folderColumns }),
  }
}

/** Reads the files of `parts`, or else `path`, with options that have been checked. */
export async function readParts<O extends ReadOptions>(
  reader: Reader<O>,
  path: string,
  options: O,
  context: ReadContext,
  parts?: Parts,
): Promise<Dataset> {
  const files = parts?.files ?? [path]
  if (files.length > 1 && !reader.joinsParts) {
    const [what, mend] = ['files of this format cannot be joined', 'name one of them, or save them as CSV, Parquet or .npy']
    throw fileFault({ area: reader.id, path, what, expected: 'one file', got: `${files.length}`, mend })
  }
  return await reader.read(files.length === 1 ? files[0] : path, options, context, parts).catch((error: unknown) => {
    throw openFault(path, folderFault(reader.id, files[0], error))
  })
}

/** A pattern may join such files on purpose, so it is not refused like a folder. */
function testRowsNote(files: readonly string[]): Assumption[] {
  const both = trainAndTest(files)
  if (both === undefined) return []
  return [{ kind: 'rows', text: shownText(`${both} are joined, so a model may learn from test rows (use a narrower pattern)`) }]
}

/** @throws {ConfigError} if `rows` or `skipRows` is not a valid number of rows */
export function checkOptions(area: string, { rows, skipRows }: ReadOptions): void {
  if (rows !== undefined && !(Number.isInteger(rows) && rows > 0)) {
    throw new ConfigError(faultText(`${area}: rows cannot be ${rows}`, 'an integer of at least 1', rows, 'omit rows to read all rows'))
  }
  if (skipRows !== undefined && !(Number.isInteger(skipRows) && skipRows >= 0)) {
    throw new ConfigError(
      faultText(`${area}: skipRows cannot be ${skipRows}`, 'an integer of at least 0', skipRows, 'omit it to start at the first row'),
    )
  }
}
