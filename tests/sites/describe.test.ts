/** `tutti group describe`, and the warnings of sites for their owners and the coordinator. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { mean, median } from '../../src/base/statistics.ts'
import { descriptionText } from '../../src/cli/commands/group/description-text.ts'
import { describeGroup } from '../../dist/sites/coordinator/describe-group.js'
import type { Group } from '../../dist/sites/coordinator/group.js'
import { warningsAtSites } from '../../dist/sites/coordinator/site-warnings.js'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { useClinics } from './clinics.ts'
import { columns, patients, rareTown, writeTable } from './patients.ts'

const ranks = [0, 1, 2]
const target = 'stroke'

describe('a look at the tables of a group', slow, () => {
  const now = useClinics([300, 300, 300])
  const group = (): Group => now.group as Group
  const ownerWarnings = (): string[] => now.sites.notes.map((notes) => notes.filter((text) => text.startsWith('warning')).join('\n'))
  const warningsOf = async (options = {}) => await warningsAtSites(await group().siteTable('patients', { target, ...options }))

  /** Changes the rules of a site until the test ends, and forgets its earlier notes and messages. */
  function setRules(rank: number, ofTable: object, ofSite = {}): void {
    const undo = now.sites.rules(rank, (rules) => {
      Object.assign(rules.tables.patients, ofTable)
      Object.assign(rules, ofSite)
    })
    onTestFinished(() => undo[Symbol.dispose]())
    for (const list of [...now.sites.notes, ...now.sites.left]) list.length = 0
  }

  /** Gives each site a table with one more column. @returns the pooled file */
  function offer(name: string, rowsAt: (rank: number) => unknown[][], rules = {}): string {
    const header = [...columns, name]
    for (const rank of ranks)
      setRules(rank, { file: writeTable(now.root, `${name}-${rank}.csv`, rowsAt(rank), header), columns: header, ...rules })
    return writeTable(now.root, `${name}.csv`, ranks.flatMap(rowsAt), header)
  }
  const withCopy = (rank: number): unknown[][] => patients(rank, 300).map((row) => [...row, Number(row[6] === 'yes')])
  const visits = (rank: number): unknown[][] =>
    patients(rank, 120).flatMap((row, at) => Array.from({ length: 5 }, () => [...row, `p${rank}-${at}`]))

  it('has the pooled statistics within 80 columns, and no warning for honest sites', async () => {
    const described = await describeGroup(group(), 'patients', { target, ignore: ['cost'] })
    const ages = ranks.flatMap((rank) => patients(rank, 300).map(([age]) => age))
    const [age] = described.table!.columns!
    expect(age.mean).toBeCloseTo(mean(ages), 4)
    expect(age.quartiles![1]).toBeCloseTo(median(ages), 0)
    expect([described.table!.warnings, ownerWarnings()]).toEqual([[], ['', '', '']])
    const text = descriptionText(described)
    expect(text).toContain('table patients: 900 rows')
    expect(text).not.toMatch(new RegExp(`.{81}|cost|${rareTown}`))
  })

  it('warns the odd owner, and names its site only with the rule share', async () => {
    setRules(1, { scale: { age: 365 } })
    expect(await warningsOf()).toEqual([{ code: 'sites', column: 'age', message: expect.stringContaining('at 1 of 3 sites: the unit') }])
    expect(ownerWarnings()).toEqual(['', expect.stringMatching(/"scale": {"age".* near 0\.002/), ''])
    expect(JSON.stringify(now.sites.left)).not.toContain('oddColumns')
    setRules(1, {}, { share: true })
    expect((await warningsOf())[0].message).toContain('at 1 of 3 sites (east)')
  })

  it('describes the common columns, and tells the owner of the others', async () => {
    setRules(2, { rename: { age: 'years' }, words: { smoker: { never: 0, smokes: 1 } } })
    const { table } = await describeGroup(group(), 'patients', { target: 'smoker' })
    expect(table!.columns!.map(({ name }) => name)).toEqual(columns.filter((name) => name !== 'age' && name !== 'smoker'))
    expect(table!.notes.join()).toMatch(/left out: site south .* age.*left out: .* smoker/)
    expect(ownerWarnings()).toEqual(['', '', expect.stringContaining('"rename": {"YOURS":"age"}')])
  })

  it('gives the same warning of a leak as a fit of the pooled file', async () => {
    const flags = ['--data', offer('copy', withCopy), '--target', target, '--estimator', 'gaussian-nb', '--workers', '1']
    const { warnings } = JSON.parse((await tutti('fit', ...flags, '--out', join(now.root, 'pooled'), '--json')).stdout)
    expect(warnings[0]).toMatchObject({ code: 'leak', column: 'copy' })
    expect(await warningsOf()).toEqual([warnings[0]])
  })

  it('warns of rows in the order of time', async () => {
    offer('day', (rank) => patients(rank, 300).map((row, at) => [...row, at >> 2]))
    expect(await warningsOf()).toMatchObject([{ code: 'time-order', column: 'day' }])
  })

  it('warns of repeated patients, unless the rule person is set, and keeps their column secret', async () => {
    offer('chart', visits, { columns })
    expect(new Set((await warningsOf()).map(({ code }) => code))).toEqual(new Set(['groups', 'duplicates']))
    const ignore = ['age', 'weight', 'pressure', 'sugar', 'cost']
    expect(await warningsOf({ ignore })).toEqual([{ code: 'groups', message: expect.stringContaining('the rule person') }])
    expect(ownerWarnings()[0]).toContain('If chart identifies persons')
    expect(JSON.stringify(now.sites.left)).not.toContain('chart')
    offer('chart', visits, { person: 'chart' })
    expect(await warningsOf()).toEqual([])
    expect(JSON.stringify(await describeGroup(group(), undefined))).not.toContain('chart')
  })

  it('warns of repeated patients if each site has only ten', async () => {
    offer('patient', (rank) => patients(rank, 120).map((row, at) => [...row.with(6, at % 2 ? 'yes' : 'no'), at % 10]), { columns })
    expect(await warningsOf()).toMatchObject([{ code: 'groups' }])
  })

  it('warns only the owners with differential privacy', async () => {
    const ranges = { age: [18, 90], copy: [0, 1], stroke: ['no', 'yes'] }
    offer('copy', withCopy, { columns: Object.keys(ranges), ranges })
    setRules(0, { scale: { age: 365 } }, { share: true })
    expect(await warningsOf({ epsilon: 1 })).toEqual([])
    expect(ownerWarnings()[0]).toMatch(/copy alone predicts stroke.*\n.*age is outside its range/)
    expect(now.sites.termsFrom(0)).toEqual([])
    expect(now.sites.left[0].at(-1)).toEqual({ type: 'done', attempt: expect.any(String) })
  })

  it('lists a budget and a refusal, and then asks for no statistics', async () => {
    setRules(0, {}, { epsilon: 5 })
    setRules(1, {}, { leastSites: 4 })
    writeFileSync(join(now.sites.local.sites[0].dir, 'ledger.json'), JSON.stringify([{ noise: 4, sampleRate: 1, steps: 1 }]))
    const text = descriptionText(await describeGroup(group(), 'patients'))
    expect(text).toMatch(/north +online +patients \(8 columns\) +3\.\d+ of 5.*site east refuses.*privacy budget of north/s)
    expect(now.sites.typesFrom(0)).toEqual(['done'])
  })

  it('refuses wrong names', async () => {
    await expect(describeGroup(group(), 'patient')).rejects.toThrow('did you mean patients?')
    await expect(describeGroup(group(), 'patients', { target: 'strok' })).rejects.toThrow('did you mean stroke?')
    expect((await tutti('group', 'describe', '--target', target)).stderr).toContain('--target: it needs a table')
  })

  // This test ends the coordinator, so it comes last.
  it('lists a site that is offline', async () => {
    await now.sites.stop(2)
    await now.group.close()
    vi.stubEnv('TUTTI_HOME', now.sites.local.home)
    onTestFinished(() => void vi.unstubAllEnvs())
    const { exitCode, stdout } = await tutti('group', 'describe', 'patients', '--timeout-ms', '1', '--json')
    const { sites, table } = JSON.parse(stdout)
    expect([exitCode, sites[2], table.columns]).toEqual([0, { name: 'south', online: false }, undefined])
    expect(table.notes).toEqual([expect.stringMatching(/^no statistics without .*south/)])
  })
})
