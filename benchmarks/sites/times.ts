/** The parts that measure time, so they need an idle machine. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import * as tutti from 'tutti'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { scratchFolder } from './group.ts'
import { boosting, groupOf } from './pooled.ts'
import { measureRounds, type Round } from './rounds.ts'
import { byAge, divide, writePrepared } from './rows.ts'

export const threads = 'one for each site'

const found: Record<string, string> = {}
export const versions = () => found

const alone = { peer: null, peerName: 'nothing', ratio: null, spread: 0 }

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const all = await tutti.data.load('adult', context.quick ? { rows: 6000 } : {})
  using folder = scratchFolder()
  yield* slowLine(context, folder.path, all)
  yield* againstFlower(context, folder.path, all)
}

async function* slowLine({ log, quick }: BenchContext, folder: string, all: tutti.Dataset): AsyncGenerator<BenchRow> {
  await using group = await groupOf(folder, divide(all, byAge))
  const trees = quick ? 10 : 100
  // The first fit starts the threads, and sums the statistics of the columns.
  await boosting(10)(group.table)
  log('sites: a slow line')
  group.relay.delayMs = 15
  const started = performance.now()
  await boosting(trees)(group.table)
  yield { case: `3 sites, ${trees} boosted trees, round trip of 30 ms`, unit: 's', ours: (performance.now() - started) / 1000, ...alone }
}

async function* againstFlower({ dir, log, quick, rounds = 3 }: BenchContext, folder: string, all: tutti.Dataset): AsyncGenerator<BenchRow> {
  const python = process.env['TUTTI_PYTHON'] || 'python3'
  const version = spawnSync(python, ['-c', 'import flwr; print(flwr.__version__)'], { encoding: 'utf8' }).stdout?.trim()
  if (version) found['flwr'] = version
  const job = { folder, ...writePrepared(folder, all, divide(all, byAge)), hidden: 64, batch: 32, learningRate: 0.05 }
  const flower = (mode: string) => [python, join(dir, 'peers/flower.py'), mode]
  // A secure round of Flower takes many seconds.
  const sides = [
    { name: 'tutti', command: [process.execPath, join(dir, 'train.mjs')], length: 42 },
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
