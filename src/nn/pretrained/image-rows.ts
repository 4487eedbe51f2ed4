/** Turns datasets of images into the input of a pretrained model: three planes of its size, with pixels of 0 to 1. */
import { throwIfAborted } from '../../base/abort.ts'
import type { Dataset } from '../../data/dataset.ts'
import { copyTensor } from '../../data/disk/blocks.ts'
import { cutRange, emptyArray, rowLength } from '../../data/disk/lazy-tensor.ts'
import { requireRoomToStore, RowWriter } from '../../data/disk/row-writer.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { imageResizer, type ImageResize, type Pixels } from '../../data/image-resize.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { DataError, ShapeError } from '../../base/errors.ts'

/** Bytes are always pixels of 0 to 255. The `normalize` of their dataset is ignored, because the model has its own. */
const ofBytes = { scale: 1 / 255, shift: 0 } as const

/**
 * The dataset and its test rows as a model for images reads them. Images that have the model's size are neither resized nor cropped. Large
 * results go to a scratch file.
 * @throws {ShapeError} if the rows are not images
 * @throws {DataError} if numbers other than bytes are not pixels of 0 to 1
 */
export function asModelImages(data: Dataset, resize: ImageResize, context: ReadContext = {}): Dataset {
  const test = data.test && asModelImages(data.test, resize, context)
  const { features, normalize, rows } = data
  if (hasModelSize(data, resize)) {
    if (features.dtype !== 'uint8') for (const _ of storedImages(data)) throwIfAborted(context.signal, 'data: checking images')
    const isScaled = features.dtype !== 'uint8' || (normalize.scale === ofBytes.scale && normalize.shift === 0)
    if (isScaled) return test === data.test ? data : changeDataset(data, { test })
    return changeDataset(data, { normalize: ofBytes, source: undefined, test })
  }
  const shape = [3, ...resize.size]
  requireRoomToStore(rows, widthOf(resize), `${rows.toLocaleString('en')} images of ${shape.join(' × ')}`)
  const writer = new RowWriter('uint8', rows * widthOf(resize))
  for (const image of resizedImages(data, resize)) {
    throwIfAborted(context.signal, 'data: resizing images')
    writer.append(image)
    context.onProgress?.({ phase: 'read', name: 'images', done: writer.length / image.length, total: rows, unit: 'rows' })
  }
  const plain = { featureNames: undefined, scaled: undefined, source: undefined }
  return changeDataset(data, { ...plain, features: writer.finish(shape), normalize: ofBytes, test })
}

/** The number of images that are predicted at once. Larger batches need more memory, and are no faster. */
export const imageBatchSize = 4

/** The values of one image, and how they become pixels of 0 to 1. */
interface Image {
  readonly values: ArrayLike<number>
  readonly normalize: Dataset['normalize']
}

/** Reads a dataset in batches, because the input of all images at once may not fit into memory. Each batch overwrites the one before it. */
export async function* imageBatches(rows: Dataset, resize: ImageResize, batchSize: number): AsyncGenerator<Float32Array> {
  const width = widthOf(resize)
  const batch = new Float32Array(batchSize * width)
  let filled = 0
  for (const { values, normalize } of datasetImages(rows, resize)) {
    const { scale, shift } = normalize
    for (let i = 0; i < width; i++) batch[filled + i] = values[i]! * scale + shift
    filled = (filled + width) % batch.length
    if (filled === 0) yield batch
  }
  if (filled > 0) yield batch.subarray(0, filled)
}

function* datasetImages(data: Dataset, resize: ImageResize): Generator<Image> {
  if (!hasModelSize(data, resize)) for (const values of resizedImages(data, resize)) yield { values, normalize: ofBytes }
  else yield* storedImages(data)
}

/** Each image overwrites the one before it. */
function* resizedImages(data: Dataset, resize: ImageResize): Generator<Uint8Array> {
  const resizeImage = imageResizer(layoutOf(data), resize)
  const [bytes, resized] = [new Uint8ClampedArray(rowLength(data.features)), new Uint8Array(widthOf(resize))]
  for (const { values, normalize } of storedImages(data)) {
    if (normalize === ofBytes) bytes.set(values)
    else for (let i = 0; i < bytes.length; i++) bytes[i] = 255 * (values[i]! * normalize.scale + normalize.shift)
    resizeImage(bytes, resized)
    yield resized
  }
}

/** Resizing with other tools may overshoot the range of pixels by this much. */
const overshoot = 0.25

/** Each image overwrites the one before it. @throws {DataError} if numbers other than bytes are not pixels of 0 to 1 */
function* storedImages({ name, rows, features, normalize }: Dataset): Generator<Image> {
  const values = emptyArray(features.dtype, rowLength(features))
  const isPixel = (value: number): boolean => Math.abs(value * normalize.scale + normalize.shift - 0.5) <= 0.5 + overshoot
  for (const range of cutRange({ start: 0, end: rows }, 1)) {
    copyTensor(features, range, values)
    const wrong = features.dtype === 'uint8' ? -1 : values.findIndex((value) => !isPixel(value))
    if (wrong >= 0) {
      const got = `${values[wrong]! * normalize.scale + normalize.shift} in row ${range.start}`
      const fix = 'the model normalises the images itself; divide pixels of 0 to 255 by 255'
      throw new DataError(faultText(`images: ${name} has values that are not pixels`, 'bytes, or numbers from 0 to 1', got, fix), {
        row: range.start,
      })
    }
    yield { values, normalize: features.dtype === 'uint8' ? ofBytes : normalize }
  }
}

const widthOf = ({ size: [height, width] }: ImageResize): number => 3 * height * width

function hasModelSize({ features }: Dataset, resize: ImageResize): boolean {
  return [[3, ...resize.size].join(), String(widthOf(resize))].includes(features.shape.slice(1).join())
}

/** The order of the pixels in a row. Channels may come first as in PyTorch, or last as in Keras. */
function layoutOf({ name, features }: Dataset): Omit<Pixels, 'values'> {
  const shape = features.shape.slice(1)
  const [first, second, third] = (shape.length === 2 ? [1, ...shape] : shape) as [number, number, number]
  if (shape.length === 2 || shape.length === 3) {
    if (first === 1 || first === 3) return { channels: first, height: second, width: third, isInterleaved: false }
    if (third === 1 || third === 3) return { height: first, width: second, channels: third, isInterleaved: true }
  }
  const expected = '[channels, height, width] with 1 or 3 channels'
  const fix = 'use a folder with one subfolder of images per class'
  throw new ShapeError(faultText(`images: the rows of ${name} are not images`, expected, `[${shape.join(', ')}]`, fix))
}
