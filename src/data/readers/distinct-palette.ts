/** In a mask with a palette, the index is the class. But sharp gives only colours, and many palettes are filled up with black. */
import { crc32 } from 'node:zlib'

/** Pascal VOC gives this colour to the index 255, which marks pixels without a label. */
export const unlabelledColour = 0xe0e0c0

/** A PNG file in which each repeated colour of the palette is replaced. Any other file stays as it is. */
export function withDistinctPalette(file: Uint8Array): Uint8Array {
  const chunks = chunksBeforePixels(file)
  const found = chunks.get('PLTE')
  // With transparency, the opacity tells equal colours apart.
  if (!found || chunks.has('tRNS') || found.length > 3 * 256) return file
  const copy = Buffer.from(file)
  const { start, length } = found
  const colours = Array.from({ length: length / 3 }, (_, index) => copy.readUIntBE(start + 3 * index, 3))
  for (const [index, colour] of colours.entries()) {
    if (colours.indexOf(colour) === index) continue
    const grey = index * 0x010101
    copy.writeUIntBE(index === 255 ? unlabelledColour : colours.includes(grey) ? grey ^ 1 : grey, start + 3 * index, 3)
  }
  copy.writeUInt32BE(crc32(copy.subarray(start - 4, start + length)), start + length)
  return copy
}

/** The place of the content of each complete chunk, by its name. @see PNG, section 5.3 */
function chunksBeforePixels(file: Uint8Array): Map<string, { readonly start: number; readonly length: number }> {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length)
  const chunks = new Map<string, { start: number; length: number }>()
  if (bytes.toString('latin1', 1, 4) !== 'PNG') return chunks
  for (let start = 16; start <= bytes.length;) {
    const [length, name] = [bytes.readUInt32BE(start - 8), bytes.toString('latin1', start - 4, start)]
    if (name === 'IDAT' || start + length + 4 > bytes.length) break
    chunks.set(name, { start, length })
    start += length + 12
  }
  return chunks
}
