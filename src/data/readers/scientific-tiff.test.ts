import { expect, it } from 'vitest'
import { image, withFurtherBand } from '../media/inputs/image.ts'
import { mask, trueClasses } from '../media/targets/mask.ts'
import { callingThread } from '../splits/calling-thread.ts'

const side = 64

type ArrayType = { name: string; BYTES_PER_ELEMENT: number; from(values: number[]): { buffer: ArrayBuffer } }

/** An uncompressed TIFF whose left, middle and right parts have the given pixels. */
function tiff(Type: ArrayType, parts: number[][], { extraSample = 0, pages = 1 } = {}): Uint8Array {
  const bands = parts[0].length
  const pixels = Buffer.from(
    Type.from(Array.from({ length: side * side }, (_, at) => parts[Math.floor((3 * (at % side)) / side)]).flat()).buffer,
  )
  const format = Type.name.startsWith('Float') ? 3 : Type.name.startsWith('Int') ? 2 : 1
  const sizes = { 256: side, 257: side, 258: 8 * Type.BYTES_PER_ELEMENT, 259: 1, 262: bands > 2 ? 2 : 1, 273: 8, 277: bands, 278: side }
  const fields = Object.entries({ ...sizes, 279: pixels.length, ...(bands % 2 === 0 && { 338: extraSample }), 339: format })
  const directory = (page: number): Buffer => {
    const bytes = Buffer.alloc(6 + 12 * fields.length)
    bytes.writeUInt16LE(fields.length)
    for (const [at, [tag, value]] of fields.entries())
      bytes.set(new Uint8Array(Uint16Array.of(Number(tag), value < 2 ** 16 ? 3 : 4, 1, 0, value, value >> 16).buffer), 2 + 12 * at)
    if (page + 1 < pages) bytes.writeUInt32LE(8 + pixels.length + (page + 1) * bytes.length, bytes.length - 4)
    return bytes
  }
  const header = Buffer.from('II*\0\0\0\0\0')
  header.writeUInt32LE(8 + pixels.length, 4)
  return Buffer.concat([header, pixels, ...Array.from({ length: pages }, (_, page) => directory(page))])
}

/** The red of the three parts, as a model gets it that has learned from `training`. */
async function seen(content: Uint8Array, training = content): Promise<number[]> {
  const collection = { name: 'x', input: 'image', target: 'boxes', examples: [{ path: 'x', content: training }] } as const
  const input = await image.calibrate!(await image.choose(collection, undefined), collection)
  const { parts } = await image.decoder(input, 'loudest')({ content, path: 'y' })
  return [0, side / 2, side - 1].map((x) => parts[0][x])
}

it.each([
  [Float32Array, [0, 0.2, 1]],
  [Int16Array, [-1000, -200, 3000]],
  [Int32Array, [0, 20_000, 100_000]],
])('scales the levels of %o from black to white', async (Type, levels) => {
  expect(
    await seen(
      tiff(
        Type,
        levels.map((level) => [level]),
      ),
    ),
  ).toEqual([0, 51, 255])
})

it('keeps the range of the training images, without their missing pixels', async () => {
  expect(await seen(tiff(Float32Array, [[Number.NaN], [12], [14]]), tiff(Float32Array, [[-9999], [10], [20]]))).toEqual([0, 51, 102])
})

it('takes a fourth band for opacity only if the file says so', async () => {
  const parts = [0, 40, 255].map((band) => [30, 90, 60, band])
  expect(await seen(tiff(Uint8Array, parts))).toEqual([30, 30, 30])
  expect((await seen(tiff(Uint8Array, parts, { extraSample: 2 })))[0]).toBe(255)
})

it.each([
  [Uint8Array, [30, 90, 60], [50, 70, 150]],
  [Uint8Array, [30], [50, 70, 150]],
  [Uint16Array, [300, 900, 600], [1000, 2000, 6000]],
  [Int16Array, [300, 900, 600], [-1000, 0, 4000]],
  [Float32Array, [0.1, 0.2, 0.3], [0.5, 0.7, 1.5]],
])('gives a new network the further band of %o with %j', async (Type, colours, band) => {
  const content = tiff(
    Type,
    band.map((level) => [...colours, level]),
  )
  const collection = { name: 'x', input: 'image', target: 'boxes', examples: [{ path: 'x', content }] } as const
  const input = await withFurtherBand(await image.calibrate!(await image.choose(collection, undefined), collection), collection)
  const decode = image.decoder(input, 'loudest')
  const { parts } = await decode({ content, path: 'y' })
  expect(image.typeOf(input).shape).toEqual([4, side, side])
  expect([0, side / 2, side - 1].map((x) => parts[0][3 * side * side + x])).toEqual([0, 51, 255])
  await expect(decode({ content: tiff(Type, Array(3).fill(colours)), path: 'y' })).rejects.toThrow('lacks a band')
})

it('takes a band that is marked as opacity for infrared, if it is neither none nor full', async () => {
  const parts = [50, 70, 150].map((band) => [30, 90, 60, band])
  const content = tiff(Uint8Array, parts, { extraSample: 2 })
  expect(await seen(content)).toEqual([30, 30, 30])
  const collection = { name: 'x', input: 'image', target: 'boxes', examples: [{ path: 'x', content }] } as const
  expect((await withFurtherBand(await image.choose(collection, undefined), collection)).furtherBand).toEqual([50, 150])
})

it('refuses a stack, and floats for a model of photos', async () => {
  const photo = tiff(Uint8Array, [[0], [9], [99]])
  await expect(seen(tiff(Uint8Array, [[0], [9], [99]], { pages: 3 }), photo)).rejects.toThrow('expected one image, got 3 pages')
  await expect(seen(tiff(Float32Array, [[0], [0.2], [1]]), photo)).rejects.toThrow('got levels from 0 to 1')
})

it('reads masks in their own type', async () => {
  const example = { path: 'x', mask: { path: 'mask', content: tiff(Int32Array, [[300], [600], [-1]]) } }
  const labels = await mask.survey(
    { name: 'x', input: 'image', target: 'mask', examples: [example] },
    { workers: callingThread, note() {} },
  )
  const classes = await trueClasses(example, labels, { width: side, height: side, orientation: 1 }, { width: 3, height: 1 })
  expect([labels.classes, [...classes]]).toEqual([
    ['300', '600'],
    [0, 1, -1],
  ])
})

it('keeps both bytes of signed colours', async () => {
  const reds = [-100, -40, 155]
  expect(
    await seen(
      tiff(
        Int16Array,
        reds.map((red) => [red, 0, 0]),
      ),
    ),
  ).toEqual([0, 60, 255])
})

it('refuses an image of which several bands would be lost', async () => {
  await expect(seen(tiff(Uint8Array, Array(3).fill([1, 2, 3, 4, 5])))).rejects.toThrow('5 bands')
})
