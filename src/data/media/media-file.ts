/** Gets the bytes of a recording, an image or a clip on any worker. */
import { readFileSync } from 'node:fs'
import { DataError } from '../../base/errors.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { formatBytes } from '../../base/text/format.ts'
import { faultAt } from '../files/file-fault.ts'
import { type FileRef, fileRef, isOnThisHost, useFiles } from '../files/file-refs.ts'
import { openRawFile } from '../files/raw-file.ts'
import { requirePlainFile } from '../readers/image-file.ts'

export interface MediaFile {
  /** With `content`, this is only a name for errors, and is never opened. */
  readonly path: string
  readonly content?: Uint8Array
  /** The row that names the file, such as `train.csv line 5`. */
  readonly place?: string
  /** For a part of a recording: its times in seconds. Without `end`, it lasts to the end. */
  readonly span?: { readonly start: number; readonly end?: number }
  /** Lets a worker on another host get the file from the driver. */
  readonly ref?: FileRef
}

/** The number of files that a worker decodes at once. It prepares one while the threads of the decoder have the other. */
export const filesAtOnce = 2

const mostFileBytes = 2 ** 30

/** Describes a file, and its mask, for workers. @throws {DataError} with the row, if one of them is missing */
export function forWorkers<File extends MediaFile & { readonly mask?: MediaFile }>(file: File): File {
  try {
    return { ...file, ref: refOf(file), ...(file.mask && { mask: { ...file.mask, ref: refOf(file.mask) } }) }
  } catch (error) {
    throw inRow(error, file)
  }
}

/** Like {@link forWorkers}, but the worker reports a file that cannot be opened, in the order of the rows. */
export function offered<File extends MediaFile>(file: File): File {
  try {
    return forWorkers(file)
  } catch {
    return file
  }
}

function refOf({ path, ref }: MediaFile): FileRef {
  if (ref) return ref
  requirePlainFile(path)
  return fileRef(path)
}

/** @throws {DataError} if the file cannot be opened, or is too large */
export async function contentOf(file: MediaFile): Promise<Uint8Array> {
  if (file.content) return file.content
  const ref = refOf(file)
  if (ref.sizeBytes > mostFileBytes) {
    const [expected, got] = [`at most ${formatBytes(mostFileBytes)}`, formatBytes(ref.sizeBytes)]
    throw faultAt({ area: 'data', path: file.path }, 'the file is too large', expected, got, 'cut it into parts')
  }
  if ('ends' in ref && isOnThisHost(ref)) return readFileSync(ref.path)
  using _ = useFiles([ref])
  await using remote = await openRawFile(ref.path)
  const bytes = new Uint8Array(ref.sizeBytes)
  await remote.read(bytes, 0)
  return bytes
}

/** Adds the row of a file to the errors of `work`. */
export async function withRow<Result>(file: MediaFile, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    throw inRow(error, file)
  }
}

function inRow(error: unknown, { place }: MediaFile): unknown {
  if (!(error instanceof DataError) || place === undefined) return error
  const message = error.message.replace(/^\w+: /, (area) => `${area}${shownText(place)}: `)
  return new DataError(message, { ...error.details, place }, error)
}
