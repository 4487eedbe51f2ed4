/** Lists the files for a model of recordings, images or clips. The worker that predicts a block also decodes it. */
import { basename } from 'node:path'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { faultText, shownText } from '../../base/text/fault-text.ts'
import { filesFrom, foldersFrom } from '../../data/files/folder-entries.ts'
import { isFolder, partFiles } from '../../data/files/part-files.ts'
import type { ImageResize } from '../../data/image-resize.ts'
import { fileNouns, inGroups, inputNameOf } from '../../data/media/collection.ts'
import { namesFiles } from '../../data/media/find-collection.ts'
import { fileDecoder } from '../../data/media/inputs/index.ts'
import { type MediaFile, offered } from '../../data/media/media-file.ts'
import { isCoco, readCoco } from '../../data/media/sources/coco.ts'
import { filesOfTable } from '../../data/media/sources/path-table.ts'
import type { Media } from '../../data/media/targets/target-kind.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { BrokenFiles } from '../../data/readers/image-file.ts'
import { noteOfOtherImages } from '../../data/readers/image-folders.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { imageBatches } from '../../nn/pretrained/image-rows.ts'
import type { FileBlock, FileContext, FileReading } from './file-reading.ts'
import { mostGpuRows } from '../../nn/inference/gpu-batch-size.ts'

/** Blocks are short, because the progress moves only between them. */
export const filesPerBlock = (device: FileReading['device']): number => (device === 'gpu' ? mostGpuRows.files : 16)

const tableFlags = ['keep', 'target', 'delimiter', 'sheet', 'headerRow', 'encoding'] as const

/** Whether all inputs are tables of paths. @throws {ConfigError} if they are not, but an option needs columns */
export async function areTables(paths: readonly string[], { input }: Media, reading: FileReading): Promise<boolean> {
  const options = { ...reading, known: { input: input.kind } }
  for (const path of paths) {
    if (!isFolder(path) && (await namesFiles(path, options)) && !(await isCoco(path))) continue
    const unused = tableFlags.find((name) => reading[name] !== undefined)
    if (!unused) return false
    throw new ConfigError(faultText(`predict: ${unused} does not apply to ${basename(path)}`, 'a table of paths', 'files', 'leave it out'))
  }
  return true
}

/** Reads a file, all files below a folder, a pattern, a table of paths, COCO JSON, or a dataset of pixels such as a CIFAR batch. */
export async function* mediaBlocks(
  path: string,
  media: Media,
  reading: FileReading,
  { onGuess: note = () => {}, notes: _, ...context }: FileContext,
): AsyncGenerator<FileBlock> {
  const { input, column } = media
  const { batchSize: blockRows = filesPerBlock(reading.device) } = reading
  const leftOut = input.kind === 'image' && isFolder(path) ? noteOfOtherImages(foldersFrom(path)) : undefined
  if (leftOut !== undefined) note(leftOut)
  const files = filesAt(path, media)
  if (files.length > 0) {
    if (files.length > 1) await requireOneGood(files, media)
    return yield* blocksOfFiles(files, context, { blockRows, skipsBroken: files.length > 1 })
  }
  if (await isCoco(path)) return yield* blocksOfFiles((await readCoco(path, note)).examples, context, { blockRows })
  const options = { ...reading, known: { input: input.kind, column }, note }
  if (input.kind === 'image' && input.resize && !(await namesFiles(path, options)))
    return yield* datasetBlocks(path, input.resize, blockRows, context)
  yield* blocksOfFiles(await filesOfTable(path, options), context, { blockRows })
}

/** Empty if the path names other data. @throws {DataError} if it names only files of another kind */
function filesAt(path: string, { input: { kind } }: Media): MediaFile[] {
  const all = (isFolder(path) ? filesFrom(path) : (partFiles(path) ?? [path])).filter(inputNameOf)
  const own = all.filter((file) => inputNameOf(file) === kind)
  // Browsers record sound into the containers of clips.
  const found = own.length === 0 && kind === 'audio' ? all.filter((file) => inputNameOf(file) === 'video') : own
  if (found.length > 0 || all.length === 0) return found.map((file) => ({ path: file }))
  const [expected, got] = [kind, inputNameOf(all[0])!].map((each) => `${fileNouns[each]}s`)
  throw new DataError(faultText(`predict: the model cannot read ${path}`, expected, got, 'check the path'))
}

/** @throws {DataError} about the first file, if all are broken */
export async function requireOneGood(files: readonly MediaFile[], { input }: Media): Promise<void> {
  const [decode, broken] = [fileDecoder(input, 'loudest'), new BrokenFiles()]
  for (const file of files) if (await broken.skip(file.path, decode(file))) return
  throw broken.error
}

/** @param options - `skipsBroken` leaves out the files that cannot be read, with a note */
export function* blocksOfFiles(
  all: readonly MediaFile[],
  context: ReadContext,
  { blockRows, skipsBroken = false }: { readonly blockRows: number; readonly skipsBroken?: boolean | undefined },
): Generator<FileBlock> {
  for (const [at, files] of inGroups(all, blockRows).entries()) {
    throwIfAborted(context.signal, 'data: reading files')
    context.onProgress?.({ phase: 'read', name: 'files', done: at * blockRows, total: all.length, unit: 'rows' })
    yield { block: { rows: files.length, files: files.map(offered), skipsBroken } }
  }
}

async function* datasetBlocks(path: string, resize: ImageResize, blockRows: number, context: ReadContext): AsyncGenerator<FileBlock> {
  const { onProgress, ...silent } = context
  const dataset = await readFile(path, undefined, silent)
  let done = 0
  for await (const values of imageBatches(dataset, resize, blockRows)) {
    throwIfAborted(context.signal, 'data: reading images')
    onProgress?.({ phase: 'read', name: basename(path), done, total: dataset.rows, unit: 'rows' })
    const rows = values.length / (3 * resize.size[0] * resize.size[1])
    yield { block: { rows, values }, kept: Array.from({ length: rows }, () => ({ file: shownText(path) })) }
    done += rows
  }
}
