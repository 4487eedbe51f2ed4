import { connect, type Socket } from 'node:net'
import type { JobPlace } from './job-frame.ts'

const connectMs = 5000

/** Tries the driver's addresses in turn. */
export async function connectToDriver({ addresses, port }: JobPlace): Promise<Socket> {
  const failures: string[] = []
  for (const address of addresses) {
    try {
      return await open(address, port)
    } catch (error) {
      failures.push(`${address}: ${error instanceof Error ? error.message : String(error)}`)
    }
  }
  throw new Error(`rank process cannot reach the driver — tried ${failures.join('; ')} (open the port, or put all hosts into one network)`)
}

function open(host: string, port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, timeout: connectMs })
    socket.once('connect', () => {
      socket.setTimeout(0)
      socket.setNoDelay(true)
      socket.off('error', reject)
      socket.on('error', () => socket.destroy())
      resolve(socket)
    })
    socket.once('error', reject)
    socket.once('timeout', () => {
      socket.destroy()
      reject(new Error(`no answer within ${connectMs} ms`))
    })
  })
}
