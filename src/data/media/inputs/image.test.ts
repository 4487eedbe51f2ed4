import sharp from 'sharp'
import { expect, it } from 'vitest'
import { withWarnings } from '../../../../tests/estimators/with-warnings.ts'
import { viewedImage } from '../../readers/image-file.ts'
import { image } from './image.ts'

const side = 64

/** The left half is black, and the right half has `level` of 65535. */
function deepImage(level: number, channels: 1 | 3): Promise<Buffer> {
  const levels = Uint16Array.from({ length: side * side * channels }, (_, at) => (Math.floor(at / channels) % side < side / 2 ? 0 : level))
  return sharp(levels, { raw: { width: side, height: side, channels } })
    .toColourspace(channels === 1 ? 'grey16' : 'rgb16')
    .png()
    .toBuffer()
}

async function brightestOf(training: Uint8Array, content = training): Promise<number> {
  const collection = { name: 'x', input: 'image', target: 'boxes', examples: [{ path: 'x', content: training }] } as const
  const input = await image.calibrate!(await image.choose(collection, undefined), collection)
  const { parts } = await image.decoder(input, 'loudest')({ content, path: 'y' })
  return Math.max(...parts[0])
}

it.each([
  [4095, 1, 255],
  [4095, 3, 255],
  [2048, 1, 128],
  [1023, 1, 255],
  [32768, 1, 128],
] as const)('the level %i in %i channels of 16 bits becomes %i', async (level, channels, byte) => {
  expect(await brightestOf(await deepImage(level, channels))).toBe(byte)
})

it('a model of 12 bits takes a higher level as white, and an image of 8 bits as it is', async () => {
  const training = await deepImage(4095, 1)
  expect(await brightestOf(training, await deepImage(20000, 1))).toBe(255)
  const ordinary = sharp({ create: { width: side, height: side, channels: 3, background: '#0a0a0a' } })
  expect(await brightestOf(training, await ordinary.png().toBuffer())).toBe(10)
})

it.each([
  [4095, []],
  [4096, [expect.stringContaining('levels above 4095, which count as white')]],
])('a model of 12 bits warns only of levels that it cuts: %i', async (level, expected) => {
  const [training, content] = [await deepImage(4095, 1), await deepImage(level, 1)]
  const { warnings } = await withWarnings(() => brightestOf(training, content))
  expect(warnings).toEqual(expected)
})

it('a picture of 12 bits is not black', async () => {
  const viewed = await viewedImage(await deepImage(4095, 1), 'x')
  expect(Math.max(...(await viewed.raw().toBuffer()))).toBe(255)
})
