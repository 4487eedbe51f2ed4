import { errorToJSON } from '../../base/errors.ts'
import { giveBackMemory } from '../../base/memory/machine.ts'
import { accessOf, startsDaemons } from '../hosts/host-access.ts'
import type { HostReport } from '../hosts/host-check.ts'
import { readyHosts } from '../hosts/ready-hosts.ts'
import type { LaunchOptions, LaunchResult } from '../launch.ts'
import { Run, worldSizeOf } from '../launchers/run.ts'
import { listenToSignals } from '../launchers/signals.ts'
import { mpirunVersion } from '../requirements.ts'
import { within } from '../within.ts'
import { jobBytes } from './job-frame.ts'
import { lostHosts } from './lost-hosts.ts'
import { namedHosts } from './named-hosts.ts'
import { residentWorld } from './resident.ts'
import { restWorld, sharesWorlds, wakeWorld } from './resting-worlds.ts'
import { endFailed, failByHosts, giveUpSoon, startWorld, type World } from './world.ts'
import { ranksPerProcessOf, silenceOf, worldSettings } from './world-settings.ts'

/** If processes have not connected after this time, in ms, their hosts are checked again. */
const lateMs = 10_000
/** Time for mpirun and the processes to exit after the run has ended, in ms. */
const leaveMs = { finished: 4000, failed: 300 } as const

/** Processes that take tasks, and lend themselves to one run after the other. */
interface Lender {
  readonly world: World
  /** The launch that has started them. It lasts until they end. */
  readonly own: Run<unknown>
  /** The current or last run that has borrowed them. */
  borrower?: Promise<LaunchResult<unknown>>
}

const lenders = new Set<Lender>()

/** Runs the ranks under mpirun, or in the resident world if there is one. `mpi` has one rank per process, and `hybrid` several. */
export async function launchMpi<Job, Result>(options: LaunchOptions<Job>): Promise<LaunchResult<Result>> {
  // The new processes check the free memory, and cannot make this process release what it keeps for reuse.
  giveBackMemory()
  const ranksPerProcess = ranksPerProcessOf(options)
  const numProcesses = options.workers / ranksPerProcess
  const resident = residentWorld()
  if (resident !== undefined) return resident.launch(options, numProcesses, ranksPerProcess)
  const version = await mpirunVersion()

  const run = new Run<Result>(options, worldSizeOf(options), numProcesses)
  const settings = worldSettings(options)
  const lender = options.keepThreads ? lenders.values().find((each) => isIdle(each) && each.world.settings === settings) : undefined
  if (lender) return await borrow(lender, run, options)
  const report = await checkFirst(run, options)
  if (run.error !== undefined) return run.result()
  if (options.taskModule) return await lend({ world: await startWorld(run, options, { version, stays: true, report }), own: run }, options)
  const stays = mayShare(options)
  const woken = stays ? (wakeWorld(settings) as World | undefined) : undefined
  woken?.serve(run)
  const world = woken ?? (await startWorld(run, options, { version, stays, report }))
  return await runIn(world, run, options, { keep: stays ? () => restWorld(world) : undefined })
}

const isIdle = ({ world, own }: Lender): boolean => world.run === own && own.error === undefined && own.unattached.length === 0

async function lend<Result>(lender: Lender, options: LaunchOptions<unknown>): Promise<LaunchResult<Result>> {
  lenders.add(lender)
  // The survivors of a borrower must first save their state.
  const beforeEnd = () => lender.borrower?.catch(() => undefined)
  const own = await runIn(lender.world, lender.own as Run<Result>, options, { beforeEnd }).finally(() => lenders.delete(lender))
  const borrowed = await beforeEnd()
  if (borrowed?.error === undefined) return own
  // All processes end after a failed run, and only that run knows the cause.
  const { error: _error, loss: _loss, ...rest } = own
  const { error, loss } = borrowed
  return loss ? { ...rest, loss, error: { ...error, details: { ...error.details, inRun: true } } } : rest
}

function borrow<Result>(lender: Lender, run: Run<Result>, options: LaunchOptions<unknown>): Promise<LaunchResult<Result>> {
  const { world, own } = lender
  world.serve(run)
  const result = runIn(world, run, options, { keep: () => world.serve(own) })
  lender.borrower = result
  return result
}

interface Afterwards {
  /** Keeps the processes after a successful run (default: they end). */
  readonly keep?: (() => void) | undefined
  readonly beforeEnd?: () => Promise<unknown> | undefined
}

/** Sends the job, and waits for the end of the run. */
async function runIn<Result>(
  world: World,
  run: Run<Result>,
  options: LaunchOptions<unknown>,
  { keep, beforeEnd }: Afterwards,
): Promise<LaunchResult<Result>> {
  const { mpirun, lifelines, server, place } = world
  const late = setTimeout(() => void failByHosts(world), lateMs)
  const forget = listenToSignals(options, run)
  const giveUp = (): void => giveUpSoon(run)
  options.stopAtOnce?.addEventListener('abort', giveUp)
  let result: LaunchResult<Result>
  try {
    if (!options.taskModule) lifelines.sendJob(jobBytes(options, place, server.key))
    void run.failed.then(() => endFailed(run, mpirun))
    await run.ended
    await beforeEnd?.()
    mpirun.quiet = !run.isClean
    if (keep && run.isClean) return run.result()
    if (run.isClean) await within(options.signal?.aborted ? leaveMs.failed : leaveMs.finished, mpirun.exited)
    await lifelines.end(server.connected > 0 ? leaveMs.failed : 0)
    result = run.result()
  } finally {
    forget()
    options.stopAtOnce?.removeEventListener('abort', giveUp)
    clearTimeout(late)
    if (keep && run.isClean) keep()
    else {
      world.end()
      await world.check?.close()
    }
  }
  const { loss } = result
  if (loss === undefined) return result
  const at = loss.at - (lifelines.all.some(({ isSilent }) => isSilent) ? silenceOf(options) : 0)
  const found = await lostHosts(loss.ranks, lifelines.all, world.hostNames, result.error?.details['host'], world.report?.hosts)
  return { ...result, loss: { ...loss, at, ...found } }
}

/** Makes the hosts ready, or fails the run. @returns undefined unless tutti logs in to other hosts */
async function checkFirst(run: Run<unknown>, options: LaunchOptions<unknown>): Promise<HostReport | undefined> {
  const names = namedHosts(options.hosts, options.mpirunArgs ?? [])
  if (names.length === 0 || !startsDaemons(options)) return undefined
  const signal = AbortSignal.any([options.signal, options.stopAtOnce].filter((each) => each !== undefined))
  try {
    const report = await readyHosts(names, accessOf(options), signal)
    return report?.hosts.some(({ survey }) => survey) ? report : undefined
  } catch (error) {
    run.fail(signal.aborted ? { code: 'ABORT', message: 'the run was stopped before its start', details: {} } : errorToJSON(error))
    return undefined
  }
}

/** Whether a run may use the processes of an earlier one, and leave them to the next. */
function mayShare({ keepThreads, hosts, mpirunArgs = [], faults = [] }: LaunchOptions<unknown>): boolean {
  const endsWorkers = faults.some(({ kind }) => kind === 'crash' || kind === 'hang')
  return sharesWorlds() && keepThreads === true && hosts === undefined && mpirunArgs.length === 0 && !endsWorkers
}
