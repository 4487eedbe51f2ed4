/** Nobody else gets into a group, and a site that does not fit is named. */
import { cpSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it, vi } from 'vitest'
import { openGroup } from '../../dist/index.js'
import { Hub } from '../../dist/sites/coordinator/hub.js'
import { type LocalGroup, startSites } from '../../dist/sites/local-group.js'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { edit, formClinics, RunningSites } from './clinics.ts'

const clone = fileURLToPath(new URL('../..', import.meta.url))
const patiently = { timeout: 60_000 }

describe('a group', slow, () => {
  const root = tempFolder('strangers')
  let groups = 0
  const form = () => formClinics(join(root, String(groups++)))
  const open = ({ name, home }: LocalGroup) => openGroup(name, { home, onNote() {} })
  async function commandIn(home: string, ...args: string[]) {
    vi.stubEnv('TUTTI_HOME', home)
    return await tutti(...args).finally(vi.unstubAllEnvs)
  }

  it('refuses a removed key, and its other sites refuse until their owners trust the change', async () => {
    const local = await form()
    const { fingerprint } = JSON.parse((await commandIn(local.home, 'group', 'remove', 'south', '--json')).stdout)
    await using group = await open(local)
    await using sites = new RunningSites(local)
    await vi.waitFor(() => expect(sites.notes[2]).toEqual([expect.stringMatching(/^ended: login: the broker refuses this key/)]), patiently)
    await expect(group.table('patients')).rejects.toThrow(/^site \w+ refuses: it trusts another fingerprint/)
    for (const rank of [0, 1]) {
      await sites.stop(rank)
      sites.start(rank, fingerprint.toLowerCase().replaceAll('-', ' '))
    }
    await expect(group.table('patients')).rejects.toThrow(/^site \w+ refuses: it takes part only among at least 3 sites$/)
  })

  it('refuses an unknown key, also with the login of a member', async () => {
    const local = await form()
    await using _group = await open(local)
    const [{ home, dir }] = local.sites
    using _ = edit(join(dir, 'secrets.json'), (secrets) => Object.assign(secrets, { key: 'A'.repeat(43) }))
    const { exitCode, stderr } = await commandIn(home, 'site', 'run', '--trust', local.fingerprint)
    expect([exitCode !== 0, stderr]).toEqual([true, expect.stringMatching(/^tutti: login: the broker refuses this key.*\n$/)])
  })

  it('admits one site with an invitation, and refuses the second', async () => {
    const local = await form()
    const [invitation] = JSON.parse((await commandIn(local.home, 'group', 'invite', '--json')).stdout).invitations
    const table = `patients=${join(local.sites[0].home, 'patients.csv')}`
    const joinAs = (name: string) => commandIn(join(root, name), 'site', 'join', invitation, '--name', name, '--table', table)
    await using hub = await Hub.open(local.dir, () => {})
    const first = joinAs('west')
    await vi.waitFor(() => expect(hub.applicants).toEqual(['west']), patiently)
    hub.admit('west')
    expect((await first).stdout).toMatch(/^west has joined/)
    expect((await joinAs('west')).stderr).not.toContain('waiting')
    expect((await joinAs('thief')).stderr).toMatch(/\ntutti: login: .* its invitation is used or has expired .*\n$/)
  })

  it('is not joined at a broker with another certificate', async () => {
    const local = await form()
    await using _group = await open(local)
    using _ = edit(join(local.sites[0].dir, 'site.json'), ({ contact }) => Object.assign(contact, { certificate: 'A'.repeat(43) }))
    await using sites = new RunningSites(local)
    await vi.waitFor(() => expect(sites.notes[0][0]).toMatch(/^certificate: .* does not have the certificate of the invitation/), patiently)
  })

  it('has sites that refuse a request with a file, a system that sends rows, or too many columns', async () => {
    const local = await form()
    await using hub = await Hub.open(local.dir, () => {})
    await using _sites = new RunningSites(local)
    await vi.waitFor(() => expect(hub.stateOf('north').isThere).toBe(true), patiently)
    const { members } = hub
    const selection = { table: 'patients', columns: [{ name: 'age' }], heldOut: 0, leastCount: 10 }
    const training = {
      system: 'km-lloyd',
      systemOptions: {},
      seed: 1,
      checkpointEverySeconds: 1,
      job: { kind: 'fit', maxSteps: 1, input: {} },
    }
    const train = (more: object) => ({
      task: 'train',
      ...selection,
      preparation: [],
      rows: [400, 300, 200],
      training: { ...training, ...more },
    })
    for (const [request, reason] of [
      [{ task: 'count', ...selection, file: 'other.csv' }, /^a message is refused, because request.file is not allowed$/],
      [train({ job: { ...training.job, input: { module: './own.js' } } }), /input.module is not allowed$/],
      [train({ system: './own.js' }), /may reveal rows/],
      [train({}), /^km-lloyd may reveal rows/],
      [train({ system: 'km-private', systemOptions: { minRows: 1 } }), /would describe too few rows/],
      [{ task: 'count', ...selection, epsilon: 1, target: { name: 'town', classes: ['Bonn'] } }, /not those that its rules list for town$/],
      [{ task: 'count', ...selection, leastCount: 1 }, /^it describes no fewer than 10 rows at once$/],
      [{ task: 'count', ...selection, columns: [{ name: 'name' }] }, /^its rules do not offer the column name$/],
      [{ task: 'count', ...selection, columns: Array(10_001).fill({ name: 'age' }) }, /request.columns is not valid \(expected <=10000\)$/],
    ] as [never, RegExp][]) {
      const answer = new Promise((resolve) => {
        hub.listener = { onMessage: (_, message) => resolve(message) }
      })
      hub.send(['north'], { type: 'start', attempt: '0123456789abcdef', members, request, step: 0 })
      expect(await answer).toMatchObject({ type: 'refused', reason: expect.stringMatching(reason) })
    }
  })

  it.each([
    ['a wrong clock', /^site north has a clock that is .* ahead of the coordinator's \(set the time on both machines\)$/],
    ['another version', /^site north has tutti 0.0.1 — expected .*\(install the same version on both\)$/],
  ])('names a site with %s', async (fault, message) => {
    const local = await form()
    const copy = join(local.sites[0].home, 'tutti')
    const filter = (path: string): boolean => !/(dist.(vendor|commonjs)|\.d\.ts)$/.test(path)
    for (const name of ['dist', 'package.json']) cpSync(join(clone, name), join(copy, name), { recursive: true, filter })
    for (const name of ['node_modules', 'dist/vendor']) symlinkSync(join(clone, name), join(copy, name))
    if (fault === 'another version') edit(join(copy, 'package.json'), (manifest) => Object.assign(manifest, { version: '0.0.1' }))
    const clock = fault === 'a wrong clock' ? 'const { now } = Date\nDate.now = () => now() + 3_600_000\n' : ''
    writeFileSync(join(copy, 'start.js'), `${clock}await import('./dist/cli/main.js')\n`)
    await using group = await open(local)
    using _ = startSites({ ...local, sites: local.sites.slice(0, 1) }, join(copy, 'start.js'))
    await expect(group.table('patients')).rejects.toThrow(message)
  })
})
