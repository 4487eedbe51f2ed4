import { plannedTraffic } from '../collectives/costs.ts'
import type { BlockLengths, LinkTraffic } from '../communicator.ts'
import type { Channel } from '../core/channel.ts'
import type { CollectiveOperation } from '../core/header.ts'
import type { PhaseCounter, TrafficCounter } from './counting.ts'

/** The cached traffic of one shape of collective. Later calls with the same shape and bytes only add these numbers. */
export interface Booking {
  readonly shape: ReturnType<typeof shapeOf>
  readonly phase: PhaseCounter
  readonly algorithm: PhaseCounter['algorithm']
  readonly rounds: number
  readonly sends: readonly { readonly link: LinkTraffic; readonly bytes: number; readonly messages: number }[]
}

/** Makes the booking of `operation` under `phase`. */
export function bookingFor(operation: CollectiveOperation, phase: string, caller: Channel, traffic: TrafficCounter): Booking {
  const { algorithm, rounds, sends } = caller.planned?.(operation) ?? plannedTraffic(operation, caller.rank, caller.size, caller.hostOf)
  const from = caller.worldRank(caller.rank)
  return {
    shape: shapeOf(operation),
    phase: traffic.phase(phase),
    algorithm,
    rounds,
    sends: sends.map(({ to, bytes, messages }) => ({ link: traffic.link(from, caller.worldRank(to), phase), bytes, messages })),
  }
}

/** Whether a booking for the same number of bytes is that of a call of this shape. */
export function fits({ shape }: Booking, operation: CollectiveOperation): boolean {
  if (shape.kind !== operation.kind) return false
  if (operation.kind === 'allReduce') return shape.algorithm === operation.algorithm
  if ('lengths' in operation || shape.lengths !== undefined) return shape.lengths === lengthsOf(operation)
  return !('root' in operation) || shape.root === operation.root
}

function shapeOf(operation: CollectiveOperation) {
  return {
    kind: operation.kind,
    algorithm: operation.kind === 'allReduce' ? operation.algorithm : undefined,
    root: 'root' in operation ? operation.root : undefined,
    lengths: lengthsOf(operation),
  }
}

function lengthsOf(operation: CollectiveOperation): BlockLengths | undefined {
  return 'lengths' in operation ? operation.lengths : undefined
}

/** Counts one call. Returns the callback for its waiting time. */
export function book(booking: Booking, bytes: number): ((seconds: number) => void) | undefined {
  for (const send of booking.sends) {
    send.link.bytes += send.bytes
    send.link.messages += send.messages
  }
  booking.phase.algorithm = booking.algorithm
  return booking.phase.begin(booking.rounds, bytes)
}
