/** Features and targets in other units give a model that is as good, or a warning. Standardised ones give no warning. */
import { expect, it } from 'vitest'
import { metrics } from '../../dist/index.js'
import { rng } from '../../src/base/rng.ts'
import { releaseUnless } from '../slow.ts'
import { modelNames, modelOf } from './exported-models.ts'
import { withWarnings } from './with-warnings.ts'

type Task = 'classes' | 'values' | 'clusters' | 'ratings'

const few = { nEstimators: 10 }
const network = { hiddenLayerSizes: 16, learningRateInit: 0.02, maxIter: 60 }

/** The options to try for each estimator. */
const subjects: Record<Task, Record<string, object[]>> = {
  classes: {
    AdaBoostClassifier: [few],
    DecisionTreeClassifier: [{}],
    ExtraTreesClassifier: [few],
    GaussianNB: [{}],
    GradientBoostingClassifier: [few],
    HistGradientBoostingClassifier: [{ maxIter: 10 }],
    KNeighborsClassifier: [{}],
    LabelPropagation: [{}],
    LabelSpreading: [{}, { kernel: 'knn' }],
    LinearSVC: [{}, { loss: 'hinge' }],
    LogisticRegression: [{}, { penalty: 'none' }, { l1Ratio: 0.5 }],
    MLPClassifier: [network],
    RandomForestClassifier: [few],
    SGDClassifier: [{}],
    SVC: [{}, { gamma: 1 }],
  },
  values: {
    AdaBoostRegressor: [few],
    DecisionTreeRegressor: [{}],
    ElasticNet: [{ alpha: 0.01 }],
    ExtraTreesRegressor: [few],
    GradientBoostingRegressor: [{ nEstimators: 20, nIterNoChange: 2 }],
    HistGradientBoostingRegressor: [{ maxIter: 20 }, { maxIter: 20, earlyStopping: true, nIterNoChange: 2 }],
    KNeighborsRegressor: [{}],
    Lasso: [{ alpha: 0.01 }],
    LinearRegression: [{}],
    LinearSVR: [{}],
    MLPRegressor: [network, { ...network, scaleTarget: true }],
    RandomForestRegressor: [few],
    Ridge: [{}],
    SGDRegressor: [{}],
    SVR: [{}],
  },
  clusters: {
    AgglomerativeClustering: [{ nClusters: 3 }],
    DBSCAN: [{}],
    FuzzyCMeans: [{ k: 3 }],
    GaussianMixture: [{ nComponents: 3 }],
    KMeans: [{ k: 3 }],
    MiniBatchKMeans: [{ k: 3 }],
  },
  ratings: { ALS: [{ factors: 2 }], MatrixFactorization: [{ factors: 8, maxIter: 60, learningRate: 0.1 }] },
}

/** Models of other models, of streams or of counts, baselines, and those that predict no target. */
const others =
  /CV$|^(FixedThreshold|Voting|Stacking|Dummy|SelfTraining|RFE|Pipeline|Hoeffding|HalfSpace|Multinomial|ClusteredTrees|Association|Isolation)/

interface Units {
  readonly x?: (value: number, column: number) => number
  readonly y?: (value: number) => number
}

function unitsFor(task: Task, factor: number): Record<string, Units> {
  const changes = {
    times: (value: number) => value * factor,
    'divided by': (value: number) => value / factor,
    plus: (value: number) => value + factor,
  }
  const all: Record<string, Units> = {}
  for (const [name, change] of Object.entries(changes)) {
    if (task === 'values' || task === 'ratings') all[`target ${name}`] = { y: change }
    if (task === 'ratings') continue
    all[`features ${name}`] = { x: change }
    all[`first column ${name}`] = { x: (value, column) => (column === 0 ? change(value) : value) }
  }
  return all
}

/** Three blobs with a linear target, or the ratings of 13 users for 14 items. */
function rowsFor(task: Task, seed: number): { x: number[][]; y: number[] } {
  const random = rng(seed)
  const classes = Array.from({ length: 180 }, (_, row) => row % 3)
  if (task === 'ratings') {
    const x = Array.from(random.shuffle(Int32Array.from(classes.keys())), (pair) => [pair % 13, pair % 14])
    return { x, y: x.map(([user, item]) => 3 + 2 * Math.sin(user) * Math.cos(item) + 0.1 * random.normal()) }
  }
  const x = classes.map((label) => [1, 2].map((axis) => (label === axis ? 1.4 : -0.7) + 0.25 * random.normal()))
  return { x, y: task === 'values' ? x.map(([a, b]) => 0.8 * a - 0.4 * b + 0.1 * random.normal()) : classes }
}

async function scoreOf(name: string, options: object, task: Task, seed: number, units: Units): Promise<number> {
  const rows = rowsFor(task, seed)
  const x = rows.x.map((row) => (units.x ? row.map(units.x) : row))
  const y = units.y ? rows.y.map(units.y) : rows.y
  const model = modelOf(name, options)
  await model.fit(x.slice(0, 140), task === 'clusters' ? undefined : y.slice(0, 140))
  const metric = { classes: metrics.accuracyScore, values: metrics.r2Score, ratings: metrics.r2Score, clusters: metrics.adjustedRandScore }[
    task
  ]
  return metric(y.slice(140), (await model.predict(x.slice(140))) as Float64Array)
}

it('covers every estimator that predicts', () => {
  const covered = Object.values(subjects).flatMap(Object.keys)
  const rest = modelNames.filter((name) => !covered.includes(name) && !others.test(name) && name !== 'ColumnTransformer')
  expect(rest.filter((name) => 'predict' in modelOf(name))).toEqual([])
})

for (const task of Object.keys(subjects) as Task[])
  for (const [name, variants] of Object.entries(subjects[task]))
    it.each(variants)(
      `${name} %j is as good in other units, or warns`,
      releaseUnless(name === 'FuzzyCMeans' || name === 'Ridge'),
      async (options) => {
        const faults: string[] = []
        for (const seed of [1, 2, 3]) {
          const factor = Math.round(1000 ** seed * (1 + rng(seed).uniform()))
          const plain = await withWarnings(() => scoreOf(name, options, task, seed, {}))
          expect(plain.warnings).toEqual([])
          expect(plain.result).toBeGreaterThan(0.5)
          for (const [change, units] of Object.entries(unitsFor(task, factor))) {
            const { result, warnings } = await withWarnings(() => scoreOf(name, options, task, seed, units).catch(String))
            const isFine = typeof result === 'string' ? /diverge/.test(result) : result > plain.result - 0.1 || warnings.length > 0
            if (!isFine) faults.push(`${change} ${factor}: ${result}`)
          }
        }
        expect(faults).toEqual([])
      },
    )
