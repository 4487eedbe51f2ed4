import { describe, expect, it } from 'vitest'
import { writePhotos, writeRecordings } from '../media/made-up.ts'
import { release } from '../slow.ts'
import { commandOn } from './command-on.ts'
import { canHaveHosts } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'

async function runOn(hosts: SimulatedHosts, flags: string) {
  return JSON.parse((await commandOn(hosts, `run ${flags} --out run --force --json`)).stdout)
}

describe.skipIf(!canHaveHosts)('from files that only the host of the driver has', release, () => {
  it('two hosts learn spoken words', async () => {
    using hosts = new SimulatedHosts(2)
    writeRecordings(hosts.localOf(0, 'words'), 220)
    expect((await runOn(hosts, '--data words --steps 60')).score).toMatchObject({ name: 'accuracy', value: 1, rows: 45 })
  })

  it.each(['masks.csv', 'annotations.json'])('two hosts decode, train on and score the photos of %s', async (list) => {
    using hosts = new SimulatedHosts(2)
    await writePhotos(hosts.localOf(0, 'photos'), 200, [64, 64])
    expect(await runOn(hosts, `--data photos/${list} --steps 2`)).toMatchObject({ status: 'done', workers: 2, score: { rows: 40 } })
  })
})
