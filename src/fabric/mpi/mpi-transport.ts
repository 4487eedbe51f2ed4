import type { Communicator } from '../communicator.ts'
import type { Lane } from '../control/lane.ts'
import { GroupCommunicator } from '../core/group-communicator.ts'
import { Composition } from '../hybrid/composition.ts'
import { HybridChannel, type HybridPlace, type Seat } from '../hybrid/hybrid-channel.ts'
import type { BeginMessage, MpiComms, TransportSpec } from '../launchers/messages.ts'
import { Mailbox } from '../threads/mailbox.ts'
import { ThreadChannel } from '../threads/thread-channel.ts'
import { lifeOn, shaped, threadGroup } from '../threads/thread-transport.ts'
import type { TrafficCounter } from '../wrappers/counting.ts'
import { loadMpi, type Mpi } from './bindings.ts'
import { MailboxChannel } from './mailbox-channel.ts'
import { MpiChannel } from './mpi-channel.ts'
import { sealed } from './sealed-channel.ts'
import { upTo } from '../../base/up-to.ts'

type MpiSpec = TransportSpec & { readonly kind: 'mpi' | 'hybrid' }

/** Builds the communicators of one thread of an MPI process, from the handles that the first rank thread has created. */
export function mpiTransport(
  begin: BeginMessage,
  transport: MpiSpec,
  lane: Lane,
  traffic: TrafficCounter,
): { comm: GroupCommunicator; mailbox: Communicator | undefined } {
  const mpi = loadMpi()
  const { timeoutMs, companion, key } = begin.run
  const { comms, ranksPerProcess } = transport
  const service = begin.role === 'service'
  const rank = begin.process.ranks[begin.localRank] as number
  const worldRanks = upTo(begin.run.worldSize)
  const seats = worldRanks.map((each): Seat => ({ process: Math.floor(each / ranksPerProcess), local: each % ranksPerProcess }))
  if (companion !== undefined) seats[companion] = { process: 0, local: ranksPerProcess }
  const { hostOf } = begin.process
  const channel =
    transport.kind === 'mpi' && companion === undefined
      ? new MpiChannel(mpi, lane, { comms: pairOf(comms, service), rank, worldRanks, hostOf, owned: false, agreed: false })
      : hybridChannel(begin, transport, mpi, lane, seats)
  const mailbox = new MailboxChannel(mpi, lane, { rank, seats, lanes: comms.mailbox, worldRanks, hostOf })
  return {
    comm: new GroupCommunicator(shaped(sealed(channel, key), begin), traffic, timeoutMs, lifeOn(lane, begin)),
    mailbox: new GroupCommunicator(shaped(sealed(mailbox, key), begin), traffic, timeoutMs),
  }
}

function hybridChannel(begin: BeginMessage, transport: MpiSpec, mpi: Mpi, lane: Lane, seats: readonly Seat[]): HybridChannel {
  const { comms, ranksPerProcess } = transport
  const service = begin.role === 'service'
  const rank = begin.process.ranks[begin.localRank] as number
  const own = seats[rank] as Seat
  const mailbox = new Mailbox(lane, begin.life !== undefined)
  const place: HybridPlace = {
    mpi,
    lane,
    mailbox,
    own,
    lanes: service ? comms.serviceLanes : comms.lanes,
    laneOf: (local) => (service ? ranksPerProcess + local : local),
    contexts: { next: 1 },
  }
  const all = { seats, worldRanks: upTo(seats.length), hostOf: begin.process.hostOf, context: 0, agreed: false }
  // A composition needs equally many threads in all processes.
  if (begin.run.companion !== undefined) return new HybridChannel(place, { ...all, composition: undefined })
  const inside = new ThreadChannel(lane, mailbox, threadGroup(begin, service))
  const numProcesses = seats.length / ranksPerProcess
  const processes = upTo(numProcesses)
  // `agreed` is true, because all ranks compare their headers before the processes communicate.
  const group = {
    comms: pairOf(comms, service),
    rank: own.process,
    worldRanks: processes.map((process) => process * ranksPerProcess),
    hostOf: processes.map((process) => begin.process.hostOf[process * ranksPerProcess] as number),
    owned: false,
    agreed: true,
  }
  const between = own.local === 0 ? new MpiChannel(mpi, lane, group) : undefined
  return new HybridChannel(place, {
    ...all,
    composition: new Composition(inside, between, { process: own.process, numProcesses, perProcess: ranksPerProcess }),
  })
}

function pairOf(comms: MpiComms, service: boolean): MpiComms['main'] {
  return service ? (comms.service as MpiComms['main']) : comms.main
}
