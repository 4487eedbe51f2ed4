import { basename } from 'node:path'
import { readHead } from '../files/byte-stream.ts'
import { faultAt } from '../files/file-fault.ts'
import { refuseKnownKind } from '../files/file-kinds.ts'
import { isFolder, partFiles } from '../files/part-files.ts'
import { readerById, readers } from './index.ts'
import type { Reader } from './reader.ts'
import type { ReadContext } from '../read-context.ts'

/** Finds the reader for a file or its first part, from the name and the first bytes. @throws {DataError} if the format is unknown */
export async function findReader(path: string, { split }: ReadContext = {}): Promise<Reader> {
  if (split) return readerById(split.reader)!
  const files = partFiles(path)
  if (!files) return isFolder(path) ? (readers.images as Reader) : await readerOfFile(path)
  // This skips empty parts by their content, because a compressed empty file is not 0 bytes long.
  for (const file of files) if ((await readHead(file, 64)).some((byte) => byte !== 10 && byte !== 13)) return await readerOfFile(file)
  return await readerOfFile(files[0])
}

async function readerOfFile(path: string): Promise<Reader> {
  const name = basename(path)
    .toLowerCase()
    .replace(/\.(gz|zst|zip)$/, '')
  const head = await readHead(path, 65_536)
  const place = { area: 'data', path, byte: 0 }
  if (head.length === 0) throw faultAt(place, 'there is nothing to read', 'a data file', 'an empty file', 'check the path')
  const all: readonly Reader[] = Object.values(readers) as Reader[]
  const named = all.find((reader) => reader.extensions.some((end) => name.endsWith(end)))
  // Some programs write commas or semicolons to a `.tsv` file.
  const byName = named === readers.tsv && !named.detect(head) ? readers.csv : named
  // These formats have unique magic bytes.
  const marked = [readers.parquet, readers.arrow, readers.numpy, readers.xlsx].find((reader) => reader.detect(head)) as Reader | undefined
  if (marked) return marked
  // Extensions such as `.data` and `.txt` are not reliable, because LIBSVM files use them too.
  const byContent = [readers.json, readers.idx, readers.cifar, readers.libsvm, readers.csv].find((reader) => reader.detect(head))
  const found = byName && byName.id !== 'csv' ? byName : ((byContent as Reader | undefined) ?? byName)
  if (!found?.detect(head)) refuseKnownKind(path, head)
  if (found) return found
  const expected = all.map((reader) => reader.id).join(', ')
  throw faultAt(place, 'the format is not known', expected, 'binary content', 'name the reader with the option reader')
}
