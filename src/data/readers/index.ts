import { splitContext } from '../read-context.ts'
import { arrow } from './arrow.ts'
import { cifar, type CifarOptions } from './cifar.ts'
import { csv, tsv } from './csv.ts'
import type { CsvOptions } from './csv-options.ts'
import { idx, type IdxOptions } from './idx.ts'
import { images, type ImagesOptions } from './images.ts'
import { json } from './json.ts'
import { libsvm, type LibsvmOptions } from './libsvm.ts'
import { numpy, type NumpyOptions } from './numpy.ts'
import { parquet } from './parquet.ts'
import type { Reader, ReadOptions } from './reader.ts'
import type { TableOptions } from './table-options.ts'
import { xlsx, type XlsxOptions } from './xlsx.ts'

/** Options of each reader, by its id. */
export interface ReaderOptions {
  idx: IdxOptions
  cifar: CifarOptions
  csv: CsvOptions
  tsv: CsvOptions
  libsvm: LibsvmOptions
  xlsx: XlsxOptions
  json: TableOptions
  parquet: TableOptions
  arrow: TableOptions
  numpy: NumpyOptions
  images: ImagesOptions
}

/** Id of a reader. */
export type ReaderId = keyof ReaderOptions

/** Makes a reader accept `signal` among its options. */
function withCommonOptions(reader: Reader): Reader {
  const read: Reader['read'] = async (path, given = {}, outer = {}, parts = undefined) => {
    const [options, context] = splitContext(reader.id, given, outer)
    return await reader.read(path, options, context, parts)
  }
  return { ...reader, read }
}

const all: Readonly<Record<ReaderId, Reader>> = { idx, cifar, csv, tsv, libsvm, xlsx, json, parquet, arrow, numpy, images }

/** All readers. Each one accepts plain and gzipped files. */
export const readers = Object.fromEntries(Object.entries(all).map(([id, reader]) => [id, withCommonOptions(reader)])) as {
  [K in ReaderId]: Reader<ReaderOptions[K]>
}

/** Finds a reader by its id. The type does not check the reader's options, so the caller must check them. */
export function readerById(id: string): Reader<ReadOptions> | undefined {
  return Object.hasOwn(readers, id) ? (readers[id as ReaderId] as Reader<ReadOptions>) : undefined
}
