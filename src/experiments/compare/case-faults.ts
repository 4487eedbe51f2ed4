/** A fault of a comparison can strike the last worker, and after a fraction of the run. */
import { throwIfAborted } from '../../base/abort.ts'
import type { FaultSpec } from '../../fabric/launch.ts'
import type { PlannedCase } from './plan-cases.ts'
import { runCase } from './run-case.ts'
import type { CompareCase } from './spec.ts'

const isFraction = (fault: FaultSpec | undefined): boolean => fault !== undefined && fault.afterOperations > 0 && fault.afterOperations < 1

/** Resolves the last rank and the fractions in the faults of a case. @param operationsOf - The operations of a rank in a whole run */
export function faultsOf({ faults = [], workers }: CompareCase, operationsOf: (rank: number) => number): FaultSpec[] {
  return faults.map((fault) => {
    const rank = fault?.rank === -1 ? workers - 1 : fault?.rank
    return { ...fault, rank, ...(isFraction(fault) && { afterOperations: Math.floor(fault.afterOperations * operationsOf(rank)) }) }
  })
}

/**
 * The faults to inject. For a fraction, a rehearsal counts the operations, with faults that never come. The case without faults would not
 * do, because its threads share more memory and communicate differently.
 * @returns undefined if the rehearsal fails
 */
export async function dueFaults(planned: PlannedCase, signal: AbortSignal | undefined): Promise<FaultSpec[] | undefined> {
  const { case: one, options } = planned
  const known = faultsOf(one, () => 0)
  if (!one.faults?.some(isFraction)) return known
  const never = known.map((fault) => ({ ...fault, afterOperations: Number.MAX_SAFE_INTEGER }))
  const unbroken = { ...one, ...(one.emulate && { emulate: { ...one.emulate, losesHost: false } }) }
  const quiet = { dir: undefined, signal, onStart() {}, onEvent() {} }
  const { summary, ranks } = await runCase({ ...planned, case: unbroken, options: { ...options, faults: never } }, quiet)
  throwIfAborted(signal)
  return summary.status === 'done' ? faultsOf(one, (rank) => ranks[rank]?.operations ?? 0) : undefined
}
