import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as tutti from 'tutti'
import { type BenchContext, type BenchRow, median, relativeSpread } from 'tutti/bench'
import { freePort } from '../../dist/sites/local-group.js'
import { startRelay } from '../../tests/sites/relay.ts'
import { accuracyOf, startGroup } from './group.ts'
import { measureRounds, type Round } from './rounds.ts'
import { divide, target, writeCsv, writePrepared } from './rows.ts'

export const threads = 'one for each site'

const found: Record<string, string> = {}
export const versions = () => found

const byAge = (age: number): number => (age < 30 ? 0 : age < 50 ? 1 : 2)
const alone = { peer: null, peerName: 'nothing', ratio: null, spread: 0 }

/** Measures training between sites against pooled rows and against Flower. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const all = await tutti.data.load('adult', context.quick ? { rows: 6000 } : {})
  const folder = mkdtempSync(join(tmpdir(), 'tutti-sites-'))
  try {
    yield* againstPooled(context, folder, all)
    yield* fairSamples(context, folder, all)
    yield* againstFlower(context, folder, all)
    yield* manySites(context, folder, all)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Starts a group whose sites have these rows, behind a relay. */
async function groupOf(folder: string, parts: readonly tutti.Dataset[]) {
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

const boosting = (maxIter: number): Learn => pipeline(new tutti.HistGradientBoostingClassifier({ maxIter, earlyStopping: false }))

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
  return { case: title, unit: '% correct', ours, peer, peerName: 'pooled rows', ratio: ours / peer, spread: 0 }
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
  log('sites: a slow line')
  group.relay.delayMs = 15
  const started = performance.now()
  await boosting(trees)(group.table, false)
  yield { case: `3 sites, ${trees} boosted trees, round trip of 30 ms`, unit: 's', ours: (performance.now() - started) / 1000, ...alone }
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

async function* manySites({ log, quick }: BenchContext, folder: string, all: tutti.Dataset): AsyncGenerator<BenchRow> {
  const sites = quick ? 8 : 50
  log(`sites: ${sites} sites`)
  await using group = await groupOf(
    folder,
    divide(all, (_, place) => Math.floor(place * sites)),
  )
  yield await scoreRow(`${sites} sites, logistic regression`, pipeline(new tutti.LogisticRegression()), group.table, folder, all)
}

async function* againstFlower({ dir, log, quick, rounds = 3 }: BenchContext, folder: string, all: tutti.Dataset): AsyncGenerator<BenchRow> {
  const python = process.env['TUTTI_PYTHON'] || 'python3'
  const version = spawnSync(python, ['-c', 'import flwr; print(flwr.__version__)'], { encoding: 'utf8' }).stdout?.trim()
  if (version) found['flwr'] = version
  const job = { folder, ...writePrepared(folder, all, divide(all, byAge)), hidden: 64, batch: 32, learningRate: 0.05 }
  const flower = (mode: string) => [python, join(dir, 'peers/flower.py'), mode]
  // A secure round of Flower takes many seconds.
  const sides = [
    { name: 'tutti', command: [process.execPath, '--import', 'tsx', join(dir, 'train.mjs')], length: 42 },
    { name: 'Flower with SecAgg+', command: flower('secure'), length: quick ? 3 : 5 },
    { name: 'Flower without secure aggregation', command: flower('plain'), length: 42 },
  ].slice(0, version ? 3 : 1)
  const measured = sides.map((): Round[] => [])
  for (let round = 0; round < (quick ? 1 : rounds); round++)
    for (const [at, { name, command, length }] of sides.entries()) {
      log(`sites: rounds of ${name}`)
      measured[at]!.push(await measureRounds(command, { ...job, rounds: length }))
    }
  function row(title: string, unit: string, at: number, figureOf: (round: Round) => number): BenchRow {
    const [ours, peers] = [measured[0]!.map(figureOf), measured[at]?.map(figureOf)]
    if (!peers) return { case: title, unit, ours: median(ours), ...alone, note: 'flwr is not installed: pip install flwr==1.42.0' }
    const ratios = peers.map((peer, round) => (unit === '% correct' ? ours[round]! / peer : peer / ours[round]!))
    const peerName = sides[at]!.name
    return { case: title, unit, ours: median(ours), peer: median(peers), peerName, ratio: median(ratios), spread: relativeSpread(ratios) }
  }
  for (const at of version ? [1, 2] : [1]) {
    yield row('a round, processor time', 'ms', at, ({ cpuMs }) => cpuMs)
    yield row('a round, wall time', 'ms', at, ({ wallMs }) => wallMs)
    yield row('a round, traffic', 'kB', at, ({ bytes }) => bytes / 1000)
  }
  yield row('after 42 rounds', '% correct', 2, ({ accuracy }) => 100 * accuracy)
}
