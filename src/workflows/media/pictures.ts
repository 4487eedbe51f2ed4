/** Draws photos with their boxes or masks, spectrograms, and the frames of clips. */
import { colours } from '../../base/charts/svg.ts'
import { loadSharp } from '../../base/memory/optional-packages.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { html, type Markup } from '../../base/text/html.ts'
import { upTo } from '../../base/up-to.ts'
import { fileDecoder } from '../../data/media/inputs/index.ts'
import type { AudioInput, Extent, VideoInput } from '../../data/media/inputs/input-kind.ts'
import { framesPerSecond } from '../../data/media/inputs/log-mel.ts'
import { contentOf, type MediaFile } from '../../data/media/media-file.ts'
import { channelsOf, colourMark } from '../../data/media/targets/mask-values.ts'
import type { Labels, Mask } from '../../data/media/targets/target-kind.ts'
import type { Box, FoundBox } from '../../data/metrics/box-precision.ts'
import { viewedImage } from '../../data/readers/image-file.ts'

/** The things to draw on a photo. `pixels` gives the class of each pixel, at the size of the picture. */
export interface Marks {
  readonly boxes?: readonly (Box | FoundBox)[] | undefined
  readonly pixels?: ((size: Pick<Extent, 'width' | 'height'>) => Int32Array | Promise<Int32Array>) | undefined
}

/** A class of coloured masks keeps its colour. Undefined for the background, which has the value 0. */
export function colourOf(number: number, { values }: Labels): string | undefined {
  const value = values?.[number]
  if (value === 0) return undefined
  if (value !== undefined && value >= colourMark) return `#${value.toString(16).slice(1)}`
  // Further classes get hues that are the golden angle apart.
  const channels = upTo(3).map((third) => Math.round(115 + 100 * Math.cos(2.4 * number + (2 * Math.PI * third) / 3)))
  return colours[number] ?? `#${Buffer.from(channels).toString('hex')}`
}

/** A JPEG of the upright photo. @param side - Its longer side, in pixels */
export async function markedPhoto(
  file: MediaFile,
  extent: Extent,
  side: number,
  { boxes, pixels }: Marks,
  labels?: Labels,
): Promise<Buffer> {
  const scale = side / Math.max(extent.width, extent.height)
  const [width, height] = [extent.width, extent.height].map((length) => Math.ceil(scale * length))
  const photo = (await viewedImage(await contentOf(file), file.path)).resize(width, height, { fit: 'fill' })
  if (pixels) photo.composite([{ input: tint(await pixels({ width, height }), labels!), raw: { width, height, channels: 4 } }])
  if (boxes) {
    const frames = boxes.map((box) => frameOf(box, scale, Math.max(11, side / 50), labels!))
    const svg = html`<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" font-family="sans-serif">${frames}</svg>`
    photo.composite([{ input: Buffer.from(String(svg)) }])
  }
  return await photo.jpeg({ quality: 85, chromaSubsampling: '4:4:4' }).toBuffer()
}

function frameOf(box: Box | FoundBox, scale: number, letters: number, labels: Labels): Markup {
  const colour = colourOf(labels.classes.indexOf(box.class), labels)
  const [x, y, width, height] = [box.x, box.y, box.width, box.height].map((length) => scale * length)
  // XML forbids these two characters, even as entities.
  const title = shownText(box.class).replaceAll(/[\ufffe\uffff]/g, '') + ('score' in box ? ` ${box.score.toFixed(2)}` : '')
  return html`<rect x="${x}" y="${y}" width="${width}" height="${height}" fill="none" stroke="${colour}" stroke-width="${letters / 6}"/>
<text x="${x + 2}" y="${Math.max(letters, y - 3)}" font-size="${letters}" fill="#fff" stroke="${colour}" stroke-width="${letters / 3}" stroke-linejoin="round" paint-order="stroke">${title}</text>`
}

function tint(pixels: Int32Array, labels: Labels): Buffer {
  const bytes = labels.classes.map((_, number) => colourOf(number, labels)?.slice(1).concat('90') ?? '00000000').join('')
  const tints = new Uint32Array(new Uint8Array(Buffer.from(bytes, 'hex')).buffer)
  const layer = new Uint32Array(pixels.length)
  for (let at = 0; at < layer.length; at++) if (pixels[at] >= 0) layer[at] = tints[pixels[at]]
  return Buffer.from(layer.buffer)
}

/** A PNG with the grey levels or colours of the masks of training. */
export async function maskImage({ width, height, runs }: Mask, { values = [] }: Labels): Promise<Buffer> {
  const sharp = await loadSharp()
  const largest = Math.max(...values)
  const [channels, space] = largest >= colourMark ? ([3, 'srgb'] as const) : ([1, largest > 255 ? 'grey16' : 'b-w'] as const)
  const Levels = space === 'grey16' ? Uint16Array : Uint8Array
  const pixels = values.map((value) => new Uint8Array(Levels.from(channelsOf(value).slice(0, channels)).buffer))
  const data = new Levels(channels * width * height)
  const bytes = Buffer.from(data.buffer)
  for (let at = 0, start = 0; at < runs.length; at += 2) {
    const end = start + runs[at + 1] * pixels[0].length
    bytes.fill(pixels[runs[at]], start, end)
    start = end
  }
  return await sharp(data, { raw: { width, height, channels } }).toColourspace(space).png().toBuffer()
}

/** A JPEG with time from left to right and high sounds at the top. Loud parts are dark. */
export async function spectrogram(file: MediaFile, input: AudioInput): Promise<Buffer> {
  const [bands, length] = input.bands ? [input.bands, input.length] : [40, Math.ceil((framesPerSecond * input.length) / input.rate)]
  const { parts } = await fileDecoder({ ...input, bands, length }, 'loudest')(file)
  const image = (await loadSharp())(parts[0], { raw: { width: length, height: bands, channels: 1 } })
  return await image.flip().negate().resize(440, 110, { fit: 'fill' }).jpeg().toBuffer()
}

/** A JPEG with four frames side by side. */
export async function filmStrip(file: MediaFile, input: VideoInput): Promise<Buffer> {
  const [frames, [height, width]] = [4, input.size]
  const [planes] = (await fileDecoder({ ...input, frames }, 'whole')(file)).parts
  const stripWidth = frames * (width + 2)
  const strip = new Uint8Array(3 * height * stripWidth).fill(255)
  for (let at = 0; at < planes.length; at++) {
    const [x, y, plane] = [at % width, Math.floor(at / width) % height, Math.floor(at / (width * height))]
    strip[3 * (y * stripWidth + (plane % frames) * (width + 2) + x + 1) + Math.floor(plane / frames)] = planes[at]
  }
  return await (await loadSharp())(strip, { raw: { width: stripWidth, height, channels: 3 } })
    .jpeg({ quality: 90 })
    .toBuffer()
}
