/** Sites work with Mosquitto, and through a proxy. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { connectAsync } from 'mqtt'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { type Group, HistGradientBoostingClassifier, type RunEvent, openGroup, Pipeline } from '../../dist/index.js'
import { freePort } from '../../dist/sites/local-group.js'
import { skipsWithout } from '../skips-without.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { formClinics, RunningSites } from './clinics.ts'

const root = tempFolder('brokers')
const mosquitto = '/usr/sbin/mosquitto'

async function treesOf(group: Group, how = {}) {
  const model = new Pipeline(['auto', new HistGradientBoostingClassifier({ maxIter: 8, maxLeafNodes: 4 })])
  const { estimator_ } = await model.fit(await group.table('patients', { target: 'stroke' }), how)
  return { bytes: Buffer.from(estimator_.toBytes()).toString('base64'), restarts: estimator_.run_.summary.restarts ?? [] }
}

describe.skipIf(skipsWithout('Mosquitto', existsSync(mosquitto)))('with Mosquitto', slow, () => {
  const [certificate, key, settings] = ['certificate.pem', 'key.pem', 'mosquitto.conf'].map((name) => join(root, name))

  async function startMosquitto() {
    const child = spawn(mosquitto, ['-c', settings], { stdio: ['ignore', 'ignore', 'pipe'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    await new Promise((resolve, reject) => {
      child.stderr.on('data', (text) => String(text).includes('running') && resolve(undefined))
      child.on('close', () => reject(new Error('Mosquitto has ended')))
    })
    return child
  }

  /** Returns the URLs of a listener for each protocol. */
  async function configure(): Promise<{ mqtts: string; wss: string }> {
    const subject = ['-subj', '/CN=broker', '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', certificate]
    execFileSync('openssl', ['req', '-x509', '-nodes', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', ...subject], {
      stdio: 'pipe',
    })
    const ports = { mqtt: await freePort(), websockets: await freePort() }
    const listeners = Object.entries(ports).map(
      ([protocol, port]) =>
        `listener ${port} 127.0.0.1\nprotocol ${protocol}\nsocket_domain ipv4\ncertfile ${certificate}\nkeyfile ${key}\n`,
    )
    writeFileSync(settings, `user ${userInfo().username}\nallow_anonymous true\nset_tcp_nodelay true\n${listeners.join('')}`)
    return { mqtts: `mqtts://127.0.0.1:${ports.mqtt}`, wss: `wss://127.0.0.1:${ports.websockets}` }
  }

  it('a run survives a restart of the broker', async () => {
    const { mqtts: broker } = await configure()
    const first = await startMosquitto()
    const local = await formClinics(join(root, 'restart'), undefined, {}, { broker, certificate })
    await using group = await openGroup(local.name, { home: local.home, onNote() {} })
    await using _ = new RunningSites(local)
    const unbroken = await treesOf(group)
    const onEvent = (event: RunEvent) => event.type === 'checkpoint' && event.step >= 2 && first.kill('SIGKILL')
    const [broken] = await Promise.all([
      treesOf(group, { out: join(root, 'run'), checkpointEverySeconds: 0, onEvent }),
      once(first, 'close').then(startMosquitto),
    ])
    expect(broken.restarts).toHaveLength(1)
    expect(broken.bytes).toBe(unbroken.bytes)
  })

  it('sites connect over WebSocket', async () => {
    const { wss: broker } = await configure()
    await startMosquitto()
    const local = await formClinics(join(root, 'wss'), undefined, {}, { broker, certificate })
    await using group = await openGroup(local.name, { home: local.home, onNote() {} })
    await using _ = new RunningSites(local)
    expect((await group.table('patients')).rows).toBe(900)
  })

  it('another user of the broker can neither read, repeat nor change a message', async () => {
    const { mqtts: broker } = await configure()
    await startMosquitto()
    const local = await formClinics(join(root, 'other'), undefined, {}, { broker, certificate })
    const notes: string[] = []
    await using group = await openGroup(local.name, { home: local.home, onNote: (text) => notes.push(text) })
    await using sites = new RunningSites(local)
    const unbroken = await treesOf(group)
    const other = await connectAsync(broker, { ca: readFileSync(certificate), reconnectPeriod: 0 })
    onTestFinished(() => void other.end(true))
    const seen: Buffer[] = []
    other.on('message', (topic, packet) => {
      if (seen.push(packet) > 40) return
      other.publish(topic, packet)
      other.publish(topic, Buffer.from(packet.with(-1, packet.at(-1)! ^ 1)))
    })
    await other.subscribeAsync('#')
    expect(await treesOf(group)).toEqual(unbroken)
    for (const lines of [notes, sites.notes.flat()])
      for (const reason of ['it has arrived before', 'it was changed on its way']) expect(lines.join('\n')).toContain(reason)
    for (const word of ['patients', 'stroke', 'Bonn', 'north']) expect(Buffer.concat(seen).includes(word)).toBe(false)
  })
})

describe('behind a proxy', slow, () => {
  afterEach(() => void vi.unstubAllEnvs())

  it('sites connect with its login, and name it if it refuses', async () => {
    const port = await freePort()
    // Only the proxy knows this name.
    const address = `hub.invalid:${port}`
    const proxy = createServer().on('connect', ({ url, headers }, socket) => {
      socket.on('error', () => {})
      if (url !== address || headers['proxy-authorization'] !== `Basic ${btoa('owner:p@ss')}`) return socket.end('HTTP/1.1 407 No\r\n\r\n')
      const other = connect(port, '127.0.0.1', () => socket.write('HTTP/1.1 200 OK\r\n\r\n') && socket.pipe(other).pipe(socket))
      other.setNoDelay().on('error', () => socket.end('HTTP/1.1 502 No\r\n\r\n'))
    })
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void proxy.close())
    function useProxy(login: string): void {
      for (const name of ['https_proxy', 'HTTPS_PROXY'])
        vi.stubEnv(name, `http://${login}@127.0.0.1:${(proxy.address() as AddressInfo).port}`)
    }
    useProxy('owner:p%40ss')
    const local = await formClinics(join(root, 'proxy'), undefined, {}, { address, listen: `127.0.0.1:${port}` })
    await using group = await openGroup(local.name, { home: local.home, onNote() {} })
    useProxy('owner:wrong')
    await using sites = new RunningSites(local)
    await vi.waitFor(() => expect(sites.notes[0][0]).toMatch(/^proxy: .* refuses to connect to hub.invalid.*status 407/), {
      timeout: 60_000,
    })
    expect(sites.notes[0][0]).not.toContain('wrong')
    useProxy('owner:p%40ss')
    expect((await treesOf(group)).restarts).toEqual([])
  })
})
