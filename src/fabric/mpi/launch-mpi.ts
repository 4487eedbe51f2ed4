import { randomBytes } from 'node:crypto'
import { ConfigError, errorToJSON, TransportError } from '../../base/errors.ts'
import { giveBackMemory, machineMemory, requireMemory } from '../../base/memory/machine.ts'
import { givenEnvironment } from '../../base/memory/native-environment.ts'
import { upTo } from '../../base/up-to.ts'
import { accessOf, startsDaemons, usesSlurm } from '../hosts/host-access.ts'
import { HostCheck, type HostReport } from '../hosts/host-check.ts'
import { errorOfHosts } from '../hosts/host-problem.ts'
import { agentVariables, plainName, withoutAgent } from '../hosts/launch-agent.ts'
import { networkVariables } from '../hosts/network-variables.ts'
import { forgetHosts, readyHosts } from '../hosts/ready-hosts.ts'
import type { LaunchOptions, LaunchResult } from '../launch.ts'
import { Run, worldSizeOf } from '../launchers/run.ts'
import { listenToSignals } from '../launchers/signals.ts'
import { mpirunVersion } from '../requirements.ts'
import { within } from '../within.ts'
import { DriverServer, ownAddresses } from './driver-server.ts'
import { leavesThisHost, numberOfHosts, processHosts } from './host-list.ts'
import { jobBytes, type JobPlace } from './job-frame.ts'
import { daemonMark } from './leftovers.ts'
import { Lifelines } from './lifelines.ts'
import { lostHosts } from './lost-hosts.ts'
import { Mpirun } from './mpirun.ts'
import { namedHosts } from './named-hosts.ts'
import { residentWorld } from './resident.ts'
import { type RestingWorld, restWorld, sharesWorlds, wakeWorld } from './resting-worlds.ts'

/** If processes have not connected after this time, in ms, their hosts are checked again. */
const lateMs = 10_000
/** A process or link that is silent for this long is lost, in ms. The limit is longer if the loss ends the run. */
const silenceMs = { survived: 5000, fatal: 30_000 } as const
/** Time for mpirun and the processes to exit after the run has ended, in ms. */
const leaveMs = { finished: 4000, failed: 300 } as const
/** Time for processes that have nothing to save to report their errors, in ms. */
const patienceMs = { unprepared: 1000, aborted: 300 } as const
/** When mpirun or a starting process has ended, the time for the cause to arrive over another channel, in ms. */
const causeMs = 300

/** A lower bound for the memory of one process before it loads any data. */
const processBytes = 50e6
const fewerProcesses = 'use fewer workers, several threads in each process with the fabric hybrid, or more hosts'

/** The processes of one mpirun, and the driver's connections to them. */
interface World extends RestingWorld {
  /** The current or last run. */
  run: Run<unknown>
  readonly server: DriverServer
  readonly place: JobPlace
  readonly hostNames: readonly string[]
  readonly mpirun: Mpirun
  readonly check: HostCheck | undefined
  readonly usesSlurm: boolean
  readonly lifelines: Lifelines
  /** The processes that have ended before all had connected, with their exit codes if known. */
  readonly exits: ReadonlyMap<number, number | undefined>
  /** Gives idle processes to another run. */
  serve(run: Run<unknown>): void
}

/** Runs the ranks under mpirun, or in the resident world if there is one. `mpi` has one rank per process, and `hybrid` several. */
export async function launchMpi<Job, Result>(options: LaunchOptions<Job>): Promise<LaunchResult<Result>> {
  // The new processes check the free memory, and cannot make this process release what it keeps for reuse.
  giveBackMemory()
  const ranksPerProcess = options.fabric === 'hybrid' ? threadsOf(options) : 1
  const numProcesses = options.workers / ranksPerProcess
  const resident = residentWorld()
  if (resident !== undefined) return resident.launch(options, numProcesses, ranksPerProcess)
  const version = await mpirunVersion()

  const run = new Run<Result>(options, worldSizeOf(options), numProcesses)
  const report = await checkFirst(run, options)
  if (run.error !== undefined) return run.result()
  const stays = mayShare(options)
  const woken = stays ? (wakeWorld(settingsOf(options, ranksPerProcess)) as World | undefined) : undefined
  woken?.serve(run)
  const world = woken ?? (await startWorld(run, options, { version, ranksPerProcess, stays, report }))
  const { mpirun, lifelines, server, check, place } = world
  const late = setTimeout(() => void failByHosts(world), lateMs)
  const forget = listenToSignals(options, run)
  const giveUp = (): void => giveUpSoon(run)
  options.stopAtOnce?.addEventListener('abort', giveUp)
  let result: LaunchResult<Result>
  try {
    lifelines.sendJob(jobBytes(options, place, server.key))
    void run.failed.then(() => endFailed(run, mpirun))
    await run.ended
    mpirun.quiet = !run.isClean
    if (stays && run.isClean) return run.result()
    if (run.isClean) await within(options.signal?.aborted ? leaveMs.failed : leaveMs.finished, mpirun.exited)
    await lifelines.end(server.connected > 0 ? leaveMs.failed : 0)
    result = run.result()
  } finally {
    if (stays && run.isClean) restWorld(world)
    else world.end()
    forget()
    options.stopAtOnce?.removeEventListener('abort', giveUp)
    clearTimeout(late)
    await check?.close()
  }
  const { loss } = result
  if (loss === undefined) return result
  const at = loss.at - (lifelines.all.some(({ isSilent }) => isSilent) ? silenceOf(options) : 0)
  const found = await lostHosts(loss.ranks, lifelines.all, world.hostNames, result.error?.details['host'], report?.hosts)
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

/** Everything that processes on this machine get at their start, and not with each job. */
function settingsOf(options: LaunchOptions<unknown>, ranksPerProcess: number): string {
  return JSON.stringify([
    options.workers,
    ranksPerProcess,
    options.module,
    options.ports,
    silenceOf(options),
    process.cwd(),
    givenEnvironment(),
  ])
}

function silenceOf({ survives }: LaunchOptions<unknown>): number {
  return survives ? silenceMs.survived : silenceMs.fatal
}

/** Starts mpirun, and the server that its processes connect to. */
async function startWorld(
  firstRun: Run<unknown>,
  options: LaunchOptions<unknown>,
  { version, ranksPerProcess, stays, report }: { version: string; ranksPerProcess: number; stays: boolean; report: HostReport | undefined },
): Promise<World> {
  const { hosts, ports, mpirunArgs = [] } = options
  const numProcesses = options.workers / ranksPerProcess
  const everywhere = leavesThisHost(hosts, mpirunArgs)
  if (!everywhere) requireMemory(numProcesses * processBytes, `${numProcesses} processes`, machineMemory(), fewerProcesses)
  const variables = { ...(await networkVariables(options, report?.network)), ...(report && agentVariables(report, options, version)) }
  const exits = new Map<number, number | undefined>()
  const onExit = (index: number, code?: number): void => {
    if (world.run.error !== undefined || world.run.unattached.length === 0) return
    if (exits.size === 0) setTimeout(() => void failStart(world), causeMs)
    exits.set(index, code ?? exits.get(index))
  }
  const silentMs = silenceOf(options)
  const lifelines = new Lifelines(firstRun, silentMs, onExit)
  const server = await DriverServer.open(firstRun, everywhere, ports, lifelines)
  const addresses = [...new Set([...(report?.network.driverAddresses ?? []), ...ownAddresses(everywhere)])]
  const place = { ranksPerProcess, numProcesses, port: server.port, token: server.token, addresses, hasHosts: everywhere }
  const mark = randomBytes(8).toString('hex')
  const hostNames = namedHosts(hosts, mpirunArgs)
  const check = hostNames.length === 0 ? undefined : new HostCheck(hostNames, { ...accessOf(options), mark })
  const slots = options.fabric === 'hybrid' && hosts ? processHosts(hosts, numProcesses, ranksPerProcess) : hosts
  const mpirun = new Mpirun({
    version,
    numProcesses,
    threadsPerProcess: ranksPerProcess,
    hosts: report ? slots?.map((host) => host.replace(/^[^:]+/, plainName)) : slots,
    cores: report && hosts?.map((host) => report.hosts.find(({ name }) => name === host.split(':')[0])?.cores),
    moduleUrl: options.module.href,
    lifeline: { ...place, ports, silentMs, watchesLinks: everywhere && options.survives === true, stays },
    onExit,
    onBrokenLink: () => void failByLink(world),
    hasStarted: () => server.connected > 0,
    extraArgs: [...(report ? withoutAgent(mpirunArgs) : mpirunArgs), ...(check ? ['--mca', daemonMark, mark] : [])],
    variables,
    // The launch agent passes the token through ssh, and Slurm passes the whole environment.
    exportsToken: everywhere && report === undefined && !usesSlurm(options),
  })
  let hasMpirun = true
  const world: World = {
    ...{ mpirun, server, lifelines, place, hostNames, check, exits },
    run: firstRun,
    usesSlurm: usesSlurm(options),
    settings: stays ? settingsOf(options, ranksPerProcess) : '',
    isAlive: () => hasMpirun && lifelines.all.every(({ socket }) => socket.writable),
    serve(run) {
      world.run = run
      server.serve(run)
    },
    end() {
      mpirun.end()
      server.close()
    },
  }
  void mpirun.exited.then(async (how) => {
    hasMpirun = false
    const { run } = world
    if (await run.endsWithin(causeMs)) return
    if (run.unattached.length > 0) await failStart(world, how)
    else if (run.complete) giveUpSoon(run)
    else failByMpirun(run, mpirun)
  })
  return world
}

function giveUpSoon(run: Run<unknown>): void {
  void run.endsWithin(patienceMs.aborted).then(() => run.giveUp())
}

/** Limits the wait for the processes of a failed run if they have nothing to save. Otherwise, each limits its own last save. */
async function endFailed(run: Run<unknown>, mpirun: Mpirun): Promise<void> {
  mpirun.quiet = run.error?.code === 'PEER_LOST'
  const isUrgent = run.error?.code === 'ABORT' || run.unattached.length > 0
  await run.endsWithin(isUrgent ? patienceMs.aborted : patienceMs.unprepared)
  if (isUrgent || !run.isPrepared) run.giveUp()
}

/** Fails a run whose workers have outlived mpirun. Unless mpirun has reported a problem, the user or a scheduler has ended it. */
function failByMpirun(run: Run<unknown>, { death, complaint, lostHost }: Mpirun): void {
  const got = lostHost === undefined ? (death ?? complaint) : `the loss of its daemon on host ${lostHost}`
  const message = `mpirun ended and all workers with it — expected it to run until they finish, got: ${got}`
  if (run.error !== undefined) return
  if (death === undefined) run.failByLoss({ code: 'PEER_LOST', message, details: { ranks: [], host: lostHost } }, [])
  else run.fail({ code: 'PEER_LOST', message, details: { ranks: [], mpirun: death } })
}

/** Fails a run in which a connection of MPI has broken, unless a lost process turns out to be the cause. */
async function failByLink({ run, mpirun }: World): Promise<void> {
  if (run.unattached.length > 0) return
  mpirun.quiet = true
  await run.endsWithin(causeMs)
  const message = 'connection between workers lost — expected it to stay open, got an error from Open MPI (check the network)'
  if (run.error === undefined) run.failByLoss({ code: 'PEER_LOST', message, details: { ranks: [] } }, [])
}

/** Fails a run that has not started if the host check finds a problem. */
async function failByHosts({ run, check, lifelines, usesSlurm }: World): Promise<void> {
  if (run.unattached.length === 0 || run.error !== undefined) return
  forgetHosts()
  const report = await check?.report().catch(() => undefined)
  // Slurm may also be too busy to start another program.
  const problems = report?.problems.filter(({ stage }) => !(usesSlurm && stage === 'login')) ?? []
  // The run may have started meanwhile, over a different network.
  if (problems.length === 0 || run.unattached.length === 0) return
  // mpirun starts the first process only when it has reached all hosts.
  const lost = lifelines.all.length > 0 ? problems.find(({ stage }) => stage === 'login') : undefined
  if (lost === undefined) run.fail(errorOfHosts(problems).toJSON())
  else run.failByLoss(new TransportError(lost.message, { host: lost.host }).toJSON(), [])
}

/** Fails a run in which mpirun or a process has ended during the start. A killed process or daemon is a loss, but an error is not. */
async function failStart(world: World, how = 'an error'): Promise<void> {
  const { run, mpirun, lifelines, exits } = world
  const { ranksPerProcess } = world.place
  if (run.error !== undefined) return
  // If no process has started, the host may have never worked.
  const hasWorked = lifelines.all.length > 0 || /lost communication|Daemon exit status: 137/.test(mpirun.complaint)
  if (mpirun.lostHost !== undefined && hasWorked && !/tutti: /.test(mpirun.complaint)) return failByMpirun(run, mpirun)
  const { complaint } = mpirun
  const hasError = mpirun.death !== undefined || [...exits.values()].some((code) => code !== undefined) || mpirun.hasStartError
  const killed = [...exits].filter(([, code]) => (code === undefined ? !hasError : code > 128))
  const ranks = killed.flatMap(([index]) => upTo(ranksPerProcess).map((local) => index * ranksPerProcess + local))
  if (ranks.length > 0) return run.lost(ranks, 'its process ended during the start')
  await failByHosts(world)
  const got = complaint === '' ? how : `${how}: ${complaint}`
  const message = `mpirun: could not start the workers — expected all processes to start, got ${got} (tutti doctor shows what is missing)`
  run.fail(new TransportError(message).toJSON())
}

/** Rank threads per process on `hybrid` (default: workers divided by hosts). */
function threadsOf(options: LaunchOptions<unknown>): number {
  const { workers, hosts, threadsPerProcess } = options
  const numHosts = numberOfHosts(hosts)
  const threads = threadsPerProcess ?? workers / numHosts
  if (Number.isInteger(threads) && workers % threads === 0) return threads
  throw new ConfigError(
    `launch: workers cannot be divided among hosts — expected a multiple of ${numHosts}, got ${workers} (set threadsPerProcess)`,
  )
}
