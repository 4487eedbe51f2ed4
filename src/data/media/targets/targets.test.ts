import { crc32, deflateSync } from 'node:zlib'
import sharp from 'sharp'
import { describe, expect, it } from 'vitest'
import { matchBoxes } from '../../metrics/box-precision.ts'
import { callingThread } from '../../splits/calling-thread.ts'
import { boxes, trueBoxes } from './boxes.ts'
import { mask, pixelsOfMask, trueClasses } from './mask.ts'
import { spokenText, transcript } from './transcript.ts'

const extent = { width: 96, height: 64, orientation: 1 }
const box = { class: 'b', x: 10, y: 20, width: 30, height: 24 }
/** The class of each pixel: 1 in the box, and 2 along the right edge. */
const layout = Int32Array.from({ length: 96 * 64 }, (_, at) => {
  const [x, y] = [at % 96, Math.floor(at / 96)]
  return x >= 70 ? 2 : Number(x >= 10 && x < 40 && y >= 20 && y < 44)
})
const drawn = (...values: number[][]) =>
  sharp(Uint8Array.from([...layout].flatMap((kind) => values[kind])), { raw: { width: 96, height: 64, channels: values[0].length as 1 } })
const exampleOf = async (image: ReturnType<typeof sharp>) => ({ path: 'x', mask: { path: 'mask', content: await image.toBuffer() } })

async function read(image: ReturnType<typeof sharp>, of = extent) {
  const example = await exampleOf(image)
  const labels = await mask.survey(
    { name: 'x', input: 'image', target: 'mask', examples: [example] },
    { workers: callingThread, note() {} },
  )
  return { labels, pixels: await trueClasses(example, labels, of) }
}

describe('masks', () => {
  const coloured = () => drawn([0, 0, 0], [0, 128, 0], [128, 0, 0])
  it.each([
    ['grey levels', drawn([0], [128], [255]).toColourspace('b-w').png(), '0,128,255'],
    ['colours', coloured().png(), '0,#008000,#800000'],
    ['a palette', coloured().png({ palette: true }), '0,#008000,#800000'],
    ['a transparent background', drawn([9, 9, 9, 0], [1, 1, 1, 255], [2, 2, 2, 255]).png(), '0,1,2'],
    ['black objects', drawn([0, 0, 0, 0], [0, 0, 0, 128], [0, 0, 0, 255]).png(), '0,128,255'],
    [
      '16 bits',
      sharp(Uint16Array.from(layout), { raw: { ...extent, channels: 1 } })
        .toColourspace('grey16')
        .png(),
      '0,1,2',
    ],
  ])('may have %s', async (_, image, classes) => {
    const { labels, pixels } = await read(image)
    expect([labels.classes.join(), pixels]).toEqual([classes, layout])
  })

  it('have the unlabelled value that the user names', async () => {
    const example = await exampleOf(drawn([0], [1], [11]).png())
    const survey = (unlabelled: string[]) =>
      mask.survey({ name: 'x', input: 'image', target: 'mask', examples: [example], unlabelled }, { workers: callingThread, note() {} })
    expect(await trueClasses(example, await survey(['11']), extent)).toEqual(layout.map((kind) => (kind === 2 ? -1 : kind)))
    await expect(survey(['12'])).rejects.toThrow('one of 0, 1, 11')
  })

  it.each([
    [undefined, 'background,object'],
    ['classes', '0,1,2,3,4,5,6'],
  ] as const)('may number their objects, with the option %s', async (masks, classes) => {
    const stripes = (count: number) => Uint8Array.from(layout, (_, at) => Math.floor(((at % 96) * count) / 96))
    const examples = await Promise.all(
      [3, 4, 5, 7].map((count) => exampleOf(sharp(stripes(count), { raw: { ...extent, channels: 1 } }).png())),
    )
    const collection = { name: 'x', input: 'image', target: 'mask', examples, ...(masks && { masks }) } as const
    const labels = await mask.survey(collection, { workers: callingThread, note() {} })
    expect([labels.classes.join(), (await trueClasses(examples[3], labels, extent))[95]]).toEqual([classes, masks ? 6 : 1])
  })

  it('may be JPEG files, or have unlabelled pixels', async () => {
    expect((await read(drawn([0], [128], [255]).jpeg())).pixels).toEqual(layout)
    expect((await read(drawn([0], [1], [255]).png())).pixels).toEqual(layout.map((kind) => (kind === 2 ? -1 : kind)))
    expect((await read(drawn([0], [255], [255]).png())).labels.classes).toEqual(['0', '255'])
  })

  it.each([
    [255, '0,#800000', -1],
    [2, '0,2,#800000', 1],
  ])('keep the index %i apart, although the palette repeats its colour', async (index, classes, last) => {
    const chunk = (name: string, data: Uint8Array) => {
      const bytes = Buffer.concat([Buffer.alloc(4), Buffer.from(name), data, Buffer.alloc(4)])
      bytes.writeUInt32BE(data.length)
      bytes.writeUInt32BE(crc32(data, crc32(name)), 8 + data.length)
      return bytes
    }
    const lines = Uint8Array.from([...layout].flatMap((kind, at) => [...(at % 96 ? [] : [0]), [0, 1, index][kind]]))
    const content = Buffer.concat([
      Buffer.from('89504e470d0a1a0a', 'hex'),
      chunk('IHDR', Uint8Array.of(0, 0, 0, 96, 0, 0, 0, 64, 8, 3, 0, 0, 0)),
      chunk('PLTE', Buffer.alloc(768).fill(128, 3, 4)),
      chunk('IDAT', deflateSync(lines)),
      chunk('IEND', new Uint8Array()),
    ])
    const { labels, pixels } = await read({ toBuffer: async () => content } as never)
    expect([labels.classes.join(), pixels.at(-1)]).toEqual([classes, last])
  })

  it('keep a thin class among many, but not the values of smoothed edges', async () => {
    const stripes = Uint8Array.from(layout, (_, at) => Math.floor((at % 96) / 5))
    expect((await read(sharp(stripes, { raw: { ...extent, channels: 1 } }).png())).labels.classes).toHaveLength(20)
    expect((await read(drawn([0], [128], [255]).blur(1).png())).labels.classes).toEqual(['0', '128', '255'])
  })

  it('must have the proportions of their image, and known classes', async () => {
    await expect(read(coloured().png(), { ...extent, width: 64 })).rejects.toThrow('does not fit its image')
    const { labels } = await read(coloured().png())
    await expect(trueClasses(await exampleOf(drawn([0], [7], [7]).png()), labels, extent)).rejects.toThrow('unknown class')
  })

  it('are predicted at the size of the image', () => {
    const target = { kind: 'mask', classes: ['0', '1'], output: [2, 1, 2] } as const
    const found = mask.decode!([Float32Array.of(3, 0, 0, 1)], target, { ...extent, width: 8, height: 1 }).mask!
    expect([...pixelsOfMask(found)]).toEqual([0, 0, 0, 0, 0, 1, 1, 1])
  })

  it('may have a class between two cells that wins in neither', () => {
    const target = { kind: 'mask', classes: ['0', '1', '2'], output: [3, 3, 1] } as const
    const found = mask.decode!([Float32Array.of(3, 3, 0, 2, 2, 2, 0, 0, 3)], target, { ...extent, width: 1, height: 12 }).mask!
    expect([...pixelsOfMask(found)]).toEqual([0, 0, 0, 0, 0, 0, 0, 1, 1, 2, 2, 2])
  })
})

it.each([5, 6, 7, 8])('turns the labels of stored pixels as a viewer turns a photo with the orientation %i', async (orientation) => {
  const upright = { width: 64, height: 96, orientation }
  const stored = () => drawn([0], [100], [200])
  const { pixels } = await read(stored().withMetadata({ orientation }).webp({ lossless: true }), upright)
  expect((await read(stored().png(), upright)).pixels).toEqual(pixels)
  const [{ x, y, width, height }] = trueBoxes({ path: 'x', boxes: [box], frame: extent }, upright)
  expect([64 * y + x, 64 * (y + height - 1) + x + width - 1]).toEqual([pixels.indexOf(1), pixels.lastIndexOf(1)])
})

it('gives the pixels of runs at another size', () => {
  const found = { width: 2, height: 2, classes: [], runs: [0, 1, 1, 2, 2, 1] }
  expect(pixelsOfMask(found, { width: 4, height: 4 }).join('')).toBe('0011001111221122')
  expect(pixelsOfMask(found, { width: 1, height: 2 }).join('')).toBe('12')
})

it('finds boxes again in their grid, without the parts outside the image', () => {
  const target = { kind: 'boxes', classes: ['b'], output: [5, 8, 12] } as const
  const given = [box, { ...box, x: 80 }, { ...box, x: 200 }, { ...box, x: 50, width: 0 }]
  const grid = boxes.encode({ path: 'x', boxes: given }, target, extent) as Float32Array
  const output = Float32Array.of(...grid.subarray(96, 192).map((heat) => 10 * heat - 5), ...grid.subarray(3 * 96))
  expect(boxes.decode!([output], target, extent).boxes).toMatchObject([box, { ...box, x: 80, width: 16 }])
})

it('corrects the spelling only if the training rows repeat their words', async () => {
  const scores = Float32Array.of(1, 0, 0, 0.5, 0, 1, 0, 0, 0, 0, 1, 0)
  async function written(...labels: string[]) {
    const rows = { examples: labels.map((label) => ({ path: 'x', label })), test: [{ path: 'y', label: 'ab' }] }
    const found = await transcript.survey({ name: 'x', input: 'audio', target: 'text', ...rows }, { workers: callingThread, note() {} })
    return transcript.decode!([scores], { ...found, output: [3, 4] }, extent).text
  }
  expect([await written('cab', 'cab', 'c', 'c'), await written('cab', 'c')]).toEqual(['cab', 'ab'])
})

it('keeps the part of a transcript that can be heard, and joins repeated letters', () => {
  expect(spokenText(' “It’s  a well-known Café!” ')).toBe("it's a well known café")
  const scores = Float32Array.from([1, 1, 0, 1, 2, 2].flatMap((best) => [0, 1, 2].map((at) => Number(at === best))))
  expect(transcript.decode!([scores, scores], { kind: 'text', classes: ['a', 'b'], output: [6, 3] }, extent)).toEqual({ text: 'aab aab' })
})

it.each([2, 3, 4, 5, 6, 7, 8])(
  'turns a box of the stored pixels as a viewer turns the photo, for the orientation %i',
  async (orientation) => {
    const stored = await drawn([0], [255], [0]).withMetadata({ orientation }).png().toBuffer()
    const { data, info } = await sharp(stored, { autoOrient: true }).extractChannel(0).raw().toBuffer({ resolveWithObject: true })
    const [turned] = trueBoxes({ path: 'x', boxes: [box], isStored: true }, { ...info, orientation })
    const last = (turned.y + turned.height - 1) * info.width + turned.x + turned.width - 1
    expect([turned.y * info.width + turned.x, last]).toEqual([data.indexOf(255), data.lastIndexOf(255)])
  },
)

it('neither misses a difficult object nor counts a prediction of it', () => {
  const { truths, matches } = matchBoxes([{ ...box, isDifficult: true }], [{ ...box, score: 1 }])
  expect([truths, matches[0].right, matches[0].ignored & 1]).toEqual([[], 0, 1])
})
