/** The first rows or parts of a table may say nothing about the later ones. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parquetWriteFile } from 'hyparquet-writer'
import { expect, it } from 'vitest'
import { autofit, data, evaluateFile, predictFile } from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'

const folder = tempFolder('first-rows')
const numbers = (length: number, at: (row: number) => number | null) => Array.from({ length }, (_, row) => at(row))
const column = (name: string, values: (number | null)[]) => ({ name, data: values, type: 'DOUBLE' as const })

/** A model that doubles `kg`. */
async function doubling(name: string): Promise<string> {
  const records = numbers(200, (row) => row / 8).map((kg, row) => ({ kg, size: row % 7, y: 2 * kg! }))
  const out = join(folder, name)
  await autofit(data.fromRecords(records, { target: 'y' }), { estimator: 'linear-regression', split: 'random', out })
  return out
}

it('reads new rows with the decimal point of the model, if the first ones have only whole numbers', async () => {
  const file = join(folder, 'new.csv')
  writeFileSync(file, ['kg;size', ...numbers(1500, (row) => row % 20).map((kg) => `${kg};1`), '4.617;1\n'].join('\n'))
  const output = join(folder, 'predictions.csv')
  await predictFile(await doubling('points'), file, output)
  expect(Number(readFileSync(output, 'utf8').trim().split('\n').at(-1))).toBeCloseTo(9.234, 3)
})

it('finds the target in Parquet files, although the first part has no rows and other columns', async () => {
  const parts = join(folder, 'parts')
  mkdirSync(parts)
  parquetWriteFile({ filename: join(parts, 'part-0.parquet'), columnData: [column('other', [])] })
  const y = numbers(50, (row) => 2 * row + 1)
  const features = [
    column(
      'kg',
      numbers(50, (row) => row + 0.5),
    ),
    column(
      'size',
      numbers(50, (row) => row % 3),
    ),
  ]
  parquetWriteFile({ filename: join(parts, 'part-1.parquet'), columnData: [column('y', y), ...features] })
  expect(await evaluateFile(await doubling('target'), parts, { out: join(folder, 'scores.html') })).toMatchObject({
    r2: expect.closeTo(1, 5),
  })
})

it('finds dates in a table of only numbers, after many missing values', async () => {
  const filename = join(folder, 'late.parquet')
  const days = numbers(300, (row) => (row < 25 ? null : 20_240_101 + (row % 28)))
  parquetWriteFile({
    filename,
    columnData: [column('x', numbers(300, Math.sqrt)), column('day', days), column('y', numbers(300, Math.cbrt))],
  })
  expect((await data.readFile(filename, { target: 'y', detect: 'full' })).dates).toEqual([null, 'year'])
})
