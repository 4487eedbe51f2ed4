/**
 * Reads a range of rows from a source. A process that needs only some rows reads as few others as the source allows:
 *
 *     generated        generates the range from the first to the last wanted row
 *     parts            opens only the files that contain the rows
 *     parquet          reads the row groups that contain them, and the first rows to detect the column types
 *     idx, cifar, npy  reads the records from the first to the last wanted row
 *     csv, libsvm      makes one pass and keeps the range from the first to the last wanted row
 *     everything else  reads all rows
 */
import type { Dataset, DatasetSource } from '../dataset.ts'
import { type GenerateOptions, generateRows } from '../generators/generate.ts'
import { type GeneratorId, generators } from '../generators/index.ts'
import { fileSourceOf } from './load.ts'
import type { ReadContext } from '../read-context.ts'
import { readerById } from '../readers/index.ts'
import { Parts } from '../readers/parts.ts'
import type { PartIndex } from '../readers/detected.ts'
import { readFile, type ReadFileOptions, readParts } from '../readers/read-file.ts'
import { resolveSource } from './resolve-source.ts'
import { type RowNumbers, type RowRange, spanOf } from '../rows/row-numbers.ts'
import type { KnownRows } from '../disk/recipe.ts'

/** Consecutive rows of a dataset. */
export interface SomeRows {
  readonly dataset: Pick<Dataset, 'features' | 'target'>
  /** The row number of the first row in the whole dataset. */
  readonly first: number
}

/**
 * Reads or generates these rows, and as few others as the source allows.
 * @throws {DataError} if a file is missing
 */
export async function readAround(
  source: DatasetSource,
  known: KnownRows,
  numbers: RowNumbers,
  context: ReadContext = {},
): Promise<SomeRows> {
  if (source.kind === 'derived' && source.operation === 'take') return readAround(source.of, known, numbers, context)
  const span = spanOf(numbers)
  if (source.kind === 'registry' && Object.hasOwn(generators, source.id))
    return { dataset: await generateRows(source.id as GeneratorId, source.options as GenerateOptions, span, context), first: span.start }
  const file = source.kind === 'registry' ? await fileSourceOf(offline(source), context) : source
  // Imputing the mean requires all rows.
  if (file?.kind === 'file' && file.options['missing'] !== 'mean') {
    if (file.parts) return readOwnParts(file, file.parts, known, span, context)
    const skipRows = ((file.options['skipRows'] as number | undefined) ?? 0) + span.start
    const options = { ...optionsFor(file, known), reader: file.reader, skipRows, rows: span.end - span.start } as ReadFileOptions
    // JSON is read completely, because a key may first appear in the last row.
    if (!dropsRows(file) && file.reader !== 'json') return { dataset: await readFile(file.path, options, context), first: span.start }
  }
  return { dataset: await resolveSource(offline(source), context), first: 0 }
}

/** Only the driver downloads a dataset, because the hosts of its workers may have no internet. */
function offline<Source extends DatasetSource>(source: Source): Source {
  if (source.kind === 'derived') return { ...source, of: offline(source.of) }
  return source.kind === 'registry' ? { ...source, options: { ...source.options, offline: true } } : source
}

type FileSource = Extract<DatasetSource, { kind: 'file' }>

/** Whether rows may have been left out, so that counting lines does not find a row. */
function dropsRows({ options }: FileSource): boolean {
  return options['missing'] === 'drop' || options['unlabelled'] === 'drop'
}

async function readOwnParts(
  source: FileSource,
  { files, settled }: PartIndex,
  known: KnownRows,
  { start, end }: RowRange,
  context: ReadContext,
): Promise<SomeRows> {
  let next = 0
  const placed = files.map((file) => {
    next += file.rows
    return { ...file, start: next - file.rows, end: next }
  })
  const own = placed.filter((file) => file.end > start && file.start < end)
  const head = own[0] ?? placed[0]
  const first = dropsRows(source) || own.length === 0 ? head.start : start
  const options = { ...optionsFor(source, known), skipRows: head.skipped + first - head.start, rows: Math.max(1, end - first) }
  const paths = [head, ...own.slice(1)].map(({ path }) => path)
  return { dataset: await readParts(readerById(source.reader)!, source.path, options, context, new Parts(paths, settled)), first }
}

/** Reader options that make a range of rows equal to the same rows of the whole dataset. */
function optionsFor({ reader, options }: FileSource, { classes, categories, dates, width, targetDtype }: KnownRows): object {
  // The task and the classes are passed in, because the reader would otherwise infer them from this range alone.
  const task = classes ? { classes } : targetDtype === undefined || targetDtype === 'int32' ? {} : { task: 'regression' }
  if (reader === 'libsvm') return { ...options, ...task, dims: width }
  return { ...options, ...task, ...(categories && { categories }), ...(dates && { dates }) }
}
