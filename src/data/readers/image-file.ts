/** Decodes one image file with sharp, which is loaded on demand because other formats do not need it. */
import { statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { DataError, messageOf } from '../../base/errors.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { loadSharp } from '../../base/memory/optional-packages.ts'
import { faultAt, fileFault, openFault } from '../files/file-fault.ts'
import { imageResizer, type ImageResize, scaledSize } from '../image-resize.ts'
import { withDistinctPalette } from './distinct-palette.ts'
import {
  asPhoto,
  furtherLevels,
  type LevelRange,
  rangeOf,
  scaled,
  warnOfFurtherBand,
  wideLevels,
  withTrueBands,
} from './scientific-tiff.ts'
import { correctTiffColours } from './tiff-colours.ts'
import type { Extent, ImageInput } from '../media/inputs/input-kind.ts'

/** The formats that can be read, for errors. */
export const imageFormats = 'PNG, JPEG, WebP, AVIF, TIFF or GIF'

/** The bytes of an image with red, green and blue. */
export interface ColourImage {
  readonly data: Uint8Array
  readonly height: number
  readonly width: number
  /** For an image of 16 bits: its exact levels, as fractions from 0 to 255. */
  readonly exact?: Float32Array
}

type Image = ReturnType<Awaited<ReturnType<typeof loadSharp>>>

/** Many cameras write files that cause a harmless warning. A truncated file is still an error. */
const decoding = { ignoreIcc: true, failOn: 'error' } as const

/** The first byte of a PNG file. Its colours are always grey or RGB. */
const pngMark = 0x89
/** The position of the bits per channel in a PNG file. */
const pngDepthAt = 24

/**
 * The stored pixels, turned upright, with the channels of each pixel next to each other. Transparency is ignored.
 * @param size - Stretches the image to this height and width
 * @param isLenient - Ignores the EXIF orientation, and the lower half of 16 bits
 */
export async function storedPixels(file: string, size?: readonly [height: number, width: number], isLenient = false): Promise<ColourImage> {
  const sharp = await loadSharp()
  const stored = await bytesOf(file)
  try {
    const bytes = isLenient ? stored : await asPhoto(stored, file)
    await warnOfFurtherBand(stored, file)
    const image = sharp(bytes, { ...decoding, autoOrient: !isLenient }).removeAlpha()
    const isPlainPng = bytes[0] === pngMark && bytes[pngDepthAt] !== 16
    const { space, depth } = isPlainPng ? { space: 'srgb', depth: 'uchar' } : await image.metadata()
    if (size) image.resize(size[1], size[0], { fit: 'fill' })
    return depth === 'ushort' && !isLenient && /^(grey|rgb)16$/.test(space)
      ? await deepPixelsOf(image)
      : await pixelsOf(image, space, bytes)
  } catch (error) {
    throw unreadable(file, error)
  }
}

/**
 * The decoder first shrinks a photo with more pixels than this to `mostDetail` times the size of the result. This is many times faster,
 * and changes the result by about one level of 255.
 */
const mostExactPixels = 2 ** 20
const mostDetail = 3

/**
 * The image as a viewer shows it, upright and on a white background, resized for a model. The result has three planes.
 * @param content - The bytes of the image, if `file` is only its name
 */
export async function resizedPixels(
  file: string,
  resize: ImageResize,
  content?: Uint8Array,
): Promise<ColourImage & { readonly extent: Extent }> {
  const sharp = await loadSharp()
  const stored = content ?? (await bytesOf(file))
  try {
    const bytes = await asPhoto(stored, file)
    await warnOfFurtherBand(stored, file)
    const image = sharp(bytes, { ...decoding, autoOrient: true })
    const { space, hasAlpha, autoOrient: upright, orientation = 1 } = await image.metadata()
    const scaledTo = scaledSize(upright.height, upright.width, resize)
    const [height, width] = [Math.min(upright.height, mostDetail * scaledTo[0]), Math.min(upright.width, mostDetail * scaledTo[1])]
    if (upright.height * upright.width > mostExactPixels) image.resize(width, height, { fit: 'fill' })
    if (hasAlpha) image.flatten({ background: 'white' })
    const whole = await pixelsOf(image, space, bytes)
    const data = new Uint8Array(3 * resize.size[0] * resize.size[1])
    imageResizer({ ...whole, channels: 3, isInterleaved: true }, resize, scaledTo)(whole.data, data)
    return { data, height: resize.size[0], width: resize.size[1], extent: { ...upright, orientation } }
  } catch (error) {
    throw unreadable(file, error)
  }
}

/**
 * The image as a viewer shows it, stretched by the decoder. That is several times faster than the arithmetic of Pillow.
 * @param input - Only the lowest `usedBits` count in an image of 16 bits. Higher values become white
 */
export async function stretchedPixels(stored: Uint8Array, file: string, { size: [height, width], usedBits = 16, range }: ImageInput) {
  const sharp = await loadSharp()
  try {
    const content = await asPhoto(stored, file, range)
    const image = sharp(content, { ...decoding, autoOrient: true })
    const { space, depth, autoOrient: upright, orientation = 1 } = await image.metadata()
    image.flatten({ background: 'white' }).resize(width, height, { fit: 'fill', kernel: 'linear' })
    if (depth === 'ushort' && usedBits < 16) image.linear(2 ** (16 - usedBits))
    return { ...(await pixelsOf(image, space, content)), extent: { ...upright, orientation } }
  } catch (error) {
    throw unreadable(file, error)
  }
}

/** The further band of an image, stretched like its colours. Undefined if it has none. */
export async function stretchedBand(content: Uint8Array, file: string, [height, width]: ImageInput['size'], range: LevelRange) {
  const sharp = await loadSharp()
  try {
    const levels = await furtherLevels(content)
    const image = levels && sharp(await scaled(levels, range))
    return await image?.resize(width, height, { fit: 'fill', kernel: 'linear' }).toColourspace('b-w').raw().toBuffer()
  } catch (error) {
    throw unreadable(file, error)
  }
}

/** The lowest and the highest level of the further band of an image. Undefined if it has none. */
export async function bandRange(content: Uint8Array, file: string, isBand = false): Promise<LevelRange | undefined> {
  try {
    const levels = await furtherLevels(await withTrueBands(content, isBand))
    return levels && rangeOf(levels)
  } catch (error) {
    throw unreadable(file, error)
  }
}

/** Reads only the header of an image. */
export async function extentOf(content: Uint8Array, file: string): Promise<Extent> {
  const sharp = await loadSharp()
  try {
    const { autoOrient: upright, orientation = 1 } = await sharp(content, decoding).metadata()
    return { ...upright, orientation }
  } catch (error) {
    throw unreadable(file, error)
  }
}

/** The highest level of an image with 16 bits per channel. Undefined for other images. */
export async function highestDeepLevel(content: Uint8Array, file: string): Promise<number | undefined> {
  const sharp = await loadSharp()
  try {
    const image = sharp(content, decoding)
    const { depth, hasAlpha } = await image.metadata()
    if (depth !== 'ushort') return undefined
    const { channels } = await image.stats()
    return Math.max(...(hasAlpha ? channels.slice(0, -1) : channels).map(({ max }) => max))
  } catch (error) {
    throw unreadable(file, error)
  }
}

/** The lowest and the highest level of an image with floats, or with signed or wide integers. Undefined for other images. */
export async function wideRange(content: Uint8Array, file: string): Promise<LevelRange | undefined> {
  const levels = await wideLevels(content, file).catch((error: unknown) => Promise.reject(unreadable(file, error)))
  return levels && rangeOf(levels)
}

/** The image as a viewer shows it, for drawing on. An image of 16 bits is brightened, because it may use only a few of them. */
export async function viewedImage(stored: Uint8Array, file: string): Promise<Image> {
  const sharp = await loadSharp()
  const content = await asPhoto(stored, file, 'own')
  const image = sharp(content, { failOn: decoding.failOn, autoOrient: true }).flatten({ background: 'white' })
  const highest = await highestDeepLevel(content, file)
  if (!highest) return image
  // In one pipeline, sharp would also brighten what the caller draws.
  const brightened = image.linear(2 ** 16 / (highest + 1)).png({ compressionLevel: 0 })
  return sharp(await brightened.toBuffer())
}

/**
 * The pixels of a mask: one whole number, or three bytes of a colour. Transparent pixels are black. If the objects are black
 * too, the opacity is the grey level.
 */
export async function labelPixels(content: Uint8Array, file: string) {
  const sharp = await loadSharp()
  const upright = { ...decoding, autoOrient: true }
  try {
    const levels = await wideLevels(content, file)
    if (levels?.channels === 1) {
      const fraction = levels.data.find((level) => !Number.isInteger(level))
      if (fraction === undefined) return { ...levels, isLossy: false }
      throw faultAt({ area: 'masks', path: file }, 'the mask has no classes', 'whole numbers', String(fraction), 'round its values')
    }
    const image = sharp(withDistinctPalette(content), upright)
    const { space, format, hasAlpha } = await image.metadata()
    const isDeep = space === 'grey16'
    const { data, info } = await image
      .flatten({ background: 'black' })
      .toColourspace(isDeep || space === 'b-w' ? space : 'srgb')
      .raw({ depth: isDeep ? 'ushort' : 'uchar' })
      .toBuffer({ resolveWithObject: true })
    const { width, height, channels } = info
    const opacity =
      hasAlpha && isUniform(data) && (await sharp(content, upright).extractChannel('alpha').toColourspace('b-w').raw().toBuffer())
    if (opacity && !isUniform(opacity)) return { data: opacity, width, height, channels: 1, isLossy: false }
    return { data: isDeep ? new Uint16Array(new Uint8Array(data).buffer) : data, width, height, channels, isLossy: format === 'jpeg' }
  } catch (error) {
    throw unreadable(file, error)
  }
}

const isUniform = (bytes: Uint8Array): boolean => bytes.every((byte) => byte === bytes[0])

/** sharp gets the bytes instead of the name, because it would remember an earlier file of that name. */
async function bytesOf(path: string): Promise<Uint8Array> {
  requirePlainFile(path)
  return await readFile(path).catch((error: unknown) => Promise.reject(openFault(path, error)))
}

/** Opening a pipe would wait for a writer. @throws {DataError} unless the path names a file */
export function requirePlainFile(path: string): void {
  try {
    const found = statSync(path)
    if (found.isFile()) return
    const [got, mend] = found.isDirectory()
      ? ['a folder', 'list its files, or read images with data.readFile(folder, { resize: model.table.image })']
      : ['a pipe or a device', 'save it as a file first']
    throw fileFault({ area: 'data', path, what: 'cannot be opened', expected: 'a file', got, mend })
  } catch (error) {
    throw openFault(path, error)
  }
}

async function pixelsOf(image: Image, space: string, file: Uint8Array): Promise<ColourImage> {
  const isPrint = space === 'cmyk'
  // sharp hangs or gives wrong colours if it processes Lab pixels before it converts them.
  if (space.startsWith('lab')) image.pipelineColourspace('srgb')
  if (isPrint) image.pipelineColourspace('cmyk')
  const { data, info } = await image
    .toColourspace(isPrint ? 'cmyk' : 'srgb')
    .raw({ depth: 'uchar' })
    .toBuffer({ resolveWithObject: true })
  correctTiffColours(file, data)
  return { data: isPrint ? screenColours(data) : data, height: info.height, width: info.width }
}

async function deepPixelsOf(image: Image): Promise<ColourImage> {
  const { data, info } = await image.toColourspace('rgb16').raw({ depth: 'ushort' }).toBuffer({ resolveWithObject: true })
  const exact = Float32Array.from(new Uint16Array(new Uint8Array(data).buffer), (level) => level / 257)
  return { data: Uint8Array.from(exact), exact, height: info.height, width: info.width }
}

function unreadable(path: string, error: unknown): Error {
  if (error instanceof DataError) return error
  const got = messageOf(error)
  if (got.includes('exceeds pixel limit'))
    return faultAt(
      { area: 'images', path },
      'the image is too large',
      'at most 268 million pixels',
      'more',
      'shrink it, or cut it into tiles',
      error,
    )
  // A TIFF file may be whole, but have one of many rare compressions and layouts.
  const mend = /\.(bmp|p[bgp]m)$/i.test(path)
    ? 'save it as PNG'
    : /\.tiff?$/i.test(path)
      ? 'if another program opens it, save it as PNG'
      : 'fetch it again, or remove it'
  return faultAt({ area: 'images', path }, 'the image cannot be read', `a complete ${imageFormats} image`, got, mend, error)
}

export function noteOfBroken(files: readonly string[], noun = 'image'): string {
  const fix = noun === 'image' ? 'save them again as PNG or JPEG' : 'fetch them again'
  return shownText(`${noun}s that cannot be read are left out, here ${files.length}: ${listed(files)} (${fix})`)
}

/** Collects the files that cannot be read, so that one broken photo does not end the reading of a folder. */
export class BrokenFiles {
  readonly #errors = new Map<string, DataError>()
  readonly #noun: string
  readonly #isStrict: boolean

  /** @param options - With `isStrict`, no file is skipped */
  constructor({ noun = 'image', isStrict = false } = {}) {
    this.#noun = noun
    this.#isStrict = isStrict
  }

  get files(): readonly string[] {
    return [...this.#errors.keys()].sort()
  }

  /** The error of the first file. */
  get error(): DataError | undefined {
    return this.#errors.get(this.files[0])
  }

  get note(): string | undefined {
    return this.#errors.size === 0 ? undefined : noteOfBroken(this.files, this.#noun)
  }

  /** Returns undefined if the file is broken. */
  async skip<T>(file: string, decoded: Promise<T>): Promise<T | undefined> {
    try {
      return await decoded
    } catch (error) {
      if (this.#isStrict || !(error instanceof DataError)) throw error
      this.#errors.set(file, error)
      return undefined
    }
  }
}

/** Converts CMYK to RGB, rounded as in Pillow. */
function screenColours(inks: Uint8Array): Uint8Array {
  const colours = new Uint8Array((inks.length / 4) * 3)
  for (let from = 0, at = 0; from < inks.length; from += 4) {
    const light = 255 - inks[from + 3]
    for (let ink = from; ink < from + 3; ink++) {
      const product = inks[ink] * light + 128
      colours[at++] = light - (((product >> 8) + product) >> 8)
    }
  }
  return colours
}

/** Converts pixels of red, green and blue to three planes, or to one of grey. */
export function asPlanes<Planes extends Uint8Array | Float32Array>(data: ArrayLike<number>, channels: 1 | 3, into: Planes): Planes {
  const greyOf = into instanceof Float32Array ? exactLuma : luma
  let at = 0
  if (channels === 1) for (let from = 0; from < data.length; from += 3) into[at++] = greyOf(data[from], data[from + 1], data[from + 2])
  else for (let channel = 0; channel < 3; channel++) for (let from = channel; from < data.length; from += 3) into[at++] = data[from]
  return into
}

/** The brightness of a colour by ITU-R BT.601, rounded as in Pillow. */
function luma(red: number, green: number, blue: number): number {
  return (19_595 * red + 38_470 * green + 7471 * blue + 32_768) >> 16
}

const exactLuma = (red: number, green: number, blue: number): number => 0.299 * red + 0.587 * green + 0.114 * blue
