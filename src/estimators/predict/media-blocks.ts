import { basename } from 'node:path'
import { throwIfAborted } from '../../base/abort.ts'
import { shownText } from '../../base/text/fault-text.ts'
import type { Dataset } from '../../data/dataset.ts'
import { imageFile, isFolder, partFiles } from '../../data/files/part-files.ts'
import type { ImageResize } from '../../data/image-resize.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { BrokenImages } from '../../data/readers/image-file.ts'
import { foldersFrom, imagesBelow, noteOfOtherImages } from '../../data/readers/images.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { imageBatches } from '../../nn/pretrained/image-rows.ts'
import type { FileBlock } from './file-reading.ts'

/** Blocks are short, because images are large, and the progress moves only between blocks. */
export const imageBlockRows = 16

/**
 * Reads the input of a pretrained model for images: from an image, all images below a folder, a pattern, or a dataset such as a CIFAR
 * batch. Each row keeps the name of its file.
 */
export async function* imageBlocks(
  path: string,
  resize: ImageResize,
  blockRows: number,
  context: ReadContext,
  note?: (line: string) => void,
): AsyncGenerator<FileBlock> {
  const leftOut = isFolder(path) ? noteOfOtherImages(foldersFrom(path)) : undefined
  if (leftOut !== undefined) note?.(leftOut)
  const { onProgress, ...silent } = context
  const files = imagesOf(path)
  const dataset = files.length === 0 ? await readFile(path, undefined, silent) : undefined
  const total = dataset?.rows ?? files.length
  let done = 0
  for await (const rows of dataset ? datasetBlocks(dataset, path, resize, blockRows) : fileBlocks(files, resize, blockRows, note)) {
    throwIfAborted(context.signal, 'data: reading images')
    onProgress?.({ phase: 'read', name: basename(path), done, total, unit: 'rows' })
    yield rows
    done += rows.block.rows
  }
}

const widthOf = ({ size }: ImageResize): number => 3 * size[0] * size[1]

async function* datasetBlocks(dataset: Dataset, path: string, resize: ImageResize, blockRows: number): AsyncGenerator<FileBlock> {
  for await (const values of imageBatches(dataset, resize, blockRows)!) {
    const count = values.length / widthOf(resize)
    yield { block: { rows: count, values }, kept: Array.from({ length: count }, () => ({ file: shownText(path) })) }
  }
}

/** Leaves out broken files with a note. @throws {DataError} if all are broken */
async function* fileBlocks(
  files: readonly string[],
  resize: ImageResize,
  blockRows: number,
  note?: (line: string) => void,
): AsyncGenerator<FileBlock> {
  const broken = new BrokenImages()
  const width = widthOf(resize)
  const values = new Float32Array(Math.min(blockRows, files.length) * width)
  let kept: { file: string }[] = []
  const add = async (file: string): Promise<void> => {
    for await (const image of imageBatches([file], resize, 1)!) values.set(image, kept.length * width)
    kept.push({ file: shownText(file) })
  }
  for (const file of files) {
    await broken.skip(file, add(file))
    if (kept.length < blockRows) continue
    yield { block: { rows: blockRows, values }, kept }
    kept = []
  }
  if (kept.length > 0) yield { block: { rows: kept.length, values: values.subarray(0, kept.length * width) }, kept }
  if (broken.files.length === files.length) throw broken.error
  if (broken.note !== undefined) note?.(broken.note)
}

/** Empty if the path names other data. */
function imagesOf(path: string): readonly string[] {
  return isFolder(path) ? imagesBelow(path) : (partFiles(path) ?? [path]).filter((file) => imageFile.test(file))
}
