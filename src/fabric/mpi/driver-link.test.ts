import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { connectToDriver, createDriverServer } from './driver-link.ts'

it('between hosts, connects only those that have the same token', async () => {
  const token = 'ab'.repeat(32)
  const server = createDriverServer(token, true, (socket) => socket.end('welcome')).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const place = { ranksPerProcess: 1, numProcesses: 2, addresses: ['127.0.0.1'], port, token, hasHosts: true }
  expect(await text(await connectToDriver(place))).toBe('welcome')
  await expect(connectToDriver({ ...place, token: 'cd'.repeat(32) })).rejects.toThrow('cannot reach the driver')
})
