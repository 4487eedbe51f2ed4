import { TuttiError } from '../../base/errors.ts'
import { currentParts } from '../files/part-files.ts'
import type { CsvOptions } from './csv-options.ts'
import { estimateLines, extrapolate } from './estimate-lines.ts'
import { startsWithRecord } from './json.ts'
import { type NumpyOptions, numpyRows } from './numpy.ts'
import { parquetSize } from './parquet.ts'
import { findReader } from './find-reader.ts'
import type { ReadFileOptions } from './read-file.ts'

export { sourceBytes } from '../files/part-files.ts'

/**
 * Estimates how many rows `readFile` would return, from the first bytes or the headers of at most four files.
 * @returns undefined for formats without a quick estimate, and for files that cannot be read, whose error `readFile` reports
 */
export async function estimateRows(path: string, options: ReadFileOptions = {}): Promise<number | undefined> {
  try {
    const { id } = await findReader(path)
    const files = (await currentParts(path)) ?? [path]
    const rowsOf = await counterOf(options.reader ?? id, files[0], options as CsvOptions)
    if (!rowsOf) return undefined
    const { rows = Number.POSITIVE_INFINITY, skipRows = 0 } = options
    return Math.min(rows, Math.max(0, (await extrapolate(files, rowsOf)) - skipRows))
  } catch (error) {
    if (error instanceof TuttiError || (error as NodeJS.ErrnoException).syscall !== undefined) return undefined
    throw error
  }
}

type Counter = (file: string) => Promise<number>

async function counterOf(reader: string, first: string, options: CsvOptions & NumpyOptions): Promise<Counter | undefined> {
  if (reader === 'csv' || reader === 'tsv')
    return async (file) => Math.max(0, (await estimateLines(file, true)) - (options.header === false ? 0 : 1))
  if (reader === 'libsvm' || (reader === 'json' && (await startsWithRecord(first)))) return estimateLines
  if (reader === 'numpy') return (file) => numpyRows(file, options)
  return reader === 'parquet' ? async (file) => (await parquetSize(file)).rows : undefined
}
