import type { MachineInfo } from '../../../engine/records/record.ts'
import type { Paradigm } from '../../../engine/records/summary.ts'
import { type Case, type ComparedParadigm, losesOnPurpose } from './case.ts'
import { capital, counted } from '../../../base/text/format.ts'
import { usesMpi } from '../../../fabric/launch.ts'

/** A mode that a comparison skipped, and the reason. */
export interface Skipped {
  readonly paradigm: Paradigm
  /** The workload that it applies to (default: all). */
  readonly workload?: string
  /** A phrase without a full stop, such as `MPI was not found`. */
  readonly reason: string
}

/** The minimum number of cores for each mode to have a core per worker. */
const coresNeeded = { solo: 1, parallel: 2, distributed: 2, hybrid: 4 } as const satisfies Record<ComparedParadigm, number>

/** Explains in one sentence why a case has no column for a mode. Undefined if the mode has finished runs. */
export function whyMissing(
  paradigm: ComparedParadigm,
  of: Case,
  machine: MachineInfo,
  skipped: readonly Skipped[] = [],
): string | undefined {
  const cells = of.cells.filter((cell) => cell.paradigm === paradigm)
  if (cells.some((cell) => cell.done.length > 0)) return undefined
  const name = capital(paradigm)
  const told = skipped.find((entry) => entry.paradigm === paradigm && (entry.workload === undefined || entry.workload === of.workload))
  if (told) return `${name} is missing: ${told.reason}.`
  const runs = cells.flatMap((cell) => cell.runs)
  if (runs.length > 0) {
    const failed = runs.filter((run) => run.status === 'failed').length
    const how = failed === 0 ? 'none finished' : runs.length === 1 ? 'the only one failed' : `${failed} of ${runs.length} failed`
    return runs.every(losesOnPurpose) ? `${name} ran only with faults injected.` : `${name} has no finished run: ${how}.`
  }
  const needsMpi = paradigm === 'distributed' || paradigm === 'hybrid'
  const ranOnMpi = of.cells.some((cell) => usesMpi(cell.fabric))
  const hasMpi = ranOnMpi || Object.keys(machine.versions).some((key) => /mpi/i.test(key))
  if (needsMpi && !hasMpi) return `${name} is missing: the records show no MPI on this machine.`
  if (coresNeeded[paradigm] > machine.cores) {
    return `${name} is missing: it needs a core for each of ${counted(coresNeeded[paradigm], 'worker')}, and the machine has ${machine.cores}.`
  }
  return `${name} is missing: no such run is in the records.`
}
