/**
 * Sources by ranges: a process that needs some rows of a data set reads or makes no others, as far as its source allows.
 *
 *     generated        row i from (seed, i): those between the first and the last of them
 *     parts            only the files that hold them
 *     parquet          the row groups that hold them, and the first rows, which tell what the columns are
 *     idx, cifar, npy  the records between the first and the last of them
 *     csv, libsvm      one pass that keeps those between the first and the last
 *     everything else  the whole, of which they are taken
 * @packageDocumentation
 */
import type { Dataset, DatasetSource } from './dataset.ts'
import type { GenerateOptions } from './generators/generate.ts'
import { generateRows } from './generators/generate.ts'
import { type GeneratorId, generators } from './generators/index.ts'
import { fileSourceOf } from './load.ts'
import type { ReadContext } from './read-context.ts'
import { readerById } from './readers/index.ts'
import { type PartIndex, Parts } from './readers/parts.ts'
import { readFile, type ReadFileOptions, readParts } from './readers/read-file.ts'
import { resolveSource } from './resolve-source.ts'
import { type RowNumbers, type RowRange, spanOf } from './row-numbers.ts'

/** What is known of a data set before its rows are read: they are read alike in parts. */
export interface KnownRows extends Pick<Dataset, 'classes' | 'categories' | 'dates'> {
  /** Elements of one row. */
  readonly width: number
  /** Element kind of the target. */
  readonly targetDtype?: string | undefined
}

/** Consecutive rows of a dataset. */
export interface SomeRows {
  readonly dataset: Pick<Dataset, 'features' | 'target'>
  /** Number of the first one in the whole dataset. */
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
  const file = source.kind === 'registry' ? await fileSourceOf(source, context) : source
  // A mean is one of all rows.
  if (file?.kind === 'file' && file.options['missing'] !== 'mean') {
    if (file.parts) return readOwnParts(file, file.parts, known, span, context)
    const skipRows = ((file.options['skipRows'] as number | undefined) ?? 0) + span.start
    const options = { ...optionsFor(file, known), reader: file.reader, skipRows, rows: span.end - span.start } as ReadFileOptions
    // A key of JSON may come first in the last row.
    if (!dropsRows(file) && file.reader !== 'json') return { dataset: await readFile(file.path, options, context), first: span.start }
  }
  return { dataset: await resolveSource(source, context), first: 0 }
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

/** Options by which a reader gives some rows as they are in the whole dataset. */
function optionsFor({ reader, options }: FileSource, { classes, categories, dates, width, targetDtype }: KnownRows): object {
  // What is found out from all labels is said beforehand.
  const task = classes ? { classes } : targetDtype === undefined ? {} : { task: 'regression' }
  if (reader === 'libsvm') return { ...options, ...task, dims: width }
  return { ...options, ...task, ...(categories && { categories }), ...(dates && { dates }) }
}
