import { linkSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { gzipSync, inflateSync } from 'node:zlib'
import { tableFromArrays, tableToIPC } from '@uwdata/flechette'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { days, noDays, testPaths } from '../../../tests/contracts/path-contract.ts'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { blocks } from '../rows/blocks.ts'
import type { Dataset } from '../dataset.ts'
import { copiedRows } from '../disk/blocks.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { partFiles } from '../files/part-files.ts'
import { fromAsyncIterable } from '../convert/from-async-iterable.ts'
import { readAround } from '../registry/read-rows.ts'
import { isSparse, widthOf } from '../sparse.ts'
import { estimateRows, sourceBytes } from './estimate-rows.ts'
import { readCsv, readFile } from './read-file.ts'

const root = tempFolder('parts')
afterEach(() => vi.unstubAllEnvs())

function folderOf(files: Readonly<Record<string, string | Uint8Array>>): string {
  const folder = mkdtempSync(join(root, 'table-'))
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), name.endsWith('.gz') ? gzipSync(content) : content)
  }
  return folder
}
const fileOf = (name: string, content: string | Uint8Array): string => join(folderOf({ [name]: content }), name)
const lines = (length: number, line: (row: number) => string): string => Array.from({ length }, (_, row) => `${line(row)}\n`).join('')
const factsOf = ({ rows, hash, classes, categories, dates, featureNames }: Dataset) => ({
  rows,
  hash,
  classes,
  categories,
  dates,
  featureNames,
})
const unpack = (text: string): Uint8Array => inflateSync(Buffer.from(text, 'base64'))

function npy(shape: readonly number[], values: readonly number[], isFortran = false): Uint8Array {
  const header = `{'descr': '<f8', 'fortran_order': ${isFortran ? 'True' : 'False'}, 'shape': (${shape.join(', ')},), }`.padEnd(118)
  return Buffer.concat([Buffer.from(`\x93NUMPY\x01\0v\0${header}`, 'latin1'), new Uint8Array(Float64Array.from(values).buffer)])
}

/** Checks that a worker gets the same rows from the source as the dataset has. */
async function expectRange(whole: Dataset, start: number, end: number): Promise<void> {
  const known = { ...whole, width: widthOf(whole), targetDtype: whole.target?.dtype }
  const { dataset, first } = await readAround(JSON.parse(JSON.stringify(whole.source)), known, { start, end })
  for (const part of whole.target ? (['features', 'target'] as const) : (['features'] as const))
    expect(copiedRows(dataset[part]!, { start: start - first, end: end - first })).toEqual(copiedRows(whole[part]!, { start, end }))
}

describe('parts', () => {
  it('are found by patterns, in natural order', () => {
    const folder = folderOf({ 'p10.csv': 'a', 'p2.csv': 'bc', 'sub/p1.csv': 'd', _SUCCESS: '{}', '.p2.csv.crc': 'x', 'p3.csv': '' })
    const found = (pattern: string) => partFiles(join(folder, pattern))!.map((file) => relative(folder, file))
    for (const all of ['', '*', '**/*.csv']) expect(found(all)).toEqual(['p2.csv', 'p10.csv', 'sub/p1.csv'])
    for (const one of ['p?.csv', 'p[0-5].csv', 'p{2,7}.csv']) expect(found(one)).toEqual(['p2.csv'])
    expect(() => found('*.tsv')).toThrow('got no file that matches')
    expect(sourceBytes(folder)).toBe(4)
  })

  it.each([{}, { skipRows: 1 }, { missing: 'drop' }] as const)(
    'of CSV equal one joined file, and can be read separately: %j',
    async (options) => {
      const folder = folderOf({
        '0.csv.gz': '',
        '1.csv': 'x,city,day,y\n',
        '2.csv': 'x,city,day,y\n1,,13/01/2024,no\n2,,14/01/2024,no',
        '3.csv.gz': 'x,city,day,y\n',
        '4.csv': '3,Rome,15/01/2024,no\n',
        '10.csv.gz': 'y,day,x,city\nyes,01/02/2024,4,Bonn\nmaybe,02/02/2024,5,7\n',
      })
      const joined = 'x,city,day,y\n1,,13/01/2024,no\n2,,14/01/2024,no\n3,Rome,15/01/2024,no\n4,Bonn,01/02/2024,yes\n5,7,02/02/2024,maybe\n'
      const whole = await readFile(folder, options)
      expect(factsOf(whole)).toEqual(factsOf(await readCsv(fileOf('all.csv', joined), options)))
      await expectRange(whole, 0, whole.rows)
      for (const name of ['1.csv', '2.csv', '4.csv']) rmSync(join(folder, name))
      await expectRange(whole, whole.rows - 1, whole.rows)
    },
  )

  it.each([
    ['jsonl', '{"a":1,"y":"no"}\n{"a":2,"y":"no"}\n', '{"y":"yes","b":"u","a":3}\n{"a":4,"y":"no"}\n'],
    ['svm', '1 0:1 30:2\n1 4:1\n', '2 3:5\n3 7:1\n'],
  ])('of %s equal one joined file, and can be read separately', async (ending, first, second) => {
    const folder = folderOf({ [`1.${ending}`]: first, [`2.${ending}`]: second })
    const whole = await readFile(join(folder, `*.${ending}`))
    expect(factsOf(whole)).toEqual(factsOf(await readFile(fileOf(`all.${ending}`, first + second))))
    expect(await estimateRows(folder)).toBe(4)
    rmSync(join(folder, `1.${ending}`))
    await expectRange(whole, 3, 4)
  })

  it('of Parquet equal one joined file, and can be read separately', async () => {
    // The first part has no city. The second has a different column order and three row groups.
    const folder = folderOf({
      'year=1/a.parquet': unpack(
        'eNqVkr9Lw0AUx99dyxFChrT0HTnIkKVHC7ZUoeqQxT1DKQ4OXUIoWNAkpvVHHcS5s7N/iTg49i/xz/Bd0ohiF3O5e8fL+97n+45MzqaH2EQXOxFyhDaA5cPuQYE22jMK' +
          'ZutSGbR9z6o/f++eJfT2ZFstWgVjAowSeUSLAZjDaMyqUJ9rasFUOujWVkSHUzrN9ho5hh5PM4/mT5CKxuCJZXI5v46REnaXe+yB6BSbyWK1vnozDhyTXnchMlwplK9C' +
          'DT7aagzCVaRALoV8Z/KD6VNt/a9rdVA1TO2SWQ5hXyhtugPD4DtG6abETOW5/mR6y/r7hEZXCp3aXKV6lE96y/Ur/30Tf+DSUTVebhpSaEu+NKAX5HFxcztfDZI8H8RF' +
          'kd0Hd/NiucjS4OhkOBqOVEh3U71wwQAm9Kd8AYLjPWk=',
      ),
      'year=2/a.parquet': unpack(
        'eNq1lTFr20AUx9+dZUlOTKSI3nECQ01JDhUcIykkXQxVdw2hcxcjDM3QxrWTNtkydCjFZAjBdCqlH6Bz6Vw6dDKdO2UKpYOnzn2SqsiOg2MHV4h3p3fv/u/dDz1p59Fj' +
          'jylshVkhowwsAE0UAOCo1WUquleesIHBIDYmOsCqbINTwFURm9VVDB0YhAwMQBWX3QuTIAAB4BNYGz6E9ArQL5iYUBN6FnA5O+bgXOPNctFzDS40olJMKFglxCFOWK5R' +
          'XI/cxHoobjHrutpp5AkauZeVfzdAJQsk4IwQKBEIStqaHqRHMG+CYObHDXIIo97ZIHiJ9adB8BGC998g1EYgFIliBkXNgTv/MIibMIggB5JjGPXOhsFP7OY0DJuIwb+K' +
          'wQ63QKjd6GnrWZOpwMrrVJCjdQgrGMeW4qfD1KtEu/vZAh/W7YbdkFBhZXsLVNPGTYzygcHfEN4jclvqV6nZtbhiRgGNiUMjFlFtidWgYiy1lEkdplJDws+J/EHkGZmv' +
          'dyZS3R/Lk5WcnChNdUp4n8hPBfmHjjfOZNUf7uZV87cK7pY6f63ANBxfFNlTFgLkgsifRfmuOF8f3RbIZ00ea+NNNBOQnoKTqUS+6rK/mFfkN5G/SvJjab6Wui2Rb8vy' +
          'ZHm8n2Yi0tf5iQJOtd3svDho7W9E7fZGs9PZe1V92ep0d/eeV/0Hdbfu2g3sr/SG9/hV2sF/1l/BJ+X8',
      ),
    })
    const text = lines(3003, (row) => (row < 3 ? '0,,no' : `${Math.floor(row / 500)},c${Math.floor(row / 1000)},yes`))
    const whole = await readFile(folder)
    expect(factsOf(whole)).toEqual(factsOf(await readCsv(fileOf('all.csv', `x,city,y\n${text}`))))
    expect(whole.assumed!.at(-1)!.text).toContain('year differs between the folders, and is not a column')
    expect(await estimateRows(folder, { skipRows: 1 })).toBe(3002)
    rmSync(join(folder, 'year=1'), { recursive: true })
    await expectRange(whole, 2400, 3003)
  })

  it('of NumPy are all float64 if one needs it', async () => {
    const folder = folderOf({ '1.npy': npy([2, 2], [0.1, 3, 2, 4], true), '2.npy.gz': npy([1, 2], [5, 2 ** 24 + 1]) })
    const whole = await readFile(folder)
    expect(whole.features.values).toEqual(Float64Array.of(0.1, 2, 3, 4, 5, 2 ** 24 + 1))
    rmSync(join(folder, '2.npy.gz'))
    await expectRange(whole, 1, 2)
  })

  it.each([
    ['2.csv', 'a,c,y\n1,2,3\n', /2\.csv: the file does not match the first one — expected the columns a, b, y, got no b, but also c/],
    ['2.csv', 'a,b,y\n1,2,3\n1,oops,3\n', /2\.csv line 3: column 1 \(b\) is not a number/],
    ['2.json', '{"a":1}', /the parts have different formats — .* got .*2\.json/],
  ])('that differ from the first are named in the error: %s %j', async (name, text, message) => {
    await expect(readFile(folderOf({ '1.csv': 'a,b,y\n1,2,3\n4,5,6\n', [name]: text }))).rejects.toThrow(message)
  })
})

describe('untidy parts', () => {
  it('count once, whatever links lead to them', async () => {
    const folder = folderOf({ 'v1/a.csv': 'x,y\n1,a\n', 'v2/a.csv': 'x,y\n2,b\n' })
    symlinkSync('v2', join(folder, 'latest'))
    linkSync(join(folder, 'v2/a.csv'), join(folder, 'latest.csv'))
    symlinkSync('v2/a.csv', join(folder, 'current'))
    for (const path of [folder, join(folder, '*/*.csv')]) expect([...(await readFile(path)).features.values]).toEqual([1, 2])
  })

  it('get a note if the target has yes and no beside 0 and 1', async () => {
    const { assumed } = await readFile(folderOf({ '0.csv': 'x,y\n1,yes\n2,no\n', '1.csv': 'x,y\n1,1\n2,0\n' }))
    expect(assumed!.at(-1)!.text).toContain("'yes' and '1', 'no' and '0' are read as one class")
  })

  it('need a name for each feature', async () => {
    await expect(readCsv(fileOf('0.csv', 'a,b,y\n1,2,u\n'), { columns: ['p'], header: true })).rejects.toThrow('too few names')
  })

  it.each([2, 1200])('of %i rows may have booleans or 0 and 1 in a feature', async (rows) => {
    const numbers = Array.from({ length: rows }, (_, row) => row % 2)
    const writers = {
      csv: (f: readonly (number | boolean)[]) => `f,y\n${lines(rows, (row) => `${f[row]},5`)}`,
      arrow: (f: readonly (number | boolean)[]) => tableToIPC(tableFromArrays({ f: [...f], y: numbers }), {})!,
    }
    for (const [ending, write] of Object.entries(writers))
      for (const name of ['0', '2']) {
        const whole = await readFile(folderOf({ [`1.${ending}`]: write(numbers), [`${name}.${ending}`]: write(numbers.map(Boolean)) }))
        expect([...whole.features.values]).toEqual([...numbers, ...numbers])
        await expectRange(whole, rows, 2 * rows)
      }
    await expect(readCsv(fileOf('0.csv', writers.csv([...numbers.slice(1).fill(7), true])))).rejects.toThrow('is not a number')
  })

  it('may lack all dates at first, and have booleans or 0 and 1 as the target', async () => {
    const whole = await readFile(folderOf({ '0.parquet': noDays, '1.parquet': days, '2.parquet': noDays }))
    expect(whole).toMatchObject({ dates: ['year'], classes: ['false', 'true'] })
    expect([...whole.features.values]).toEqual([NaN, NaN, 1, 2, NaN, NaN])
    expect([...whole.target!.values]).toEqual([1, 0, 0, 1, 1, 0])
    for (const start of [0, 2, 4]) await expectRange(whole, start, 6)
  })

  it('may lack all texts in many rows', async () => {
    const part = (city: readonly (string | null)[]) => tableToIPC(tableFromArrays({ city: [...city], y: city.map(() => 1) }), {})!
    const whole = await readFile(folderOf({ '0.arrow': part(Array(1200).fill(null)), '1.arrow': part(['Rome', 'Bonn']) }))
    expect([whole.categories, ...whole.features.values.slice(1199)]).toEqual([[['Bonn', 'Rome']], NaN, 1, 0])
  })
})

describe('paths on a disk', () => {
  testPaths(folderOf, async (path, options) => {
    const dataset = await readFile(path, options, { isForUser: true })
    if (partFiles(path)?.[0].endsWith('.parquet')) {
      expect(await estimateRows(path)).toBe(dataset.rows)
      await expectRange(dataset, dataset.rows - 1, dataset.rows)
    }
    return dataset
  })
})

describe('large data', () => {
  it.each([
    ['npy', () => readFile(fileOf('a.npy', npy([3, 2], [1, 2, 3, 4, 5, 6])))],
    [
      'ZIP64',
      () =>
        readFile(
          fileOf(
            'a.npz',
            unpack(
              'eNoL8GZm0WVgYOAAYkWGPuErJv+hgJVBhKFCL6+gkpFBgGEDAwSEQ+nZb8RfSQucPBFwLGDtvElRc2KW5C1dkDc5beG6xQvmTYsPCZoyQ3x+/JRJXELl3mc0/Vi7xNNV' +
                'xJYw/ZQ6ZsXlNsuKaytXCrMem8iHg3KnChoCZAKiGLy6LRgYAlBc0+VuvgLZNZUw18yAusILv2syiXAN2C0iDHpsGgkpDqxABzAy6TLjDhAYaGAEkTiDB90YVJ/IIBkD' +
                'EoH6SwLDX31w49jYdKBsXQZduHYmNHoalOZnhOtjB9FLoXxGsBgrG0QPE1g9RC0Am6uCgg==',
            ),
          ),
        ),
    ],
    [
      'JSON Lines',
      () =>
        readFile(
          fileOf(
            'a.jsonl',
            lines(3, (row) => `{"a":${row},"y":1}`),
          ),
        ),
    ],
    ['sparse LIBSVM', () => readFile(fileOf('a.svm', '1 1:1\n20:2\n0 3:4\n'), { target: 'none' })],
    ['dense LIBSVM', () => readFile(fileOf('a.svm', '1 1:1\n0 2:2\n0 1:4\n'))],
    ['means', () => readCsv(fileOf('a.csv', 'a,y\n1,0\n,1\n3,0\n'), { missing: 'mean' })],
    ['an iterable', () => fromAsyncIterable(['b', 'a', 'b'].map((target, row) => ({ features: [row, 1], target })))],
  ])('in %s stays on the disk and is read in blocks', async (_, read) => {
    const small = await read()
    vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')
    const large = await read()
    const all = [...blocks(large, { rows: 2 })]
    expect(factsOf(large)).toEqual(factsOf(small))
    expect(all.map(({ rows }) => rows)).toEqual([2, 1])
    expect(isSparse(all[0].features)).toBe(isSparse(small.features))
    expect(all.flatMap(({ features }) => [...features.values])).toEqual([...small.features.values])
    expect(lazyOf(large.features)).toBeDefined()
  })

  it('keeps the texts of a long row group of Parquet in their rows', async () => {
    const { rows, features } = await readFile(
      fileOf(
        'a.parquet',
        unpack(
          'eNp9kcFKw0AQhiebZMmhaFsyIVsCyaWhSBuSpokXL948lFLEo5cQAhbUxrQq3nyEPkKewLNHH8Hn8BQvnp2tVC/Sw/wsM98/M7s7Pz2PUMMLPJviAUIX4MhkAJCHOoeI' +
            'YkwR6zycbLPJVlPkaKJ5iZsZgpQ2JaDrpDBgeWSzPOx0iNvMFKUJoHYVKvew9z8fEx/tePZ+SBZSdd+ICVninUWtXbUJtH18SnzyyzeBXrscNTFMwOar/Kq4yZABtvrM' +
            '1vLF+qkPU4dY6+2VCUc4PjjYEgnwtvipI5Ml60u1PlT/2jf+hsh7iyG9J8iGQEsYcGI9f2qCCx/IJNuSj06+QW4YeGVW3d0X61FelqOsqpaP3kNRrRbLW298HIRBKBy5' +
            'ywvFnL7qG+4QTN8=',
        ),
      ),
      { target: 'none' },
    )
    expect(rows).toBe(20_000)
    expect(features.values.findIndex((code, row) => code !== Math.floor(row / 3000))).toBe(-1)
  })

  it('has its rows estimated from the beginning of a compressed file', async () => {
    const path = fileOf(
      'a.csv.gz',
      lines(100_000, (row) => `${Math.sin(row)},"two\nlines"`),
    )
    expect((await estimateRows(path))! / 100_000).toBeCloseTo(1, 1)
  })

  it.each([
    ['a.json', '[{"a":1},', 'JSON Lines'],
    ['a.arrow', 'ARROW1', 'Parquet'],
  ])('is rejected if its format must be loaded at once: %s', async (name, start, advice) => {
    const path = fileOf(name, start)
    truncateSync(path, 2 ** 33)
    await expect(readFile(path)).rejects.toThrow(new RegExp(`its format must be loaded at once — .* got 8.00 GiB .*${advice}`))
  })

  it('is rejected early for a column of ids', async () => {
    const path = fileOf('a.csv', `user,x,y\n${lines(300_000, (row) => `u${row},1,0`)}`)
    truncateSync(path, 2 ** 27)
    await expect(readCsv(path)).rejects.toThrow(/column 0 \(user\) has too many different texts .*ignore: \['user'\]/)
  })

  it('may have a new timestamp in every row', async () => {
    const secondOf = (row: number): number => row % 290_000
    const path = fileOf('a.csv', `at,y\n${lines(300_000, (row) => `${new Date(1000 * secondOf(row)).toISOString()},0`)}`)
    const { features, dates } = await readCsv(path, { dtype: 'float64' })
    expect(dates).toEqual(['year'])
    expect(features.values.findIndex((days, row) => Math.round(days * 86_400) !== secondOf(row))).toBe(-1)
  })
})

it("reads DuckDB's intervals as days", async () => {
  const bytes = unpack(
    'eNqNkc9Kw0AQxmdjWAvSQg8TdiGHKE2IEkMjihV6qZSCt+ILhKSJuJg/kLaR9hF8Bo++hK/jkzjbKvboMjA7s7+Z74OdTx4jBNziNkBOF44c4BQAJkfwz/P2ecwoGT8lLRng4GCbfuDsF9Fr0ZDjGxDdbL14ydJ4uXjOywRNwB4KNIT5mqiVe0GYawi2cc/A4tKWgQc29iSC3BNIbeudUXidBxu1sBbQlLGj2GaHzKyZ98HGwtTSwtRGLPAPqn4f5N+89cUs7nUoUVfYe4+hqlZ50yZFnBZ1XcZPqqBadKu6KZNCbfPsso1A+FOip/dOmzdLVVdOexUOw8jx07UqMmeU3Y6i6Dq/G57LwAaggBMyMKc/+AYHPDoZ',
  )
  const { features } = await readFile(fileOf('waits.parquet', bytes), { target: 'y' })
  expect([...features.values]).toEqual([1.5, 32, Number.NaN])
})
