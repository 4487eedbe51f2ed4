/** Private networks with their default options, against private logistic regression. */
import { join } from 'node:path'
import { data } from 'tutti'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { accuracyOfCommand, compared, runSites, scratchFolder } from './group.ts'
import { byAge, divide, rangesOf, writeCsv } from './rows.ts'

export async function* run({ log, quick }: BenchContext): AsyncGenerator<BenchRow> {
  using folder = scratchFolder()
  const all = await data.load('adult', quick ? { rows: 6000 } : {})
  const files = divide(all, byAge).map((rows, site) => writeCsv(join(folder.path, `site-${site}.csv`), rows))
  const test = writeCsv(join(folder.path, 'test.csv'), all.test!)
  using sites = await runSites(folder.path, files, rangesOf(all))
  function accuracyOf(command: string): Promise<number> {
    log(`sites: ${command}, with noise`)
    return accuracyOfCommand(sites, [...command.split(' '), '--group', sites.name, '--data', 'rows', '--epsilon', '5'], test)
  }
  const peer = await accuracyOf('fit --estimator logistic-regression')
  for (const command of ['run --model mlp:64,32', 'fit --estimator mlp'])
    yield compared(`3 sites, epsilon 5, ${command}`, await accuracyOf(command), peer, { peerName: 'private logistic regression' })
}
