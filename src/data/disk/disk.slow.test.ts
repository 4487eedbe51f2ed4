import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { Dataset } from '../dataset.ts'
import { fingerprintOf } from '../fingerprint.ts'
import { load } from '../registry/load.ts'
import { readCsv } from '../readers/read-file.ts'
import { requireFinite } from '../require-finite.ts'
import { split } from '../rows/split.ts'
import { standardise } from '../standardise.ts'
import { take } from '../rows/take.ts'
import { copiedRows } from './blocks.ts'
import { denseRows, lazyOf, lazyTensor } from './lazy-tensor.ts'
import { RowSet } from './row-set.ts'

const folder = tempFolder('disk')
afterEach(() => vi.unstubAllEnvs())

const path = join(folder, 'table.csv')
const line = (row: number): string =>
  `${row === 40_000 ? '' : Math.sin(row)},${'zyx'[row % 3]},${row % 17},${'ba'[row % 5 === 0 ? 0 : 1]}\n`
writeFileSync(path, `x,word,n,y\n${Array.from({ length: 50_000 }, (_, row) => line(row)).join('')}`)
const inMemory = await readCsv(path)

function onDisk(above = '1000'): Promise<Dataset> {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', above)
  return readCsv(path)
}

it.each(['0', '400000'])('a table on the disk equals the table in memory, with a limit of %s bytes', async (above) => {
  const table = await onDisk(above)
  expect([table.hash, table.categories, table.classes]).toEqual([inMemory.hash, inMemory.categories, ['a', 'b']])
  const picked = [49_999, 3, 3, 21_845, 21_844, 0]
  const views = (rows: Dataset) => [
    ...split(rows, { stratify: true }),
    ...split(split(rows)[0]),
    take(rows, 30_000),
    take(rows, picked),
    take(
      rows,
      Int32Array.from({ length: 9000 }, (_, at) => 5 * at),
    ),
    standardise(rows),
  ]
  const facts = ({ hash, missingValues }: Dataset) => [hash, missingValues]
  expect(views(table).map(facts)).toEqual(views(inMemory).map(facts))
  expect(() => requireFinite(table)).toThrow('NaN in row 40000, column 0 (x)')
  expect([lazyOf(table.features), lazyOf(table.target)]).not.toContain(undefined)
})

it.each([1, 17, 1024, 1025])('a set selects lazy rows of %s bytes', (width) => {
  const rows = Math.floor(600_000 / width)
  const values = new Uint8Array(rows * width).map((_, at) => at % 251)
  const all = { dtype: 'uint8', shape: [rows, width], values } as const
  const lazy = denseRows(all, (start, end, into) => into.set(values.subarray(start * width, end * width)))
  const numbers = new Int32Array(rows).map((_, row) => row).filter((row) => row > rows / 2 || row % 37 === 5)
  const some = lazyTensor<typeof all>(RowSet.from(numbers, rows)!.of(lazy))
  expect(Buffer.compare(some.values, copiedRows(all, numbers).values)).toBe(0)
})

it('reading values loads the rows, and later changes to them are kept', async () => {
  const table = await onDisk()
  const before = take(table, 5)
  const { values } = { ...table.features }
  values[0] = 42
  expect([take(table, 5).features.values[0], before.features.values[0]]).toEqual([42, 0])
})

it('fingerprints depend on the rows, not on their scratch file', async () => {
  const ofSplit = async (seed: number) => fingerprintOf(split(await onDisk(), { seed })[0])
  expect(await ofSplit(1)).toBe(await ofSplit(1))
  expect(await ofSplit(2)).not.toBe(await ofSplit(1))
})

it('scratch files are unlinked, so none can be left behind', async () => {
  vi.stubEnv('TUTTI_SCRATCH', folder)
  expect(lazyOf((await onDisk()).features)).toBeDefined()
  expect(readdirSync(folder)).toEqual(['table.csv'])
})

it('without a scratch folder, rows stay in memory if they fit', async () => {
  vi.stubEnv('TUTTI_SCRATCH', join(folder, 'missing'))
  const table = await onDisk()
  expect([table.hash, lazyOf(table.features)]).toEqual([inMemory.hash, undefined])
  await expect(load('linear', { rows: 1e9 })).rejects.toThrow(/does not fit on the disk .* \(set TUTTI_SCRATCH/)
})

it('a folder with training and test rows is not joined', async () => {
  const both = mkdtempSync(join(folder, 'both-'))
  for (const name of ['train.csv', 'test.csv']) writeFileSync(join(both, name), 'x,y\n1,a\n2,b\n')
  await expect(readCsv(both)).rejects.toThrow('training and test rows')
  expect((await readCsv(join(both, '*.csv'))).rows).toBe(4)
  rmSync(both, { recursive: true })
})

it.each(['0', '100000', '100000000'])(
  'late categories and classes are sorted among the early ones, with a limit of %s bytes',
  async (above) => {
    vi.stubEnv('TUTTI_SCRATCH_ABOVE', above)
    const rows = Array.from({ length: 40_000 }, (_, row) => ({
      word: row % 997 === 0 ? '' : row > 30_000 && row % 7 === 0 ? 'n' : 'zma'[row % 3],
      steady: 'yx'[row % 2],
      target: row > 20_000 && row % 501 === 0 ? 'b' : 'ca'[row % 2],
    }))
    const late = join(folder, `late-${above}.csv`)
    writeFileSync(late, `word,steady,y\n${rows.map((row) => Object.values(row).join()).join('\n')}`)
    for (const missing of ['nan', 'drop'] as const) {
      const { features, target, categories, classes, missingValues } = await readCsv(late, { missing, rows: 39_000 })
      const kept = rows.filter(({ word }) => missing === 'nan' || word !== '').slice(0, 39_000)
      expect([categories, classes]).toEqual([[[...'amnz'], [...'xy']], [...'abc']])
      expect(missingValues).toBe(missing === 'nan' ? 40 : undefined)
      const [values, targets] = [features.values, target!.values]
      const read = Array.from(
        targets,
        (code, row) => `${categories![0]![values[2 * row]] ?? ''},${categories![1]![values[2 * row + 1]]},${classes![code]}`,
      )
      expect(read.join('\n')).toBe(kept.map((row) => Object.values(row).join()).join('\n'))
    }
  },
)
