/** The commands on a table with postcodes such as 01001, or with long codes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const folder = tempFolder('leading-zeros')
const at = (name: string): string => join(folder, name)
const table = at('zip.csv')
const lines = Array.from({ length: 60 }, (_, x) => `0100${x % 3},${x / 2},${x < 20 ? 'ab'[x % 2] : ''},${x / 4}\n`)
writeFileSync(table, `zip,x,kind,y\n${lines.join('')}`)
const reading = [table, '--ignore', 'kind']

async function notes(...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await tutti(...args)
  expect(exitCode, stderr).toBe(0)
  return stdout + stderr
}

it('predict keeps long codes and dates of digits in a typed file', async () => {
  const rows = Array.from({ length: 60 }, (_, i) => ({ store_id: 100000001 + (i % 2), date: 20240101 + (i % 29), y: 'ab'[i % 2] }))
  writeFileSync(at('long.json'), JSON.stringify(rows))
  await notes('fit', at('long.json'), '--estimator', 'logistic-regression', '--out', at('long'))
  expect((await notes('predict', at('long'), at('long.json'))).match(/^[ab](?=,)/gm)).toEqual(rows.map(({ y }) => y))
})

describe('postcodes', () => {
  it('stay numbers for a network with a fixed number of inputs', async () => {
    const library = new URL('../../dist/index.js', import.meta.url).href
    writeFileSync(at('model.mjs'), `import { nn } from '${library}'\nexport default nn.mlp([2, 1])`)
    await notes('run', '--data', ...reading, '--model', at('model.mjs'), '--steps', '3', '--out', at('run'))
  })

  it('stay numbers if an option lists the columns', async () => {
    const model = ['--estimator', 'hist-gradient-boosting', '--set', 'monotonic-cst=[1,1]']
    expect(await notes('fit', ...reading, ...model, '--out', at('fit'))).toContain('the zeros are dropped')
  })

  it('are categories in a stream', async () => {
    expect(await notes('stream', ...reading, '--out', at('stream'))).toContain('it is read as categories')
  })

  it('identify series, under a name in any letter case', async () => {
    const series = ['--time', 'X', '--by', 'ZIP', '--horizon', '1', '--trials', '1']
    expect(await notes('fit', ...reading, ...series, '--out', at('series'))).not.toContain('not used')
  })

  it('come with their Excel row in the rows to label', async () => {
    await notes('label', '--data', table, '--target', 'kind', '-o', at('all.xlsx'))
    await notes('label', '--data', at('all.xlsx'), '--target', 'kind', '-o', at('next.csv'))
    const [names, cells] = readFileSync(at('next.csv'), 'utf8')
      .split('\n')
      .map((line) => line.split(','))
    expect(Number(cells![names!.indexOf('Excel row')])).toBe(Number(cells![0]) + 1)
  })
})
