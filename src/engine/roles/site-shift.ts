import type { U8 } from '../../base/memory/dtype.ts'
import type { Communicator, Request } from '../../fabric/communicator.ts'
import type { Sums, Task } from './role.ts'
import type { RoleClock } from './role-clock.ts'

const phase = 'shift'
const [started, awaited] = [{ phase }, { phase, waitsAtOnce: true }]
/** The instructions of a statistic use low tags. */
const tag = 4095

/** Implements `site.shift`. @param staging - A buffer in the communicator's segment, whose halves serve the two directions */
export function siteShift(comm: Communicator, staging: U8, clock: RoleClock): Sums['shift'] {
  const { rank, size } = comm
  const half = staging.length / 2
  /** Workers may have different numbers of parts, and the clock needs the same number of collectives on all. */
  const wait = (start: number, request: () => Request): Task =>
    start === 0 ? clock.collective(phase, request) : clock.exchange(phase, request)

  /** Two workers use a collective, because MPI can then block instead of polling. */
  function* betweenTwo(start: number, sent: Uint8Array, received: Uint8Array): Task {
    const lengths = rank === 0 ? [sent.length, received.length] : [received.length, sent.length]
    const into = staging.subarray(0, sent.length + received.length)
    const data = rank === 0 ? into.subarray(0, sent.length) : into.subarray(received.length)
    data.set(sent)
    yield* wait(start, () => comm.start({ kind: 'allGather', data, into, lengths }, awaited))
    received.set(rank === 0 ? into.subarray(sent.length) : into.subarray(0, received.length))
  }

  function* aroundRing(start: number, sent: Uint8Array, received: Uint8Array, to: number): Task {
    const [data, into] = [staging.subarray(0, sent.length), staging.subarray(half, half + received.length)]
    const from = (2 * rank - to + size) % size
    data.set(sent)
    const sending = start === 0 || data.length > 0 ? comm.start({ kind: 'send', data, to, tag }, started) : undefined
    if (start === 0 || into.length > 0) yield* wait(start, () => comm.start({ kind: 'recv', into, from, tag }, started))
    if (sending) yield* clock.exchange(phase, () => sending)
    received.set(into)
  }

  const exchange = size === 2 ? betweenTwo : aroundRing
  return function* (distance, sent, received) {
    const to = (rank + (distance % size) + size) % size
    if (to === rank) return received.set(sent)
    for (let start = 0; start < Math.max(1, sent.length, received.length); start += half)
      yield* exchange(start, sent.subarray(start, start + half), received.subarray(start, start + half), to)
  }
}
