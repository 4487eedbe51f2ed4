/** The limits of invitations, fingerprints, topics, workers and requests. No site needs to run for these tests. */
import { type EventEmitter, on } from 'node:events'
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { KeyPair } from '../engine/privacy/ciphers.ts'
import { SiteChannel } from '../fabric/sites/site-channel.ts'
import { mlp } from '../nn/models/mlp.ts'
import { upTo } from '../base/up-to.ts'
import { invite, openInvitations, readGroup } from './coordinator/group-folder.ts'
import { Hub } from './coordinator/hub.ts'
import { calendarMs, dayMs } from './link/calendar.ts'
import { encode } from './link/codec.ts'
import { dial } from './link/dial.ts'
import { offerKeys } from './link/handshake.ts'
import { asBytes, fingerprintOf, idOf, newToken, parseInvitation, topicsOf } from './link/identity.ts'
import { readSecrets } from './link/private-files.ts'
import { echoBytes, packetKinds, Session, sessionContext } from './link/session.ts'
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

  /** Logs in at the broker with the id of a key. */
  async function logInAs({ publicKey }: KeyPair, password: string) {
    const { contact } = readGroup(local.dir)
    const [id, topics] = [idOf(publicKey), topicsOf(asBytes(contact.coordinator))]
    const client = await dial(contact, { id, password, will: topics.up(id), topics: [topics.down(id)] }, never)
    onTestFinished(() => void client.end(true))
    const packets = on(client as unknown as EventEmitter, 'message')
    const nextPacket = async (): Promise<Buffer> => (await packets.next()).value![1]
    const publish = (packet: Buffer): void => void client.publish(topics.up(id), packet)
    function offer(keys: KeyPair) {
      const offered = offerKeys(keys, asBytes(contact.coordinator), sessionContext)
      publish(Buffer.concat([Buffer.of(packetKinds.offer), offered.message]))
      return async () => offered.finish((await nextPacket()).subarray(1 + echoBytes))
    }
    return { client, topics, publish, offer }
  }
  const secretsAt = (rank: number) => readSecrets(local.sites[rank]!.dir)
  const guestPassword = (): string => ` ${parseInvitation(invite(local.dir, 1)[0]!).secret}`

  it('an invitation does not replace the login of a member', async () => {
    const password = guestPassword()
    await using _ = await Hub.open(local.dir, () => {})
    await expect(logInAs(secretsAt(0).keys, password)).rejects.toThrow('the broker refuses this key')
  })

  it('the coordinator answers only the key of a member on its topic', async () => {
    await using _ = await Hub.open(local.dir, () => {})
    const { keys, login } = secretsAt(0)
    const { offer } = await logInAs(keys, `${login} `)
    offer(new KeyPair())
    const finish = offer(keys)
    expect(await finish()).toBeDefined()
  })

  it.each([
    ['its key is not in the group', undefined],
    ['its invitation is used or has expired', { secret: newToken(), login: newToken() }],
  ])('the coordinator refuses a user of the broker if %s', async (reason, joining) => {
    const [keys, password, note] = [new KeyPair(), guestPassword(), vi.fn()]
    await using hub = await Hub.open(local.dir, note)
    const { offer, publish } = await logInAs(keys, password)
    const finish = offer(keys)
    new Session((await finish())!, publish).send(encode({ type: 'hello', name: 'west', version: '1', time: 0, join: joining }))
    await vi.waitFor(() => expect(note.mock.calls.length + hub.applicants.length).toBe(1), { timeout: 20_000 })
    expect(note).toHaveBeenCalledWith(expect.stringContaining(reason))
  })

  it('a site gets the last packets of a coordinator that closes', async () => {
    const hub = await Hub.open(local.dir, () => {})
    const { keys, login } = secretsAt(0)
    const { client, offer, publish } = await logInAs(keys, `${login} `)
    const finish = offer(keys)
    const session = new Session((await finish())!, publish)
    let received = ''
    client.on('message', (_, packet) => (received += String(session.receive(packet).message)))
    const closed = new Promise<void>((resolve) => client.once('close', resolve))
    session.send(encode({ type: 'hello', name: 'north', version: '1', time: 0 }))
    await vi.waitFor(() => expect(received).toContain('welcome'), { timeout: 20_000 })
    hub.send(Array(200).fill('north'), { type: 'end', attempt: '0123456789abcdef', isFinished: true })
    await Promise.all([hub[Symbol.asyncDispose](), closed])
    expect(received.match(/isFinished/g)).toHaveLength(200)
  })

  it.each(['read', 'write'])('a site cannot %s the topic of another', async (action) => {
    await using _ = await Hub.open(local.dir, () => {})
    const { keys, login } = secretsAt(0)
    const { client, topics } = await logInAs(keys, `${login} `)
    const other = idOf(secretsAt(1).keys.publicKey)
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
