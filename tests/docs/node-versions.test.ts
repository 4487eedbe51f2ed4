/** The commands of the README work on the newer versions of Node. All other tests use the installed version. */
import { readFileSync, writeFileSync } from 'node:fs'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { startCommand } from '../cli/start-command.ts'
import { installed } from '../connections/programs.ts'
import { hasMpi } from '../contracts/built.ts'
import { hasData } from '../has-data.ts'
import { commandsShownOn, lightArguments } from './light-commands.ts'
import { pages } from './pages.ts'
import { enterSandbox } from './sandbox.ts'

const commands = commandsShownOn(pages.find(({ path }) => path === 'README.md')!).filter((line) => line.startsWith('tutti '))
const serving = commands.find((line) => line.startsWith('tutti serve '))!
const hasMnist = await hasData('mnist')

for (const version of [22, 24, 26]) {
  const node = installed(`node-${version}/bin/node`)

  describe.skipIf(!node)(`on Node ${version}`, () => {
    let folder: string
    beforeAll(async () => {
      folder = await enterSandbox('manual-node')
      // The demo starts a process for each region, so two regions stay. commands.test.ts uses the whole file.
      const file = 'examples/customers.csv'
      writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/^.*(west|isles).*\n/gim, ''))
    })
    const start = (args: string[]) => startCommand(args, folder, (_, ...rest) => [node!, rest])

    // The longer commands, which train a network with `tutti run`, use only the newest version.
    it.for(commands.filter((line) => line !== serving && (version === 26 || !line.startsWith('tutti run '))))(
      '%s',
      async (line, { skip }) => {
        skip(line.includes('mnist') && !hasMnist, 'its dataset is missing')
        skip(line.includes('--fabric mpi') && !hasMpi(), 'MPI is missing')
        const command = start(lightArguments(line))
        expect(await command.ended, command.stderr()).toBe(0)
        expect(command.stderr()).not.toMatch(/(Deprecation|Experimental)Warning|unrecognized flag/)
      },
    )

    it(serving, async () => {
      const server = start([...lightArguments(serving), '--port', '0', '--json'])
      const { url } = await vi.waitFor(() => JSON.parse(server.stdout()), { timeout: 120_000 })
      const rows = [{ age: 67, region: 'north', plan: 'family', monthly: 41, calls: 0 }]
      const response = await fetch(`${url}/predict`, { method: 'POST', body: JSON.stringify(rows) })
      expect([response.status, await response.text()]).toEqual([200, expect.stringMatching(/"(yes|no)"/)])
    })
  })
}
