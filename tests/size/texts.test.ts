/** Large tables with ids and free text. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { word } from '../../src/base/rng.ts'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { workingFolder } from '../working-folder.ts'

const folder = workingFolder('texts')
const fit = 'fit orders.csv --target late --estimator logistic-regression --no-refit'
const fileIn = (dir: string, name: string): Buffer => readFileSync(join(folder, dir, name))

function order(row: number): string {
  const [id, amount, tone] = [0, 1, 2].map((column) => word(1, column, row, 0))
  const isLate = tone! % 2 === 0
  return `${id!.toString(16)},${amount! % 97},parcel ${row} was ${isLate ? 'slow' : 'quick'},${isLate ? 'yes' : 'no'}\n`
}

beforeEach(() => {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '20000')
  writeFileSync(join(folder, 'orders.csv'), `order_id,amount,note,late\n${Array.from({ length: 2500 }, (_, row) => order(row)).join('')}`)
})
afterEach(() => vi.unstubAllEnvs())

async function run(line: string) {
  const result = await tutti(...line.split(' '))
  expect(result.exitCode, result.stderr).toBe(0)
  return result
}

it('fit never gets the ids, and learns from the texts', async () => {
  const { stdout, stderr } = await run(`${fit} --workers 2 --out plain`)
  expect(stderr).toContain('not used as a feature, because it only identifies the rows: order_id (--categorical or --text keeps')
  expect(stdout).toMatch(/accuracy +1\.00/)
  expect(String(fileIn('plain', 'background.json'))).toContain('{"name":"order_id","words":[]}')
  const predicted = await run('predict plain orders.csv --keep order_id')
  expect(predicted.stdout).toContain(order(7).split(',')[0])
  expect(predicted.stderr).not.toContain('order_id')
})

it.each([`${fit} --split by:order_id --out groups`, 'run --data orders.csv --target late --steps 3 --split by:order_id --out network'])(
  '%s tells the ids apart',
  slow,
  async (line) => {
    await run(line)
  },
)
