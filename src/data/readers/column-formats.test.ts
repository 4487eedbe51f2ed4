/** Tests for formats with typed values. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { testReader } from '../../../tests/contracts/reader-contract.ts'
import type { Dataset } from '../dataset.ts'
import { arrow } from './arrow.ts'
import { json } from './json.ts'
import { numpy } from './numpy.ts'
import { parquet } from './parquet.ts'
import type { TableOptions } from './table-options.ts'

const features = [
  [1, 2.5],
  [3, -4],
  [5, 6e3],
]
const records = features.map(([a, b], i) => ({ a, b, y: i === 1 ? 'no' : 'yes' }))
const lines = records.map((record) => JSON.stringify(record)).join('\n')

testReader({
  reader: json,
  good: { files: { 'x.jsonl': `${lines}\n` }, features, target: [1, 0, 1], classes: ['no', 'yes'] },
  truncated: { files: { 'x.jsonl': lines.slice(0, -5) }, message: /line 3: the JSON cannot be read/ },
  malformed: {
    files: { 'x.jsonl': `${lines}\n[1, 2]` },
    message: /line 4: a record differs from the first ones — expected records with a, b, y, got '\[1,2\]'/,
  },
  badLabel: { files: { 'x.jsonl': '{"a":1,"y":0}\n{"a":2,"y":null}' }, message: /line 2: column 1 \(y\) cannot be used as the target/ },
  unknownLabel: {
    files: { 'x.jsonl': lines },
    options: { classes: ['yes', 'maybe'] },
    message: /line 2: .* expected one of the classes yes, maybe, got 'no'/,
  },
})

/** The same table, written by pyarrow with Snappy. The second file lacks the last target. */
const [good, unlabelled] = [
  'UEFSMRUAFTwVOiwVBhUAFQYVBhwAAAAeHAIAAAAGAQEACQE8AwAAAAAAAAAFAAAAAAAAABUAFTwVOCwVBhUAFQYVBhwAAAAeGAIAAAAGAQAFAQQEQAUHKAAQwAAAAAAAcL' +
    'dAFQAVNBU4LBUGFQAVBhUGHAAAABpkAgAAAAYBAwAAAHllcwIAAABubwMAAAB5ZXMVBBlMNQAYBnNjaGVtYRUGABUEJQIYAWEAFQolAhgBYgAVDCUCGAF5JQBMHAAAABYG' +
    'GRwZPCYAHBUEGSUGABkYAWEVAhYGFmIWYCYISRwVABUAFQIAPCkGGSYABgAAACYAHBUKGSUGABkYAWIVAhYGFmIWXiZoSRwVABUAFQIAPCkGGSYABgAAACYAHBUMGSUGAB' +
    'kYAXkVAhYGFloWXibGAUkcFQAVABUCADwWEBkGGSYABgAAABaeAhYGJggWnAIAKCBwYXJxdWV0LWNwcC1hcnJvdyB2ZXJzaW9uIDI2LjAuMRk8HAAAHAAAHAAAAO8AAABQ' +
    'QVIx',
  'UEFSMRUAFTwVOiwVBhUAFQYVBhwAAAAeHAIAAAAGAQEACQE8AwAAAAAAAAAFAAAAAAAAABUAFTwVOCwVBhUAFQYVBhwAAAAeGAIAAAAGAQAFAQQEQAUHKAAQwAAAAAAAcL' +
    'dAFQAVJhUqLBUGFQAVBhUGHAAAABNIAgAAAAMDAwAAAHllcwIAAABubxUEGUw1ABgGc2NoZW1hFQYAFQQlAhgBYQAVCiUCGAFiABUMJQIYAXklAEwcAAAAFgYZHBk8JgAc' +
    'FQQZJQYAGRgBYRUCFgYWYhZgJghJHBUAFQAVAgA8KQYZJgAGAAAAJgAcFQoZJQYAGRgBYhUCFgYWYhZeJmhJHBUAFQAVAgA8KQYZJgAGAAAAJgAcFQwZJQYAGRgBeRUCFg' +
    'YWTBZQJsYBSRwVABUAFQIAPBYKGQYZJgIEAAAAFpACFgYmCBaOAgAoIHBhcnF1ZXQtY3BwLWFycm93IHZlcnNpb24gMjYuMC4xGTwcAAAcAAAcAAAA7wAAAFBBUjE=',
].map((text) => Buffer.from(text, 'base64')) as [Buffer, Buffer]

testReader({
  reader: parquet,
  good: { files: { 'x.parquet': good }, features, target: [1, 0, 1], classes: ['no', 'yes'] },
  truncated: { files: { 'x.parquet': good.subarray(0, 300) }, message: /the file cannot be read — expected a complete Parquet file/ },
  malformed: { files: { 'x.parquet': Buffer.from('PAR1, but no table') }, message: /the file cannot be read/ },
  badLabel: { files: { 'x.parquet': unlabelled }, message: /line 3: column 2 \(y\) cannot be used as the target/ },
  unknownLabel: {
    files: { 'x.parquet': good },
    options: { classes: ['yes', 'maybe'] },
    message: /line 2: .* expected one of the classes yes, maybe, got 'no'/,
  },
})

/** The same table as Feather with LZ4, and as two compressed arrays of NumPy. */
const [feather, unlabelledFeather, npz, unlabelledNpz] = [
  'QVJST1cxAAD/////2AAAABAAAAAAAAoADAAGAAUACAAKAAAAAAEEAAwAAAAIAAgAAAAEAAgAAAAEAAAAAwAAAHAAAAAwAAAABAAAAKz///8AAAEFEAAAABgAAAAEAAAAAA' +
    'AAAAEAAAB5AAAABAAEAAQAAADU////AAABAxAAAAAYAAAABAAAAAAAAAABAAAAYgAGAAgABgAGAAAAAAACABAAFAAIAAYABwAMAAAAEAAQAAAAAAABAhAAAAAcAAAABAAA' +
    'AAAAAAABAAAAYQAAAAgADAAIAAcACAAAAAAAAAFAAAAAAAAAAP////8IAQAAFAAAAAAAAAAMABgABgAFAAgADAAMAAAAAAMEABwAAACoAAAAAAAAAAAAAAAMABwAEAAEAA' +
    'gADAAMAAAAmAAAABwAAAAUAAAAAwAAAAAAAAAAAAAABAAEAAQAAAAHAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAKgAAAAAAAAAwAAAAAAAAAAAAAAAAAAAAMAAAAAAA' +
    'AAAsAAAAAAAAAGAAAAAAAAAAAAAAAAAAAABgAAAAAAAAACcAAAAAAAAAiAAAAAAAAAAfAAAAAAAAAAAAAAADAAAAAwAAAAAAAAAAAAAAAAAAAAMAAAAAAAAAAAAAAAAAAA' +
    'ADAAAAAAAAAAAAAAAAAAAAGAAAAAAAAAAEIk0YYECCEwAAACIBAAEAEgMHAJAABQAAAAAAAAAAAAAAAAAAAAAAGAAAAAAAAAAEIk0YYECCFQAAABEAAQAhBEAHALAAEMAA' +
    'AAAAAHC3QAAAAAAAAAAAEAAAAAAAAAAEIk0YYECCEAAAgAAAAAADAAAABQAAAAgAAAAAAAAAAAgAAAAAAAAABCJNGGBAgggAAIB5ZXNub3llcwAAAAAA/////wAAAAAQAA' +
    'AADAAUAAYACAAMABAADAAAAAAABAA4AAAAKAAAAAQAAAABAAAA6AAAAAAAAAAQAQAAAAAAAKgAAAAAAAAAAAAAAAAAAAAIAAgAAAAEAAgAAAAEAAAAAwAAAHAAAAAwAAAA' +
    'BAAAAKz///8AAAEFEAAAABgAAAAEAAAAAAAAAAEAAAB5AAAABAAEAAQAAADU////AAABAxAAAAAYAAAABAAAAAAAAAABAAAAYgAGAAgABgAGAAAAAAACABAAFAAIAAYABw' +
    'AMAAAAEAAQAAAAAAABAhAAAAAcAAAABAAAAAAAAAABAAAAYQAAAAgADAAIAAcACAAAAAAAAAFAAAAAAAEAAEFSUk9XMQ==',
  'QVJST1cxAAD/////2AAAABAAAAAAAAoADAAGAAUACAAKAAAAAAEEAAwAAAAIAAgAAAAEAAgAAAAEAAAAAwAAAHAAAAAwAAAABAAAAKz///8AAAEFEAAAABgAAAAEAAAAAA' +
    'AAAAEAAAB5AAAABAAEAAQAAADU////AAABAxAAAAAYAAAABAAAAAAAAAABAAAAYgAGAAgABgAGAAAAAAACABAAFAAIAAYABwAMAAAAEAAQAAAAAAABAhAAAAAcAAAABAAA' +
    'AAAAAAABAAAAYQAAAAgADAAIAAcACAAAAAAAAAFAAAAAAAAAAP////8IAQAAFAAAAAAAAAAMABgABgAFAAgADAAMAAAAAAMEABwAAADAAAAAAAAAAAAAAAAMABwAEAAEAA' +
    'gADAAMAAAAmAAAABwAAAAUAAAAAwAAAAAAAAAAAAAABAAEAAQAAAAHAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAKgAAAAAAAAAwAAAAAAAAAAAAAAAAAAAAMAAAAAAA' +
    'AAAsAAAAAAAAAGAAAAAAAAAAGAAAAAAAAAB4AAAAAAAAACcAAAAAAAAAoAAAAAAAAAAcAAAAAAAAAAAAAAADAAAAAwAAAAAAAAAAAAAAAAAAAAMAAAAAAAAAAAAAAAAAAA' +
    'ADAAAAAAAAAAEAAAAAAAAAGAAAAAAAAAAEIk0YYECCEwAAACIBAAEAEgMHAJAABQAAAAAAAAAAAAAAAAAAAAAAGAAAAAAAAAAEIk0YYECCFQAAABEAAQAhBEAHALAAEMAA' +
    'AAAAAHC3QAAAAAAAAAAAAQAAAAAAAAAEIk0YYECCAQAAgAMAAAAAEAAAAAAAAAAEIk0YYECCEAAAgAAAAAADAAAABQAAAAUAAAAAAAAAAAUAAAAAAAAABCJNGGBAggUAAI' +
    'B5ZXNubwAAAAAAAAAA/////wAAAAAQAAAADAAUAAYACAAMABAADAAAAAAABAA4AAAAKAAAAAQAAAABAAAA6AAAAAAAAAAQAQAAAAAAAMAAAAAAAAAAAAAAAAAAAAAIAAgA' +
    'AAAEAAgAAAAEAAAAAwAAAHAAAAAwAAAABAAAAKz///8AAAEFEAAAABgAAAAEAAAAAAAAAAEAAAB5AAAABAAEAAQAAADU////AAABAxAAAAAYAAAABAAAAAAAAAABAAAAYg' +
    'AGAAgABgAGAAAAAAACABAAFAAIAAYABwAMAAAAEAAQAAAAAAABAhAAAAAcAAAABAAAAAAAAAABAAAAYQAAAAgADAAIAAcACAAAAAAAAAFAAAAAAAEAAEFSUk9XMQ==',
  'UEsDBC0AAAAIAAAAIQAB6A39//////////8FABQAWC5ucHkBABAAsAAAAAAAAABcAAAAAAAAAJvsF+obEMnIUMZQrZ6SWpxcpG6loG6TZqGuo6Cell9UUpSYF59flJIKEn' +
    'dLzClOBYoXZyQWpAL5GsY6CkaaOgq1CmQDLgYw+GAPoVkcIDQHlBY4AKFFIPyC7Q4AUEsDBC0AAAAIAAAAIQA0+Upb//////////8FABQAeS5ucHkBABAApAAAAAAAAABV' +
    'AAAAAAAAAJvsF+obEMnIUMZQrZ6SWpxcpG6loG4Taqyuo6Cell9UUpSYF59flJIKEndLzClOBYoXZyQWpAL5GsY6mjoKtQoUAK5KBgaGVCAuBuI8IM5ngABkcQBQSwECLQ' +
    'MtAAAACAAAACEAAegN/VwAAACwAAAABQAAAAAAAAAAAAAAgAEAAAAAWC5ucHlQSwECLQMtAAAACAAAACEANPlKW1UAAACkAAAABQAAAAAAAAAAAAAAgAGTAAAAeS5ucHlQ' +
    'SwUGAAAAAAIAAgBmAAAAHwEAAAAA',
  'UEsDBC0AAAAIAAAAIQAB6A39//////////8FABQAWC5ucHkBABAAsAAAAAAAAABcAAAAAAAAAJvsF+obEMnIUMZQrZ6SWpxcpG6loG6TZqGuo6Cell9UUpSYF59flJIKEn' +
    'dLzClOBYoXZyQWpAL5GsY6CkaaOgq1CmQDLgYw+GAPoVkcIDQHlBY4AKFFIPyC7Q4AUEsDBC0AAAAIAAAAIQD/fPMF//////////8FABQAeS5ucHkBABAApAAAAAAAAABY' +
    'AAAAAAAAAJvsF+obEMnIUMZQrZ6SWpxcpG6loG4Taqyuo6Cell9UUpSYF59flJIKEndLzClOBYoXZyQWpAL5GsY6mjoKtQoUAK5KBgaGVCAuBuI8IM5ngAAQOxFKAwBQSw' +
    'ECLQMtAAAACAAAACEAAegN/VwAAACwAAAABQAAAAAAAAAAAAAAgAEAAAAAWC5ucHlQSwECLQMtAAAACAAAACEA/3zzBVgAAACkAAAABQAAAAAAAAAAAAAAgAGTAAAAeS5u' +
    'cHlQSwUGAAAAAAIAAgBmAAAAIgEAAAAA',
].map((text) => Buffer.from(text, 'base64')) as [Buffer, Buffer, Buffer, Buffer]

testReader({
  reader: arrow,
  good: { files: { 'x.feather': feather }, features, target: [1, 0, 1], classes: ['no', 'yes'] },
  truncated: { files: { 'x.feather': feather.subarray(0, 300) }, message: /cannot be read — expected a complete Arrow file/ },
  malformed: { files: { 'x.feather': Buffer.from('ARROW1, but no table') }, message: /cannot be read/ },
  badLabel: { files: { 'x.feather': unlabelledFeather }, message: /line 3: column 2 \(y\) cannot be used as the target/ },
  unknownLabel: {
    files: { 'x.feather': feather },
    options: { classes: ['yes', 'maybe'] },
    message: /line 2: .* expected one of the classes yes, maybe, got 'no'/,
  },
})

testReader({
  reader: numpy,
  good: { files: { 'x.npz': npz }, features, target: [1, 0, 1], classes: ['no', 'yes'] },
  truncated: { files: { 'x.npz': npz.subarray(0, 300) }, message: /there are no rows — expected a \.npy array or an \.npz archive/ },
  malformed: {
    files: { 'x.npy': Buffer.from('\x93NUMPY\x01\x00\x10\x00 no array at all ', 'latin1') },
    message: /the header is damaged/,
  },
  badLabel: { files: { 'x.npz': unlabelledNpz }, message: /label 2 cannot be used — expected a value, got 'nan'/ },
  unknownLabel: {
    files: { 'x.npz': npz },
    options: { classes: ['yes', 'maybe'] },
    message: /label 1 cannot be used — expected one of the classes yes, maybe/,
  },
})

describe('json', () => {
  const folder = tempFolder('json')
  const read = async (document: unknown, options?: TableOptions): Promise<Dataset> => {
    await writeFile(join(folder, 'x.json'), JSON.stringify(document, undefined, 2))
    return json.read(join(folder, 'x.json'), options)
  }

  it.each(
    Object.entries({
      'a list of records': records,
      'a list in an object': { count: 3, rows: records },
      'columns by name': { a: [1, 3, 5], b: [2.5, -4, 6000], y: ['yes', 'no', 'yes'] },
      'columns by name and index': { a: { 0: 1, 1: 3, 2: 5 }, b: { 0: 2.5, 1: -4, 2: 6000 }, y: { 0: 'yes', 1: 'no', 2: 'yes' } },
      'rows by index': Object.fromEntries(records.entries()),
      'a table with its schema': { schema: { primaryKey: ['index'] }, data: records.map((record, index) => ({ index, ...record })) },
      'names and rows': { columns: ['a', 'b', 'y'], index: [0, 1, 2], data: records.map(Object.values) },
    }),
  )('reads %s', async (_, document) => {
    const dataset = await read(document)
    expect(dataset.featureNames).toEqual(['a', 'b'])
    expect([...dataset.features.values]).toEqual(features.flat())
    expect([...dataset.target!.values]).toEqual([1, 0, 1])
  })

  it('reads numbers in categorical columns as text', async () => {
    const mixed = ['a', 5, 'b', 0, 'c'].map((code, i) => ({ code, zip: 90_210 + (i % 2), tags: [i], y: i }))
    await writeFile(join(folder, 'x.json'), JSON.stringify(mixed))
    const { features: found, categories } = await json.read(join(folder, 'x.json'), { categorical: ['code', 'zip'], ignore: ['tags'] })
    expect(categories).toEqual([
      ['0', '5', 'a', 'b', 'c'],
      ['90210', '90211'],
    ])
    expect([...found.values]).toEqual([2, 0, 1, 1, 3, 0, 0, 1, 4, 0])
    expect((await read(mixed.map(({ code, y }) => ({ code, y })))).categories).toEqual([['0', '5', 'a', 'b', 'c']])
  })

  it('a key that first appears late is missing in the earlier records', async () => {
    const many = Array.from({ length: 3000 }, (_, i) => ({
      x: i,
      text: 'long '.repeat(200),
      ...(i === 2500 ? { error: 'timeout' } : {}),
      ...(i > 2800 ? { retries: i % 3 } : {}),
      y: i % 2 === 0 ? 'a' : 'b',
    }))
    const options = { ignore: ['text'] }
    await writeFile(join(folder, 'x.jsonl'), many.map((record) => JSON.stringify(record)).join('\n'))
    const byLine = await json.read(join(folder, 'x.jsonl'), options)
    expect(byLine).toMatchObject({ rows: 3000, featureNames: ['x', 'error', 'retries'], categories: [null, ['timeout'], null] })
    expect(byLine.missingValues).toBe(2999 + 2801)
    expect([...byLine.features.values.slice(2500 * 3, 2501 * 3)]).toEqual([2500, 0, Number.NaN])
    await writeFile(join(folder, 'x.json'), JSON.stringify(many))
    expect((await json.read(join(folder, 'x.json'), options)).categories).toEqual(byLine.categories)
    await writeFile(join(folder, 'x.jsonl'), [...many.map((record) => JSON.stringify(record)), '[1]'].join('\n'))
    await expect(json.read(join(folder, 'x.jsonl'), options)).rejects.toThrow(/line 3001: a record differs from the first ones/)
  })

  it('accepts keys such as __proto__, and ignores inherited properties', async () => {
    await writeFile(join(folder, 'x.jsonl'), '{"__proto__":1,"constructor":"a","y":2.5}\n{"y":3.5}\n')
    const { features: found, featureNames } = await json.read(join(folder, 'x.jsonl'))
    expect(featureNames).toEqual(['__proto__', 'constructor'])
    expect([...found.values]).toEqual([1, 0, Number.NaN, Number.NaN])
  })

  it('reads NaN, CRLF and UTF-16, and rejects other encodings', async () => {
    const path = join(folder, 'other.jsonl')
    const text = '{"a":NaN,"b":2,"y":"é"}\r\n{"a":3,"b":4,"y":"z"}\r\n'
    for (const content of [text, Buffer.from(`\uFEFF${text}`, 'utf16le')]) {
      await writeFile(path, content)
      const { features, classes } = await json.read(path)
      expect([[...features.values], classes]).toEqual([
        [Number.NaN, 2, 3, 4],
        ['z', 'é'],
      ])
    }
    await writeFile(path, text.replace('NaN', 'Infinity'))
    await expect(json.read(path)).rejects.toThrow(/line 1: column 0 \(a\) is not a number — expected a number, got 'Infinity'/)
    await writeFile(path, Buffer.from(text, 'latin1'))
    await expect(json.read(path)).rejects.toThrow(/line 1: the text has the wrong encoding — expected UTF-8, got .* \(save it as UTF-8\)/)
  })

  it('notes that large numbers may be timestamps from pandas', async () => {
    const { features, assumed } = await read([
      { t: 1_706_688_900_000, y: 0.5 },
      { t: 1_706_688_960_000, y: 1.5 },
    ])
    expect(features.values[0]).toBe(Math.fround(1_706_688_900_000))
    expect(assumed?.find(({ kind }) => kind === 'dates')?.text).toMatch(
      /^column 0 \(t\) has numbers such as 1706688900000, which may be milliseconds .* save them as 2024-12-31/,
    )
  })

  it('rejects JSON without a table, and names nested columns', async () => {
    await expect(read({ a: 1, b: 'two' })).rejects.toThrow(/x\.json line 1: the JSON has no table/)
    await expect(read([{ a: [1, 2], y: 1 }])).rejects.toThrow(/line 1: column 0 \(a\) contains lists or objects/)
    const nested = [{ a: [1, 2], b: 3, c: { d: 1 }, y: 1 }]
    await expect(read(nested)).rejects.toThrow(/ignore: \['a', 'c'\]\)$/)
    expect((await read(nested, { ignore: ['a', 'c'], target: 'y' })).featureNames).toEqual(['b'])
  })
})

describe('numpy', () => {
  it('keeps integers that float32 would round, and reports a missing target and a damaged archive', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'tutti-numpy-'))
    const header = `{'descr': '<f8', 'fortran_order': False, 'shape': (2, 1), }`.padEnd(117)
    const times = Float64Array.of(1_700_000_001, 1_700_000_002)
    await writeFile(
      join(folder, 'x.npy'),
      Buffer.concat([Buffer.from(`\x93NUMPY\x01\0v\0${header}\n`, 'latin1'), Buffer.from(times.buffer)]),
    )
    expect((await numpy.read(join(folder, 'x.npy'))).features).toEqual({ dtype: 'float64', shape: [2, 1], values: times })
    await writeFile(join(folder, 'good.npz'), npz)
    await expect(numpy.read(join(folder, 'good.npz'), { labels: 'z' })).rejects.toThrow(
      /the labels were not found — expected one of x, y, got 'z'/,
    )
    const damaged = Buffer.from(npz)
    // The offset of the zip directory.
    damaged.writeUInt32LE(0xff_ffff, damaged.length - 6)
    await writeFile(join(folder, 'x.npz'), damaged)
    await expect(numpy.read(join(folder, 'x.npz'))).rejects.toThrow(
      /x\.npz byte 0: the archive is damaged — expected a complete \.npz archive/,
    )
    await rm(folder, { recursive: true })
  })
})
