/** Sites that are divided by age, against pooled rows. */
import { join } from 'node:path'
import * as tutti from 'tutti'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { freePort } from '../../dist/sites/local-group.js'
import { startRelay } from '../../tests/sites/relay.ts'
import { accuracyOf, compared, scratchFolder, startGroup } from './group.ts'
import { byAge, divide, target, writeCsv } from './rows.ts'

const systems = ['fl-secagg', 'diloco', 'local', 'bsp']

export async function* run({ log, quick }: BenchContext): AsyncGenerator<BenchRow> {
  const all = await tutti.data.load('adult', quick ? { rows: 6000 } : {})
  using folder = scratchFolder()
  // The pooled rows pass through a file, too, so that both sides read their cells alike.
  const throughFile = (name: string, rows: tutti.Dataset) => tutti.data.readFile(writeCsv(join(folder.path, name), rows), { target })
  const [pooled, test] = [await throughFile('pooled.csv', all), await throughFile('test.csv', all.test!)]
  async function scoreOf({ learn, seeds }: Omit<Case, 'name' | 'peer'>, rows: tutti.Dataset): Promise<number> {
    let score = 0
    for (let seed = 1; seed <= seeds; seed++) score += (100 * (await accuracyOf(await learn(rows, seed), test))) / seeds
    return score
  }
  const caseOf = async (name: string, learn: Learn, seeds = 1): Promise<Case> => ({
    name,
    learn,
    seeds,
    peer: await scoreOf({ learn, seeds }, pooled),
  })
  async function* atSites(title: string, siteOf: Parameters<typeof divide>[1], cases: readonly Case[]): AsyncGenerator<BenchRow> {
    await using group = await groupOf(folder.path, divide(all, siteOf))
    for (const each of cases) {
      log(`sites: ${title}, ${each.name}`)
      yield compared(`${title}, ${each.name}`, await scoreOf(each, group.table), each.peer)
    }
  }
  const [trees, manySites, seeds] = quick ? [10, 8, 1] : [100, 50, 5]
  const logistic = await caseOf('logistic regression', pipeline(new tutti.LogisticRegression()))
  const boosted = await caseOf(`${trees} boosted trees`, boosting(trees))
  const solo = await caseOf('a network', network('solo'), seeds)
  const networkBy = (system: string): Case => ({ ...solo, name: `${solo.name} by ${system}`, learn: network(system) })
  yield* atSites('3 sites', byAge, [logistic, boosted, ...systems.map(networkBy)])
  // This control shows how much of the gap of `fl-secagg` comes from the differences between the sites.
  yield* atSites('3 sites with fair samples', (_, place) => Math.round(place * all.rows) % 3, [networkBy('fl-secagg')])
  yield* atSites(`${manySites} sites`, (_, place) => Math.floor(place * manySites), [logistic])
}

/** Starts a group whose sites have these rows, behind a relay. */
export async function groupOf(folder: string, parts: readonly tutti.Dataset[]) {
  const files = parts.map((rows, site) => writeCsv(join(folder, `raw-${site}.csv`), rows))
  const port = await freePort()
  const relay = await startRelay(port)
  const group = await startGroup({ folder, files, port, relayPort: relay.port })
  return { relay, table: group.table, [Symbol.asyncDispose]: () => group[Symbol.asyncDispose]().finally(() => relay[Symbol.dispose]()) }
}

interface Case {
  readonly name: string
  readonly learn: Learn
  /** A score is the mean of this many seeds. */
  readonly seeds: number
  /** The score with pooled rows. */
  readonly peer: number
}

type Learn = (rows: tutti.Dataset, seed?: number) => Promise<Pick<tutti.TrainedModel, 'predictRows'>>

const pipeline =
  (estimator: tutti.Pipeline['estimator_']): Learn =>
  (rows) =>
    new tutti.Pipeline(['auto', estimator]).fit(rows)

export const boosting = (maxIter: number): Learn => pipeline(new tutti.HistGradientBoostingClassifier({ maxIter, earlyStopping: false }))

const network =
  (system: string): Learn =>
  async (data, seed = 1) => {
    const model = (width: number, outputs: number) => tutti.nn.mlp([width, 64, outputs])
    const learning = { optimizer: tutti.optim.adam({ learningRate: 0.002 }), schedule: tutti.schedule.cosine(), globalBatchSize: 192 }
    return (await tutti.train({ data, seed, model, prepare: 'auto', ...learning, until: { epochs: 10 }, system })).model
  }
