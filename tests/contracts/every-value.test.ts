/** Every value of a file arrives, or tutti stops with the flag that decides it. Each case once gave a wrong answer. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { describe, expect, it } from 'vitest'
import { data, load } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { workingFolder } from '../working-folder.ts'

workingFolder('every-value')

function write(name: string, header: string, count: number, rowOf: (at: number) => string, end = ''): string {
  writeFileSync(name, `${[header, ...Array.from({ length: count }, (_, at) => rowOf(at))].join('\n')}\n${end}`)
  return name
}

const fitted = (file: string, ...flags: string[]) =>
  tutti('fit', file, '--task', 'values', '--estimator', 'linear-regression', '--out', `of-${file}`, '--force', ...flags)

/** The prediction for one cell of the column x. It must be the same from a script and from a file. */
async function answer(file: string, x: string): Promise<number> {
  const [{ prediction }] = await (await load(`of-${file}`)).predictRows([{ x }], { onNote() {} })
  const { stdout } = await tutti(
    'predict',
    `of-${file}`,
    write('new.csv', 'x', 1, () => `"${x}"`),
    '--json',
  )
  expect(JSON.parse(stdout).predictions[0].values[0]).toBeCloseTo(prediction as number, 2)
  return prediction as number
}

async function expectRefusal(file: string, x: string, cause: string): Promise<void> {
  await expect((await load(`of-${file}`)).predictRows([{ x }])).rejects.toThrow(cause)
  const { exitCode, stderr } = await tutti(
    'predict',
    `of-${file}`,
    write('new.csv', 'x', 1, () => `"${x}"`),
  )
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(cause)])
}

describe('numbers with more than digits', () => {
  it.each([
    ['a unit', (x: number) => `${x}.5kg`, '120.5 kg', 120.5, '500g'],
    ['a currency', (x: number) => `$${x}.5`, '$120.5', 120.5, '¥500'],
    ['brackets', (x: number) => (x % 3 ? `${x}.5` : `(${-x}.5)`.replace('(-', '(')), '(31.16)', -31.16],
    ['bounds', (x: number) => (x === 100 ? '>100.5' : x === 1 ? '<1.5' : `${x}.5`), '>200', 200],
  ])('are read with %s', async (name, textOf, text, value, other?: string) => {
    const numberAt = (x: number) => (name === 'brackets' && x % 3 === 0 ? -x - 0.5 : x + 0.5)
    const file = write(`${name.split(' ').at(-1)}.csv`, 'x,y', 100, (at) => `${textOf(at + 1)},${2 * numberAt(at + 1)}`)
    expect((await fitted(file)).exitCode).toBe(0)
    expect(await answer(file, text)).toBeCloseTo(2 * value, 1)
    if (other) await expectRefusal(file, other, `got '${other}'`)
  })

  it('stop for several units', async () => {
    const file = write('mixed.csv', 'x,y', 40, (at) => `${at + 1}${at % 2 ? 'kg' : 'lb'},${at}.5`)
    expect(await fitted(file)).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(/several units.*lb and kg.*--categorical x/) })
    expect((await fitted(file, '--categorical', 'x')).exitCode).toBe(0)
  })

  it('stay categories if they are few', async () => {
    const { categories } = await data.readFile(write('nets.csv', 'x,y', 40, (at) => `${3 + (at % 3)}G,${at}`))
    expect(categories).toEqual([['3G', '4G', '5G']])
  })
})

it('stops while both decimal separators fit', async () => {
  const file = write('german.csv', 'x;y', 60, (at) => `${(700 + 13 * at).toLocaleString('de')};${at}`)
  expect(await fitted(file)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/--decimal \. reads 1\.012, and --decimal , reads 1012/),
  })
  expect((await fitted(file, '--decimal', ',')).exitCode).toBe(0)
  expect(await answer(file, '1.350')).toBeCloseTo(50, 2)
})

describe('a last row that is called a total', () => {
  const rowOf = (at: number) => `shop ${at % 5},${at},${2 * at}.5`

  it('is left out if it has the sums', async () => {
    const { rows, categories } = await data.readFile(write('total.csv', 'shop,x,y', 40, rowOf, 'Total,780,1580\n'))
    expect([rows, categories![0]!.length]).toEqual([40, 5])
  })

  it('needs a decision otherwise', async () => {
    const file = write('mean.csv', 'shop,x,y', 40, rowOf, 'Total,19.5,39.5\n')
    expect(await fitted(file)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('--rows 40 leaves it out, and --rows 41 reads it'),
    })
    expect((await data.readFile(file, { rows: 41 })).rows).toBe(41)
  })
})

describe('a forecast', () => {
  const day = (at: number) => new Date(Date.UTC(2025, 0, 1 + at)).toISOString().slice(0, 10)
  const forecast = (file: string, ...flags: string[]) =>
    tutti('fit', file, ...'--target units --time day --horizon 2 --estimator ridge --force --out'.split(' '), `of-${file}`, ...flags)

  it('stops for single sales', async () => {
    const file = write('sales.csv', 'day,units', 600, (at) => `${day(Math.floor(at / 10))},${1 + (at % 3)}`)
    expect(await forecast(file)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--duplicates sum or mean') })
  })

  it('continues an article whose zeros a spreadsheet has dropped', async () => {
    const file = write('articles.csv', 'article,day,units', 120, (at) => `${['00564', 'A0001'][at % 2]},${day(at >> 1)},${at % 7}`)
    await forecast(file, '--by', 'article')
    const newer = write('newer.csv', 'article,day,units', 2, (at) => `${['564', 'A0001'][at]},${day(60)},3`)
    const { stdout } = await tutti('predict', `of-${file}`, newer)
    expect(stdout.match(/\b0*564\b/g)).toEqual(['00564', '00564'])
  })
})

describe("a row's answer", () => {
  it('does not depend on the date in another row', async () => {
    const file = write('dates.csv', 'x,y', 60, (at) => `${1 + (at % 12)}/${13 + (at % 15)}/2022,${at}.5`)
    await fitted(file)
    await expectRefusal(file, '13/01/2022', '13/01/2022')
  })

  it('is not that of a neighbouring id', async () => {
    const file = write('ids.csv', 'x,y', 40, (at) => `900719925474099${2 + (at % 2)},${at % 2}.5`)
    await fitted(file, '--categorical', 'x')
    await expect((await load(`of-${file}`)).predictRows([{ x: 2 ** 53 }])).rejects.toThrow('lost digits')
  })
})

it.each([
  ['fit', 'fit nightly.csv --estimator ridge', '--seed 2'],
  ['run', 'run --data nightly.csv --model mlp:4 --steps 2', undefined],
])('tutti %s --resume-or-start keeps no model of other rows', async (name, line, otherFlags) => {
  const again = (...flags: string[]) => tutti(...line.split(' '), '--resume-or-start', '--out', `nightly-${name}`, ...flags)
  write('nightly.csv', 'x,y', 40, (at) => `${at % 9},10.5${at % 3}`)
  await again()
  expect(await again()).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('nothing was left to do') })
  if (otherFlags) expect((await again(...otherFlags.split(' '))).stderr).toContain('--seed has changed')
  write('nightly.csv', 'x,y', 40, (at) => `${at % 9},50.5${at % 3}`)
  expect(await again()).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('has changed') })
})

it('predictions do not join their input, and what a killed job has left is no part', async () => {
  mkdirSync('parts')
  const file = write('plain.csv', 'x,y', 40, (at) => `${at % 9},${at % 9}.5`)
  write('parts/a.csv', 'x', 3, String)
  await fitted(file)
  const leftover = write(`parts/b.csv.${hostname()}.${2 ** 22 + 1}.0.tmp`, 'x', 1, String)
  expect((await tutti('predict', `of-${file}`, 'parts', '-o', 'parts/')).stderr).toContain('would become rows of parts')
  expect((await data.readFile('parts', { target: 'none' })).rows).toBe(3)
  await tutti('predict', `of-${file}`, file, '-o', 'parts/b.csv')
  expect([existsSync(leftover), readdirSync('parts')]).toEqual([false, ['a.csv', 'b.csv']])
})
