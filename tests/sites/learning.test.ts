/** Sites of unequal sizes, the defaults with noise, and the smallest groups that a model may describe. */
import { describe, expect, it } from 'vitest'
import { upTo } from '../../src/base/up-to.ts'
import * as tutti from '../../dist/index.js'
import { slow } from '../slow.ts'
import { useClinics } from './clinics.ts'
import { patients, writeTable } from './patients.ts'

type Rows = readonly (readonly unknown[])[]

describe('learning between sites', slow, () => {
  const now = useClinics()

  /** Lets each site offer a table. A column `person` names the persons. */
  function offer(name: string, header: string[], rowsAt: (rank: number) => Rows, ranges = {}): void {
    const columns = header.filter((column) => column !== 'person')
    for (const rank of [0, 1, 2]) {
      const file = writeTable(now.root, `${name}-${rank}.csv`, rowsAt(rank), header)
      const table = { file, columns, ranges, ...(header.includes('person') && { person: 'person' }) }
      now.sites.rules(rank, ({ tables }) => Object.assign(tables, { [name]: table }))
    }
  }

  /** Trains a network whose only input is 0, so that it can learn only a constant. */
  async function constantOf(
    table: string,
    spec: Pick<tutti.TrainSpec, 'optimizer' | 'until'> & Partial<tutti.TrainSpec>,
    epsilon?: number,
  ) {
    const data = await now.group.table(table, { target: 'y', task: 'values', test: 0, epsilon })
    const model = tutti.nn.model('constant', { x: [1] }, ({ x }) => tutti.nn.dense(x, 1, { name: 'd1' }))
    const run = await tutti.train({ data, model, loss: 'mean-squared-error', ...spec })
    return { ...run.summary, constant: run.model.values['d1.bias'][0] }
  }

  it.each([
    ['bsp', 60, {}],
    ['local', 60, {}],
    ['diloco', 60, { innerSteps: 2 }],
    ['fl-secagg', 6, {}],
  ])('%s counts each site by its rows', async (system, steps, systemOptions) => {
    // The mean of all rows is 0.1.
    offer('unequal', ['x', 'y'], (rank) => (rank < 2 ? upTo(3000).map(() => [0, 0]) : upTo(100).map(() => [0, 6.1])))
    const learning = { optimizer: tutti.optim.sgd({ learningRate: 0.1 }), globalBatchSize: system === 'fl-secagg' ? 204 : 600 }
    const learned = await constantOf('unequal', { ...learning, system, systemOptions, until: { epochs: 6 } })
    expect(learned).toMatchObject({ steps, constant: expect.closeTo(0.1, 2) })
  })

  it('fits a private network with its own defaults, except those that the user has set', async () => {
    const rowsAt = (rank: number) => patients(rank, 300).map(([age, , pressure]) => [age, pressure, pressure > 125 ? 'yes' : 'no'])
    const header = ['age', 'pressure', 'high']
    offer('private', header, rowsAt, { age: [20, 80], pressure: [95, 155], high: ['no', 'yes'] })
    const table = await now.group.table('private', { target: 'high', epsilon: 5 })
    const fitted = (options = {}) => new tutti.Pipeline(['auto', new tutti.MLPClassifier(options)]).fit(table)
    const model = await fitted()
    expect(model.estimator_.nIter_).toBe(10)
    expect(model.score(await tutti.data.readFile(writeTable(now.root, 'fresh.csv', rowsAt(4), header)))).toBeGreaterThan(0.85)
    const chosen = { maxIter: 1, learningRateInit: 0.001 }
    expect((await fitted(chosen)).estimator_.options).toMatchObject({ ...chosen, learningRate: 'cosine' })
  })

  it('clips the rows of a person together', async () => {
    // One person pulls upwards with 400 rows, and 100 persons pull downwards with one row each.
    const rowsAt = (rank: number) => upTo(500).map((row) => [`p${rank}-${Math.min(row, 100)}`, 0, row < 100 ? -50 : 50])
    offer('clipped', ['person', 'x', 'y'], rowsAt, { x: [-1, 1], y: [-50, 50] })
    const spec = { optimizer: tutti.optim.sgd({ learningRate: 1 }), globalBatchSize: 500, until: { steps: 1 } }
    expect(await constantOf('clipped', spec, 5)).toMatchObject({ constant: expect.closeTo(-99 / 500, 1), privacy: { unit: 'person' } })
  })

  /** 150 persons at each site have one row. One more person has an extreme income in each of `visits` rows. */
  function offerIncomes(visits: number) {
    const rowsAt = (rank: number) => [
      ...patients(rank, 150).map(([age, weight], at) => [`p${rank}-${at}`, age, 500 * weight] as const),
      ...upTo(rank === 0 ? visits : 0).map(() => ['rich', 99, 2_750_000] as const),
    ]
    offer(`incomes-${visits}`, ['person', 'age', 'income'], rowsAt)
    return [0, 1, 2].flatMap(rowsAt).map(([person, age, income]) => ({ person, age, income }))
  }

  /** The smallest number of persons that have the same prediction. */
  function fewestPersons(predicted: ArrayLike<number>, rows: readonly { readonly person: string }[]): number {
    const personsWith = (value: number) => new Set(rows.filter((_, at) => predicted[at] === value).map(({ person }) => person)).size
    return Math.min(...Array.from(new Set(Array.from(predicted)), personsWith))
  }

  it('gives no cluster to one person with many rows', async () => {
    const rows = offerIncomes(12)
    const model = await new tutti.Pipeline(['auto', new tutti.KMeans({ k: 3 })]).fit(await now.group.table('incomes-12'))
    expect(fewestPersons(model.predict(rows), rows)).toBeGreaterThanOrEqual(10)
  })

  it('gives no leaf to one person with many rows', async () => {
    const rows = offerIncomes(30)
    const table = await now.group.table('incomes-30', { target: 'income', test: 0 })
    const model = await new tutti.Pipeline(['auto', new tutti.HistGradientBoostingRegressor({ maxIter: 1, maxLeafNodes: 2 })]).fit(table)
    expect(fewestPersons(model.predict(rows), rows)).toBeGreaterThanOrEqual(10)
    expect(new Set(model.predict(rows)).size).toBe(2)
  })
})
