/** Every offered model with its default options, at sites whose sizes differ thirtyfold. */
import { join } from 'node:path'
import * as tutti from 'tutti'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { accuracyOfCommand, compared, runSites, scratchFolder } from './group.ts'
import { columnsOf, divide, target, writeCsv } from './rows.ts'

const classifiers = [
  tutti.LogisticRegression,
  tutti.GaussianNB,
  tutti.MultinomialNB,
  tutti.HistGradientBoostingClassifier,
  tutti.MLPClassifier,
]
const regressors = [
  tutti.LinearRegression,
  tutti.Ridge,
  tutti.Lasso,
  tutti.ElasticNet,
  tutti.HistGradientBoostingRegressor,
  tutti.MLPRegressor,
]
const datasets = ['pendigits', 'adult'] as const
const systems = ['bsp', 'local', 'diloco', 'fl-secagg', 'fl-fedavg', 'fl-fedprox']
const seed = Number(process.env['TUTTI_BENCH_SEED'] || 1)
const ofVariance = { unit: '% of the variance' }

/** Of 61 rows, two sites get 30 each, and the third gets one. */
const siteOf = (row: number): number => Math.floor((row % 61) / 30)

const isChosen = (model: string): boolean => new RegExp(process.env['TUTTI_BENCH_CASES'] ?? '').test(model)

type Sites = Awaited<ReturnType<typeof runSites>>
type Step = 'auto' | tutti.ColumnTransformer
type Files = Readonly<Record<'pooled' | 'test', string>>

export async function* run({ log, quick }: BenchContext): AsyncGenerator<BenchRow> {
  for (const name of datasets.slice(0, quick ? 1 : 2)) {
    using folder = scratchFolder()
    const all = await tutti.data.load(name)
    const write = (file: string, rows: tutti.Dataset): string => writeCsv(join(folder.path, `${file}.csv`), rows)
    const parts = divide(all, (_, place) => siteOf(Math.round(place * all.rows))).map((rows, site) => write(`site-${site}`, rows))
    const files = { pooled: write('pooled', all), test: write('test', all.test!) }
    using sites = await runSites(folder.path, parts)
    for (const measure of [networks, supervised, unsupervised])
      for await (const row of measure(sites, files, all)) {
        log(`sites: ${name}, ${row.case}: ${row.ours.toFixed(2)} against ${row.peer!.toFixed(2)} with ${row.peerName}`)
        yield { ...row, case: `unequal sites, ${name}, ${row.case}${seed === 1 ? '' : `, seed ${seed}`}` }
      }
  }
}

async function* networks(sites: Sites, { pooled, test }: Files): AsyncGenerator<BenchRow> {
  const accuracyOf = (...flags: string[]) =>
    accuracyOfCommand(sites, ['run', '--model', 'mlp:64,32', '--seed', String(seed), ...flags], test)
  if (!systems.some(isChosen)) return
  const peer = await accuracyOf('--data', pooled)
  for (const system of systems.filter(isChosen))
    yield compared(`a network by ${system}`, await accuracyOf('--group', sites.name, '--data', 'rows', '--system', system), peer)
}

/** The regressors predict the first column. */
async function* supervised(sites: Sites, files: Files, all: tutti.Dataset): AsyncGenerator<BenchRow> {
  await using group = await sites.open()
  for (const kind of [classifiers, regressors]) {
    const options = { target: kind === classifiers ? target : columnsOf(all)[0] }
    const table = await group.table('rows', { ...options, test: 0 })
    const [pooled, test] = [await tutti.data.readFile(files.pooled, options), await tutti.data.readFile(files.test, options)]
    for (const Estimator of kind.filter(({ name }) => isChosen(name))) {
      const estimator = new Estimator('seed' in new Estimator().options ? ({ seed } as object) : {})
      const fit = (rows: tutti.Dataset, step: Step = 'auto') => new tutti.Pipeline([step, estimator]).fit(rows)
      const ours = await fit(table)
      const against = (peer: typeof ours, labels: object) =>
        compared(Estimator.name, 100 * ours.score(test), 100 * peer.score(test), labels)
      yield against(await fit(pooled), kind === regressors ? ofVariance : {})
      if (Estimator === tutti.GaussianNB)
        yield against(await fit(pooled, ours.steps_[0] as Step), { peerName: 'pooled rows with the same categories' })
    }
  }
}

/** Both models use the columns of numbers, and are scored on the training rows. */
async function* unsupervised(sites: Sites, files: Files, all: tutti.Dataset): AsyncGenerator<BenchRow> {
  await using group = await sites.open()
  const ignore = [target, ...columnsOf(all).filter((_, at) => all.categories?.[at])]
  const [table, pooled] = [await group.table('rows', { ignore }), await tutti.data.readFile(files.pooled, { target: 'none', ignore })]
  async function ofClusters(rows: tutti.Dataset, how = {}): Promise<number> {
    const { estimator_ } = await new tutti.Pipeline([new tutti.StandardScaler(), new tutti.KMeans({ seed })]).fit(rows, how)
    return 100 * (1 - estimator_.inertia_ / (rows.rows * estimator_.nFeaturesIn_))
  }
  const ofComponent = async (rows: tutti.Dataset) => 100 * (await new tutti.PCA().fit(rows)).explainedVarianceRatio_[0]!
  if (isChosen('KMeans')) {
    const ours = await ofClusters(table)
    yield compared('KMeans', ours, await ofClusters(pooled), ofVariance)
    const control = await ofClusters(pooled, { system: 'km-private' })
    yield compared('KMeans', ours, control, { ...ofVariance, peerName: 'pooled rows with the same start' })
  }
  if (isChosen('PCA')) yield compared('PCA, first component', await ofComponent(table), await ofComponent(pooled), ofVariance)
}
