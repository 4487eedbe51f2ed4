import { ConfigError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { warnOnce } from '../../../base/warn.ts'
import {
  asPlanes,
  bandRange,
  BrokenFiles,
  extentOf,
  highestDeepLevel,
  resizedPixels,
  stretchedBand,
  stretchedPixels,
  wideRange,
} from '../../readers/image-file.ts'
import { type LevelRange, warnOfFurtherBand, withTrueBands } from '../../readers/scientific-tiff.ts'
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
  const range = input.resize ? undefined : await rangeOfAll(collection, wideRange)
  return range ? { ...input, range } : input
}

/** Undefined if `rangeIn` finds no range in a few of the images. */
async function rangeOfAll(collection: Collection, rangeIn: typeof wideRange): Promise<LevelRange | undefined> {
  if (!(await readSome(collection, rangeIn)).some(Boolean)) return undefined
  const ranges = (await readSome(collection, rangeIn, collection.examples.length)).filter((range) => range !== undefined)
  const range = ranges.reduce((a, b) => [Math.min(a[0], b[0]), Math.max(a[1], b[1])])
  return range.every(Number.isFinite) ? range : undefined
}

/** Lets a new network read the further band of the images, unless it has only one level. */
export async function withFurtherBand(input: ImageInput, collection: Collection): Promise<ImageInput> {
  const range = (await hasFurtherBand(collection)) && (await rangeOfAll(collection, (content, path) => bandRange(content, path, true)))
  return range && range[0] < range[1] ? { ...input, furtherBand: range } : input
}

/** Whether most of a few images have a band such as infrared. */
export async function hasFurtherBand(collection: Collection): Promise<boolean> {
  const ranges = await readSome(collection, bandRange)
  return 2 * ranges.filter(Boolean).length > ranges.length
}

/** This is no fault of the file, so a folder does not skip it. */
function lacksBand(path: string): ConfigError {
  const what = `images: ${path} lacks a band of the training images`
  return new ConfigError(faultText(what, 'a further one, such as infrared', 'only grey or colours', 'use TIFF files with all their bands'))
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
  typeOf: ({ channels, size, furtherBand }) => ({ dtype: 'uint8', shape: [channels + (furtherBand ? 1 : 0), ...size] }),
  decoder: (input, _, budget) => async (file) => {
    const [stored, path] = [await contentOf(file), file.path]
    if (budget) {
      const { width, height } = await extentOf(stored, path)
      budget.spend('pixels', width * height)
    }
    const { channels, size, resize, usedBits, furtherBand } = input
    const content = furtherBand ? await withTrueBands(stored, true) : stored
    const { data, extent } = await (resize ? resizedPixels(path, resize, content) : stretchedPixels(content, path, input))
    // Finding the highest level decodes the file again, so only images with a white pixel are checked.
    if (usedBits && data.includes(255) && ((await highestDeepLevel(content, path)) ?? 0) >= 2 ** usedBits)
      warnOnce(input, `some images have levels above ${2 ** usedBits - 1}, which count as white (the training images had none)`)
    if (!furtherBand) await warnOfFurtherBand(content, path)
    if (resize) return { parts: [data], extent }
    const band = furtherBand ? await stretchedBand(content, path, size, furtherBand) : new Uint8Array()
    if (!band) throw lacksBand(path)
    const planes = asPlanes(data, channels, new Uint8Array(channels * size[0] * size[1] + band.length))
    planes.set(band, planes.length - band.length)
    return { parts: [planes], extent }
  },
}
