/** A table that is read in splits must equal the one that a single reader gets, and fail with the same message. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { afterEach, expect, it, vi } from 'vitest'
import { fc } from '../../../../tests/property.ts'
import { tempFolder } from '../../../../tests/temp-folder.ts'
import { word } from '../../../base/rng.ts'
import type { Dataset } from '../../dataset.ts'
import { lazyOf, lazyTensor } from '../../disk/lazy-tensor.ts'
import { columnKinds } from '../../preprocessing/column-kinds.ts'
import { tableOf } from '../../preprocessing/table.ts'
import type { CsvOptions } from '../csv-options.ts'
import { readFile as readHere } from '../read-file.ts'
import { readFile } from './worker-options.ts'
import { sourceBytes } from '../../files/part-files.ts'
import { automaticPreparation } from '../../preprocessing/automatic.ts'
import { blocks } from '../../rows/blocks.ts'
import { take } from '../../rows/take.ts'
import type { RowsQuestion } from '../../splits/answer-worker.ts'
import { RecipeFollower } from '../../splits/follow-recipe.ts'
import { rootOf } from '../../splits/holders.ts'
import { KeptForCall } from '../../splits/kept-for-call.ts'
import type { KeptRecipe } from '../../splits/kept-split.ts'
import { plainRows } from '../../splits/plain-rows.ts'
import { thisWorker } from '../../splits/this-worker.ts'
import { fingerprintOf } from '../../fingerprint.ts'
import { release, slowSample } from '../../../../tests/slow.ts'

const root = relative('.', tempFolder('on-workers'))
afterEach(() => vi.unstubAllEnvs())

type Cell = string | number | null
type Columns = Readonly<Record<string, (row: number) => Cell>>

const readAlone: typeof readHere = (path, options) => readHere(path, options, { isForUser: true })

const numRows = 3000
const draw = (row: number, count: number): number => word(count, 0, row, 0) % count
const iso = (row: number): string => new Date(Date.UTC(2024, 2, 1) + row * 420_000).toISOString()

const features: Columns = {
  gaps: (row) => (row % 7 === 0 ? null : draw(row, 1000) / 8),
  sorted: (row) => `shop ${(numRows - row) >> 8}`,
  city: (row) => ['Köln', 'Bern', null, ' Bern'][draw(row, row > 2500 ? 4 : 3)],
  id: (row) => row + 2 ** 24 - 2900,
  key: (row) => `k${(row * 7919) % numRows}`,
  text: (row) => `said "${draw(row, 50)}",\nand left`,
  marked: (row) => (row > 1500 && row % 400 === 0 ? '-' : draw(row, 90) + 0.5),
  zip: (row) => (row === 2700 ? 'SW1A' : 10_000 + draw(row, 30)),
  late: (row) => (row < 2200 ? null : `new ${row % 3}`),
  flag: (row) => (row < 1700 ? ['true', 'false'] : ['TRUE', 'FALSE'])[row % 2],
  day: (row) => `${iso(row).slice(8, 10)}/03/2024`,
  clock: (row) => `${iso(row).slice(8, 10)}/03/2024 ${iso(row).slice(11, 16)}`,
  stamp: (row) => iso(row).replace('Z', row < 2400 ? '+01:00' : '+02:00'),
}

const targets: Columns = {
  lateClass: (row) => (row === numRows - 1 ? 'maybe' : ['no', 'yes'][draw(row, 2)]),
  unlabelled: (row) => (row % 11 === 0 || (row > 1200 && row < 2100) ? null : draw(row, 3)),
  rising: (row) => row >> 6,
  lateNull: (row) => (row === 2600 ? 'NULL' : row / 4),
  earlyWord: (row) => (row === 3 ? 'none' : row),
}

function csv(names: string[], rows: Cell[][], newline = '\n'): string {
  const field = (cell: Cell): string => (/["\n]/.test(`${cell}`) ? `"${`${cell}`.replaceAll('"', '""')}"` : `${cell ?? ''}`)
  return [names, ...rows].map((row) => row.map(field).join() + newline).join('')
}

function parquet(names: string[], rows: Cell[][], rowGroupSize: number): Uint8Array {
  const columnData = names.map((name, at) => {
    const isText = rows.some((row) => typeof row[at] === 'string')
    const data = rows.map((row) => (isText && row[at] !== null ? `${row[at]}` : row[at]))
    return { name, data, type: isText ? ('STRING' as const) : ('DOUBLE' as const) }
  })
  return new Uint8Array(parquetWriteBuffer({ columnData, rowGroupSize, pageSize: 1000 }))
}

const record = (names: string[], row: Cell[]) => Object.fromEntries(names.map((name, at) => [name, row[at] ?? undefined]))

const formats: Readonly<Record<string, (names: string[], rows: Cell[][]) => string | Uint8Array>> = {
  csv,
  'excel.csv': (names, rows) => `\uFEFFA title\r\n${csv(names, rows, '\r\n')}\r\nSource: our shops\r\n`,
  'joined.csv': (names, rows) => Buffer.from(csv(names, rows.toSpliced(-50, 0, names)), 'latin1'),
  'csv.gz': (names, rows) => gzipSync(csv(names, rows)),
  jsonl: (names, rows) => rows.map((row, at) => JSON.stringify(record(names, row)) + (at % 500 === 9 ? '\n\n' : '\n')).join(''),
  parquet: (names, rows) => parquet(names, rows, numRows),
  'groups.parquet': (names, rows) => parquet(names, rows, 170),
}

/** @param cuts - The first rows of further parts. Every second part has its columns in reverse. */
function write(format: string, own: Columns, cuts: readonly number[] = []): string {
  const columns = Object.entries({ x: (row: number) => Math.sin(row), ...own })
  const folder = mkdtempSync(join(root, 'table-'))
  const paths = [0, ...cuts].map((start, part) => {
    const ordered = part % 2 === 1 ? columns.toReversed() : columns
    const rows = Array.from({ length: (cuts[part] ?? numRows) - start }, (_, row) => ordered.map(([, cell]) => cell(start + row)))
    const [path, names] = [join(folder, `year=${part}`, `part.${format}`), ordered.map(([name]) => name)]
    mkdirSync(dirname(path))
    writeFileSync(path, formats[format](names, rows))
    return path
  })
  return cuts.length > 0 ? folder : paths[0]
}

/** The hash stands for the values. */
const described = (table: Dataset | string) => (typeof table === 'string' ? table : { ...table, features: undefined, target: undefined })

async function bothWays(path: string, options: CsvOptions) {
  const failure = (error: Error): string => error.message
  vi.unstubAllEnvs()
  const alone = described(await readAlone(path, options).catch(failure))
  // This gives about five splits.
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', String(Math.floor(sourceBytes(path) / 2.5)))
  const table = await readFile(path, { ...options, workers: 'auto' }).catch(failure)
  const isKept = typeof table !== 'string' && lazyOf(table.features)?.recipe?.kind === 'kept'
  return { alone, isKept, inSplits: described(table) }
}

const usual: CsvOptions = { target: 'y', detect: 'full', unlabelled: 'drop', folderColumns: [] }

it.each(['excel.csv', 'jsonl', 'parquet'])('merges every kind of column in %s', slowSample(0), async (format) => {
  const { alone, inSplits, isKept } = await bothWays(write(format, { ...features, y: targets['lateClass'] }), usual)
  expect(inSplits).toEqual(alone)
  expect(isKept).toBe(true)
})

it('goes on within the pages of Parquet that a worker has kept', async () => {
  using kept = new KeptForCall()
  using _ = { [Symbol.dispose]: () => Object.assign(thisWorker, { kept: undefined }) }
  thisWorker.kept = kept
  const left = vi.spyOn(kept, 'leave')
  const { alone, inSplits } = await bothWays(write('parquet', { ...features, y: targets['lateClass'] }), usual)
  expect(inSplits).toEqual(alone)
  expect(left.mock.calls.length).toBeGreaterThan(2)
})

it.each([
  [2.5, false],
  [10, true],
])('by default, Parquet of %d times the limit is read in splits: %s', async (times, isKept) => {
  const path = write('parquet', { y: targets['rising'] })
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', String(Math.floor(sourceBytes(path) / times)))
  expect(lazyOf((await readFile(path)).features)?.recipe?.kind === 'kept').toBe(isKept)
})

it('equals the single reader for random tables and options', release, async () => {
  const tables = fc.record({
    format: fc.constantFrom(...Object.keys(formats)),
    names: fc.shuffledSubarray(Object.keys(features), { maxLength: 3 }),
    target: fc.constantFrom(...Object.keys(targets)),
    cuts: fc.constantFrom<number[]>([], [1100], [300, 600, 600, 700, 2900]),
    range: fc.constantFrom<CsvOptions>({}, {}, { rows: 1900 }, { skipRows: 1300 }, { skipRows: 5, rows: 2800 }),
    more: fc.constantFrom<CsvOptions>({}, { missing: 'drop' }, { unlabelled: 'keep' }, { zones: 'local' }, { detect: 'basic' }),
  })
  const isEqual = fc.property(tables, async ({ format, names, target, cuts, range, more }) => {
    const path = write(format, { ...Object.fromEntries(names.map((name) => [name, features[name]])), y: targets[target] }, cuts)
    const { alone, inSplits } = await bothWays(path, { ...usual, ...range, ...more })
    expect(inSplits).toEqual(alone)
  })
  await fc.assert(isEqual, { numRuns: 12 })
})

it.each([
  ['csv', [], {}, ['FALSE', 'TRUE']],
  ['csv', [1100], {}, ['FALSE', 'TRUE']],
  ['groups.parquet', [], { guessTypes: true }, ['FALSE', 'TRUE']],
  ['csv', [], { skipRows: 1300, rows: 900 }, ['false', 'true']],
])('chooses the same spelling of booleans in %s with the parts %j and %j', async (format, cuts, options, spellings) => {
  const { alone, inSplits } = await bothWays(write(format, { flag: features['flag'], y: targets['rising'] }, cuts), {
    ...usual,
    ...options,
  })
  expect(inSplits).toEqual(alone)
  expect((inSplits as Pick<Dataset, 'categories'>).categories).toContainEqual(spellings)
})

async function withoutIds(path: string, except: string[] = [], options: CsvOptions = {}): Promise<Dataset> {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', String(Math.floor(sourceBytes(path) / 2.5)))
  return await readFile(path, { ...usual, ...options }, { dropsIds: { except } })
}

it.each(['csv', 'jsonl', 'parquet'])('drops the texts of ids in %s, with the same notes', async (format) => {
  const path = write(format, { key: features['key'], city: features['city'], y: targets['rising'] }, [numRows - 5])
  const [whole, table] = [await readAlone(path, usual), await withoutIds(path)]
  const at = table.featureNames!.indexOf('key')
  expect(table.categories).toEqual(whole.categories!.with(at, ['(id)']))
  expect(new Set(tableOf(table).read(at, 0, numRows))).toEqual(new Set([0]))
  expect(table.assumed).toEqual(whole.assumed)
  expect(columnKinds(tableOf(table))).toEqual(columnKinds(tableOf(whole)))
})

it('keeps the texts that a model or the caller may use', async () => {
  const path = write('csv', {
    repeatsInOtherSplits: (row) => `c${row % 2700}`,
    endsEarly: (row) => (row < 2000 ? `c${row}` : null),
    sentence: (row) => `this is row ${row % 1000}`,
    parts: (row) => `${['red', 'green', 'blue'][draw(row, 3)]}-${row}`,
    needed: features['key'],
    declared: features['key'],
    key: features['key'],
    y: targets['rising'],
  })
  const options = { categorical: ['declared'] }
  const [whole, table] = [await readAlone(path, { ...usual, ...options }), await withoutIds(path, ['needed'], options)]
  expect(table.categories).toEqual(whole.categories!.with(-1, ['(id)']))
  expect((await withoutIds(path, ['7'], options)).hash).toBe(whole.hash)
})

const remark = (row: number): Cell => (row % 9 === 0 ? null : `row ${row} is "${row > 2000 ? 'schön 🙂' : 'fine'}",\nthey said`)

function textsIn(rows: Dataset, name: string): (string | undefined)[] {
  const [table, at] = [tableOf(rows), rows.featureNames!.indexOf(name)]
  return Array.from(table.read(at, 0, rows.rows), (code) => table.columns[at].words![code])
}

it.each(['csv', 'jsonl', 'parquet'])('leaves the free texts of %s in its splits, and lists those of a sample', async (format) => {
  const ending = (row: number): Cell => (row < 1600 ? remark(row + 1) : null)
  const path = write(format, { remark, ending, city: features['city'], y: targets['rising'] }, [numRows - 5])
  const [whole, table] = [await readAlone(path, usual), await withoutIds(path)]
  const rows = [2999, 0, 1, 2500, 1, 1400, 1401]
  for (const name of ['remark', 'ending']) {
    expect(table.categories![table.featureNames!.indexOf(name)]).toHaveLength(0)
    expect(textsIn(take(table, rows), name)).toEqual(textsIn(take(whole, rows), name))
    expect([...blocks(table, { rows: 700 })].flatMap((block) => textsIn(block, name))).toEqual(textsIn(whole, name))
  }
  expect(columnKinds(tableOf(table))).toEqual(columnKinds(tableOf(whole)))
})

it('prepares kept texts like categories, also on a worker that cannot reach their files', async () => {
  const path = write('csv', { remark, y: targets['rising'] })
  const [listed, kept] = [await withoutIds(path, ['remark']), await withoutIds(path)].map(
    (rows) => automaticPreparation(rows, 'sparse').fitTransform(rows).features,
  )
  const range = { start: 1000, end: 2500 }
  const expected = plainRows(listed, range)
  expect(plainRows(kept, range)).toEqual(expected)
  const recipe = structuredClone(lazyOf(kept)!.recipe!)
  const { splits } = rootOf(recipe) as KeptRecipe
  const files = structuredClone(splits)
  for (const split of splits) split.place = { worker: 0, filed: undefined }
  const askNow = ({ index, part, start, end }: RowsQuestion) => thisWorker.store.reader(files[index], part)!(start, end)
  expect(plainRows(lazyTensor(await new RecipeFollower({ askNow }).follow(recipe, range)), range)).toEqual(expected)
})

it('notices a changed letter in a kept text', async () => {
  const fingerprintWith = async (last: string): Promise<string> =>
    fingerprintOf(await withoutIds(write('csv', { remark: (row) => (row < numRows - 1 ? remark(row) : last), y: targets['rising'] })))
  const first = await fingerprintWith('a')
  expect(await fingerprintWith('a')).toBe(first)
  expect(await fingerprintWith('b')).not.toBe(first)
})

it('skips whole splits, and stops inside one', async () => {
  const { alone, inSplits } = await bothWays(write('csv', { ...features, y: targets['rising'] }, [300]), {
    ...usual,
    skipRows: 1300,
    rows: 1000,
  })
  expect(inSplits).toEqual(alone)
  expect(inSplits).toMatchObject({ rows: 1000 })
})

it.each(['parquet', 'csv'])('takes a column from the names of folders of %s', async (format) => {
  const { alone, inSplits, isKept } = await bothWays(write(format, { text: features['text'], y: targets['rising'] }, [1100, 2000]), {
    categorical: ['year'],
  })
  expect(inSplits).toEqual(alone)
  expect([isKept, inSplits]).toMatchObject([true, { categories: [['0', '1', '2'], null, expect.any(Array)] }])
})

it.each([
  ['csv', 5402],
  ['jsonl', 2707],
])('names the true line of a bad field in %s', async (format, line) => {
  const path = write(format, { text: features['text'], size: (row) => (row === 2700 ? '12kg' : row / 2), y: targets['rising'] })
  const { alone, inSplits } = await bothWays(path, usual)
  expect(inSplits).toBe(alone)
  expect(inSplits).toContain(`: ${path} line ${line}: column 2 (size) is not a number`)
})

it('says why it reads a table without workers', async () => {
  const path = write('csv', { time: (row) => (row === 2900 ? 'week 12' : iso(row)), y: targets['rising'] })
  const { alone, inSplits } = await bothWays(path, usual)
  const text = 'the table was read without workers, because column 1 (time) has dates in no single, clear format'
  expect(inSplits).toEqual({ ...(alone as object), assumed: [...(alone as Pick<Dataset, 'assumed'>).assumed!, { kind: 'rows', text }] })
})
