/** Sites that are divided by age, against pooled rows. */
import { join } from 'node:path'
import * as tutti from 'tutti'
import type { BenchContext, BenchRow } from 'tutti/bench'
import { freePort } from '../../dist/sites/local-group.js'
import { startRelay } from '../../tests/sites/relay.ts'
import { accuracyOf, compared, scratchFolder, startGroup } from './group.ts'
import { byAge, divide, target, writeCsv } from './rows.ts'

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const all = await tutti.data.load('adult', context.quick ? { rows: 6000 } : {})
  using folder = scratchFolder()
  yield* againstPooled(context, folder.path, all)
  yield* fairSamples(context, folder.path, all)
}

/** Starts a group whose sites have these rows, behind a relay. */
export async function groupOf(folder: string, parts: readonly tutti.Dataset[]) {
  const files = parts.map((rows, site) => writeCsv(join(folder, `raw-${site}.csv`), rows))
  const port = await freePort()
  const relay = await startRelay(port)
  const group = await startGroup({ folder, files, port, relayPort: relay.port })
  return { relay, table: group.table, [Symbol.asyncDispose]: () => group[Symbol.asyncDispose]().finally(() => relay[Symbol.dispose]()) }
}

type Learn = (rows: tutti.Dataset, isPooled: boolean, seed?: number) => Promise<Pick<tutti.TrainedModel, 'predictRows'>>

const pipeline =
  (estimator: tutti.Pipeline['estimator_']): Learn =>
  (rows) =>
    new tutti.Pipeline(['auto', estimator]).fit(rows)

export const boosting = (maxIter: number): Learn => pipeline(new tutti.HistGradientBoostingClassifier({ maxIter, earlyStopping: false }))

const network =
  (system: string, epochs: number): Learn =>
  async (data, isPooled, seed = 1) => {
    const model = (width: number, outputs: number) => tutti.nn.mlp([width, 64, outputs])
    const learning = { optimizer: tutti.optim.adam({ learningRate: 0.002 }), schedule: tutti.schedule.cosine(), globalBatchSize: 192 }
    return (await tutti.train({ data, seed, model, prepare: 'auto', ...learning, until: { epochs }, system: isPooled ? 'solo' : system }))
      .model
  }

async function scoreRow(title: string, learn: Learn, table: tutti.Dataset, folder: string, all: tutti.Dataset): Promise<BenchRow> {
  // The pooled rows pass through a file, too, so that both sides read their cells alike.
  const [pooled, test] = await Promise.all(
    [all, all.test!].map((rows, at) => tutti.data.readFile(writeCsv(join(folder, `pooled-${at}.csv`), rows), { target })),
  )
  let [ours, peer] = [0, 0]
  const seeds = title.includes('network') ? 5 : 1
  for (let seed = 1; seed <= seeds; seed++) {
    ours += (100 * (await accuracyOf(await learn(table, false, seed), test!))) / seeds
    peer += (100 * (await accuracyOf(await learn(pooled!, true, seed), test!))) / seeds
  }
  return compared(title, ours, peer)
}

async function* againstPooled({ log, quick }: BenchContext, folder: string, all: tutti.Dataset): AsyncGenerator<BenchRow> {
  await using group = await groupOf(folder, divide(all, byAge))
  const trees = quick ? 10 : 100
  const cases: Record<string, Learn> = {
    'logistic regression': pipeline(new tutti.LogisticRegression()),
    [`${trees} boosted trees`]: boosting(trees),
    ...Object.fromEntries(['fl-secagg', 'diloco', 'local', 'bsp'].map((system) => [`a network by ${system}`, network(system, 10)])),
  }
  for (const [name, learn] of Object.entries(cases)) {
    log(`sites: ${name}`)
    yield await scoreRow(`3 sites, ${name}`, learn, group.table, folder, all)
  }
}

/** The control for `fl-secagg`. It shows how much of its gap comes from the differences between the sites. */
async function* fairSamples({ log }: BenchContext, folder: string, all: tutti.Dataset): AsyncGenerator<BenchRow> {
  log('sites: fair samples')
  await using group = await groupOf(
    folder,
    divide(all, (_, place) => Math.round(place * all.rows) % 3),
  )
  yield await scoreRow('3 sites with fair samples, a network by fl-secagg', network('fl-secagg', 10), group.table, folder, all)
}

export async function* manySites({ log, quick }: BenchContext, folder: string, all: tutti.Dataset): AsyncGenerator<BenchRow> {
  const sites = quick ? 8 : 50
  log(`sites: ${sites} sites`)
  await using group = await groupOf(
    folder,
    divide(all, (_, place) => Math.floor(place * sites)),
  )
  yield await scoreRow(`${sites} sites, logistic regression`, pipeline(new tutti.LogisticRegression()), group.table, folder, all)
}
