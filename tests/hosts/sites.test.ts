/** A coordinator and three sites follow the manual, each on its own host and as its own user. */
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished, vi } from 'vitest'
import { tutti } from '../cli/run-command.ts'
import { startCommand } from '../cli/start-command.ts'
import { clinics, patients, writeTable } from '../sites/patients.ts'
import { slow } from '../slow.ts'
import { canHaveHosts } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'

const clone = fileURLToPath(new URL('../..', import.meta.url))

it.skipIf(!canHaveHosts)('owners who cannot read each other train one model, also across a short cut of a link', slow, async () => {
  using hosts = new SimulatedHosts(4)
  // Other users may have no access to the temporary folder of the tests, to the clone, or to the folder of Node.
  const root = mkdtempSync('/tmp/tutti-owners-')
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  chmodSync(root, 0o755)
  const [node, ...homes] = ['node', 'hub', ...clinics].map((name) => join(root, name))
  const mounts = [[process.execPath, node], ...['dist', 'node_modules'].map((name) => [join(clone, name), join(root, name)])]
  writeFileSync(node, '')
  copyFileSync(join(clone, 'package.json'), join(root, 'package.json'))
  for (const dir of [join(root, 'dist'), join(root, 'node_modules'), ...homes]) mkdirSync(dir, { mode: 0o700 })
  for (const at of clinics.keys()) writeTable(homes[at + 1], 'patients.csv', patients(at, 400))
  for (const [host, home] of homes.entries()) {
    execFileSync('chown', ['-R', `${61_000 + host}`, home])
    for (const paths of mounts) execFileSync(...hosts.command(host, 'mount', '--bind', ...paths))
  }
  function asUser(host: number, ...words: string[]) {
    const user = [`--reuid=${61_000 + host}`, `--regid=${61_000 + host}`, '--clear-groups']
    return hosts.command(
      host,
      'setpriv',
      ...user,
      'env',
      `--chdir=${homes[host]}`,
      `HOME=${homes[host]}`,
      `TMPDIR=${homes[host]}`,
      ...words,
    )
  }
  const start = (host: number, ...args: string[]) =>
    startCommand([], clone, () => asUser(host, node, join(root, 'dist/cli/main.js'), ...args))
  async function outputOf(command: ReturnType<typeof start>): Promise<string> {
    expect(await command.ended, command.stderr()).toBe(0)
    return command.stdout()
  }

  const socketsOf = (host: number, flags: string): string => spawnSync(...hosts.command(host, 'ss', flags)).stdout.toString()

  const created = start(0, 'group', 'create', 'clinics', '--address', `${hosts.addresses[0]}:8443`, '--json')
  const { invitations } = JSON.parse(await outputOf(created))
  const joining = clinics.map((name, at) =>
    start(at + 1, 'site', 'join', invitations[at], '--name', name, '--table', 'patients=patients.csv'),
  )
  const { fingerprint } = JSON.parse(await outputOf(start(0, 'group', 'admit', ...clinics, '--json')))
  await Promise.all(joining.map(outputOf))
  const sites = clinics.map((_, at) => start(at + 1, 'site', 'run', '--trust', fingerprint))

  const options = ['--target', 'stroke', '--estimator', 'hist-gradient-boosting', '--set', 'max-iter=12', '--set', 'max-leaf-nodes=4']
  const fitted = (out: string) =>
    start(0, 'fit', '--group', 'clinics', '--data', 'patients', ...options, '--no-refit', '--json', '--out', out)
  const first = fitted('unbroken')
  for (const question of [/you: tell the group .* approve (\w+)\n/, /you: train .* approve (\w+)\n/])
    for (const [at, site] of sites.entries()) {
      await site.says(question)
      await outputOf(start(at + 1, 'site', 'approve', question.exec(site.stderr())![1]))
    }
  expect(JSON.parse(await outputOf(first))).toMatchObject({ verdict: { headline: expect.stringContaining('clearly better') } })

  const second = fitted('cut')
  await sites[1].says(/(request: train.*){2}/s)
  hosts.cut(2)
  // The packets of the site are sent again and again.
  await vi.waitFor(() => expect(socketsOf(2, '-Htni')).toMatch(/backoff:[2-9]/), { timeout: 60_000 })
  hosts.restore(2)
  await outputOf(second)
  const fresh = writeTable(hosts.shared, 'fresh.csv', patients(3, 100))
  const [unbroken, cut] = [await tutti('predict', join(homes[0], 'unbroken'), fresh), await tutti('predict', join(homes[0], 'cut'), fresh)]
  expect(cut).toMatchObject({ exitCode: 0, stdout: unbroken.stdout })
  expect(JSON.parse(readFileSync(join(homes[0], 'cut/config.json'), 'utf8'))).toMatchObject({ fabric: 'sites', hosts: clinics })

  const mayRead = (host: number, of: number): boolean => spawnSync(...asUser(host, 'cat', join(homes[of], 'patients.csv'))).status === 0
  expect([0, 1, 2, 3].map((host) => [1, 2, 3].filter((of) => mayRead(host, of)))).toEqual([[], [1], [2], [3]])
  for (const host of [1, 2, 3]) expect(socketsOf(host, '-Hltune')).not.toMatch(/uid:6100/)
})
