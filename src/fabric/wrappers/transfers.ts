import type { Steps } from '../core/progress.ts'
import type { LinkShape, Transfer } from '../launch.ts'
import { linkCosts } from '../link-costs.ts'
import type { TrafficCounter } from './counting.ts'

const totalBytes = (transfers: readonly Transfer[]): number => transfers.reduce((sum, { bytes }) => sum + bytes, 0)

/** Counts transfers under `phase`, as both sender and receiver would. Returns the callback for the waiting time. */
export function bookTransfers(
  traffic: TrafficCounter,
  transfers: readonly Transfer[],
  phase: string,
): ((seconds: number) => void) | undefined {
  for (const { from, to, bytes } of transfers) traffic.count(from, to, phase, bytes)
  const counter = traffic.phase(phase)
  const ends = 2 * transfers.length
  // The transfers run at the same time, so there is one wait for all.
  counter.operations += ends - 1
  return counter.begin(ends, totalBytes(transfers))
}

/** Waits for as long as a link of this shape needs for the messages between different ranks. `neighbours` are the ranks in this process. */
export function* lasting(transfers: readonly Transfer[], shape: LinkShape, neighbours: readonly number[] = []): Steps {
  const exempt = shape.onlyBetweenProcesses ? neighbours : []
  const leaving = transfers.filter(({ from, to }) => from !== to && !(exempt.includes(from) && exempt.includes(to)))
  if (leaving.length === 0) return
  const { latencySeconds, secondsPerByte } = linkCosts(shape)
  const due = performance.now() + 1000 * (latencySeconds + totalBytes(leaving) * secondsPerByte)
  while (performance.now() < due) yield undefined
}
