/** Dates keep their meaning from the training file to every kind of new rows. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { expect, it } from 'vitest'
import { data, DecisionTreeRegressor, Pipeline } from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'
import { asFirstRecord } from '../first-record.ts'

const home = tempFolder('dates')

function write(name: string, content: string | Uint8Array): string {
  writeFileSync(join(home, name), content)
  return join(home, name)
}

async function fitted(name: string, header: string, row: (n: number) => string): Promise<string> {
  const file = write(`${name}.csv`, [header, ...Array.from({ length: 600 }, (_, n) => row(n))].join('\n'))
  const flags = ['--estimator', 'ridge', '--set', 'alpha=0.001', '--task', 'values', '--workers', '1']
  const { exitCode, stderr } = await tutti('fit', file, ...flags, '--out', join(home, name))
  expect(exitCode, stderr).toBe(0)
  return stderr
}

/** @returns the notes for each format */
async function expectPrediction(name: string, row: Record<string, string>, value: number): Promise<string[]> {
  const columnData = Object.entries(row).map(([key, text]) => ({ name: key, data: [text] }))
  const files = [
    write('new.csv', [Object.keys(row), Object.values(row)].join('\n')),
    write('new.jsonl', JSON.stringify(row)),
    write('new.parquet', new Uint8Array(parquetWriteBuffer({ columnData }))),
  ]
  const notes = []
  for (const file of files) {
    const { stdout, stderr } = await tutti('predict', join(home, name), file, '--json')
    expect(JSON.parse(stdout).predictions[0].values[0], file).toBeCloseTo(value, 0)
    notes.push(stdout + stderr)
  }
  return notes
}

const two = (value: number): string => String(value).padStart(2, '0')
const time = (n: number, hour: number, zone: number): string =>
  `2024-03-${two(1 + (n % 23))}T${two(hour)}:00${zone < 0 ? '-' : '+'}${two(Math.abs(zone))}:00`
const zoneOf = (n: number): number => [-8, 1, 9, 2, 0][n % 5]!

it('chooses the century by the whole column', async () => {
  expect(await fitted('years', 'joined,y', (n) => `6/${1 + (n % 23)}/${40 + (n % 60)},${n % 60}`)).toContain('mean 1940 to 1999')
  await expectPrediction('years', { joined: '6/15/45' }, 5)
  await expectPrediction('years', { joined: '15-Jun-41' }, 1)
})

it('learns from the local hour', async () => {
  const notes = await fitted('hours', 'at,y', (n) => `${time(n, n % 24, zoneOf(n))},${n % 24 >= 9 && n % 24 < 17 ? 10 : 0}`)
  expect(notes).toContain('each in its local time (--zones utc')
  await expectPrediction('hours', { at: time(0, 16, -8) }, 10)
  for (const said of await expectPrediction('hours', { at: '2024-03-01T08:00Z' }, 0)) expect(said).toContain('in UTC count as local')
})

it('keeps the time between two zones', async () => {
  const notes = await fitted('flights', 'from,to,y', (n) => `${time(n, n % 7, 0)},${time(n, 20, zoneOf(n))},${20 - zoneOf(n) - (n % 7)}`)
  expect(notes).toContain('--zones local keeps the local hours')
  await expectPrediction('flights', { from: time(0, 3, 0), to: time(0, 20, 9) }, 8)
})

/** With `isSpelledOut`, the years have the four digits that tutti 0.4.0 assumed. */
function olderTable(isSpelledOut = false): string {
  const rows = Array.from({ length: 60 }, (_, n) => {
    const year = 40 + n + (isSpelledOut ? (n < 29 ? 2000 : 1900) : 0)
    return [time(n, n % 24, zoneOf(n)), `15-Jun-${year}`, ['Jan-20', 'Feb-20', 'Mar-21'][n % 3], n + 0.5]
  })
  return write('older.csv', ['at,joined,month,y', ...rows].join('\n'))
}

it('resumes a run of tutti 0.4.0 with the dates of its start', async () => {
  const out = join(home, 'older')
  const asThen = ['--zones', 'utc', '--categorical', 'month', '--split', 'random']
  await tutti('run', '--data', olderTable(true), ...asThen, '--model', 'mlp:2', '--steps', '1', '--out', out)
  const saved = JSON.parse(readFileSync(join(out, 'command.json'), 'utf8'))
  write('older/command.json', JSON.stringify({ ...saved, zones: undefined, categorical: undefined, split: undefined }))
  asFirstRecord(out, 2)
  olderTable()
  const { exitCode, stderr } = await tutti('run', '--resume', out, '--steps', '2')
  expect(exitCode, stderr).toBe(0)
})

it('gives a model of tutti 0.4.0 the dates of its training', async () => {
  const older = await data.readFile(olderTable(), { firstYear: 1969, findsMonths: false })
  expect(older.dates).toEqual(['year', 'year', null])
  const model = await new Pipeline(['auto', new DecisionTreeRegressor()]).fit(older)
  expect(model.predict(await data.readFile(olderTable()))).toEqual(model.predict(older))
})
