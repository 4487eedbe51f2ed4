/** A client with an invitation cannot make the built-in broker hold much memory. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connectAsync } from 'mqtt'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { startBroker } from '../../src/sites/link/broker.ts'
import { writeCertificate } from '../connections/programs.ts'
import { freePorts } from '../rabbitmq.ts'
import { tempFolder } from '../temp-folder.ts'

const folder = tempFolder('broker-limits')
let port: number

beforeAll(async () => {
  const { certFile, keyFile } = await writeCertificate(folder, 'broker')
  port = (await freePorts(1))[0]!
  const topics = { all: 'all', up: (id: string) => `up/${id}`, down: (id: string) => `down/${id}` }
  const [certificate, key] = [readFileSync(certFile, 'utf8'), readFileSync(keyFile, 'utf8')]
  const broker = await startBroker({ host: '127.0.0.1', port, certificate, key, topics, admits: (_, invitation) => invitation })
  return () => broker[Symbol.asyncDispose]()
})

async function connect(clientId: string, password: string) {
  const options = { clientId, username: clientId, password, rejectUnauthorized: false, reconnectPeriod: 0, keepalive: 0 }
  const client = await connectAsync(`wss://127.0.0.1:${port}`, options)
  onTestFinished(() => client.endAsync(true))
  return client
}

it('closes a connection as soon as it announces a large packet', async () => {
  const client = await connect('large', 'first')
  // The header of a publication of 200 MiB.
  client.stream.write(Uint8Array.of(0x30, 0x80, 0x80, 0x80, 0x64))
  await once(client as never, 'close')
  expect(client.connected).toBe(false)
})

it('admits only four connections with one invitation', async () => {
  for (const id of ['a', 'b', 'c', 'd']) await connect(id, 'second')
  await expect(connect('e', 'second')).rejects.toThrow(/Not authorized/)
  expect((await connect('f', 'third')).connected).toBe(true)
})
