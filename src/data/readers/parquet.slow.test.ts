/** The same table as pyarrow writes it in several ways. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync, inflateSync } from 'node:zlib'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { expect, it } from 'vitest'
import { contentOf, files } from '../../../tests/pyarrow-files.ts'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { parquet } from './parquet.ts'

const numRows = 60
const columns = {
  f: (k: number) => (k % 7 === 3 ? Number.NaN : k / 8),
  d: (k: number) => (k % 5) * 1.5,
  i: (k: number) => k - 30,
  u: (k: number) => k * 70_000_000,
  l: (k: number) => (k >= 20 && k < 40 ? Number.NaN : (k % 3) * 1e9),
  // Codes of blue, green and red.
  s: (k: number) => [2, 1, 0][k % 3],
  b: (k: number) => (k % 4 === 0 ? 1 : 0),
}
const rows = Array.from({ length: numRows }, (_, k) => Object.values(columns).map((value) => value(k)))

const folder = tempFolder('parquet')

it.each(files)('reads %s', async (name) => {
  const path = join(folder, 'x.parquet')
  await writeFile(path, contentOf(name))
  const { features, target, featureNames } = await parquet.read(path, { dtype: 'float64' })
  expect(featureNames).toEqual(Object.keys(columns))
  expect([...features.values]).toEqual(rows.flat())
  expect([...target!.values]).toEqual(rows.map((_, k) => k * 0.25))
  const some = await parquet.read(path, {
    dtype: 'float64',
    skipRows: 23,
    rows: 20,
    missing: 'drop',
    target: 'none',
    ignore: ['s', 'b', 'y'],
  })
  const whole = rows.slice(23).filter((row) => !row.some(Number.isNaN))
  expect([...some.features.values]).toEqual(whole.slice(0, 20).flatMap((row) => row.slice(0, 5)))
})

it('keeps tables with equal types apart, in a series and at the same time', async () => {
  const check = async (n: number): Promise<void> => {
    const path = join(folder, `series-${n}.parquet`)
    const data = Array.from({ length: 1200 }, (_, k) => `word ${n} ${(k + n) % 3}`)
    await writeFile(path, new Uint8Array(parquetWriteBuffer({ columnData: [{ name: 's', type: 'STRING', data }] })))
    const { features, categories } = await parquet.read(path, { target: 'none' })
    expect(Array.from(features.values, (code) => categories![0]![code])).toEqual(data)
  }
  for (const n of [1, 2, 3, 4]) await check(n)
  await Promise.all([5, 6, 7].map(check))
})

it('reads columns that are longer than the read buffer', async () => {
  const path = join(folder, 'long.parquet')
  const packed =
    'eNrt3cFyHEcZB/Be7Xp648SOJnFvdp2Nozi2snbWihTsYEDgcQCTA4dU3sAVXEUocIwToLhNcaGKKvYBKA4unoIjj0Jx6iPXcIEZqzdUyJJgMAfbv3/Np9/X3ZJG3SvpMlXSu9ff' +
    'O0ghrdpRX8vUNt2oStV8Og73s92su9BOwmLDbF13b4d91wyCiIiIiIiIiIiIiIiIiIiIlPz1GkmSJEmSJEmSJEmSDA1JkiRJkiRJkiRJkhyTJEmSJEmSJEmSJMmwTT6RppBW7aiv' +
    'ZWr7UZWq+XR8tLzTrLvtZhIWG2brumPYVdsMHClJkiRJkiRJkiTJz3qKJEmSJEmSJEmSJEmGKUmSJEmSJEmSJEmSDHOSJEmSJEmSJEmSJBl2SJJPmCmkVTvqa5naflSlaj4dHy0v' +
    'mnW300zCYsNsXXcMu2qbgSMlSZIkSZIkSZLc5FmSJEmSJEmSJEmSJBnOkSRJkiRJkiRJkiTJsEuSJEmSJEmSJEmSJMOCJEnyiTGFtGpHfS1T24+qVM2n46Pl/WbdLZpJWGyYreuO' +
    'YVdtM3CkJEmSJEmSJMl/70WSJEmSJEmSJEmSJBmWJEmSJEmSJEmSJEky7JEkSZIkSZIkSZIkybBPkiRJ8gkwhbRqR30tU9uPqlTNp+Oj5cvNuttvJmGxYbauO4Zdtc3AkZIkSZIk' +
    'SZJf5gFJkiRJkiRJkiRJkgxvkiRJkiRJkiRJkiTJ8BWSJEmSJEmSJEmSJBkukyRJkiT5WJtCWrWjvpap7UdVqubT8dHy1WbdXW4mYbFhtq47hl21zcCRkiRJkiTJ/8wrJEmSJEmS' +
    'JEmSJEkyvEWSJEmSJEmSJEmSJMNXSZIkSZIkSZIkSZJkuEqSJEmSJMnH1BTSqh31tUxtP6pSNZ+Oj5YPm3V3tZmExYbZuu4YdtU2A0dKkiRJkg/i10iSJEmSJEmSJEmSZPg6SZIk' +
    'SZIkSZIkSZIM3yBJkiRJkiRJkiRJkuGQJEmSJEmSJB87U0irdtTXMrX9qErVfDo+Wm6adXfYTMJiw2xddwy7apuBIyVJkuSD+02SJEmSJEmSJEmSJBm+RZIkSZIkSZIkSZIkwzWS' +
    'JEmSJEmSJEmSJBkakiRJkiRJkiT5GJlCWrWjvpap7UdVqubT8dHy2826a5pJWGyYreuOYVdtM3CkJEn+l7YkSZIkSZIkSZIkSTKE6yRJkiRJkiRJkiRJsiVJkiRJkiRJkiRJkv1/' +
    'RyFJkiRJkiRJkiQfB1NIq3bU1zK1/ahK1Xw6Plr+TrPu3m4mYbFhtq47hqH/U84DR0ryf7IlSZIkSZIkSZIkSZIhfJskSZIkSZIkSZIkSbYkSZIkSZIkSZIkSbL/7xAkSZIkSZIk' +
    'SZIkyUfbFNKqHfW1TG0/qlI1n47vr7Y3mtJ17zgJiw2zdd0x7GebgSN9CLYkSZIkSZIkSZIkSTKE75IkSZIkSZIkSZIkyZYkSZIkSZIkSZIkSYZwgyRJkiRJkiRJkiRJtnxUTSGt' +
    '2lFfy9T2oypV8+n4aPmdZt3daCZhsWG2rjuHfd8MHClJkiRJkiRJkiRJPkTD90iSJEmSJEmSJEmSZEuSJEmSJEmSJEmSJEN4hyRJkiRJkiRJkiRJtiT56JlCWv2ou5bp3omur1I1' +
    'n47Xi//sJmGxYbauO4dd3TsxcKAkSZIkSZIkSZJ8qA+yRule1V3fTz9I4bnwaQbFreKwOCoeK1bFWBwXnyoeLz5dfKZ4oniy+Gxxu1gX11/S88VTxVScFF8oTouz4unii8V58aXi' +
    'meLLxZ3iK8WzxVeL54rni7vF14qL4oXixeLrxWXxUnGv+EZxv3jw6T7Tr7a6a5n+9MettF2eNK7vNl0fd+ifNH5+9v6Txv4l6z54UOUYchzkuJXjMMdRjsdy7CZjjuMcn8rxeI5P' +
    '5/hMjidyPJnjszlu51jn+FyOz+d4KseU4yTHF3Kc5jjL8XSOL+Y4z/GlHM/k+HKOOzm+kuPZHF/N8VyO53PczfG1zXs42LiHgy/dwyLHCzlezPH1HJc5XspxL8c3ctzP8eD/t8Nu' +
    'D78ZdNcy3fv9YMMezmzcw5l/3UP3wf0evui0vniHaTQ7vBKm1Ufv//DWT26mUUjHz29Nj9358c0Pboc06vtbtz+++8swuffbajafLXfDPB2fna/CrLxXur80+d0n+33tjg8/9+C6' +
    '6zc8uO76bhuzeeq/J0+HwwvVbDd0n+n+D8G8+7quhGp7Vm5fbvLnk921+5e/7+/+4ZP9B3vNZ8vuV1NIW/3duuP+zP0mf/v1Qf/5d8d9FxY7d27e/enPbn186f07dy7dvHv3w1/s' +
    '/PzW3Y8++PD2zptv7e3vHcyW86Mf/Wvd77V3r7938A/xY6sk'
  await writeFile(path, inflateSync(Buffer.from(packed, 'base64')))
  const { features } = await parquet.read(path, { target: 'none' })
  expect(features.shape).toEqual([50_000, 2])
  const wrong = features.values.findIndex((value, i) => value !== (i % 2 ? Math.floor(i / 1000) % 50 : Math.floor(i / 2000)))
  expect(wrong).toBe(-1)
})

it('reads a long table of ids and rare gaps, and takes no category from beyond the last row', async () => {
  const path = join(folder, 'ids.parquet')
  const ids = Array.from({ length: 45_000 }, (_, k) => `${k % 999 === 0 ? 'é' : 'customer'}-${(k * 7919) % 45_000}`)
  const numbers = ids.map((_, k) => (k % 1500 === 700 ? null : k / 2))
  const columnData = [
    { name: 'id', data: ids, type: 'STRING' as const },
    { name: 'x', data: numbers, type: 'DOUBLE' as const },
  ]
  await writeFile(path, new Uint8Array(parquetWriteBuffer({ columnData })))
  for (const rows of [3001, ids.length]) {
    const { features, categories, assumed } = await parquet.read(path, { target: 'none', rows })
    const [{ values }, words] = [features, categories![0]!]
    expect(words.join() === ids.slice(0, rows).sort().join()).toBe(true)
    const isWrong = (id: string, k: number) => words[values[2 * k]] !== id || !Object.is(values[2 * k + 1], numbers[k] ?? Number.NaN)
    expect(ids.slice(0, rows).findIndex(isWrong)).toBe(-1)
    expect(assumed).toMatchObject([{ kind: 'id', column: 0 }])
  }
})

it('reads a gzipped file', async () => {
  const path = join(folder, 'x.parquet.gz')
  await writeFile(path, gzipSync(contentOf(files[0][0])))
  expect([...(await parquet.read(path, { dtype: 'float64' })).features.values]).toEqual(rows.flat())
})

it.each([
  ['SNAPPY', 'RLE_DICTIONARY', 0],
  // These texts are too long for the pool to keep those of all row groups.
  ['UNCOMPRESSED', 'PLAIN', 1500],
] as const)('reads texts in many row groups: %s, %s', async (codec, encoding, length) => {
  const path = join(folder, 'texts.parquet')
  const column = (text: (k: number) => string | null) => Array.from({ length: 4000 }, (_, k) => text(k))
  const texts = {
    many: column((k) => `${k > 3800 ? ' ' : ''}n${(k * 7) % 3700}`.padEnd(length, 'x')),
    few: column((k) => ['n7', null, 'e\u0301', '', 'é', ' n7', 'NA'][k % 7]),
    label: column((k) => `n${k % 3}`),
  }
  const columnData = Object.entries(texts).map(([name, data]) => ({ name, data, type: 'STRING' as const, encoding }))
  await writeFile(path, new Uint8Array(parquetWriteBuffer({ columnData, codec, rowGroupSize: 250 })))
  const { features, categories, target, classes } = await parquet.read(path)
  const read = (c: number) => column((k) => categories![c]![features.values[2 * k + c]] ?? null)
  expect(read(0)).toEqual(texts.many.map((text) => text!.trim()))
  expect(categories![0]).toEqual([...new Set(read(0) as string[])].sort())
  expect(read(1)).toEqual(column((k) => ['n7', null, 'é', null, 'é', 'n7', 'NA'][k % 7]))
  expect(column((k) => classes![target!.values[k]])).toEqual(texts.label)
})
