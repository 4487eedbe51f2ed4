import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { constants, gzipSync, zstdCompressSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { readFile } from '../readers/read-file.ts'
import { contentSample } from './content-sample.ts'

const text = 'a,b,y\n1,2,x\n3,4,z\n'
/** Written with Python. The first archive also has a macOS metadata file. The zstd file repeats the text 40 times. */
const files = {
  gzip: gzipSync(text).toString('base64'),
  zip: 'UEsDBBQAAAAIAAAAIVhecEb0FAAAABIAAAAFAAAAdC5jc3ZL1EnSqeQy1DHSqeAy1jHRqeICAFBLAwQUAAAACAAAACFYgxbcjAMAAAABAAAAEAAAAF9fTUFDT1NYLy5fdC5jc3arAABQSwECFAMUAAAACAAAACFYXnBG9BQAAAASAAAABQAAAAAAAAAAAAAAgAEAAAAAdC5jc3ZQSwECFAMUAAAACAAAACFYgxbcjAMAAAABAAAAEAAAAAAAAAAAAAAAgAE3AAAAX19NQUNPU1gvLl90LmNzdlBLBQYAAAAAAgACAHEAAABoAAAAAAA=',
  'stored zip':
    'UEsDBBQAAAAAAAAAIVhecEb0EgAAABIAAAAFAAAAdC5jc3ZhLGIseQoxLDIseAozLDQsegpQSwECFAMUAAAAAAAAACFYXnBG9BIAAAASAAAABQAAAAAAAAAAAAAAgAEAAAAAdC5jc3ZQSwUGAAAAAAEAAQAzAAAANQAAAAAA',
  zstd: 'KLUv/WDQAc0AAJBhLGIseQoxLDIseAozLDQsegoBAHZVNcM=',
}
const twoFiles =
  'UEsDBBQAAAAAAAAAIVhecEb0EgAAABIAAAAFAAAAdC5jc3ZhLGIseQoxLDIseAozLDQsegpQSwMEFAAAAAAAAAAhWF5wRvQSAAAAEgAAAAUAAAB1LmNzdmEsYix5CjEsMix4CjMsNCx6ClBLAQIUAxQAAAAAAAAAIVhecEb0EgAAABIAAAAFAAAAAAAAAAAAAACAAQAAAAB0LmNzdlBLAQIUAxQAAAAAAAAAIVhecEb0EgAAABIAAAAFAAAAAAAAAAAAAACAATUAAAB1LmNzdlBLBQYAAAAAAgACAGYAAABqAAAAAAA='

const folder = tempFolder('packing')
const put = async (name: string, content: string | Uint8Array): Promise<string> => {
  await writeFile(join(folder, name), typeof content === 'string' ? Buffer.from(content, 'base64') : content)
  return join(folder, name)
}

it.each(Object.entries(files))('reads a table compressed as %s, regardless of the file name', async (_, content) => {
  for (const name of ['t.csv.packed', 't']) {
    const { features, featureNames, classes } = await readFile(await put(name, content), { target: 'y', rows: 2 })
    expect([[...features.values], featureNames, classes]).toEqual([
      [1, 2, 3, 4],
      ['a', 'b'],
      ['x', 'z'],
    ])
  }
})

it.each(['gzip', 'zip', 'zstd'] as const)('rejects a truncated %s file with a one-line error', async (kind) => {
  const whole = Buffer.from(files[kind], 'base64')
  const fault = /(ends too early|damaged|zip archive of several files)[^\n]*$/
  await expect(readFile(await put('cut.csv', whole.subarray(0, whole.length >> 1)))).rejects.toThrow(fault)
})

it('rejects an archive with several files', async () => {
  await expect(readFile(await put('two.zip', twoFiles))).rejects.toThrow(/got a zip archive of several files.* \(unpack it/)
})

it('reads all frames of a zstd file, and rejects other bytes after them', async () => {
  const frames = [text, '5,6,x\n'].map((part) => zstdCompressSync(part))
  expect((await readFile(await put('frames.csv', Buffer.concat(frames)))).rows).toBe(3)
  const withText = await put('more.csv', Buffer.concat([...frames, Buffer.from('7,8,z\n')]))
  await expect(readFile(withText)).rejects.toMatchObject({ code: 'DATA', details: { area: 'zstd' } })
})

it('reads a file of zstd --long=30', async () => {
  const packed = zstdCompressSync(text, { params: { [constants.ZSTD_c_contentSizeFlag]: 0 } })
  // The sixth byte has the logarithm of the window, minus 10, above three other bits.
  packed[5] = 20 << 3
  expect((await readFile(await put('long.csv', packed))).rows).toBe(2)
})

it('reads a zip archive with padding at its end', async () => {
  expect((await readFile(await put('padded.zip', Buffer.concat([Buffer.from(files.zip, 'base64'), Buffer.alloc(9000)])))).rows).toBe(2)
})

it.each([gzipSync, zstdCompressSync])('estimates the size of a compressed file from its beginning (%#)', async (pack) => {
  const content = Buffer.from(Array.from({ length: 200_000 }, (_, row) => `${Math.sin(row).toFixed(8)}\n`).join(''))
  const { head, contentBytes } = await contentSample(await put('large.csv', pack(content)))
  expect(head.length).toBeLessThan(content.length / 2)
  expect(content.subarray(0, head.length).equals(head)).toBe(true)
  expect(contentBytes / content.length).toBeCloseTo(1, 1)
})
