import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { JobPlace } from './job-frame.ts'
import { messageOf } from '../../base/errors.ts'

const connectMs = 5000

/** Tries the driver's addresses in turn. */
export async function connectToDriver({ addresses, port }: JobPlace): Promise<Socket> {
  const failures: string[] = []
  for (const address of addresses) {
    try {
      return await open(address, port)
    } catch (error) {
      failures.push(`${address}: ${messageOf(error)}`)
    }
  }
  throw new Error(`rank process cannot reach the driver — tried ${failures.join('; ')} (open the port, or put all hosts into one network)`)
}

async function open(host: string, port: number): Promise<Socket> {
  const socket = connect({ host, port, timeout: connectMs, noDelay: true })
  socket.once('timeout', () => socket.destroy(new Error(`no answer within ${connectMs} ms`)))
  await once(socket, 'connect')
  return socket.setTimeout(0).on('error', () => socket.destroy())
}
