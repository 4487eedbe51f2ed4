/** Searches all that leaves a site for its rows. The terms of sums are searched before they are masked. */
import { beforeAll, describe, expect, it } from 'vitest'
import * as tutti from '../../dist/index.js'
import { slow } from '../slow.ts'
import { useClinics } from './clinics.ts'
import { cellsOf, countRowsIn, header, markedRows, numberOf, wordOf } from './find-rows.ts'
import { writeTable } from './patients.ts'

const rows = [0, 1, 2].map((site) => markedRows(site, 10))

describe('the search', () => {
  const [own] = rows
  const flat = own.flat()
  it.each([
    ['numbers', Float32Array.from(flat, numberOf)],
    ['scaled numbers', Float64Array.from(flat, (value) => (value - 7.5) / 4.6)],
    ['gradients', Float32Array.from(own.flatMap((row, at) => row.map((value) => (numberOf(value) * (at % 2 ? 1 : -1)) / (at + 1))))],
    ['bins that are packed into integers', new Int32Array(Uint8Array.from(flat).buffer)],
    ['columns', Float32Array.from(own[0].flatMap((_, column) => own.map((row) => row[column])))],
    ['one-hot codes', Float32Array.from(flat.flatMap((value) => own[0].map((_, at) => Number(at === value))))],
    ['a text', { reason: flat.map(numberOf).join(', ') }],
    ['a list of words', { description: { words: flat.map(wordOf) } }],
  ])('finds all rows in %s', (_, message) => {
    expect(countRowsIn([message], own)).toBe(own.length)
    expect(countRowsIn([message], rows[1])).toBe(0)
  })
})

describe('between sites', slow, () => {
  const now = useClinics()
  function offer(rank: number, own: number[][], rules = {}): Disposable {
    const file = writeTable(now.root, `marked-${rank}-${own.length}.csv`, own.map(cellsOf), header)
    return now.sites.rules(rank, (all) => Object.assign(all, rules, { tables: { marked: { file, columns: header } } }))
  }
  beforeAll(() => {
    for (const [rank, own] of rows.entries()) offer(rank, own)
  })

  const table = (target: string | undefined, test = 0) =>
    now.group.table('marked', { target, test, ignore: ['class', 'amount'].filter((name) => name !== target) })
  const fitted = (name: string, target: string | undefined, options?: object) => async (system: string) => {
    const data = await table(target)
    const estimator = new (Reflect.get(tutti, name))(options)
    if (name === 'PCA') return void (await estimator.fit(data, { system }))
    const model = await new tutti.Pipeline(['auto', estimator]).fit(data, { system })
    expect(model.estimator_.nFeaturesIn_).toBe(system === 'gbt-hist' ? 32 : 16 + 16 * 16)
    if (target) await data.score(model)
  }
  async function network(system: string): Promise<void> {
    const model = (columns: number, outputs: number) => tutti.nn.mlp([columns, outputs])
    const optimizer = tutti.optim.sgd({ learningRate: 0.01 })
    await tutti.train({ data: await table('class'), prepare: 'auto', model, optimizer, system, until: { epochs: 2 } })
  }
  const logistic = fitted('LogisticRegression', 'class', { maxIter: 3, tol: 0.05 })
  const runs = {
    'lin-ols': fitted('Ridge', 'amount'),
    ...{ 'lin-lbfgs': logistic, 'lin-newton': fitted('LogisticRegression', 'class', { maxIter: 1 }), 'lin-newton-cg': logistic },
    'nb-sums': fitted('GaussianNB', 'class'),
    'pca-dist': fitted('PCA', undefined, { nComponents: 2 }),
    'km-private': fitted('KMeans', undefined, { nClusters: 3, maxIter: 3 }),
    'gbt-hist': fitted('HistGradientBoostingClassifier', 'class', { maxIter: 2, maxLeafNodes: 4 }),
    ...{ bsp: network, local: network, diloco: network, 'fl-secagg': network, 'fl-fedavg': network, 'fl-fedprox': network },
  }

  async function rowsFoundIn(run: () => Promise<void>, own = rows): Promise<number[]> {
    for (const left of now.sites.left) left.length = 0
    await run()
    expect(now.sites.termsFrom(0).length).toBeGreaterThan(3)
    return now.sites.left.map((left, rank) => countRowsIn(left, own[rank]))
  }

  it('has a run for every offered system', () => {
    const offered = Object.values(tutti.systems).filter(({ reveals }) => reveals === 'sums')
    expect(Object.keys(runs).sort()).toEqual(offered.map(({ id }) => id).sort())
  })

  it.each(Object.entries(runs))('%s sends no row', async (system, run) => {
    expect(await rowsFoundIn(() => run(system))).toEqual([0, 0, 0])
  })

  it('finds the row of a site that has only one', async () => {
    const own = [rows[0], rows[1], rows[2].slice(0, 1)]
    using _ = offer(2, own[2], { leastRows: 1, leastCount: 1 })
    expect(await rowsFoundIn(() => runs['lin-ols']('lin-ols'), own)).toEqual([0, 0, 1])
  })
})
