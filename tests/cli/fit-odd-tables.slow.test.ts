import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tutti } from './run-command.ts'

const folder = (): string => mkdtempSync(join(tmpdir(), 'tutti-odd-'))

/** Writes a CSV file with 200 rows. */
function tableFile(header: string, line: (row: number) => string): string {
  const path = join(folder(), 'table.csv')
  writeFileSync(path, [header, ...Array.from({ length: 200 }, (_, row) => line(row))].join('\n'))
  return path
}

async function search(table: string, id: string) {
  const out = folder()
  return {
    out,
    ...(await tutti('fit', '--data', table, '--estimator', id, '--trials', '1', '--workers', '1', '--no-ensemble', '--out', out)),
  }
}

describe('the search of tutti fit', { timeout: 240_000 }, () => {
  it('gives a folder whose model reports new categories, but not new texts', async () => {
    const text = (row: number): string => `ticket ${row} says the line is ${row % 2 ? 'slow' : 'fine'}`
    const table = tableFile('plan,notes,y', (row) => `${'abc'[row % 3]},${text(row)},${row % 2 ? 'yes' : 'no'}`)
    const { out } = await search(table, 'logistic-regression')
    const rows = tableFile('plan,notes', (row) => `${row === 0 ? 'z' : 'abc'[row % 3]},${text(row + 500)}`)
    expect((await tutti('predict', out, rows)).stderr).toMatch(/^1 of 200 rows .*: plan has the new category 'z'\n/)
  })

  it('gives a folder whose trees are explained exactly, and prints large errors without an exponent', async () => {
    const table = tableFile('x,y', (row) => `${row % 17},${1e5 * (row % 17) + 1e4 * (row % 13)}`)
    const { out, stdout } = await search(table, 'decision-tree')
    expect(stdout).toMatch(/root mean squared error +\d\d,\d{3}\n/)
    expect((await tutti('explain', out, table)).stdout).toContain('TreeSHAP')
    expect((await tutti('explain', out, '-o', join(out, 'why.html'))).stdout).toContain(`the explanation of ${basename(out)}`)
  })

  it('names a rare class that was not scored, and the score of the importances', async () => {
    const table = tableFile('x,y', (row) => `${row % 2},${row === 7 ? 'once' : row % 2 ? 'odd' : 'even'}`)
    const { stdout } = await search(table, 'decision-tree')
    expect(stdout).toContain("The held-out rows lack the rare class 'once'")
    expect(stdout).toContain('the accuracy drops by this much')
  })

  it.each([
    ['y is the same in all training rows', (): string => '2.5'],
    ['y is different in every row', (row: number): string => `name${row}`],
  ])('rejects a table in which %s', async (message, target) => {
    const table = tableFile('x,y', (row) => `${row % 7},${target(row)}`)
    expect(await search(table, 'decision-tree')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(message) })
  })

  it('is named by tutti predict if it can be resumed', async () => {
    const out = folder()
    writeFileSync(join(out, 'fit.json'), '{"flags":{}}')
    expect((await tutti('predict', out, tableFile('x', String))).stderr).toContain(`tutti fit --resume ${out}`)
  })
})
