/** The task workers of an MPI process, on its control thread. They use no MPI, so they need no processor time while they are idle. */
import { once } from 'node:events'
import { hostname } from 'node:os'
import { serialize } from 'node:v8'
import { upTo } from '../../base/up-to.ts'
import { frameParts, FrameReader } from '../../fabric/launchers/frames.ts'
import type { DownMessage, UpMessage } from '../../fabric/launchers/messages.ts'
import { exitNow } from '../../fabric/launchers/native-exit.ts'
import { connectToDriver } from '../../fabric/mpi/driver-link.ts'
import type { TakeTasks } from '../../fabric/mpi/lifelines.ts'
import type { ToWorker } from './messages.ts'
import { Ports } from './ports.ts'
import { Seat } from './seat.ts'

export interface TaskJob {
  /** The id of the worker with rank 0. */
  readonly firstId: number
  readonly isLocal: boolean
}

export const takeTasks: TakeTasks<TaskJob> = async (leader, place, { firstId, isLocal }) => {
  const { ranksPerProcess: numWorkers, token } = place
  const numbersFrom = (variable: string): number[] => upTo(numWorkers).map((local) => Number(process.env[variable]) * numWorkers + local)
  const ranks = numbersFrom('OMPI_COMM_WORLD_RANK')
  const ofProcess = numbersFrom('OMPI_COMM_WORLD_LOCAL_RANK')

  const socket = await connectToDriver(place)
  const up = (message: UpMessage): void => {
    if (socket.writable) for (const part of frameParts(message)) socket.write(part)
  }
  const askForWork = (rank: number): void => up({ type: 'rankQuestion', rank, bytes: serialize(rank) })
  up({ type: 'hello', ranks, host: hostname(), pid: process.pid, token })

  const ports = new Ports()
  const seats = ranks.map((rank, local) => {
    const spec = { id: firstId + rank, process: { place: { worker: ofProcess[local]!, ofProcess }, numWorkers, isLocal } }
    const listener = {
      receive: (message: unknown) => up({ type: 'event', rank, bytes: serialize(message) }),
      lose(reason: string) {
        up({ type: 'lost', rank, reason })
        // A run in this process may wait for the lost items.
        socket.end(() => exitNow(1))
      },
    }
    askForWork(rank)
    return new Seat(spec, ports, listener, local === 0 ? leader : undefined)
  })

  let isDriverLost = true
  const reader = new FrameReader((value) => {
    const message = value as DownMessage
    if (message.type === 'rankAnswer') {
      askForWork(message.rank)
      for (const each of message.answer as readonly ToWorker[]) seats[message.rank - ranks[0]!]!.send(each)
    } else if (message.type === 'fail') {
      isDriverLost = false
      up({ type: 'closed', abandoned: [] })
      socket.destroySoon()
    }
  })
  socket.on('data', (chunk: Buffer) => reader.push(chunk))
  await once(socket, 'close').catch(() => {})
  return { isDriverLost }
}
