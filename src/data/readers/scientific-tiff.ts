/** Microscopes and satellites write TIFF files with floats, signed integers, infrared bands and stacks. sharp would cast them to a photo. */
import { basename } from 'node:path'
import { warnOnce } from '../../base/warn.ts'
import { loadSharp } from '../../base/memory/optional-packages.ts'
import { faultAt } from '../files/file-fault.ts'
import { fieldOf, isTiff, withField } from './tiff-fields.ts'

const tag = { bitsPerSample: 258, photometric: 262, samplesPerPixel: 277, extraSamples: 338, sampleFormat: 339 } as const
const unsigned = 1
/** The values of `extraSamples` for any band, and for an opacity by which the colours are not yet multiplied. */
const [unspecified, opacity] = [0, 2]
/** libtiff warns if a further band has no tag. */
const opening = { ignoreIcc: true, autoOrient: true, failOn: 'error' } as const
/** Maps mark missing pixels with such values as −9999 and −32768. */
const missingBelow = -9998

/** The levels that become black and white. */
export type LevelRange = readonly [black: number, white: number]

/** The stored values of an upright image, with the channels of each pixel next to each other. */
export interface Levels {
  readonly data: Float32Array
  readonly width: number
  readonly height: number
  readonly channels: 1 | 2 | 3 | 4
}

/** Undefined for an image of unsigned integers with at most 16 bits. @throws {DataError} for a stack of images */
export async function wideLevels(content: Uint8Array, path: string): Promise<Levels | undefined> {
  if (!isTiff(content)) return undefined
  if (fieldOf(content, tag.bitsPerSample)[0] === 64)
    throw faultAt({ area: 'images', path }, 'the levels have too many bits', 'at most 32', '64', 'save them as float32')
  requireFewBands(content, path)
  const sharp = await loadSharp()
  const { depth, space, pages = 1, width, height } = await sharp(content, opening).metadata()
  // A smaller second page is only a preview.
  const second = pages > 1 ? await sharp(content, { page: 1 }).metadata() : undefined
  if (second?.width === width && second.height === height)
    throw faultAt({ area: 'images', path }, 'the file is a stack', 'one image', `${pages} pages`, 'save each page as a file')
  if (depth === 'uchar' || depth === 'ushort' || space.startsWith('lab')) return undefined
  return await storedLevels(content, 'colours')
}

/** A band beside the grey or the colours, such as infrared. Undefined if the image has none, or only opacity. */
export async function furtherLevels(content: Uint8Array): Promise<Levels | undefined> {
  // sharp takes the last band for opacity.
  return furtherBands(content) === 1 ? await storedLevels(content, 'alpha') : undefined
}

/**
 * tifffile marks every fourth band as opacity. Real opacity is constant, or mostly none or full, so other bands lose that mark.
 * @param isBand - Whether the model is known to read a further band
 */
export async function withTrueBands(content: Uint8Array, isBand = false): Promise<Uint8Array> {
  if (!isTiff(content) || fieldOf(content, tag.extraSamples).join() !== String(opacity)) return content
  const unmarked = withField(content, tag.extraSamples, unspecified)
  const [bits] = fieldOf(content, tag.bitsPerSample)
  if (furtherBands(unmarked) !== 1 || bits < 8 || bits > 32) return content
  if (isBand) return unmarked
  const { data } = await storedLevels(unmarked, 'alpha')
  const full = bits === 32 ? 1 : 2 ** bits - 1
  const plain = data.reduce((count, level) => count + Number(level === 0 || level === full), 0)
  return 2 * plain >= data.length || data.every((level) => level === data[0]) ? content : unmarked
}

async function storedLevels(content: Uint8Array, bands: 'colours' | 'alpha'): Promise<Levels> {
  const sharp = await loadSharp()
  // sharp would cut off the negative values of 16 bits.
  const isShort = (await sharp(content, opening).metadata()).depth === 'short'
  const image = sharp(isShort ? withField(content, tag.sampleFormat, unsigned) : content, opening)
  const { space } = await image.metadata()
  const chosen = bands === 'alpha' ? image.extractChannel('alpha') : image.removeAlpha()
  const raw = chosen.pipelineColourspace(space).toColourspace(space).raw({ depth: 'float' })
  const { data, info } = await raw.toBuffer({ resolveWithObject: true })
  const values = new Float32Array(new Uint8Array(data).buffer)
  return {
    data: isShort ? values.map((value) => (value << 16) >> 16) : values,
    width: info.width,
    height: info.height,
    channels: info.channels,
  }
}

/** The bands of grey and of coloured images, by the field `photometric`. */
const shownBands: Readonly<Record<number, number>> = { 0: 1, 1: 1, 2: 3 }

/** The number of bands that are neither grey, colour nor opacity. */
function furtherBands(content: Uint8Array): number {
  if (!isTiff(content)) return 0
  const [bands = 1] = fieldOf(content, tag.samplesPerPixel)
  const shown = shownBands[fieldOf(content, tag.photometric)[0]] ?? bands
  return bands - shown - fieldOf(content, tag.extraSamples).filter((kind) => kind !== unspecified).length
}

/** A model reads grey or colour, and at most one further band. @throws {DataError} if there are more */
function requireFewBands(content: Uint8Array, path: string): void {
  if (furtherBands(content) <= 1) return
  const [bands] = fieldOf(content, tag.samplesPerPixel)
  const fix = "save at most four of them with photometric='rgb', or save all images as one .npz file"
  throw faultAt({ area: 'images', path }, 'the image has too many bands', 'grey or colours, and one further band', `${bands} bands`, fix)
}

/** For a model that reads only grey or colours. */
export async function warnOfFurtherBand(content: Uint8Array, path: string): Promise<void> {
  if (furtherBands(await withTrueBands(content)) === 1)
    warnOnce(tag, `${basename(path)} has a further band, such as infrared, which this model does not read (a new media-cnn does)`)
}

/** The lowest and the highest level, without those that mark a missing pixel. */
export function rangeOf({ data }: Levels): LevelRange {
  let [black, white] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]
  for (const level of data) {
    if (!(level > missingBelow && Number.isFinite(level))) continue
    if (level < black) black = level
    if (level > white) white = level
  }
  return [black, white]
}

/**
 * A file that sharp shows rightly. An ordinary image stays as it is.
 * @param range - For {@link wideLevels}. `own` takes that of the image (default: they must look like those of a photo)
 * @throws {DataError} if the levels need a range, or for a stack of images
 */
export async function asPhoto(stored: Uint8Array, path: string, range?: LevelRange | 'own'): Promise<Uint8Array> {
  if (!isTiff(stored)) return stored
  const content = await withTrueBands(stored)
  const levels = await wideLevels(content, path)
  if (!levels) return await withoutExtraBand(content)
  if (range) return await scaled(levels, range === 'own' ? rangeOf(levels) : range)
  // sharp takes colours from 0 to 1, and grey levels from 0 to 255.
  const [lowest, highest] = rangeOf(levels)
  const isPhoto = lowest >= 0 && (levels.channels === 1 ? highest <= 255 && (highest > 1 || highest === 0) : highest <= 1)
  if (isPhoto && levels.channels > 1) return content
  if (isPhoto) return await scaled(levels, [0, 255])
  const got = `levels from ${Number(lowest.toPrecision(4))} to ${Number(highest.toPrecision(4))}`
  throw faultAt(
    { area: 'images', path },
    'the image is no photo',
    '8 or 16 bits',
    got,
    'convert it, or train --model media-cnn on such files',
  )
}

/** A PNG file in which the range reaches from black to white. */
export async function scaled({ data, ...raw }: Levels, [black, white]: LevelRange): Promise<Uint8Array> {
  const bytes = new Uint8ClampedArray(data.map((level) => (255 * (level - black)) / (white - black || 1)))
  return await (await loadSharp())(bytes, { raw }).png({ compressionLevel: 0 }).toBuffer()
}

/** A second or fourth band is opacity only if the file says so. Aerial photos have infrared there. */
async function withoutExtraBand(content: Uint8Array): Promise<Uint8Array> {
  if (furtherBands(content) !== 1) return content
  const image = (await loadSharp())(content, opening)
  const { space } = await image.metadata()
  return space === 'cmyk' ? content : await image.removeAlpha().toColourspace(space).png({ compressionLevel: 0 }).toBuffer()
}
