import { mostBytesInMemory } from '../../disk/row-writer.ts'
import { fileRef } from '../../files/file-refs.ts'
import { currentParts, totalBytes } from '../../files/part-files.ts'
import { openRawFile } from '../../files/raw-file.ts'
import type { CsvOptions } from '../csv-options.ts'
import { csvLayout } from '../csv-records.ts'
import { findReader } from '../find-reader.ts'
import { startsWithRecord } from '../json.ts'
import { parquetSize } from '../parquet.ts'
import { type FilePiece, type FileSplit, hasSplits } from './file-split.ts'
import { canBeCut } from './text-piece.ts'

interface SplitSize {
  /** The size of a split, in bytes of text, or of float32 values for Parquet (default: 8 to 32 MiB, depending on the table). */
  readonly splitBytes?: number | undefined
}

const leastBytes = 2 ** 14
/** Above this number, the splits grow, because the driver has work for each of them. */
const manySplits = 64
/** Each split decodes whole pages of Parquet, which have at least 20,000 rows. So shorter splits would decode each page many times. */
const leastParquetRows = 50_000

/** Divides a table into splits, which depend only on its files. Undefined unless it is CSV, JSON Lines or Parquet. */
export async function listSplits(path: string, options: CsvOptions = {}, size: SplitSize = {}): Promise<FileSplit[] | undefined> {
  const { id } = await findReader(path)
  if (!hasSplits(id)) return undefined
  const files = (await currentParts(path)) ?? [path]
  const splits = await splitFiles(id, files, options, size)
  if (id !== 'csv' && id !== 'tsv') return splits
  const layout = await csvLayout(path, files, id === 'tsv' ? { delimiter: '\t', ...options } : options)
  return splits?.map((split) => ({ ...split, layout }))
}

/** Like {@link listSplits}, without the layout. It opens only the largest file, which represents the others. */
export async function splitFiles(
  reader: string,
  files: readonly string[],
  { encoding }: CsvOptions,
  { splitBytes }: SplitSize = {},
): Promise<FileSplit[] | undefined> {
  const wholes = files.map((name): FilePiece => ({ ...fileRef(name), name, start: 0, end: 1, shares: 1 }))
  const largest = wholes.reduce((a, b) => (b.sizeBytes > a.sizeBytes ? b : a))
  if (reader === 'json' && !(await startsWithRecord(largest.name))) return undefined
  await using file = await openRawFile(largest.name)
  const isCut = await canBeCut(file, encoding)
  const table = reader === 'parquet' ? await parquetSize(largest.name) : undefined
  // Compressed text has about a quarter of its size.
  const growth = table ? Math.max(1, (4 * table.values) / largest.sizeBytes) : isCut ? 1 : 4
  const pageBytes = table?.rows ? (4 * leastParquetRows * table.values) / table.rows : 0
  const usual = Math.max(leastBytes, mostBytesInMemory() / 2, Math.min(pageBytes, 2 * mostBytesInMemory()))
  const bytes = (splitBytes ?? Math.max(usual, Math.min(2 ** 25, (growth * totalBytes(files)) / manySplits))) / growth
  return Array.from(groupsOf(wholes, bytes, isCut), (pieces) => ({ reader, pieces, isAlone: files.length === 1 }))
}

/** Cuts large files and joins small ones. */
function* groupsOf(wholes: readonly FilePiece[], splitBytes: number, isCut: boolean): Generator<FilePiece[]> {
  let group: FilePiece[] = []
  let bytes = 0
  for (const whole of wholes) {
    const shares = isCut ? Math.round(whole.sizeBytes / splitBytes) : 1
    if (group.length > 0 && (shares > 1 || bytes + whole.sizeBytes / 2 > splitBytes)) {
      yield group
      group = []
      bytes = 0
    }
    if (shares > 1) for (let start = 0; start < shares; start++) yield [{ ...whole, start, end: start + 1, shares }]
    else {
      group.push(whole)
      bytes += whole.sizeBytes
    }
  }
  if (group.length > 0) yield group
}
