import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { rng } from '../../base/rng.ts'
import type { Dataset } from '../dataset.ts'
import { load } from './load.ts'
import { readAround } from './read-rows.ts'
import { readFile } from '../readers/read-file.ts'
import { checksumOfRows } from '../rows/row-checksum.ts'
import { copyTensor } from '../disk/blocks.ts'
import { countOf, type RowNumbers } from '../rows/row-numbers.ts'
import { split } from '../rows/split.ts'
import { standardise } from '../standardise.ts'
import { take } from '../rows/take.ts'
import { slowSample } from '../../../tests/slow.ts'

const folder = tempFolder('rows')

function emptyRows({ rows, features, target }: Dataset, numbers: RowNumbers) {
  const empty = (values: NumericArray) => values.slice(0, (values.length / rows) * countOf(numbers)).fill(0)
  return { features: empty(features.values), target: target && empty(target.values) }
}

/** Checks that ten random ranges, read from the source alone, equal the same rows of the whole dataset. */
async function expectSameParts(data: Dataset): Promise<void> {
  const { rows, features, target, classes, categories, dates } = data
  const known = {
    width: features.values.length / rows,
    targetDtype: target?.dtype,
    ...(classes && { classes }),
    ...(categories && { categories }),
    ...(dates && { dates }),
  }
  const random = rng(7)
  const draw = (): number => Math.floor(random.uniform() * rows)
  for (let part = 0; part < 10; part++) {
    const [a, b] = [draw(), draw()]
    const numbers = part < 6 ? { start: Math.min(a, b), end: Math.max(a, b) + 1 } : Int32Array.from({ length: 1 + (a % 9) }, draw)
    const [expected, got] = [emptyRows(data, numbers), emptyRows(data, numbers)]
    copyRows(data, numbers, expected)
    const { dataset, first } = await readAround(data.source!, known, numbers)
    copyRows(dataset, numbers, got, first)
    expect(got).toEqual(expected)
    expect(checksumOfRows(dataset, numbers, false, first)).toBe(checksumOfRows(data, numbers))
  }
}

test.each(['linear', 'blobs', 'waveform-21', 'ctr', 'led-24', 'spirals'] as const)(
  '%s: a generated range equals the same rows of the whole dataset',
  async (id) => {
    const data = await load(id, { rows: 500, testRows: 60, seed: 3 })
    await expectSameParts(data)
    await expectSameParts(data.test!)
  },
)

test('ranges of derived datasets equal the same rows of the whole dataset', async () => {
  const data = await load('friedman', { rows: 300, testRows: 0 })
  await expectSameParts(take(data, 200))
  await expectSameParts(standardise(data))
  for (const part of split(data, { seed: 2 })) await expectSameParts(part)
})

const random = rng(11)
const cell = (): string => (random.uniform() < 0.1 ? '?' : (random.uniform() * 100 - 50).toFixed(3))
const colours = ['red', 'green', 'blue', 'a, b']
const texts = {
  // The last rows have classes and colours that the first rows lack.
  'table.csv': [
    'x,colour,label',
    ...Array.from({ length: 1300 }, (_, i) => `${cell()},"${colours[Math.floor(i / 400)]}",${['no', 'yes', 'maybe'][Math.floor(i / 500)]}`),
  ],
  // Only the last rows show that the day comes first.
  'dates.csv': Array.from(
    { length: 1500 },
    (_, i) => `${i < 1400 ? 1 + (i % 12) : 30}/${1 + (i % 12)}/2024,${colours[i % 3]},2024-01-${10 + (i % 9)}`,
  ),
  'late.jsonl': Array.from({ length: 1500 }, (_, i) =>
    JSON.stringify({ x: i / 4, ...(i > 1200 ? { note: colours[i % 3] } : {}), y: i % 2 }),
  ),
  'values.csv': Array.from({ length: 300 }, () => `${cell()};${cell()};${random.uniform()}`),
  'sparse.libsvm': Array.from({ length: 90 }, (_, i) => `${i % 3} ${1 + i}:${i / 8} ${120 + i}:1`),
  'dense.libsvm': ['# few columns first', ...Array.from({ length: 200 }, (_, i) => `${i < 150 ? 1 : 3} 1:${i} ${2 + i}:0.5`)],
}

test.each([
  ['table.csv', {}],
  ['table.csv', { missing: 'mean' }],
  ['table.csv', { missing: 'drop', skipRows: 30 }],
  ['table.csv', { target: 'x', unlabelled: 'drop' }],
  ['values.csv', { missing: 'nan', skipRows: 7, rows: 200 }],
  ['dates.csv', {}],
  ['dates.csv', { target: 'none', categorical: [1, 2] }],
  ['late.jsonl', { target: 'y' }],
  ['dense.libsvm', {}],
  ['sparse.libsvm', {}],
] as const)('%s with %j: a range has the classes, categories and columns of the whole file', slowSample(0), async (name, options) => {
  const path = join(folder, name)
  writeFileSync(path, texts[name].join('\n'))
  await expectSameParts(await readFile(path, options))
})

test('a range of IDX images has the classes of the whole label file', async () => {
  const path = join(folder, 'few-images-idx3-ubyte')
  const bytes = (shape: readonly number[], values: readonly number[]): Buffer => {
    const head = Buffer.alloc(4 + 4 * shape.length)
    head.set([0, 0, 8, shape.length])
    for (const [axis, extent] of shape.entries()) head.writeUInt32BE(extent, 4 + 4 * axis)
    return Buffer.concat([head, Buffer.from(values)])
  }
  writeFileSync(
    path,
    bytes(
      [40, 2, 3],
      Array.from({ length: 240 }, (_, i) => i),
    ),
  )
  writeFileSync(
    join(folder, 'few-labels-idx1-ubyte'),
    bytes(
      [40],
      Array.from({ length: 40 }, (_, i) => 3 + Math.floor(i / 10)),
    ),
  )
  await expectSameParts(await readFile(path))
})

function copyRows(dataset: Pick<Dataset, 'features' | 'target'>, numbers: RowNumbers, into: ReturnType<typeof emptyRows>, first = 0): void {
  copyTensor(dataset.features, numbers, into.features, first)
  if (dataset.target && into.target) copyTensor(dataset.target, numbers, into.target, first)
}
