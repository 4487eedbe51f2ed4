/** Training between sites gives the models of training on all rows in one place. */
import { beforeAll, describe, expect, it } from 'vitest'
import * as tutti from '../../dist/index.js'
import { slow, slowExcept, slowSample } from '../slow.ts'
import { useClinics } from './clinics.ts'
import { patients, rareTown, writeTable } from './patients.ts'

const { data, MinMaxScaler, Pipeline, RobustScaler, StandardScaler, train } = tutti
const sizes = [900, 600, 400]
const now = useClinics(sizes)
const files = { all: '', fresh: '' }
beforeAll(() => {
  // The rare town has no category between sites, as if its cells were empty.
  const all = sizes.flatMap((size, at) => patients(at, size)).map((row) => row.map((cell) => (cell === rareTown ? '' : cell)))
  files.all = writeTable(now.root, 'all.csv', all)
  files.fresh = writeTable(now.root, 'fresh.csv', [...patients(3, 1000), ...patients(4, 1000), ...patients(5, 1000)])
})

/** The same columns at the sites, in one file, and in a file of new patients. */
async function openTables(target: string | undefined, more: string[]) {
  const ignore = [...['stroke', 'cost'].filter((name) => name !== target), ...more]
  const read = (file: string) => data.readFile(file, { target: target ?? 'none', ignore, unlabelled: 'drop' })
  return {
    atSites: await now.group.table('patients', { target, ignore, test: 0 }),
    all: await read(files.all),
    fresh: await read(files.fresh),
  }
}

const opened = new Map<string, ReturnType<typeof openTables>>()

function tables(target: string | undefined, more: string[] = []) {
  const key = [target, ...more].join()
  if (!opened.has(key)) opened.set(key, openTables(target, more))
  return opened.get(key)!
}

/** All estimators have the methods that a test calls on them. */
const make = (name: string, options?: object): tutti.MLPClassifier => new (Reflect.get(tutti, name))(options)
const texts = ['smoker', 'town']
const largestGap = (a: ArrayLike<number>, b: ArrayLike<number>): number =>
  Math.max(...Array.from(a, (value, at) => Math.abs(value - b[at])))

describe('estimators with an exact answer', () => {
  it.each([
    ['LogisticRegression', { tol: 1e-9 }, 'stroke', undefined],
    ['LogisticRegression', { tol: 1e-9, classWeight: 'balanced' }, 'stroke', 'lin-newton-cg'],
    ['LogisticRegression', { tol: 1e-9, penalty: 'l1' }, 'stroke', 'lin-newton'],
    ['LogisticRegression', { tol: 1e-9 }, 'town', undefined],
    ['GaussianNB', {}, 'stroke', undefined],
    ['LinearRegression', {}, 'cost', undefined],
    ['Ridge', { alpha: 30 }, 'cost', undefined],
    ['Lasso', { alpha: 0.05, tol: 1e-9 }, 'cost', undefined],
    ['ElasticNet', { alpha: 0.05, tol: 1e-9 }, 'cost', undefined],
  ])('%s with %o predicts %s as with pooled rows', slowExcept(0), async (name, options, target, system) => {
    const { atSites, all, fresh } = await tables(
      target,
      texts.filter((each) => each !== target),
    )
    const predictions = []
    for (const rows of [atSites, all]) {
      const model = await new Pipeline([new StandardScaler(), make(name, options)]).fit(rows, system ? { system } : {})
      predictions.push(target === 'cost' ? model.predict(fresh) : model.predictProba(fresh))
    }
    expect(largestGap(predictions[0], predictions[1])).toBeLessThan(target === 'town' ? 1e-2 : 1e-4)
  })

  it('finds the same principal components', slow, async () => {
    const { atSites, all } = await tables(undefined, texts)
    const [own, pooled] = [await new tutti.PCA({ nComponents: 3 }).fit(atSites), await new tutti.PCA({ nComponents: 3 }).fit(all)]
    expect(largestGap(own.components_, pooled.components_)).toBeLessThan(1e-5)
    expect(largestGap(own.mean_, pooled.mean_)).toBeLessThan(1e-5)
  })

  it.each(['MinMaxScaler', 'RobustScaler'] as const)('fits %s from pooled counts', slow, async (name) => {
    const { atSites, all, fresh } = await tables('cost', texts)
    const scaled = []
    for (const rows of [atSites, all])
      scaled.push(
        (
          (await new Pipeline([new { MinMaxScaler, RobustScaler }[name](), new tutti.Ridge()]).fit(rows)).steps_[0] as tutti.RobustScaler
        ).transform(fresh).features.values,
      )
    // An end of the values is known only as far as ten rows agree on it.
    expect(largestGap(scaled[0], scaled[1])).toBeLessThan(name === 'MinMaxScaler' ? 0.25 : 0.05)
  })
})

describe('estimators that differ in bins or in the order of rows', slow, () => {
  it.each([
    ['HistGradientBoostingClassifier', { maxIter: 8, learningRate: 0.3, maxLeafNodes: 8 }, 'stroke', undefined],
    ['HistGradientBoostingClassifier', { maxIter: 5, maxLeafNodes: 4, classWeight: 'balanced' }, 'smoker', undefined],
    ['HistGradientBoostingClassifier', { maxIter: 3, maxLeafNodes: 4 }, 'town', undefined],
    ['HistGradientBoostingRegressor', { maxIter: 8, learningRate: 0.3, maxLeafNodes: 8 }, 'cost', undefined],
    ['MultinomialNB', {}, 'stroke', undefined],
    ['LogisticRegression', { maxIter: 20 }, 'stroke', 'fl-fedavg'],
    ['MLPClassifier', { hiddenLayerSizes: [16], maxIter: 30, learningRateInit: 0.02 }, 'stroke', undefined],
    ['MLPRegressor', { hiddenLayerSizes: [16], maxIter: 50, learningRateInit: 0.02 }, 'cost', 'fl-fedprox'],
  ])('%s with %o scores %s as with pooled rows', slowSample(0), async (name, options, target, system) => {
    const { atSites, all, fresh } = await tables(target)
    const pipeline = () => new Pipeline(['auto', make(name, options)])
    const own = await pipeline().fit(atSites, system ? { system } : {})
    expect(own.estimator_.run_.config).toMatchObject({ fabric: 'sites', workers: 3 })
    expect(own.score(fresh)).toBeGreaterThan((await pipeline().fit(all)).score(fresh) - 0.02)
    // The sites score the model on their own rows.
    expect(await atSites.score(own)).toBeCloseTo(own.score(all), 2)
  })

  it('finds clusters as tight as those of pooled rows', async () => {
    const { atSites, all } = await tables(undefined, texts)
    const [own, pooled] = [await new tutti.KMeans({ nClusters: 4 }).fit(atSites), await new tutti.KMeans({ nClusters: 4 }).fit(all)]
    expect(own.score(all) / pooled.score(all)).toBeLessThan(1.03)
  })
})

async function accuracyOf(model: tutti.TrainedModel, rows: tutti.Dataset): Promise<number> {
  const predicted = await model.predictRows(rows)
  return predicted.filter(({ prediction }, row) => prediction === rows.classes![rows.target!.values[row]]).length / rows.rows
}

describe('networks', slow, () => {
  it.each(['bsp', 'local', 'diloco', 'fl-secagg'])('%s scores as one worker with pooled rows', slowSample(0), async (system) => {
    const { atSites, all, fresh } = await tables('stroke')
    const model = (columns: number, outputs: number) => tutti.nn.mlp([columns, 16, outputs])
    const spec = { model, prepare: 'auto' as const, optimizer: tutti.optim.adam({ learningRate: 0.01 }), until: { epochs: 10 } }
    const own = await train({ ...spec, data: atSites, system })
    const pooled = await train({ ...spec, data: all, system: 'solo', globalBatchSize: 64 })
    expect(own.config).toMatchObject({ fabric: 'sites', system })
    expect(await accuracyOf(own.model, fresh)).toBeGreaterThan((await accuracyOf(pooled.model, fresh)) - 0.02)
    expect(await atSites.score(own.model)).toBeCloseTo(await accuracyOf(own.model, all), 2)
  })
})

it('throws if the rows of the table are read', async () => {
  const { atSites } = await tables('stroke')
  expect(atSites.rows).toBe(1900)
  expect(() => atSites.features.values).toThrow(/stay at their sites/)
  await expect(new tutti.RandomForestClassifier().fit(atSites)).rejects.toThrow(/needs all rows in one place/)
})
