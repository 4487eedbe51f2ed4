/** How often the 95 % interval of a noisy score contains the true score. */
import { join } from 'node:path'
import { data, LogisticRegression, Pipeline } from 'tutti'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { rng } from '../../dist/base/rng.js'
import type { Group } from '../../dist/sites/coordinator/group.js'
import { scoreModel } from '../../dist/sites/coordinator/score-model.js'
import { accuracyOf, compared, runSites, scratchFolder } from './group.ts'
import { rangesOf, target, writeCsv } from './rows.ts'

const rowsOfSite = 200

export async function* run({ log, quick }: BenchContext): AsyncGenerator<BenchRow> {
  using folder = scratchFolder()
  const all = await data.load('adult')
  const random = rng(1)
  const sample = (rows: typeof all) =>
    data.take(
      rows,
      Array.from({ length: rowsOfSite }, () => random.integer(rows.rows)),
    )
  const drawTables = (rows: typeof all) => [0, 1, 2].map((site) => writeCsv(join(folder.path, `site-${site}.csv`), sample(rows)))
  using sites = await runSites(folder.path, drawTables(all), rangesOf(all))
  await using group = (await sites.open()) as Group
  const model = await new Pipeline(['auto', new LogisticRegression()]).fit(await group.table('rows', { target, test: 0, epsilon: 5 }))
  const truth = await accuracyOf(model, await data.readFile(writeCsv(join(folder.path, 'test.csv'), all.test!), { target }))
  const trials = quick ? 20 : 200
  for (const epsilon of [1, 5]) {
    log(`sites: intervals at epsilon ${epsilon}`)
    let hits = 0
    for (let trial = 0; trial < trials; trial++) {
      drawTables(all.test!)
      const { scores } = await scoreModel(await group.siteTable('rows', { target, test: 0, epsilon }), model, false)
      const [low, high] = scores.interval
      if (low <= truth && truth <= high) hits++
    }
    const title = `3 sites, epsilon ${epsilon}, ${trials} intervals of a noisy score`
    yield compared(title, (100 * hits) / trials, 95, { unit: '% with the true score', peerName: 'their level' })
  }
}
