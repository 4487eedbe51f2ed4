import type { Media } from '../../data/media/targets/target-kind.ts'
import type { TableJSON } from '../onnx/metadata.ts'
import { ConfigError } from '../../base/errors.ts'
import { shown } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { isDataset } from '../../data/dataset.ts'
import { imageBatches } from '../pretrained/image-rows.ts'

/** How a model reads files. Undefined if it reads none. A pretrained model for images stores only their size. */
export function mediaOf({ media, image }: Pick<TableJSON, 'media' | 'image'>): Media | undefined {
  return media ?? (image && { input: { kind: 'image', channels: 3, size: image.size, resize: image } })
}

/** Whether the rows of a script are files, as opposed to numbers or a dataset. A pretrained model takes pixels as plain bytes, too. */
export function areFiles(rows: unknown, { input }: Media): rows is readonly unknown[] {
  const bytes = input.kind === 'image' && input.resize ? Buffer : Uint8Array
  return Array.isArray(rows) && rows.some((row) => typeof row === 'string' || row instanceof bytes || row?.constructor === Object)
}

/** The input of a network in batches. Undefined for rows that are already numbers. */
export function mediaBatches(rows: unknown, media: Media, batchSize: number): AsyncIterable<Float32Array> | undefined {
  const { input } = media
  if (typeof rows === 'string')
    throw new ConfigError(faultText('predict: the rows cannot be read', 'a list of files', 'one string', `write [${shown(rows)}]`))
  if (isDataset(rows) && input.kind === 'image' && input.resize) return imageBatches(rows, input.resize, batchSize)
  return areFiles(rows, media) ? decodedBatches(rows, media, batchSize) : undefined
}

/** Most models read no files, and start faster without the decoders. */
async function* decodedBatches(rows: readonly unknown[], media: Media, batchSize: number): AsyncGenerator<Float32Array> {
  yield* (await import('./file-answers.ts')).fileBatches(rows, media, batchSize)
}
