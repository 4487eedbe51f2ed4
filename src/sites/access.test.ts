/** The limits of invitations, fingerprints, topics, workers and requests. No site needs to run for these tests. */
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { SiteChannel } from '../fabric/sites/site-channel.ts'
import { mlp } from '../nn/models/mlp.ts'
import { upTo } from '../base/up-to.ts'
import { invite, openInvitations, readGroup } from './coordinator/group-folder.ts'
import { Hub } from './coordinator/hub.ts'
import { calendarMs, dayMs } from './link/calendar.ts'
import { dial } from './link/dial.ts'
import { asBytes, fingerprintOf, idOf, topicsOf } from './link/identity.ts'
import { readSecrets } from './link/private-files.ts'
import { formGroup, type LocalGroup } from './local-group.ts'
import { deliverRequest } from './shared/delivery.ts'
import { countRequest } from './shared/selection.ts'
import { setUpSite } from './site/join-group.ts'
import { ownNetwork } from './site/own-model.ts'
import { completeRules, readRules } from './site/rules.ts'
import { slow } from '../../tests/slow.ts'
import { tempFolder } from '../../tests/temp-folder.ts'

describe('in a group', slow, () => {
  const root = tempFolder('access')
  const never = new AbortController().signal
  let local: LocalGroup
  beforeAll(async () => {
    local = await formGroup(root, new Map(['north', 'east', 'south'].map((name) => [name, { tables: {} }])), never)
  })

  it('an invitation lasts seven days', () => {
    invite(local.dir, 1)
    const today = calendarMs()
    onTestFinished(() => void vi.useRealTimers())
    const open = [6.9, 7.1].map((days) => {
      vi.setSystemTime(today + days * dayMs)
      return openInvitations(readGroup(local.dir)).length
    })
    expect(open).toEqual([1, 0])
  })

  it('a new site offers no ids or names, and has the cautious rules', async () => {
    const rows = upTo(1200).map((at) => [at, `P${at % 100}`, at % 47])
    const tables = { visits: join(root, 'visits.csv') }
    writeFileSync(tables.visits, ['id,patient_name,pulse', ...rows].join('\n'))
    const dir = await setUpSite(invite(local.dir, 1)[0]!, { name: 'west', tables, home: join(root, 'west'), note() {} })
    const cautious = { approve: true, share: false, models: [], leastSites: 3, leastRows: 100, leastCount: 10 }
    expect(readRules(dir)).toMatchObject({ ...cautious, tables: { visits: { columns: ['pulse'], person: 'patient_name' } } })
  })

  it('the fingerprint changes with any name or key', () => {
    const { contact, members } = readGroup(local.dir)
    const lists = [{}, { name: 'other' }, { key: members[0]!.key }].map((change) => members.with(2, { ...members[2]!, ...change }))
    const fingerprints = [...lists.map((list) => fingerprintOf(contact.coordinator, list)), fingerprintOf(members[0]!.key, members)]
    expect(new Set(fingerprints).size).toBe(4)
  })

  it.each(['read', 'write'])('a site cannot %s the topic of another', async (action) => {
    await using _ = await Hub.open(local.dir, () => {})
    const { contact } = readGroup(local.dir)
    const topics = topicsOf(asBytes(contact.coordinator))
    const secrets = local.sites.map(({ dir }) => readSecrets(dir))
    const [id = '', other = ''] = secrets.map(({ keys }) => idOf(keys.publicKey))
    const client = await dial(contact, { id, password: `${secrets[0]!.login} `, will: topics.up(id), topics: [topics.down(id)] }, never)
    onTestFinished(() => void client.end(true))
    if (action === 'read') return await expect(client.subscribeAsync(topics.down(other))).rejects.toThrow('Subscribe error')
    client.publish(topics.up(other), 'hello')
    await vi.waitFor(() => expect(client.connected).toBe(false), { timeout: 20_000 })
  })

  it.skipIf(process.platform === 'win32')('a key that other users can read is refused', () => {
    const { dir } = local.sites[2]!
    chmodSync(join(dir, 'secrets.json'), 0o644)
    onTestFinished(() => chmodSync(join(dir, 'secrets.json'), 0o600))
    expect(() => readSecrets(dir)).toThrow('other users can read the private key')
  })

  it('a worker can only sum', () => {
    const channel = SiteChannel.prototype
    const data = new Float32Array(3)
    for (const operation of [
      { kind: 'broadcast', op: 'sum', data },
      { kind: 'allReduce', op: 'max', data },
    ])
      expect(() => channel.collective(operation as never)).toThrow('only sums may leave')
    for (const method of ['send', 'recv', 'probe', 'split'] as const) expect(() => channel[method]()).toThrow('only sums may leave')
  })

  it('a request holds out only whole tenths', () => {
    const isValid = (heldOut: number) => v.is(countRequest, { task: 'count', table: 'patients', columns: [], leastCount: 10, heldOut })
    expect([2, 2.5, 10].map(isValid)).toEqual([true, false, false])
  })

  it('a delivery has only files with fixed names', () => {
    const isValid = (file: string) => v.is(deliverRequest, { task: 'deliver', name: 'run', files: { [file]: new Uint8Array(1) } })
    expect(['model.onnx', 'other.html', '../rules.json'].map(isValid)).toEqual([true, false, false])
  })

  const model = { ...mlp([100, 100]).toJSON() }

  it('a site opens no model that only the request names', async () => {
    const pretrained = { name: join(root, 'absent'), hash: '' }
    await expect(ownNetwork({ model, pretrained }, root, completeRules({ tables: {} }))).rejects.toThrow('its owner must add it to models')
  })

  it('a site refuses a network whose parameters exceed the rule memory', async () => {
    await expect(ownNetwork({ model }, root, completeRules({ tables: {}, memory: '30kB' }))).rejects.toThrow('needs more memory')
  })
})
