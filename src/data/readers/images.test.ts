import { mkdir, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { inflateSync } from 'node:zlib'
import sharp, { type Sharp } from 'sharp'
import { beforeAll, describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { readAround } from '../registry/read-rows.ts'
import { resolveSource } from '../registry/resolve-source.ts'
import { readFile } from './read-file.ts'

/** One CMYK pixel, saved as JPEG by Pillow. */
const printed =
  '/9j/7gAOQWRvYmUAZAAAAAAA/9sAQwABAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB/8AAFAgAAQABBEMRAE0R' +
  'AFkRAEsRAP/EABUAAQEAAAAAAAAAAAAAAAAAAAoI/8QAFBABAAAAAAAAAAAAAAAAAAAAAP/aAA4EQwBNAFkASwAAPwB/A262CYH/2Q=='

/** 40 × 30 pixels of the colour 200, 30, 40, saved as TIFF in Lab colours by Pillow, and deflated. */
const lab =
  'eNrtzDEKgDAQBMA9IyIWooXaiLXkFbb5ja+w8tHuyRX+wSWzZAm5KyWjBdABVsPYdsaib0xlCYn3xSR2f/c00X16jP83M8W7z8yfPUv0oQfWzx68O/ycRxYRERER' +
  'EZEfegCSEwFY'

/** 4 × 2 pixels of the same colour, as an uncompressed TIFF in YCbCr colours, and deflated. */
const yCbCr =
  'eNrz9NRi4GBgYOBhYGBkYWAEsliAmBHKZgJhRmYGZiA9D4iZgWyQOAizQdlsQCwIVX8FiEWh4iA9YkjmiEPZEkAsg2SOEBMzWJ4R' +
  'CEWYWMHmLWGAAA4wZICq/A+lGwjwAzOuYEUA6swUhQ=='

describe('images', () => {
  const folder = tempFolder('images')
  it('reads the images outside the classes as unlabelled only on request', async () => {
    for (const file of ['cat/a.png', 'unlabelled/b.png', 'c.png']) await paint(`few/${file}`, 'red', 2, 2)
    const kept = await readFile(join(folder, 'few'), { unlabelled: 'keep' })
    expect([kept.classes, [...kept.target!.values]]).toEqual([['cat'], [0, -1, -1]])
    expect((await resolveSource(kept.source!)).hash).toBe(kept.hash)
    expect(await readFile(join(folder, 'few'))).toMatchObject({ classes: ['cat', 'unlabelled'], rows: 2 })
  })

  it('says how many photos of other formats are left out', async () => {
    await paint('phone/cat/a.png', 'red', 2, 2)
    await writeFile(join(folder, 'phone/cat/b.HEIC'), '')
    expect((await readFile(join(folder, 'phone'))).assumed).toEqual([{ kind: 'rows', text: expect.stringContaining('left out, here 1') }])
  })

  it('says how many images are left out because they are in deeper folders', async () => {
    for (const file of ['cat/a.png', 'cat/2024/b.png', 'dog/2023/may/c.png']) await paint(`albums/${file}`, 'red', 2, 2)
    const text = expect.stringContaining('such as cat/2024, are left out, here 2')
    expect(await readFile(join(folder, 'albums'))).toMatchObject({ classes: ['cat'], rows: 1, assumed: [{ kind: 'rows', text }] })
  })

  beforeAll(async () => {
    await paint('pets/cat/a.png', 'red', 4, 2)
    await paint('pets/cat/b.jpg', 'blue', 4, 2)
    await paint('pets/dog/c.PNG', 'lime', 4, 2)
    await paint('mixed/x.png', 'red', 4, 2)
    await paint('mixed/y.png', 'red', 5, 2)
    await paint('parts/train/cat/a.png', 'white', 3, 3)
    await paint('parts/train/dog/a.png', 'black', 3, 3)
    await paint('parts/test/dog/b.png', 'black', 9, 9)
  })
  const paint = async (name: string, background: string, width: number, height: number): Promise<void> => {
    await mkdir(dirname(join(folder, name)), { recursive: true })
    await sharp({ create: { width, height, channels: 3, background } })
      .toFormat(name.endsWith('jpg') ? 'jpeg' : 'png')
      .toFile(join(folder, name))
  }

  it('reads images as uint8 planes, and folders as classes', async () => {
    const dataset = await readFile(join(folder, 'pets'))
    expect(dataset.features.shape).toEqual([3, 3, 2, 4])
    expect(dataset.classes).toEqual(['cat', 'dog'])
    expect([...dataset.target!.values]).toEqual([0, 0, 1])
    expect([...dataset.features.values.subarray(0, 24)]).toEqual([...Array(8).fill(255), ...Array(16).fill(0)])
    expect([...dataset.features.values.subarray(48)]).toEqual([...Array(8).fill(0), ...Array(8).fill(255), ...Array(8).fill(0)])
    expect((await resolveSource(dataset.source!)).hash).toBe(dataset.hash)
  })

  it('decodes a JPEG with extraneous bytes, and leaves out broken photos, also for workers', async () => {
    for (const file of ['cat/c.jpg', 'dog/d.jpg']) await paint(`broken/${file}`, 'red', 64, 64)
    const photo = await sharp(join(folder, 'broken/cat/c.jpg')).jpeg().toBuffer()
    const scan = photo.indexOf('ffda', 0, 'hex')
    await writeFile(join(folder, 'broken/cat/a.jpg'), photo.subarray(0, -12))
    await writeFile(join(folder, 'broken/cat/b.jpg'), Buffer.concat([photo.subarray(0, scan), Buffer.of(1, 2, 3), photo.subarray(scan)]))
    await writeFile(join(folder, 'broken/dog/a.png'), '')
    const whole = await readFile(join(folder, 'broken'))
    expect([...whole.target!.values]).toEqual([0, 0, 1])
    expect(whole.assumed![0].text).toMatch(/left out, here 2: .*cat\/a\.jpg, .*dog\/a\.png/)
    const { dataset } = await readAround(whole.source!, { ...whole, width: 3 * 64 * 64, targetDtype: 'int32' }, { start: 2, end: 3 })
    expect([...dataset.target!.values]).toEqual([1])
    expect((await readFile(join(folder, 'broken'), { rows: 2 })).rows).toBe(2)
  })

  it.each(Object.entries({ lab, yCbCr }))('converts a TIFF in %s colours', async (name, file) => {
    await mkdir(join(folder, name))
    await writeFile(join(folder, name, 'a.tif'), inflateSync(Buffer.from(file, 'base64')))
    for (const options of [{}, { size: 8 }]) {
      const { values } = (await readFile(join(folder, name), options)).features
      for (const [plane, level] of [200, 30, 40].entries()) expect(Math.abs(values[(plane * values.length) / 3] - level)).toBeLessThan(5)
    }
  })

  it('follows links to the folders of classes, unless they repeat images', async () => {
    await paint('linked/cat/a.png', 'red', 4, 2)
    for (const [name, target] of Object.entries({ dog: '../pets/dog', latest: 'cat', 'cat/up': '..' }))
      await symlink(target, join(folder, 'linked', name))
    expect(await readFile(join(folder, 'linked'))).toMatchObject({ classes: ['cat', 'dog'], rows: 2 })
  })

  it('resizes to size, and converts to grey with channels: 1', async () => {
    const options = { reader: 'images', size: 3, channels: 1 } as const
    expect((await readFile(join(folder, 'mixed'), options)).features.shape).toEqual([2, 1, 3, 3])
    await expect(readFile(join(folder, 'mixed'))).rejects.toThrow(
      /y\.png: the images have different sizes — expected 2 × 4, like the first image, got 2 × 5/,
    )
  })

  it('matches Pillow for grey values and transparent pixels, and ignores the EXIF orientation', async () => {
    const file = async (name: string, make: (image: Sharp) => Sharp): Promise<number[]> => {
      const own = join(folder, 'pixels', name)
      await mkdir(own, { recursive: true })
      const colours = Buffer.from([255, 0, 0, 0, 0, 255, 0, 255])
      await make(sharp(colours, { raw: { width: 2, height: 1, channels: 4 } })).toFile(join(own, name))
      return [...(await readFile(own)).features.values]
    }
    const grey = async (name: string): Promise<number[]> => [
      ...(await readFile(join(folder, 'pixels', name), { reader: 'images', channels: 1 })).features.values,
    ]
    expect(await file('clear.png', (image) => image.png())).toEqual([255, 0, 0, 255, 0, 0])
    expect(await grey('clear.png')).toEqual([76, 150])
    const turned = await file('turned.tif', (image) => image.removeAlpha().withMetadata({ orientation: 6 }).tiff({ compression: 'lzw' }))
    expect(turned).toEqual([255, 0, 0, 255, 0, 0])
    await mkdir(join(folder, 'inks'))
    await writeFile(join(folder, 'inks', 'x.jpg'), Buffer.from(printed, 'base64'))
    expect([...(await readFile(join(folder, 'inks'))).features.values]).toEqual([204, 44, 124])
  })

  it('reads test rows from their own folder, with the classes of the training rows', async () => {
    const { rows, test } = await readFile(join(folder, 'parts'))
    expect([rows, test!.rows, ...test!.target!.values]).toEqual([2, 1, 1])
    expect(test!.features.shape).toEqual([1, 3, 3, 3])
  })

  it('rejects a target option, an invalid image and a folder without images', async () => {
    const target = { target: 'y' } as object
    await expect(readFile(join(folder, 'pets'), target)).rejects.toThrow(
      "images: pets has no columns to choose the target from — expected no target, because the folder of an image is its class, got 'y' (leave out target)",
    )
    await mkdir(join(folder, 'bad'))
    await expect(readFile(join(folder, 'bad'))).rejects.toThrow(/bad: there are no images/)
    await writeFile(join(folder, 'bad', 'sales.csv'), 'a,b\n1,2\n')
    await expect(readFile(join(folder, 'bad'), { reader: 'images' })).rejects.toThrow(/no images .* name its file: .*sales\.csv\)$/)
    await writeFile(join(folder, 'bad', 'x.png'), 'no image')
    await expect(readFile(join(folder, 'bad'))).rejects.toThrow(/x\.png: the image cannot be read/)
  })
})
