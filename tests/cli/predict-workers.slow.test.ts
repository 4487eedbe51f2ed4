/** `predict` and `evaluate` on splits and workers must give the results of one pass over the file. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import { parquetReadObjects } from 'hyparquet'
import { parquetWriteFile } from 'hyparquet-writer'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { runCli } from '../../dist/cli/program.js'
import { data, LogisticRegression, Pipeline, predictFile, Ridge } from '../../dist/index.js'
import { descendantsOf, isWorker, kill } from '../failures/processes.ts'
import { useOwnProcesses } from '../own-processes.ts'
import { release, releaseExcept } from '../slow.ts'
import { workingFolder } from '../working-folder.ts'
import { tutti } from './run-command.ts'

workingFolder('predict-workers')
afterEach(() => vi.unstubAllEnvs())
const useSplits = () => vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')

/** The last rows have a new category, a new class and an id that is no number. */
const rows = Array.from({ length: 2400 }, (_, row) => ({
  id: row === 2390 ? 'A7' : String(row),
  x: ((row * 37) % 101) / 4,
  town: row > 2380 ? 'Ulm' : ['Bonn', 'Kiel', 'Jena'][row % 3]!,
  note: row % 50 === 0 ? '=two\nlines' : null,
  late: row === 2395 ? 'maybe' : row % 7 === 6 && row > 300 ? null : (row * 37) % 101 > 40 + (row % 11) ? 'yes' : 'no',
}))
const lines = rows.map(({ id, x, town, note, late }) => `${id},${x},${town},${note ? `"${note}"` : ''},${late ?? ''}\n`)
const csv = (some: readonly string[]): string => `id,x,town,note,late\n${some.join('')}`
const jsonl = (some: readonly object[]): string => some.map((row) => `${JSON.stringify(row)}\n`).join('')
const model = 'late.safetensors'

beforeAll(async () => {
  writeFileSync('rows.csv', csv(lines))
  writeFileSync('rows.csv.gz', gzipSync(csv(lines)))
  writeFileSync('rows.jsonl', jsonl(rows))
  writeFileSync('few.csv', csv(lines.slice(0, 300)))
  writeFileSync('bad.csv', csv(lines.with(2201, '1,many,Bonn,,no\n')))
  writeFileSync('bad.jsonl', jsonl([...rows, { ...rows[1], x: 'many' }]))
  mkdirSync('parts')
  for (const [at, some] of [lines.slice(0, 100), [], lines.slice(100)].entries()) writeFileSync(`parts/${at}.csv`, csv(some))
  const columnData = (['id', 'x', 'town', 'note', 'late'] as const).map((name) => ({ name, data: rows.map((row) => row[name]) }))
  parquetWriteFile({ filename: 'rows.parquet', columnData, rowGroupSize: 2000 })
  for (const [target, last] of [
    ['late', new LogisticRegression()],
    ['x', new Ridge()],
  ] as const) {
    const fitted = await new Pipeline(['auto', last]).fit(await data.readCsv('few.csv', { target, ignore: ['id', 'note'] }))
    fitted.save(`${target}.safetensors`)
  }
})

const withoutProgress = (text: string): string => text.replaceAll(/^\w+: \d+ % .*\n/gm, '')
const recordsIn = (path: string) => parquetReadObjects({ file: new Uint8Array(readFileSync(path)).buffer })
const filesIn = (folder: string) => readdirSync(folder).map((name) => [name, readFileSync(`${folder}/${name}`, 'latin1')])

async function predict(...args: string[]) {
  const { exitCode, stdout, stderr } = await tutti('predict', model, ...args)
  return { exitCode, stdout, stderr: withoutProgress(stderr) }
}

it.each(['parts', 'rows.csv.gz', 'rows.jsonl', 'rows.parquet'])('gives the same rows and notes for %s', releaseExcept(3), async (input) => {
  const results = async (...flags: string[]) => ({
    printed: await predict(input, '--keep', 'id', '--keep', 'note', ...flags),
    exitCode: (await predict(input, '--keep-all', '-o', 'out.parquet', ...flags)).exitCode,
    records: await recordsIn('out.parquet'),
  })
  const whole = await results()
  expect(whole.records).toMatchObject(rows)
  expect(whole.printed.stderr).toMatch(/^48 cells got an apostrophe.*\n19 of 2,400 rows .* 'Ulm'\n$/)
  useSplits()
  expect(await results('--workers', '2')).toEqual(whole)
})

it.each(['csv', 'jsonl', 'parquet'])('copies the columns in the names of the folders of %s parts', releaseExcept(2), async (format) => {
  const table = `seed=1/${format}`
  const files = ['year=2024/shop=007', 'year=2024/shop=12', 'year=2024/shop=__HIVE_DEFAULT_PARTITION__'].map((name) => {
    const file = `${table}/${name}/rows.${format}`
    cpSync(`rows.${format}`, file)
    return file
  })
  async function kept(...args: string[]) {
    await predict(...args, '-o', 'folders.parquet')
    return (await recordsIn('folders.parquet')).filter(({ id }) => id === 'A7').map(({ seed, year, shop }) => ({ seed, year, shop }))
  }
  const shops = ['007', '12', null]
  const expected = shops.map((shop) => ({ year: 2024n, shop }))
  expect(await kept(table, '--keep-all')).toEqual(expected)
  expect(await kept(...files, '--keep-all')).toEqual(shops.map((shop) => ({ shop })))
  expect((await predict(table, '--keep', 'shop', '--keep', 'seed')).stdout).toMatch(/^007,1,/)
  useSplits()
  expect(await kept(`${table}/*/*/*.${format}`, '--keep-all', '--workers', '2')).toEqual(expected)
})

it('takes a column from the folders of CSV parts, and rejects two decimal separators', async () => {
  for (const folder of ['towns/town=Bonn', 'mixed']) mkdirSync(folder, { recursive: true })
  writeFileSync('towns/town=Bonn/0.csv', 'id,x\n1,2.5\n')
  expect((await predict('towns', '--keep', 'id')).stdout).toMatch(/^1,/)
  for (const [at, x] of ['2,5', '2.5'].entries()) writeFileSync(`mixed/${at}.csv`, `x;town\n${`${x};Bonn\n`.repeat(1200)}`)
  expect((await predict('mixed')).stderr).toMatch(/1\.csv line 2: .* the same decimal separator/)
})

it('explains the usual mistakes with folders of parts', async () => {
  expect((await predict('parts', '-o', 'parts/scored/')).stderr).toContain('would become rows of parts')
  expect((await predict('parts', '-o', 'parts/_scored/')).exitCode).toBe(0)
  expect((await predict('few.csv', '-o', 'parts/_scored')).stderr).toContain('write parts/_scored/')
  expect((await tutti('evaluate', model, 'parts/0.csv', 'parts/2.csv')).stderr).toContain('quote a pattern')
})

it.each([0, 2000])('applies the decimal comma of record %i to the later splits', async (first) => {
  // Alone, 3,200 would be read as 3200.
  const xAt = (row: number): string => (row === first ? '2,5' : row < 4096 ? '7' : '3,200')
  writeFileSync('commas.jsonl', jsonl(Array.from({ length: 4800 }, (_, row) => ({ x: xAt(row), town: 'Bonn' }))))
  const whole = await predict('commas.jsonl')
  expect(whole.stdout).toMatch(/\nno,.*\n$/)
  useSplits()
  expect(await predict('commas.jsonl', '--workers', '2')).toEqual(whole)
})

it('joins the pieces of a compressed JSON list, in the same way for any number of workers', async () => {
  useSplits()
  for (const workers of [1, 2]) await predictFile(model, 'rows.csv', `${workers}.json.gz`, { keep: ['id'], workers, onNote() {} })
  expect(readFileSync('1.json.gz')).toEqual(readFileSync('2.json.gz'))
  expect(JSON.parse(String(gunzipSync(readFileSync('2.json.gz'))))).toMatchObject(rows.map(({ id }) => ({ id })))
  await expect(predictFile(model, 'rows.csv', 'rows.csv')).rejects.toThrow('a file that is read')
})

it.each([
  ['bad.csv', 'bad.csv line 2248'],
  ['bad.jsonl', 'row 2400'],
])('names the place of a late error in %s, and leaves no output', async (input, place) => {
  const whole = await predict(input, '-o', 'none.csv')
  expect(whole.stderr).toContain(place)
  useSplits()
  expect(await predict(input, '-o', 'none/', '--workers', '2')).toEqual(whole)
  expect(['none', 'none.csv'].filter((path) => existsSync(path))).toEqual([])
})

it('replaces only its own parts in a folder, and only after a success', async () => {
  useSplits()
  await predict('rows.csv', '--keep', 'id', '-o', 'scored/', '--workers', '2')
  const parts = readdirSync('scored').filter((name) => name !== '_SUCCESS')
  expect(parts.length).toBeGreaterThan(2)
  expect((await Promise.all(parts.map((name) => recordsIn(`scored/${name}`)))).flat()).toMatchObject(rows.map(({ id }) => ({ id })))
  writeFileSync('scored/README.md', 'mine')
  const before = filesIn('scored')
  expect((await predict('bad.csv', '-o', 'scored/', '--workers', '2')).exitCode).not.toBe(0)
  expect((await predict('scored', '-o', 'scored/')).stderr).toContain('are also an input')
  expect(filesIn('scored')).toEqual(before)
  await predict('few.csv', '-o', 'scored/')
  expect(readdirSync('scored')).toEqual(['README.md', '_SUCCESS', 'part-000000.tutti.parquet'])
  expect((await predict('few.csv', '-o', './')).stderr).toContain('has another table')
})

it.each([
  [model, 'rows.csv', '--target', 'late', '--weight', 'x'],
  [model, 'rows.csv.gz', '--target', 'late'],
  ['x.safetensors', 'rows.parquet', '--target', 'x'],
])('evaluates %s on %s with the same scores, samples and warnings', releaseExcept(2), async (...args) => {
  const rounded = (key: string, value: unknown) => (key === 'stages' ? 0 : typeof value === 'number' ? value.toPrecision(9) : value)
  const evaluate = async (...flags: string[]) =>
    JSON.parse((await tutti('evaluate', ...args, '--json', '--out', 'report.html', ...flags)).stdout, rounded)
  const whole = await evaluate()
  expect(whole.importances).toHaveLength(2)
  expect(readFileSync('report.html', 'utf8')).toContain('Time of each stage')
  useSplits()
  expect(await evaluate('--workers', '2', '--fabric', args[1] === 'rows.csv' ? 'mpi' : 'threads')).toEqual(whole)
})

it('loses and repeats no row if an MPI process is killed', async () => {
  using _ = useOwnProcesses()
  const args = ['predict', model, ...new Array<string>(4).fill('rows.csv'), '--keep', 'id']
  const whole = await tutti(...args)
  useSplits()
  const others = new Set(descendantsOf(process.pid).map(({ pid }) => pid))
  let printed = ''
  function write(text: string): void {
    if (printed === '') kill(descendantsOf(process.pid).findLast((each) => isWorker(each) && !others.has(each.pid))!)
    printed += text
  }
  const streams = { stdout: { write }, stderr: { write() {} }, endNow: () => expect.unreachable() }
  expect(await runCli([...args, '--fabric', 'mpi', '--workers', '2'], streams)).toBe(0)
  expect(printed).toBe(whole.stdout)
})

it('writes the same parts if an MPI process is killed', release, async () => {
  using _ = useOwnProcesses()
  useSplits()
  const args = [...new Array<string>(12).fill('rows.csv'), '--keep', 'id', '--workers', '2']
  await predict(...args, '-o', 'unbroken/')
  const others = new Set(descendantsOf(process.pid).map(({ pid }) => pid))
  using warnings = vi.spyOn(process, 'emitWarning')
  const running = predict(...args, '-o', 'broken/', '--fabric', 'mpi')
  // Unfinished parts are in a subfolder.
  const hasPart = () => existsSync('broken') && /\/[0-9a-f-]{36}/.test(String(readdirSync('broken', { recursive: true })))
  await vi.waitUntil(hasPart, { interval: 1, timeout: 60_000 })
  kill(descendantsOf(process.pid).findLast((each) => isWorker(each) && !others.has(each.pid))!)
  expect((await running).exitCode).toBe(0)
  expect(String(warnings.mock.calls)).toContain('other workers take over its rows')
  expect(filesIn('broken')).toEqual(filesIn('unbroken'))
})
