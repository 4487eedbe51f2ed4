import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import sharp, { type Sharp } from 'sharp'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { imageResizer, type ImageResize } from '../image-resize.ts'
import { resolveSource } from '../registry/resolve-source.ts'
import { resizedPixels } from './image-file.ts'
import { readFile } from './read-file.ts'

const resize: ImageResize = { size: [8, 8], scaleTo: 10, filter: 'bicubic' }

/** An image whose red grows to the right, and whose green grows downwards. */
function ramps(height: number, width: number): { readonly values: Uint8Array; readonly image: Sharp } {
  const values = new Uint8Array(3 * height * width)
  for (let at = 0; at < height * width; at++) {
    values[3 * at] = (255 * (at % width)) / width
    values[3 * at + 1] = (255 * at) / (height * width)
  }
  return { values, image: sharp(values, { raw: { height, width, channels: 3 } }) }
}

const plain = (background: string, width = 12): Sharp => sharp({ create: { width, height: 9, channels: 4, background } })
const distance = (a: Uint8Array, b: Uint8Array): number => Math.max(...a.map((value, at) => Math.abs(value - b[at])))

describe('images that are resized for a model', () => {
  const folder = tempFolder('image-file')
  const read = async (name: string, image: Sharp): Promise<Uint8Array> => {
    await image.toFile(join(folder, name))
    return (await resizedPixels(join(folder, name), resize)).data
  }

  // The larger photo is shrunk by the decoder first.
  it.each([
    [30, 50],
    [900, 1300],
  ])('turns a photo of %i × %i upright by its EXIF orientation', async (height, width) => {
    const { values, image } = ramps(height, width)
    const expected = new Uint8Array(3 * 8 * 8)
    imageResizer({ height, width, channels: 3, isInterleaved: true }, resize)(values, expected)
    const turned = image.rotate(270).withMetadata({ orientation: 6 }).jpeg({ quality: 100, chromaSubsampling: '4:4:4' })
    expect(distance(await read('turned.jpg', turned), expected)).toBeLessThanOrEqual(4)
  })

  it('reads grey, 16-bit and transparent images, and a file that has changed', async () => {
    const levels = async (image: Sharp): Promise<number[]> => [...new Set(await read('same.png', image))]
    expect(await levels(plain('#505050').removeAlpha().toColourspace('b-w'))).toEqual([80])
    expect(await levels(plain('#505050').toColourspace('rgb16'))).toEqual([80])
    expect(await levels(plain('#00000000'))).toEqual([255])
    expect(await levels(plain('#00000000').toColourspace('b-w'))).toEqual([255])
  })

  it('reads a folder of mixed sizes, which other processes can read again', async () => {
    for (const [name, width] of [['red', 12] as const, ['blue', 3] as const]) {
      mkdirSync(join(folder, 'pets', name), { recursive: true })
      await plain(name, width).toFile(join(folder, 'pets', name, 'a.png'))
    }
    const pets = await readFile(join(folder, 'pets'), { resize })
    expect([pets.classes, pets.features.shape]).toEqual([
      ['blue', 'red'],
      [2, 3, 8, 8],
    ])
    expect([...pets.features.values.filter((_, at) => at % 64 === 0)]).toEqual([0, 0, 255, 255, 0, 0])
    expect((await resolveSource(pets.source!)).hash).toBe(pets.hash)
    await expect(readFile(join(folder, 'pets'), { resize, size: 8 })).rejects.toThrow('resize sets the size and the channels')
    await expect(readFile(join(folder, 'pets'), { resize: { ...resize, scaleTo: 4 } })).rejects.toThrow('table.image')
  })

  it('names a file that is missing, damaged or a folder', async () => {
    writeFileSync(join(folder, 'text.jpg'), 'no image')
    writeFileSync(join(folder, 'empty.jpg'), '')
    await expect(resizedPixels(join(folder, 'text.jpg'), resize)).rejects.toThrow(/text\.jpg: the image cannot be read/)
    await expect(resizedPixels(join(folder, 'empty.jpg'), resize)).rejects.toThrow(/empty\.jpg: the image cannot be read/)
    await expect(resizedPixels(join(folder, 'none.jpg'), resize)).rejects.toThrow(/none\.jpg: cannot be opened .* no such file/)
    await expect(resizedPixels(folder, resize)).rejects.toThrow('got a folder (list its files, or read images with data.readFile')
  })
})
