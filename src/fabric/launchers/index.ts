import { ConfigError } from '../../base/errors.ts'
import { parsePorts } from '../hosts/ports.ts'
import { fabricNames, type Launch, type LaunchOptions, type LaunchResult, usesMpi } from '../launch.ts'
import { parseHosts, requireSlots } from '../mpi/host-list.ts'
import { requireRuntime } from '../../base/require-runtime.ts'

/**
 * Runs a rank module on every rank of a fabric. Resolves after all its threads and processes have ended.
 * If ranks fail, it does not reject, but sets {@link LaunchResult.error}.
 *
 * @throws {ConfigError} for invalid options; {@link TransportError} if the fabric is not available (no mpirun, or an unsupported MPI).
 */
export const launch: Launch = async <Job, Result>(given: LaunchOptions<Job>): Promise<LaunchResult<Result>> => {
  requireRuntime()
  checkLaunch(given)
  // Timers and the int32 words that threads share hold at most 2³¹ − 1 ms.
  const options = { ...given, timeoutMs: Math.min(given.timeoutMs ?? defaultTimeoutMs, 0x7fffffff) }
  if (options.fabric === 'virtual' || options.fabric === 'threads') {
    const { launchLocal, warmUp } = await import('./launch-local.ts')
    if (options.warmUpJob) await warmUp({ ...options, job: options.warmUpJob })
    return launchLocal(options)
  }
  const { launchMpi } = await import('../mpi/launch-mpi.ts')
  // MPI ends all ranks when it loses one.
  return launchMpi({ ...options, mayLose: false })
}

const defaultTimeoutMs = 60_000
/** Maximum number of ranks on `threads`, and per process on `hybrid`. */
const maxThreads = 128

/** The launch options that can be checked in advance. */
export type CheckedOptions = Pick<
  LaunchOptions<unknown>,
  'fabric' | 'workers' | 'threadsPerProcess' | 'hosts' | 'mpirunArgs' | 'ports' | 'faults' | 'timeoutMs'
>

/** Checks options without starting anything. @throws {ConfigError} if they are invalid. */
export function checkLaunch(options: CheckedOptions): void {
  const { fabric, workers, threadsPerProcess, faults = [], timeoutMs } = options
  if (!fabricNames.includes(fabric))
    throw new ConfigError(`launch: unknown fabric — expected ${fabricNames.join(', ')}, got ${String(fabric)}`)
  if (!Number.isInteger(workers) || workers < 1)
    throw new ConfigError(`launch: wrong number of workers — expected a positive integer, got ${workers}`)
  if (fabric === 'threads' && workers > maxThreads) {
    throw new ConfigError(`launch: too many threads — expected at most ${maxThreads}, got ${workers} (use \`mpi\` or \`hybrid\`)`)
  }
  if (fabric === 'hybrid' && threadsPerProcess !== undefined && threadsPerProcess > maxThreads) {
    throw new ConfigError(
      `launch: too many threads in a process — expected at most ${maxThreads}, got ${threadsPerProcess} (lower threadsPerProcess)`,
    )
  }
  if (fabric === 'hybrid' && threadsPerProcess !== undefined && (threadsPerProcess < 1 || workers % threadsPerProcess !== 0)) {
    throw new ConfigError(
      `launch: workers cannot be divided among processes — expected a multiple of threadsPerProcess ${threadsPerProcess}, got ${workers}`,
    )
  }
  const { hosts, mpirunArgs, ports } = options
  if (ports !== undefined) parsePorts(ports)
  if (hosts !== undefined) {
    const numHosts = parseHosts(hosts).length
    const ranksPerProcess = fabric === 'mpi' ? 1 : (threadsPerProcess ?? Math.ceil(workers / numHosts))
    if (usesMpi(fabric)) requireSlots(hosts, workers / ranksPerProcess, ranksPerProcess, mpirunArgs)
  }
  if (timeoutMs !== undefined && !(timeoutMs > 0)) throw new ConfigError(`launch: wrong timeoutMs — expected more than 0, got ${timeoutMs}`)
  for (const fault of faults) {
    if (fault.rank >= workers || fault.rank < 0)
      throw new ConfigError(`launch: invalid rank for a fault — expected a rank from 0 to ${workers - 1}, got ${fault.rank}`)
  }
}
