/** Each option of each reader changes the dataset, or is rejected. A warning that it has no effect counts as a rejection. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { inflateSync } from 'node:zlib'
import { tableFromArrays, tableToIPC } from '@uwdata/flechette'
import sharp from 'sharp'
import { expect, it } from 'vitest'
import { expectOptionsMatter, type Options, type Result, type Subject } from '../../../tests/contracts/option-contract.ts'
import { tempFolder } from '../../../tests/temp-folder.ts'
import * as data from '../index.ts'
import { readers } from './index.ts'

type Cases = Subject['cases']

const folder = tempFolder('reader-options')

function save(name: string, content: string | Uint8Array): string {
  const path = join(folder, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
  return path
}

function resultOf(read: (options: Options) => data.Dataset | Promise<data.Dataset>): Result {
  return async (options) => {
    const warnings: Error[] = []
    const listen = (warning: Error): number => warnings.push(warning)
    process.on('warning', listen)
    try {
      const { name, features, target, classes, categories, featureNames, normalize, test } = await read(options)
      await setImmediate()
      const unused = warnings.find(({ message }) => message.includes('has no effect'))
      if (unused) throw unused
      const tensors = [features, target].map((tensor) => [tensor?.shape, tensor?.values])
      return { name, tensors, classes, categories, featureNames, normalize, test: test?.rows }
    } finally {
      process.off('warning', listen)
    }
  }
}

const fileResult = (name: string, content: string | Uint8Array, base: Options = {}): Result =>
  resultOf((options) => data.readFile(save(name, content), { ...base, ...options }))

const archive = resultOf((options) =>
  data.readFile(new URL('../../../tests/golden/own-losses/shop.npz', import.meta.url).pathname, { inputs: ['prices'], ...options }),
)

const unused = 'has no effect'
const naming: Cases = {
  name: { value: 'other' },
  normalize: [
    { value: { scale: 2, shift: 1 } },
    { value: { mean: 1, std: 2 }, rejected: 'scale and shift' },
    { value: { scale: 2 }, rejected: 'scale and shift' },
  ],
}
const common: Cases = {
  ...naming,
  rows: { value: 1 },
  skipRows: { value: 1 },
  classes: [{ value: ['1', '0'] }, { value: [1, 0], rejected: 'an array of strings' }],
  task: [{ value: 'regression' }, { value: 'regression', with: { classes: ['0', '1'] }, rejected: unused }],
}
const onlyClasses: Cases = { ...common, task: { value: 'regression', rejected: unused } }

const columns = {
  x: [1, null, 9],
  city: ['Rome', 'Bonn', 'Rome'],
  day: ['01/02/2024', '03/04/2024', '05/06/2024'],
  y: [0, 1, 1],
}
const records = columns.y.map((_, row) => Object.fromEntries(Object.entries(columns).map(([name, values]) => [name, values[row]])))
const text = (delimiter: string): string =>
  [Object.keys(columns), ...records.map(Object.values)].map((row) => row.join(delimiter)).join('\n')
const unpack = (packed: string): Uint8Array => inflateSync(Buffer.from(packed, 'base64'))
/** The same table, written by pyarrow, and as a minimal workbook. */
const parquet = unpack(
  'eNp1krtOwzAUhk8uWAF1QrIVSxkyNBEMbdyQgpC6wIbUoao6dMgSJZHo0CSk5dI36IPwIIw8FsfuJQ2CyPGv//g7x8eWJw/TASW0S7sxio4/UJPCpQMAxpkGu+98' +
    'r7gc0ShW1ClJNBPnabnMpT6WRXHwiM3p/K+MC5zFIBBhEIowUu4mEFHjhoG4Ve7/XfdtgfZLqcnjIdhklT7ny4RaGPB0W/sA2kE108V648FY1lABI0uOXoEbYIQ7' +
    'fOyDg6U8AhyTKQbZjM1868nBLoDqMLom3NflWSXZ2ZGqvIIzlvlxAzObIw6kjcvNFb3VcPhf2knCqJVw6KQp/q23W1Eo+zQY8S0UuHKrpH55zde9tKp6SV2X7+5b' +
    'Xq8WZeGGd33RF1ye+jjgHm9wgk/iB3GrQWI=',
)
const workbook = unpack(
  'eNqVVM1OwkAQBopevZBIPDVNvHhgtz+aaJYmIgcIHgh6NabCKg2lJdsNPzffg5vP4Ct44kG8+gjOFtrS0jVxm83OTL755ttJZ/s9pVoribW5WD/NP88/7sEW+wT2' +
    '0kOLgE1egmDSWE49Ejs2CceU8nB3qr4zpU3N0dTI7Y6amq6p7MYFg2nIJiiGJ3R2P1N4tP7uvIIt9tm28DOjXpgp3xARMqCew93AD8fuDBj3XbUbFVQfVzOQE+VG' +
    'hSHisDfKm1oSCreSdMEbKczSZtX9KF+dTQVs2PW0LQdEJInuGtN2uGMTFixUJlpik6EwbqE5oMX1PdenD5xB3IWbcHtJEGQi4aDhDtySgYcuXxXg72T4kVMEb8vg' +
    'OTCCSyQ3MZKbCGtu6wTN9yUbEs5BMKVFkmV4rCNsIAMbVpHybW2c1M5INGOJLVNC3gp8v0iMDI9NhC2pGDPXiIwYK+mXFcGuc/2y/tkvGR5fInwllWgVSkR7P2r6' +
    'V8MAlCs1Rf4yxOu9XDp8J/LJ+elOk1d/znqeJz+HKc9pWT6V/d7RsUAp8G3grFeF9wtyKmv3',
)

const ofTables: Cases = {
  ...common,
  target: [{ value: 'city' }, { value: 'none' }, { value: 'town', rejected: 'unknown column' }],
  ignore: [{ value: ['x'] }, { value: [1] }, { value: ['town'], rejected: 'unknown column' }],
  categorical: { value: ['x', 'city', 'day'] },
  numeric: [{ value: ['y'] }, { value: ['city'], rejected: 'city' }],
  categories: [{ value: [null, ['Rome', 'Bonn']] }, { value: [['9', '1']] }, { value: ['Rome'], rejected: 'for each column' }],
  dates: [{ value: 'day' }, { value: [null, null, 'month'] }],
  missingValues: [{ value: ['', '9'] }, { value: ['', 'Bonn'] }, { value: [9], rejected: 'an array of strings' }],
  missing: [{ value: 'mean' }, { value: 'drop' }, { value: 'error', rejected: 'missing value' }],
  unlabelled: { value: 'keep', with: { target: 'x', unlabelled: 'drop' } },
  stripLabel: [
    { value: 'e', with: { target: 'city' } },
    { value: 'e', with: { target: 'none' }, rejected: unused },
  ],
  dtype: { value: 'float64' },
  text: [{ value: ['x'] }, { value: ['town'], rejected: 'unknown column' }],
  keys: [{ value: ['x'] }, { value: ['town'], rejected: 'unknown column' }],
  guessTypes: { value: true, result: fileResult('digits.arrow', tableToIPC(tableFromArrays({ x: ['1', '2'], y: [0, 1] }), {})!) },
  zones: { value: 'local', result: fileResult('zones.csv', 'at,y\n2024-01-31T08:15+01:00,0\n2024-01-31T08:15-08:00,1\n') },
  firstYear: { value: 1900, result: fileResult('years.csv', 'at,y\n6/15/20,0\n6/16/20,1\n', { dates: 'month' }) },
  findsMonths: { value: false, result: fileResult('months.csv', 'at,y\nJan-20,0\nFeb-20,1\n') },
  detect: { value: 'basic', result: fileResult('codes.csv', 'zip,y\n02134,0\n44106,1\n') },
  lenient: { value: true, result: fileResult('answers.csv', 'x,y\n1,yes\n2,Yes\n') },
  folderColumns: { value: ['year'], result: fileResult('year=1/part.csv', 'x,y\n1,0\n2,1\n') },
}
const ofSheets: Cases = {
  ...ofTables,
  headerRow: [{ value: 2 }, { value: 9, rejected: 'the end of the table' }],
  header: { value: false, with: { categorical: [0, 1, 2] } },
  columns: [
    { value: ['a', 'b', 'c', 'd'], with: { header: true } },
    { value: ['a'], with: { header: true }, rejected: 'too few names' },
  ],
}

it.each([
  ['csv', ','],
  ['tsv', '\t'],
])('%s', (id, delimiter) => {
  const result = fileResult(`marks.${id}`, 'größe\ty\n1.200\t0\n3.400\t1\n', { lenient: true })
  return expectOptionsMatter({
    result: fileResult(`table.${id}`, text(delimiter)),
    cases: {
      ...ofSheets,
      delimiter: { value: '|', with: { target: 'none' } },
      decimal: { value: ',', result },
      usualDecimal: { value: ',', result },
      encoding: { value: 'windows-1250', result },
    },
  })
})

it('xlsx', () =>
  expectOptionsMatter({
    result: fileResult('table.xlsx', workbook),
    cases: { ...ofSheets, sheet: { value: 2, rejected: 'unknown sheet' }, usualDecimal: { value: ',', rejected: unused } },
  }))

it.each([
  ['json', fileResult('table.json', JSON.stringify(records))],
  ['parquet', fileResult('table.parquet', parquet)],
  ['arrow', fileResult('table.arrow', tableToIPC(tableFromArrays(columns), {})!)],
  ['fromRecords', resultOf((options) => data.fromRecords(records, options))],
])('%s', (_, result) => expectOptionsMatter({ result, cases: ofTables }))

function npy(shape: readonly number[], values: readonly number[]): Uint8Array {
  const header = `{'descr': '<f8', 'fortran_order': False, 'shape': (${shape.join(', ')},), }`.padEnd(118)
  return Buffer.concat([Buffer.from(`\x93NUMPY\x01\0v\0${header}`, 'latin1'), new Uint8Array(Float64Array.from(values).buffer)])
}

it('numpy', async () => {
  const [x, labels] = [npy([3, 2], [1, 0, NaN, 1, 9, 1]), save('y.npy', npy([3], [0, 1, 1]))]
  const alone = fileResult('alone.npy', x)
  const onlyAlone = (value: unknown) => [
    { value, result: alone },
    { value, rejected: 'cannot be applied' },
  ]
  await expectOptionsMatter({
    result: fileResult('x.npy', x, { labels }),
    cases: {
      ...common,
      labels: { value: labels, result: alone },
      inputs: [
        { value: ['ids'], result: archive },
        { value: ['x'], rejected: 'expected an .npz file' },
      ],
      targets: [
        { value: ['weight'], result: archive },
        { value: ['y'], rejected: 'named twice' },
      ],
      labelsDtype: { value: 'float32', with: { task: 'regression', dtype: 'float64' } },
      target: [
        { value: 1, result: alone },
        { value: 1, rejected: unused },
      ],
      ignore: [
        { value: [0], with: { target: 'none' }, result: alone },
        { value: [0], rejected: 'cannot be applied' },
      ],
      categorical: onlyAlone([0]),
      missingValues: onlyAlone(['', '9']),
      missing: [...onlyAlone('drop'), ...onlyAlone('mean'), { value: 'error', rejected: 'has missing values' }],
      numeric: { value: [0], rejected: unused },
      text: { value: [0], rejected: unused },
      keys: { value: [0], rejected: unused },
      guessTypes: ofTables['guessTypes']!,
      lenient: ofTables['lenient']!,
      folderColumns: ofTables['folderColumns']!,
      detect: { value: 'full', rejected: unused },
      categories: { value: [['1', '9']], rejected: unused },
      zones: { value: 'local', rejected: unused },
      firstYear: { value: 1900, rejected: unused },
      findsMonths: { value: false, rejected: unused },
      dates: { value: 'day', rejected: unused },
      unlabelled: { value: 'keep', with: { target: 0, unlabelled: 'drop' }, result: alone },
      stripLabel: { value: '1', rejected: 'cannot be applied' },
      dtype: { value: 'float64' },
    },
  })
})

it('libsvm', () =>
  expectOptionsMatter({
    result: fileResult('rows.svm', '0 1:2\n1 2:3\n'),
    cases: {
      ...common,
      target: [{ value: 'none' }, { value: 0, rejected: 'has no columns' }],
      dims: { value: 5 },
      indexBase: { value: 0 },
      dtype: { value: 'float64' },
    },
  }))

it('idx', () => {
  save('labels.idx', Uint8Array.of(0, 0, 8, 1, 0, 0, 0, 2, 0, 1))
  const result = fileResult('images.idx', Uint8Array.of(0, 0, 8, 2, 0, 0, 0, 2, 0, 0, 0, 1, 5, 6))
  return expectOptionsMatter({ result, cases: { ...common, labels: { value: 'none' } } })
})

it('cifar', () => expectOptionsMatter({ result: fileResult('a_batch.bin', new Uint8Array(2 * 3073)), cases: onlyClasses }))

it('images', async () => {
  const image = await sharp({ create: { width: 4, height: 4, channels: 3, background: 'red' } })
    .png()
    .toBuffer()
  for (const name of ['0/a', '1/b', 'c']) save(`photos/${name}.png`, image)
  const resize = { size: [2, 2], scaleTo: 2, filter: 'bilinear' }
  await expectOptionsMatter({
    result: resultOf((options) => data.readFile(join(folder, 'photos'), options)),
    cases: {
      ...onlyClasses,
      size: [{ value: 2 }, { value: 2, with: { resize }, rejected: 'resize sets the size' }],
      resize: { value: resize },
      channels: { value: 1 },
      unlabelled: { value: 'keep' },
      skipFiles: { value: ['0/a.png'] },
      lenient: { value: true, same: 'these images have 8 bits and no orientation' },
    },
  })
})

it('readFile rejects the options of all other formats', async () => {
  const all = Object.values(readers)
  const names = new Set(all.flatMap(({ options }) => Object.keys(options)))
  for (const { id, options } of all)
    for (const name of [...names].filter((each) => !(each in options)))
      await expect(data.readFile('rows', { reader: id as data.ReaderId, [name]: 1 })).rejects.toThrow(name)
})

it('readBaskets', () => {
  const baskets = (name: string, content: string): Result => resultOf((options) => data.readBaskets(save(name, content), options))
  const named = { basket: 'order', item: 'item' }
  return expectOptionsMatter({
    result: baskets('sales.csv', 'order,item,shop\n1,Käse,a\n1,tea,b\n'),
    cases: {
      headerRow: { value: 2, with: named, rejected: 'unknown column' },
      sheet: { value: 2, with: named, rejected: 'sheet' },
      basket: [
        { value: 'shop', with: named },
        { value: 'shop', rejected: 'no item' },
      ],
      item: { value: 2, with: named },
      encoding: [{ value: 'windows-1250' }, { value: 'windows-1250', with: named }],
      delimiter: [
        { value: ';' },
        { value: ';', with: named, rejected: 'unknown column' },
        { value: ';', result: baskets('lists.json', '[["a"]]'), rejected: unused },
        { value: ';', with: named, result: baskets('sales.jsonl', '{"order":1,"item":2}'), rejected: 'no option delimiter' },
      ],
    },
  })
})

const arrays = { features: [1, 2, 3, 4], target: [0, 1] }
const labelling: Cases = {
  name: naming['name'],
  task: { value: 'classification' },
  classes: [{ value: ['no', 'yes'] }, { value: ['no', 'yes'], with: { task: 'regression' }, rejected: unused }],
  featureNames: { value: ['a', 'b'] },
}
const ofArrays: Cases = {
  ...naming,
  ...labelling,
  rowShape: { value: [1, 2] },
  targetWidth: { value: 2 },
  test: { value: data.fromArrays(arrays) },
}

it('fromArrays', () =>
  expectOptionsMatter({
    result: resultOf((options) => data.fromArrays({ ...arrays, ...options })),
    cases: {
      ...ofArrays,
      features: { value: [4, 3, 2, 1] },
      target: [
        { value: ['a', 'b'] },
        { value: ['a', 'b'], with: { task: 'regression' }, rejected: unused },
        { value: [[0], [1]], with: { targetWidth: 2 }, rejected: unused },
      ],
      shape: [{ value: [2, 1, 2] }, { value: [2, 2], with: { rowShape: [4] }, rejected: unused }],
      unlabelled: { value: 'keep', with: { target: [0, -1] } },
    },
  }))

it('fromAsyncIterable', () =>
  expectOptionsMatter({
    result: resultOf((options) => data.fromAsyncIterable([arrays], options)),
    cases: { ...ofArrays, maxRows: { value: 1 } },
  }))

it('fromSparse', () => {
  const rows = { starts: Int32Array.of(0, 1, 2), columns: Int32Array.of(0, 1), values: Float32Array.of(1, 2), width: 2, target: [0, 1] }
  return expectOptionsMatter({
    result: resultOf((options) => data.fromSparse({ ...rows, ...options })),
    cases: {
      ...labelling,
      starts: { value: Int32Array.of(0, 2, 2) },
      columns: { value: Int32Array.of(1, 0) },
      values: { value: Float32Array.of(3, 4) },
      width: { value: 3 },
      target: { value: [1, 0] },
    },
  })
})
