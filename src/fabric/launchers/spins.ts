import { availableParallelism } from 'node:os'
import type { ProcessSpec } from './messages.ts'

/**
 * How often a thread polls before it sleeps. It polls because waking up takes longer than most waits.
 * On shared memory, the polls take about a millisecond in total; each poll of MPI takes far longer. With more threads than cores, threads
 * sleep almost at once. If other programs keep the machine busy, `Polling` stops early.
 */
export function spinsFor(threadsOnHost: number, transport: ProcessSpec['transport']): number {
  if (threadsOnHost > availableParallelism()) return 20
  return transport === 'threads' ? 20_000 : 2000
}
