/** Differential privacy for rows, with a budget that lasts across runs. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, LogisticRegression, openGroup, Pipeline, Ridge, type RunEvent } from '../../dist/index.js'
import { slow } from '../slow.ts'
import { formClinics, RunningSites, useClinics } from './clinics.ts'
import { patients, writeTable } from './patients.ts'

const ranges = {
  ...{ age: [20, 80], weight: [50, 100], pressure: [95, 155], sugar: [4, 8], cost: [0, 10] },
  ...{ smoker: ['never', 'smokes'], town: ['Aach', 'Bonn', 'Celle', 'Daun'], stroke: ['no', 'yes'] },
}

describe('with differential privacy', slow, () => {
  const now = useClinics([1500, 1500, 1500], { epsilon: 5 })
  const table = (epsilon: number) => now.group.table('patients', { target: 'stroke', ignore: ['cost'], epsilon })
  const fitted = async (epsilon: number) => new Pipeline(['auto', new LogisticRegression({ maxIter: 5 })]).fit(await table(epsilon))
  const ledger = () => JSON.parse(readFileSync(join(now.sites.local.sites[0].dir, 'ledger.json'), 'utf8'))

  it('needs the ranges of the columns from the owners', async () => {
    await expect(table(1)).rejects.toThrow(/refuses: its rules have no range for age, weight, .*stroke /)
    for (const rank of [0, 1, 2]) now.sites.rules(rank, ({ tables }) => Object.assign(tables.patients, { ranges }))
  })

  it('learns, and its noise does not come from the seed', async () => {
    const fresh = await data.readFile(writeTable(now.root, 'fresh.csv', patients(4, 1000)), { target: 'stroke', ignore: ['cost'] })
    const [first, second] = [await fitted(2), await fitted(2)]
    expect(first.score(fresh)).toBeGreaterThan(0.7)
    expect(first.estimator_.coef_).not.toEqual(second.estimator_.coef_)
    const { privacy } = first.estimator_.run_.summary
    expect(privacy).toMatchObject({ epsilon: expect.closeTo(2, 2), delta: 1e-5, unit: 'row', isSeeded: false })
    const [{ sampleRate, steps }] = ledger()
    expect([steps, sampleRate]).toEqual([2 * 5 * Math.ceil(1 / sampleRate), expect.closeTo(1 / 16, 2)])
    expect(await (await table(2)).score(first)).toBeGreaterThan(0.6)
  })

  it('sends no statistic of the rows without noise', async () => {
    now.sites.left[0].length = 0
    await fitted(0.5)
    const terms = now.sites.termsFrom(0).filter((length) => length > 6)
    expect(terms).toHaveLength(5)
    await expect(new Ridge().fit(await table(1))).rejects.toThrow(/Ridge adds no noise/)
  })

  it('spends budget on the steps that a restart repeats', async () => {
    const stepsAt = (before: number) => ledger().slice(before)[0]
    const { length } = ledger()
    let hasStruck = false
    function onEvent(event: RunEvent): void {
      if (event.type !== 'step' || event.step < 2 || hasStruck) return
      hasStruck = true
      void now.sites.stop(1).then(() => now.sites.start(1))
    }
    await new Pipeline(['auto', new LogisticRegression({ maxIter: 20 })]).fit(await table(0.7), { onEvent })
    expect(stepsAt(length).steps).toBeGreaterThan(20 * Math.ceil(1 / stepsAt(length).sampleRate))
  })

  it('trains and scores with the whole budget, which covers all tables', async () => {
    const local = await formClinics(join(now.root, 'whole'), undefined, { epsilon: 3 })
    await using group = await openGroup(local.name, { home: local.home, onNote() {} })
    await using sites = new RunningSites(local)
    for (const rank of [0, 1, 2]) sites.rules(rank, ({ tables }) => Object.assign(tables.patients, { ranges }))
    const rows = await group.table('patients', { target: 'stroke', epsilon: 3 })
    const model = await new Pipeline(['auto', new LogisticRegression({ maxIter: 2 })]).fit(rows)
    await rows.score(model)
    await expect(rows.score(model)).rejects.toThrow(/its privacy budget is 3/)
    for (const rank of [0, 1, 2]) sites.rules(rank, ({ tables }) => Object.assign(tables, { other: tables.patients }))
    await expect((await group.table('other', { target: 'stroke', epsilon: 3 })).score(model)).rejects.toThrow(/its privacy budget is 3/)
  })

  it('refuses a run above the budget, also after a restart of the site', async () => {
    await now.sites.stop(0)
    now.sites.start(0)
    const before = ledger()
    await expect(fitted(4.5)).rejects.toThrow(
      /refuses: its privacy budget is 5, and the request would raise the spent epsilon from [23]\.\d+ to/,
    )
    expect(ledger()).toEqual(before)
  })
})
