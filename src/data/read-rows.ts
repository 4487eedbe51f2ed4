/**
 * Sources by ranges: a process that needs some rows of a data set reads or makes no others, as far as its source allows.
 *
 *     generated        row i from (seed, i): those between the first and the last of them
 *     idx, cifar       the records between the first and the last of them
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
import { readFile, type ReadFileOptions } from './readers/read-file.ts'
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
  const part = file?.kind === 'file' ? partOptions(file, known, span) : undefined
  if (file?.kind === 'file' && part) return { dataset: await readFile(file.path, part, context), first: span.start }
  return { dataset: await resolveSource(source, context), first: 0 }
}

type FileSource = Extract<DatasetSource, { kind: 'file' }>

/** Options by which a reader gives these rows as they are in the whole file, or undefined where a row depends on others. */
function partOptions({ reader, options }: FileSource, known: KnownRows, { start, end }: RowRange): ReadFileOptions | undefined {
  // Rows that were left out have no number, a mean is one of all rows, and a key of JSON may come first in the last one.
  if (['drop', 'mean'].includes(options['missing'] as string) || options['unlabelled'] === 'drop' || reader === 'json') return undefined
  const skipRows = ((options['skipRows'] as number | undefined) ?? 0) + start
  const { classes, categories, dates, width, targetDtype } = known
  // What is found out from all labels is said beforehand.
  const task = classes ? { classes } : targetDtype === undefined ? {} : { task: 'regression' as const }
  const part = { ...options, reader, skipRows, rows: end - start, ...task }
  if (reader === 'libsvm') return { ...part, dims: width } as ReadFileOptions
  return { ...part, ...(categories && { categories }), ...(dates && { dates }) } as ReadFileOptions
}
