import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { data } from '../../dist/index.js'
import { parquet } from '../contracts/path-contract.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const home = tempFolder('folder-columns')

it('fits, predicts and evaluates with columns that are only in the names of folders', async () => {
  const [table, out] = [join(home, 'table'), join(home, 'run')]
  for (const name of ['land=DE/year=2023', 'land=NA/year=2024']) {
    mkdirSync(join(table, name), { recursive: true })
    writeFileSync(join(table, name, 'a.parquet'), parquet(...Array.from({ length: 20 }, (_, row) => row % 3)))
  }
  const fitted = await tutti('fit', table, '--target', 'year', '--categorical', 'land', '--estimator', 'logistic-regression', '--out', out)
  expect(fitted.exitCode, fitted.stderr).toBe(0)
  const { stdout, stderr } = await tutti('predict', out, table, '--keep', 'land')
  expect([stdout.match(/DE\W+2023/g)?.length, stdout.match(/NA\W+2024/g)?.length], stdout + stderr).toEqual([20, 20])
  await tutti('predict', out, table, '--keep', 'land', '-o', join(home, 'kept.csv'))
  expect(readFileSync(join(home, 'kept.csv'), 'utf8').match(/^NA,2024/gm)).toHaveLength(20)
  const judged = await tutti('evaluate', out, table, '--out', join(home, 'scores.html'))
  expect(judged.stdout, judged.stderr).toMatch(/accuracy\s+1/)
})

it('forecasts series whose names and times are folders', async () => {
  const [table, out] = [join(home, 'sales'), join(home, 'forecast')]
  function addDay(day: number): void {
    mkdirSync(join(table, `shop=007/day=2024-01-${day}`), { recursive: true })
    writeFileSync(join(table, `shop=007/day=2024-01-${day}/a.parquet`), parquet(5))
  }
  for (let day = 10; day < 26; day++) addDay(day)
  const fitted = await tutti('fit', table, '--target', 'x', '--time', 'day', '--by', 'shop', '--horizon', '1', '--out', out)
  expect(fitted.exitCode, fitted.stderr).toBe(0)
  addDay(26)
  const { stdout, stderr } = await tutti('predict', out, table)
  expect(stdout, stderr).toContain('007,2024-01-27,5,')
})

it('reads a key as a category if only its first folders are numbers', async () => {
  for (const shop of ['007', 'north']) {
    mkdirSync(join(home, `mixed/shop=${shop}`), { recursive: true })
    writeFileSync(join(home, `mixed/shop=${shop}/a.parquet`), parquet(1, 2))
  }
  expect((await data.readFile(join(home, 'mixed'))).categories![0]).toEqual(['007', 'north'])
})
