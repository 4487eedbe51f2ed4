import { exitNow } from '../launchers/native-exit.ts'
import { removeSegments } from './leftovers.ts'

/**
 * Ends a process that cannot take part in the run, and all others too, because they would wait for it.
 * Open MPI 4 ends the others by itself. Open MPI 5 is configured not to (see mpirun-flags.ts), so this ends its daemon, the parent
 * process. Below a shell (shield.ts), the driver ends the run instead.
 */
export function abandonStart(reason?: string): never {
  // If the driver has ended, mpirun can die of its broken pipes before it cleans up.
  removeSegments()
  if (reason !== undefined) process.stderr.write(`tutti: ${reason}\n`)
  if (process.env['PRTE_LAUNCHED'] !== undefined && process.env['TUTTI_MPI_DAEMON'] === undefined) process.kill(process.ppid, 'SIGTERM')
  return exitNow(1)
}
