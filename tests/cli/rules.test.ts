import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { slow } from '../slow.ts'
import { tutti } from './run-command.ts'

const dir = mkdtempSync(join(tmpdir(), 'tutti-rules-'))
function file(name: string, text: string): string {
  writeFileSync(join(dir, name), text)
  return join(dir, name)
}
const lines = file('baskets.txt', 'whole milk,=bread\nwhole milk, =bread ,jam\n\njam\n')
const table = file('sales.csv', 'order,price,product\n1,2,whole milk\n2,2,whole milk\n1,3,=bread\n2,3,=bread\n2,1,jam\n3,1,jam\n')

it('prints the rules of a text file, and writes them as CSV', async () => {
  const csv = join(dir, 'rules.csv')
  const { exitCode, stdout } = await tutti('rules', '--data', lines, '--min-support', '0.5', '-o', csv)
  expect(exitCode).toBe(0)
  expect(stdout).toContain('baskets.txt: baskets 3, items 3, itemsets 4, rules 2')
  expect(stdout).toMatch(/whole milk +=bread +66.67 % +100.00 % +1.50/)
  expect(readFileSync(csv, 'utf8')).toContain(`items,others,support,confidence,lift\nwhole milk,'=bread,${2 / 3},1,1.5\n`)
})

it('finds the same rules in a table, with another system', slow, async () => {
  const flags = ['--basket', 'order', '--item', 'product', '--system', 'ar-data', '--workers', '2']
  const [ofTable, ofLines] = [await tutti('rules', '--data', table, ...flags, '--json'), await tutti('rules', '--data', lines, '--json')]
  expect(JSON.parse(ofTable.stdout)).toMatchObject({ baskets: 3, itemsets: 7 })
  expect(ofTable.stdout).toBe(ofLines.stdout)
})

it('overwrites a record only with --force, and resumes only on the same baskets', slow, async () => {
  const flags = ['rules', '--data', lines, '--out', join(dir, 'run')]
  const first = await tutti(...flags)
  expect((await tutti(...flags)).stderr).toContain('overwrite it with --force')
  expect((await tutti(...flags, '--resume')).stdout).toBe(first.stdout)
  expect((await tutti(...flags, '--resume', '--data', file('other.txt', 'a\nb\nb c\n'))).stderr).toContain('the data has changed')
})

it.each([
  [['--data', table, '--basket', 'order'], 'a table needs two columns'],
  [['--data', table, '--basket', 'order', '--item', 'prod'], 'expected one of order, price, product, got prod'],
  [['--data', file('empty.txt', '\n')], 'empty.txt: there are no items'],
  [['--data', lines, '-o', lines], 'the file that is read'],
  [['--data', lines, '--max-results', '2'], '--min-support 0.01 is too low — expected at most 2 frequent itemsets'],
])('rejects %j in one line', async (flags, message) => {
  const { exitCode, stderr } = await tutti('rules', ...flags)
  expect([exitCode, stderr.trim().split('\n').length]).toEqual([2, 1])
  expect(stderr).toContain(message)
})
