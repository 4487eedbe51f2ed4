import { ConfigError } from '../../base/errors.ts'
import type { Settings } from './run-options.ts'

/**
 * Refuses a command that would start mpirun in each task of srun or mpirun. Tasks that run independent commands on threads are fine.
 * @throws {ConfigError}
 */
export function requireOneDriver({ fabric, hosts, hostsFrom }: Settings, env = process.env): void {
  const startsMpi = fabric === undefined ? (hosts ?? hostsFrom) !== undefined : fabric === 'mpi' || fabric === 'hybrid'
  // With `srun --pty`, only the first task has the user's shell.
  const tasks = Number(env['OMPI_COMM_WORLD_SIZE'] ?? (env['SLURM_PTY_PORT'] === undefined ? env['SLURM_STEP_NUM_TASKS'] : 1))
  if (!startsMpi || !(tasks > 1)) return
  const launcher = env['OMPI_COMM_WORLD_SIZE'] === undefined ? 'srun' : 'mpirun'
  const fix = launcher === 'srun' ? 'use tutti submit, or salloc in place of srun' : 'leave out mpirun'
  throw new ConfigError(
    `workers: ${launcher} has started this command ${tasks} times — expected once, because it starts its own workers (${fix})`,
  )
}
