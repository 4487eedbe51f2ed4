/**
 * A resident world is a set of MPI processes that the user has started.
 * `mpirun -n 8 tutti exec script.ts` (or srun) starts all processes; the first one runs the user's script, the others
 * wait for jobs. `launch({ fabric: 'mpi' })` in the script then uses this world instead of starting another.
 *
 *   process 0   script ── launch ─▶ job ─ broadcast ─▶ ranks run ─▶ result ── launch … ── end: empty job, MPI_Finalize
 *   process k   waiting ───────────────▶ joins ──────▶ rank k runs ─▶ waiting ─────────── leaves
 *
 * Rank modules are loaded only from the package itself and from the folders that the user has allowed.
 */
import { deserialize, serialize } from 'node:v8'
import type { Worker } from 'node:worker_threads'
import { ConfigError, messageOf, TransportError } from '../../base/errors.ts'
import type { LaunchOptions, LaunchResult } from '../launch.ts'
import type { ToThread } from '../launchers/messages.ts'
import { exitNow } from '../launchers/native-exit.ts'
import { startThread } from '../launchers/resting-threads.ts'
import { Run, worldSizeOf } from '../launchers/run.ts'
import { listenToSignals } from '../launchers/signals.ts'
import { DriverServer, ownAddresses } from './driver-server.ts'
import { jobBytes, type JobPlace, openJob } from './job-frame.ts'
import { keepToThisHost } from './library-settings.ts'
import { controlRun, join } from './process-control.ts'

/** Time for the processes of a failed run to exit by themselves, in ms. */
const patienceMs = 5000

let current: ResidentWorld | undefined

/** The resident world, if this process is the first of one. */
export function residentWorld(): ResidentWorld | undefined {
  return current
}

/** Whether mpirun or Slurm has started this process as one of several. */
export function startedByMpi(env: NodeJS.ProcessEnv = process.env): boolean {
  const size = env['OMPI_COMM_WORLD_SIZE'] ?? (env['PMIX_RANK'] === undefined ? undefined : env['SLURM_NTASKS'])
  return size !== undefined && Number(size) > 1
}

/** The number of tasks that srun has started without connecting them through MPI, or else 1. Each such task would run the whole script. */
export function unconnectedTasks(env: NodeJS.ProcessEnv = process.env): number {
  const isConnected = env['OMPI_COMM_WORLD_SIZE'] !== undefined || env['PMIX_RANK'] !== undefined
  return isConnected ? 1 : Number(env['SLURM_STEP_NUM_TASKS'] ?? 1)
}

/**
 * Joins the processes that were started together. The first process runs `script` and then ends the world. The others run its jobs and
 * never return.
 *
 * @param allowed - Folders (file URLs ending in `/`) whose rank modules may be loaded, besides this package.
 * @throws {TransportError} if MPI cannot be started.
 */
export async function withResidentWorld<R>(script: () => Promise<R>, allowed: readonly URL[] = []): Promise<R> {
  if (isOneHost()) keepToThisHost()
  const leader = startThread()
  const folders = [...allowed.map((url) => url.href), new URL('../../', import.meta.url).href]
  const rank = Number(process.env['OMPI_COMM_WORLD_RANK'] ?? process.env['PMIX_RANK'])
  if (rank !== 0) return serve(leader, folders)
  const world = new ResidentWorld(leader, folders)
  current = world
  try {
    return await script()
  } finally {
    current = undefined
    await world.close()
  }
}

/** Runs jobs until an empty place arrives. All processes but the first do this. */
async function serve(leader: Worker, folders: readonly string[]): Promise<never> {
  for (;;) {
    const { job: place } = await join(leader, undefined).catch(exitWith)
    if (place.length === 0) break
    const { world, job: bytes } = await join(leader, undefined).catch(exitWith)
    const job = await openJob(bytes, deserialize(place)).catch(exitWith)
    await controlRun(leader, world, job, bytes, { keepLeader: true, exitOnFailure: true, folders })
  }
  await leave(leader)
  process.exit(0)
}

function exitWith(error: unknown): never {
  process.stderr.write(`tutti: ${messageOf(error)}\n`)
  return exitNow(1)
}

/** Whether mpirun or srun has started all processes on this host. */
function isOneHost({ OMPI_COMM_WORLD_SIZE: size, OMPI_COMM_WORLD_LOCAL_SIZE: here, SLURM_STEP_NUM_NODES: nodes } = process.env): boolean {
  return size === undefined ? nodes === '1' : size === here
}

/** The resident world, as the first process sees it. */
export class ResidentWorld {
  readonly #leader: Worker
  readonly #folders: readonly string[]
  #broken = false

  constructor(leader: Worker, folders: readonly string[]) {
    this.#leader = leader
    this.#folders = folders
  }

  /** As {@link launch}, on the first `numProcesses` processes of the world. */
  async launch<Job, Result>(options: LaunchOptions<Job>, numProcesses: number, ranksPerProcess: number): Promise<LaunchResult<Result>> {
    const size = Number(process.env['OMPI_COMM_WORLD_SIZE'] ?? process.env['SLURM_NTASKS'])
    if (this.#broken)
      throw new TransportError('mpi: an earlier run has failed — expected all processes of mpirun to be alive (start mpirun again)')
    if (numProcesses > size) {
      throw new ConfigError(
        `launch: not enough processes — expected at least ${numProcesses}, got ${size} from mpirun or srun (start more, or ask for fewer workers)`,
      )
    }
    const run = new Run<Result>(options, worldSizeOf(options), numProcesses)
    const hasHosts = !isOneHost()
    const server = await DriverServer.open(run, hasHosts, options.ports)
    const { port, token, key } = server
    const place: JobPlace = { ranksPerProcess, numProcesses, port, token, addresses: ownAddresses(hasHosts), hasHosts }
    const forget = listenToSignals(options, run)
    try {
      await join(this.#leader, serialize(place))
      const joined = await join(this.#leader, jobBytes(options, place, key))
      const own = controlRun(this.#leader, joined.world, await openJob(joined.job, place), joined.job, {
        keepLeader: true,
        exitOnFailure: false,
        folders: this.#folders,
      })
      // This process cannot kill a stuck one. mpirun or Slurm does that when this process exits.
      const stuck = run.failed.then(async () => {
        if (!(await run.endsWithin(patienceMs))) run.giveUp()
      })
      await Promise.race([run.ended, stuck])
      await own
    } finally {
      forget()
      server.close()
    }
    // MPI cannot be finalised or used again after a failed run.
    this.#broken = run.error !== undefined
    // mpirun also sends SIGTERM to this process. Ignore it, so that the script can run until SIGKILL.
    if (this.#broken) process.on('SIGTERM', () => {})
    return run.result()
  }

  /** Tells the other processes to exit, and finalises MPI. After a failed run, this process exits without finalising. */
  async close(): Promise<void> {
    if (this.#broken) {
      this.#leader.unref()
      process.on('exit', (code) => exitNow(code === 0 ? 1 : code))
      return
    }
    await join(this.#leader, new Uint8Array(0))
    await leave(this.#leader)
  }
}

/** Lets the first rank thread finalise MPI, together with those of the other processes. */
function leave(leader: Worker): Promise<void> {
  return new Promise((resolve) => {
    leader.on('exit', () => resolve())
    leader.postMessage({ type: 'exit' } satisfies ToThread)
  })
}
