/** `--split`, the warnings of `tutti fit` and `tutti predict`, and the files that they need. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { tutti } from './run-command.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-trust-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

function file(name: string, lines: readonly string[]): string {
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`)
  return join(folder, name)
}

const lines = Array.from({ length: 400 }, (_, row) => {
  const isReturned = (row * 7919) % 101 < 8
  const day = new Date(Date.UTC(2022, 0, 1 + row)).toISOString().slice(0, 10)
  return [`c${(row * 13) % 40}`, day, 10 + ((row * 37) % 91), isReturned ? 5 + (row % 9) : 0, isReturned ? 'yes' : 'no'].join()
})
const orders = file('orders.csv', ['customer,day,price,refund,returned', ...lines])

interface Result {
  readonly dir: string
  readonly testRows: number
  readonly importances: readonly { readonly column: string }[]
  readonly warnings: readonly { readonly code: string; readonly column?: string; readonly message: string }[]
}

let fits = 0
async function fitOrders(...flags: string[]): Promise<Result> {
  const out = join(folder, `fit-${fits++}`)
  const { stdout } = await tutti('fit', '--estimator', 'logistic-regression', '--data', orders, '--out', out, '--json', ...flags)
  return JSON.parse(stdout) as Result
}
const codes = ({ warnings }: Result): string[] => warnings.map(({ code }) => code)

it('tutti fit warns in its result and in its report, and the advice removes the warnings', async () => {
  const first = await fitOrders()
  expect(first.warnings).toMatchObject([{ code: 'leak', column: 'refund' }, { code: 'time-order', column: 'day' }, { code: 'few-rows' }])
  expect(readFileSync(join(first.dir, 'report.html'), 'utf8')).toContain('<code>--ignore refund</code>')
  const advice = ['--ignore', 'refund', '--split', 'last:50%']
  const second = await fitOrders(...advice)
  expect(codes(second)).toEqual(['rare-class'])
  expect(second.warnings[0]!.message).toContain('--set class-weight=balanced')
  expect(codes(await fitOrders(...advice, '--set', 'class-weight=balanced'))).not.toContain('rare-class')
})

it('a model of --split by predicts rows with and without that column, and warns about unusual rows', async () => {
  const { dir, testRows, importances } = await fitOrders('--split', 'by:customer', '--test', '0.25')
  expect([testRows, importances.map(({ column }) => column).sort()]).toEqual([100, ['day', 'price', 'refund']])
  const whole = await tutti('predict', dir, file('with.csv', ['customer,day,price,refund', 'new,2025-01-01,20,0']))
  expect(whole).toEqual({ exitCode: 0, stdout: expect.stringMatching(/^no,/), stderr: '' })
  expect(await tutti('predict', dir, file('without.csv', ['day,price,refund', '2025-01-01,20,0']))).toEqual(whole)

  const cents = file('cents.csv', ['day,price,refund', '2025-01-01,2000,0'])
  const warned = await tutti('predict', dir, cents, '--json')
  expect(warned.stderr).toMatch(/^warning: .*price is 2000, which is far outside the training range of 10 to 100/)
  expect(JSON.parse(warned.stdout)).toMatchObject({ warnings: [{ code: 'drift', column: 'price' }] })
  // A model also works with a damaged profile, and without one.
  writeFileSync(join(dir, 'profile.json'), '{"version":1,"columns":[null]}')
  expect(await tutti('predict', dir, cents)).toMatchObject({ exitCode: 0, stderr: '' })
  rmSync(join(dir, 'profile.json'))
  expect(await tutti('predict', dir, cents)).toMatchObject({ exitCode: 0, stderr: '' })
})

it('in a file without a header, --keep marks the column of --split by in new rows', async () => {
  const bare = file('bare.csv', lines)
  const { dir } = await fitOrders('--data', bare, '--split', 'by:0')
  const withColumn = await tutti('predict', dir, bare, '--target', 'last', '--keep', '0')
  const others = lines.map((line) => line.replace(/^c\d+,/, ''))
  const without = await tutti('predict', dir, file('bare-new.csv', others), '--target', 'last')
  expect(without.exitCode).toBe(0)
  expect(withColumn.stdout.replaceAll(/^c\d+,/gm, '')).toBe(without.stdout)
})

it('tutti run holds out the rows of --split', async () => {
  const out = join(folder, 'network')
  expect((await tutti('run', '--data', orders, '--split', 'by:customer:50%', '--epochs', '1', '--out', out)).exitCode).toBe(0)
  expect(JSON.parse(readFileSync(join(out, 'config.json'), 'utf8'))).toMatchObject({ rows: 200 })
  expect((await tutti('predict', out, file('run.csv', ['day,price,refund', '2025-01-01,20,0']))).exitCode).toBe(0)
})

it.each([
  [['--estimator', 'sgd', '--split', 'last:20%', '--test', '0.3'], 'the shares contradict each other'],
  [['--estimator', 'sgd', '--split', 'by:client'], "unknown column 'client'"],
  [['--estimator', 'k-means', '--split', 'last'], 'k-means predicts no target'],
])('tutti fit rejects %j with one line', async (flags, message) => {
  const { exitCode, stderr } = await tutti('fit', '--data', orders, '--out', join(folder, 'never'), ...flags)
  expect([exitCode, stderr.trimEnd().split('\n').at(-1)]).toEqual([2, expect.stringContaining(message)])
})

it('gives no verdict if a network is evaluated on the table that it was trained on', async () => {
  const dir = join(folder, 'evaluated-network')
  await tutti('run', '--data', orders, '--steps', '2', '--out', dir)
  expect(JSON.parse((await tutti('evaluate', dir, orders, '--json')).stdout).verdict.code).toBe('untested')
})
