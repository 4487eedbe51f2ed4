import { warnOnce } from '../../../base/warn.ts'
import { asPlanes, BrokenFiles, extentOf, highestDeepLevel, resizedPixels, stretchedPixels, wideRange } from '../../readers/image-file.ts'
import { type Collection, evenSample, type TargetName } from '../collection.ts'
import { contentOf, withRow } from '../media-file.ts'
import type { Extent, ImageInput, InputKind } from './input-kind.ts'

/** The networks for images halve them five times. */
const sideUnit = 32

/** The longer side of the images of a new network, in pixels, unless the files are smaller. */
const usualSide = (target: TargetName): number => (target === 'boxes' ? 256 : target === 'mask' ? 192 : 128)

/** Applies `read` to a few images. @throws {DataError} if one cannot be read. With `skipsBroken`, only if none can */
async function readSome<T>(
  { examples, skipsBroken }: Collection,
  read: (content: Uint8Array, path: string) => Promise<T>,
  count = 15,
): Promise<T[]> {
  const broken = new BrokenFiles({ isStrict: !skipsBroken })
  const results: T[] = []
  for (const file of evenSample(examples, count)) {
    const reading = withRow(file, async () => results.push(await read(await contentOf(file), file.path)))
    await broken.skip(file.path, reading)
  }
  if (results.length === 0) throw broken.error
  return results
}

/** Microscopes and scanners often store 12 bits in files of 16, which would look almost black. */
async function withUsedBits(input: ImageInput, collection: Collection): Promise<ImageInput> {
  if (input.resize) return input
  const bitsIn = async (count?: number): Promise<number | undefined> => {
    const levels = (await readSome(collection, highestDeepLevel, count)).filter((level) => level !== undefined)
    return levels.length === 0 ? undefined : [8, 10, 12, 14].find((bits) => levels.every((level) => level < 2 ** bits))
  }
  // A brighter image would become white, so all files are read if a few suggest fewer bits.
  const usedBits = (await bitsIn()) && (await bitsIn(collection.examples.length))
  return usedBits ? { ...input, usedBits } : input
}

/** Floats have no natural white, so all images of a model share the range of its training images. */
async function withRange(input: ImageInput, collection: Collection): Promise<ImageInput> {
  if (input.resize || !(await readSome(collection, wideRange)).some(Boolean)) return input
  const ranges = (await readSome(collection, wideRange, collection.examples.length)).filter((range) => range !== undefined)
  const range = ranges.reduce((a, b) => [Math.min(a[0], b[0]), Math.max(a[1], b[1])])
  return range.every(Number.isFinite) ? { ...input, range } : input
}

/** Whether a few images show that they give no dataset of bytes, because they have more bits or differ in size. */
export async function needDecoding(collection: Collection): Promise<boolean> {
  if ((await readSome(collection, highestDeepLevel)).some((level) => level !== undefined)) return true
  if ((await readSome(collection, wideRange)).some(Boolean)) return true
  const sizeOf = ({ width, height }: Extent): string => `${width} ${height}`
  return new Set((await readSome(collection, extentOf)).map(sizeOf)).size > 1
}

export const image: InputKind<ImageInput> = {
  async choose(collection, side) {
    const { target } = collection
    const extents = await readSome(collection, extentOf)
    const median = (name: keyof Extent): number => extents.map((extent) => extent[name]).sort((a, b) => a - b)[extents.length >> 1]
    const longer = Math.max(median('height'), median('width'))
    const scale = (side ?? Math.min(longer, usualSide(target))) / longer
    const scaled = (name: keyof Extent): number => sideUnit * Math.max(2, Math.round((scale * median(name)) / sideUnit))
    return { kind: 'image', channels: 3, size: [scaled('height'), scaled('width')] }
  },
  calibrate: async (input, collection) => await withRange(await withUsedBits(input, collection), collection),
  shapes: '[3, height, width] or [1, height, width]',
  forShape([channels, ...size]) {
    if (size.length !== 2 || (channels !== 1 && channels !== 3)) return undefined
    return { kind: 'image', channels, size: [size[0], size[1]] }
  },
  typeOf: ({ channels, size }) => ({ dtype: 'uint8', shape: [channels, ...size] }),
  decoder: (input, _, budget) => async (file) => {
    const [content, path] = [await contentOf(file), file.path]
    if (budget) {
      const { width, height } = await extentOf(content, path)
      budget.spend('pixels', width * height)
    }
    const { channels, size, resize, usedBits } = input
    const { data, extent } = await (resize ? resizedPixels(path, resize, content) : stretchedPixels(content, path, input))
    // Finding the highest level decodes the file again, so only images with a white pixel are checked.
    if (usedBits && data.includes(255) && ((await highestDeepLevel(content, path)) ?? 0) >= 2 ** usedBits)
      warnOnce(input, `some images have levels above ${2 ** usedBits - 1}, which count as white (the training images had none)`)
    return { parts: [resize ? data : asPlanes(data, channels, new Uint8Array(channels * size[0] * size[1]))], extent }
  },
}
