/**
 * The control thread of one MPI process during a run. It connects to the driver, hosts the rank threads, and ends the process in any state.
 *
 *   the driver is lost, or silent for minutes          continue as for `fail`
 *   SIGTERM from mpirun, after another rank has died   the driver's `fail` message arrives first
 *   SIGTERM without that message                       report the own ranks as lost, then continue as for `fail`
 *   `fail` from the driver                             report errors, `onPeerLost`, _exit (MPI can no longer be finalised)
 */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { fileURLToPath } from 'node:url'
import type { Worker } from 'node:worker_threads'
import { CollectiveTimeoutError, ConfigError, errorFromJSON } from '../../base/errors.ts'
import { packageVersion } from '../../base/files/versions.ts'
import type { ProcessInfo } from '../launch.ts'
import { warmUp } from '../launchers/launch-local.ts'
import { unpack } from '../launchers/packed.ts'
import { frameParts, FrameReader } from '../launchers/frames.ts'
import type { CommsMessage, DownMessage, FromThread, MpiComms, MpiWorld, ToThread, UpMessage } from '../launchers/messages.ts'
import { exitNow } from '../launchers/native-exit.ts'
import { ProcessHost } from '../launchers/process-host.ts'
import { type SilenceWatch, watchSilence } from '../launchers/silence.ts'
import { within } from '../within.ts'
import { abandonStart } from './abandon-start.ts'
import { connectToDriver } from './driver-link.ts'
import type { JobFrame } from './job-frame.ts'

const longestTimerMs = 2 ** 31 - 1
/**
 * The driver counts as lost after this time without a heartbeat, in ms. It is long, so that a user can suspend the command for a while
 * (Ctrl-Z). The driver sends heartbeats once this process has loaded its data.
 */
const cutOffMs = 300_000
/** After SIGTERM, how long to wait for the driver's `fail` message, in ms. mpirun sends SIGKILL 2 s later. */
const termMs = 50

/** How a process takes part in runs. */
export interface ControlOptions {
  /** The first rank thread stays for the next run. */
  readonly keepLeader: boolean
  /** The other threads may serve the next run as well. */
  readonly keepThreads?: boolean
  /** End the process after a failed run. False if the driver runs in this process. */
  readonly exitOnFailure: boolean
  /** The folders (URLs) from which rank modules may be loaded. Undefined allows any, because the command line named the module. */
  readonly folders?: readonly string[]
  /** Aborted when the lifeline of the process breaks. */
  readonly driverLost?: AbortSignal
  onPrepared?(): void
  /** Called before the process exits after a failure. */
  onFailure?(isDriverLost: boolean): void
}

/** Runs one job in this process, and resolves on success. After a failure, the process exits here. */
export async function controlRun(
  leader: Worker,
  world: MpiWorld,
  job: JobFrame,
  jobBytes: Uint8Array,
  options: ControlOptions,
): Promise<void> {
  const { ranksPerProcess, numProcesses, run, transport } = job
  const hasCompanion = run.companion !== undefined
  const workers = numProcesses * ranksPerProcess
  const comms = { type: 'comms', numProcesses, ranksPerProcess, hybrid: transport === 'hybrid', hasCompanion } as const
  if (world.process >= numProcesses) {
    await makeComms(leader, { ...comms, service: false, identity: '' }, run.timeoutMs)
    return
  }
  const ranks = Array.from({ length: ranksPerProcess }, (_, local) => world.process * ranksPerProcess + local)
  const hostOf = world.hostOf.slice(0, numProcesses).flatMap((host) => new Array<number>(ranksPerProcess).fill(host))
  const ranksOnHost = hostOf.filter((host) => host === world.hostOf[world.process]).length
  if (hasCompanion) hostOf.push(world.hostOf[0] as number)
  if (hasCompanion && world.process === 0) ranks.push(workers)
  const socket = await connectToDriver(job).catch((error: Error) => abandonStart(error.message))
  const exit = (): void => {
    options.onFailure?.(isDriverLost)
    exitNow(1)
  }
  const driverGone = (): void => {
    if (!options.exitOnFailure) return
    isDriverLost = true
    socket.destroy()
    if (isFinishing) exit()
    command({ type: 'fail', error: { code: 'PEER_LOST', message: 'the driver is lost', details: { ranks: [], driver: true } } })
  }
  let isDriverLost = false
  let isFinishing = false
  let silence: SilenceWatch | undefined
  let failed = false
  let told = false
  const up = (message: UpMessage): void => {
    if (message.type === 'failed' || message.type === 'lost') failed = true
    if (message.type === 'prepared') {
      silence = watchSilence(cutOffMs, driverGone)
      options.onPrepared?.()
    }
    for (const part of frameParts(message)) socket.write(part)
  }
  up({ type: 'hello', ranks, host: hostname(), pid: process.pid, token: job.token })

  const { moduleUrl } = job
  const allowed = options.folders?.some((folder) => moduleUrl.startsWith(folder)) ?? true
  if (!allowed) {
    const error = new ConfigError(
      `launch: rank module not allowed here — expected one in ${options.folders?.join(', ')}, got ${moduleUrl} (start the script from its folder)`,
    )
    up({ type: 'failed', rank: ranks[0] as number, error: error.toJSON() })
  }
  const host = new ProcessHost({
    run,
    process: { transport, moduleUrl, ranks, host: hostname(), ranksOnHost, hostOf },
    up,
    leader: {
      worker: leader,
      ranksPerProcess,
      makeComms: async (service, extraMs) =>
        makeComms(leader, { ...comms, service, identity: identityOf(job, jobBytes) }, Math.min(longestTimerMs, run.timeoutMs + extraMs)),
    },
    keepLeader: options.keepLeader,
    keepThreads: options.keepThreads === true,
  })
  const command = (message: DownMessage): void => {
    if (message.type === 'fail') told = failed = true
    if (message.type === 'finish') isFinishing = true
    host.command(message)
  }
  const reader = new FrameReader((message) => command(message as DownMessage))
  socket.on('data', (chunk: Buffer) => {
    silence?.heard()
    reader.push(chunk)
  })
  socket.on('close', driverGone)
  options.driverLost?.addEventListener('abort', driverGone)
  const onTerm = (): void => {
    setTimeout(() => {
      if (told) return
      const reason = `process ${process.pid} was told to end (SIGTERM)`
      for (const rank of ranks) up({ type: 'lost', rank, reason })
      command({ type: 'fail', error: { code: 'PEER_LOST', message: `rank ${ranks.join(', ')} lost: ${reason}`, details: { ranks } } })
    }, termMs)
  }
  process.on('SIGTERM', onTerm)

  // The thread plays all roles of the small job, so it needs no other process.
  const warmUpLeader = async ({ ask }: ProcessInfo): Promise<void> => {
    if (job.warmUpJob === undefined) return
    const small = { module: new URL(moduleUrl), job: unpack(job.warmUpJob), answer: ask }
    await warmUp({ fabric: 'virtual', workers, hasCompanion, timeoutMs: run.timeoutMs, ...small }, leader)
  }
  // If the module is not allowed, the driver sends `fail`. The race lets a failed run end even if `prepare` never returns.
  await Promise.all([host.closed, allowed ? Promise.race([host.start(warmUpLeader), host.closed]) : undefined])
  process.off('SIGTERM', onTerm)
  socket.off('close', driverGone)
  options.driverLost?.removeEventListener('abort', driverGone)
  silence?.end()
  await new Promise<void>((resolve) => {
    if (socket.destroyed) resolve()
    socket.on('close', () => resolve())
    socket.end(() => resolve())
  })
  if (failed && options.exitOnFailure) exit()
}

/** Asks the first rank thread for the communicators of the run; all processes make them together. */
async function makeComms(leader: Worker, request: CommsMessage, timeoutMs: number): Promise<MpiComms> {
  const answer = await within(timeoutMs, askLeader(leader, request, 'comms'))
  if (answer !== undefined) return answer.comms
  throw new CollectiveTimeoutError(
    `launch: not all processes are ready — expected them within ${timeoutMs} ms (check whether one hangs in prepare, or raise timeoutMs)`,
    { timeoutMs },
  )
}

/** A text that must be the same in all processes before the first step. */
function identityOf(job: JobFrame, jobBytes: Uint8Array): string {
  const short = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex').slice(0, 12)
  const module = job.moduleUrl.startsWith('file:') ? short(readFileSync(fileURLToPath(job.moduleUrl))) : job.moduleUrl
  return `tutti ${packageVersion()}, Node ${process.version}, rank module ${module}, job ${short(jobBytes)}`
}

/** Broadcasts a job to all processes, or waits for one. */
export function join(leader: Worker, job: Uint8Array | undefined): Promise<Extract<FromThread, { type: 'joined' }>> {
  return askLeader(leader, { type: 'join', ...(job === undefined ? {} : { job }) }, 'joined')
}

/** Sends a request to the first rank thread, and waits for its message of this type. */
function askLeader<Type extends FromThread['type']>(
  leader: Worker,
  request: ToThread,
  type: Type,
): Promise<Extract<FromThread, { type: Type }>> {
  return new Promise((resolve, reject) => {
    const end = (): void => void leader.off('message', listen).off('error', fail)
    const fail = (error: Error): void => {
      end()
      reject(error)
    }
    const listen = (message: FromThread): void => {
      if (message.type === 'broken') fail(errorFromJSON(message.error))
      if (message.type !== type) return
      end()
      resolve(message as Extract<FromThread, { type: Type }>)
    }
    leader.on('message', listen).on('error', fail).postMessage(request)
  })
}
