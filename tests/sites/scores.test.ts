/** The scores, warnings and reports of the commands of a group. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { useGroupCommands } from './clinics.ts'
import { patients, writeTable } from './patients.ts'

describe('the commands of a group', slow, () => {
  const now = useGroupCommands({ share: true })
  const { root } = now

  async function command(name: string, ...args: string[]) {
    for (const list of [...now.sites.left, ...now.sites.notes]) list.length = 0
    const { exitCode, stdout, stderr } = await tutti(...args, '--group', 'demo', '--out', join(root, name))
    expect(exitCode, stderr).toBe(0)
    return { stdout, stderr, page: readFileSync(join(root, name, 'report.html'), 'utf8') }
  }
  const table = ['--data', 'patients', '--target', 'stroke', '--ignore', 'cost,town']
  const fit = ['fit', ...table, '--estimator', 'logistic-regression']
  const hasShared = () => now.sites.left.flat().some((message) => Reflect.get(message, 'ownScores'))
  function expectOwnersTold(): void {
    for (const notes of now.sites.notes) expect(notes.join('\n')).toMatch(/accuracy of .* held-out rows; a model of your rows alone has \d/)
  }

  it('list the sites that share, and evaluate repeats the score of the fit', async () => {
    const { stdout, page } = await command('shared', ...fit, '--no-refit', '--json')
    const { siteScores, accuracy, testRows, warnings } = JSON.parse(stdout)
    let hits = 0
    for (const { rows, together, alone } of siteScores) {
      hits += rows * together
      expect(alone).toBeGreaterThan(0.6)
    }
    expect(hits / testRows).toBeCloseTo(accuracy, 9)
    expect(warnings).toContainEqual(expect.objectContaining({ code: 'few-rows' }))
    expect(page).toContain('Scores at each site')
    const again = await command('again', 'evaluate', join(root, 'shared'), '--json')
    expect(JSON.parse(again.stdout)).toMatchObject({ accuracy, siteScores, seen: 'no', verdict: { code: 'better' } })
  })

  it('list no site if the total would then reveal one that does not share', async () => {
    using _ = now.sites.rules(0, (rules) => Object.assign(rules, { share: false }))
    const { stderr } = await command('refitted', ...fit)
    expect([hasShared(), stderr]).toEqual([false, expect.stringContaining('the scores of single sites are not shown')])
    expectOwnersTold()
  })

  it('give no verdict on rows that the model has seen, and list only the site that shares', async () => {
    using _ = now.sites.rules(0, (rules) => Object.assign(rules, { share: false, leastSites: 2 }))
    using __ = now.sites.rules(1, (rules) => Object.assign(rules, { share: false, leastSites: 2 }))
    const result = JSON.parse((await command('seen', 'evaluate', join(root, 'refitted'), '--json')).stdout)
    expect(result).toMatchObject({ seen: 'yes', verdict: { code: 'untested' } })
    expect(result.siteScores).toEqual([{ site: now.sites.local.sites[2].name, rows: expect.any(Number), together: expect.any(Number) }])
  })

  it('evaluate a model of a file with other columns and words', async () => {
    const rows = patients(1, 200).map(([age, , pressure, , smoker, , stroke]) => [
      stroke,
      smoker.replace('smokes', 'daily'),
      `$${pressure}`,
      age,
    ])
    const file = writeTable(root, 'elsewhere.csv', rows, ['stroke', 'smoker', 'pressure', 'age'])
    const model = join(root, 'elsewhere')
    await tutti('fit', '--data', file, '--target', 'stroke', '--estimator', 'logistic-regression', '--out', model)
    const result = JSON.parse((await command('foreign', 'evaluate', model, 'patients', '--json')).stdout)
    expect(result).toMatchObject({ rows: 900, seen: 'unknown', verdict: { code: 'better' }, warnings: [{ column: 'smoker' }] })
  })

  it('warn of a copy of the target, and of rows that are left out', async () => {
    const columns = ['age', 'copy', 'stroke']
    for (const rank of [0, 1, 2]) {
      const rows = patients(rank, 300).map((row, at) => [row[0], row[6], at < 20 ? '' : row[6]])
      const file = writeTable(root, `leaky-${rank}.csv`, rows, columns)
      now.sites.rules(rank, ({ tables }) => Object.assign(tables, { leaky: { file, columns } }))
    }
    const { stdout, page } = await command(
      'leaky',
      'fit',
      '--data',
      'leaky',
      '--target',
      'stroke',
      '--estimator',
      'gaussian-nb',
      '--no-refit',
    )
    for (const text of [stdout, page]) expect(text.replaceAll('\n', ' ')).toMatch(/The score may be too good.*copy.*60 rows are left out/)
  })

  it('name the noise of a private score, and share nothing', async () => {
    const numbers = { age: [20, 80], weight: [50, 100], pressure: [95, 155], sugar: [4, 8], cost: [0, 10] }
    const ranges = { ...numbers, smoker: ['never', 'smokes'], town: ['Aach'], stroke: ['no', 'yes'] }
    for (const rank of [0, 1, 2]) now.sites.rules(rank, ({ tables }) => Object.assign(tables.patients, { ranges }))
    const fitted = await command('private', ...fit, '--epsilon', '2', '--json')
    expect(JSON.parse(fitted.stdout)).toMatchObject({ noise: { epsilon: 2 }, interval: { length: 2 }, siteScores: [] })
    expect(JSON.parse(fitted.stdout).confusion).toMatchObject([{ length: 2 }, { length: 2 }])
    expect(readFileSync(join(root, 'private', 'confusion.svg'), 'utf8')).toContain('with noise')
    const run = await command('network', 'run', ...table, '--model', 'mlp:4', '--epsilon', '2')
    expect(run.stdout).toMatch(/test accuracy \d+ % to \d+ % \(with noise\)/)
    for (const { page } of [fitted, run]) expect(page).toMatch(/epsilon 2.*Accuracy, with noise/s)
    expect(hasShared()).toBe(false)
    expectOwnersTold()
  })
})
