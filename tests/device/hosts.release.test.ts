import { writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { lacksPlugins, relativeError } from './plugins.ts'
import { tutti } from '../cli/run-command.ts'
import { commandOn } from '../hosts/command-on.ts'
import { canHaveHosts } from '../hosts/launch-on.ts'
import { SimulatedHosts } from '../hosts/simulated-hosts.ts'

const numbersIn = (text: string) => text.trim().split(/[,\n]/).map(Number)

it.skipIf(lacksPlugins() || !canHaveHosts)('the devices of two hosts train and predict', async () => {
  using hosts = new SimulatedHosts(2)
  const rows = Array.from({ length: 40 }, (_, row) => `${row % 7},${row % 3},${row % 2 ? 'a' : 'b'}`)
  writeFileSync(hosts.localOf(0, 'rows.csv'), `x,y,label\n${rows.join('\n')}\n`)
  const trained = await commandOn(hosts, 'run --data rows.csv --steps 2 --out run --device gpu --json')
  expect(JSON.parse(trained.stdout)).toMatchObject({ workers: 2, device: { isSoftware: true } })
  const there = await commandOn(hosts, 'predict run rows.csv --values --device gpu')
  const here = await tutti('predict', hosts.localOf(0, 'run'), hosts.localOf(0, 'rows.csv'), '--values')
  expect(there.stderr).toContain('on the software device')
  expect(relativeError(numbersIn(there.stdout), numbersIn(here.stdout))).toBeLessThan(1e-4)
})
