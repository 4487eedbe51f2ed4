/** Starts the processes of one mpirun, and turns their failures into those of the current run. */
import { randomBytes } from 'node:crypto'
import { TransportError } from '../../base/errors.ts'
import { machineMemory, requireMemory } from '../../base/memory/machine.ts'
import { upTo } from '../../base/up-to.ts'
import { accessOf, usesSlurm } from '../hosts/host-access.ts'
import { HostCheck, type HostReport } from '../hosts/host-check.ts'
import { errorOfHosts } from '../hosts/host-problem.ts'
import { agentVariables, plainName, withoutAgent } from '../hosts/launch-agent.ts'
import { networkVariables } from '../hosts/network-variables.ts'
import { forgetHosts } from '../hosts/ready-hosts.ts'
import type { LaunchOptions } from '../launch.ts'
import type { Run } from '../launchers/run.ts'
import { DriverServer, ownAddresses } from './driver-server.ts'
import { leavesThisHost, processHosts } from './host-list.ts'
import type { JobPlace } from './job-frame.ts'
import { daemonMark } from './leftovers.ts'
import { Lifelines } from './lifelines.ts'
import { inPackage, Mpirun } from './mpirun.ts'
import { namedHosts } from './named-hosts.ts'
import type { RestingWorld } from './resting-worlds.ts'
import { ranksPerProcessOf, silenceOf, worldSettings } from './world-settings.ts'

/** Time for processes that have nothing to save to report their errors, in ms. */
const patienceMs = { unprepared: 1000, aborted: 300 } as const
/** When mpirun or a starting process has ended, the time for the cause to arrive over another channel, in ms. */
const causeMs = 300

/** A lower bound for the memory of one process before it loads any data. */
const processBytes = 50e6
const fewerProcesses = 'use fewer workers, several threads in each process with the fabric hybrid, or more hosts'

/** The processes of one mpirun, and the driver's connections to them. */
export interface World extends RestingWorld {
  /** The current or last run. */
  run: Run<unknown>
  readonly server: DriverServer
  readonly place: JobPlace
  readonly hostNames: readonly string[]
  readonly mpirun: Mpirun
  readonly check: HostCheck | undefined
  readonly report: HostReport | undefined
  readonly usesSlurm: boolean
  readonly lifelines: Lifelines
  /** The processes that have ended before all had connected, with their exit codes if known. */
  readonly exits: ReadonlyMap<number, number | undefined>
  /** Gives idle processes to another run. */
  serve(run: Run<unknown>): void
}

/** Starts mpirun, and the server that its processes connect to. */
export async function startWorld(
  firstRun: Run<unknown>,
  options: LaunchOptions<unknown>,
  { version, stays, report }: { version: string; stays: boolean; report: HostReport | undefined },
): Promise<World> {
  const { hosts, ports, mpirunArgs = [], taskModule } = options
  const ranksPerProcess = ranksPerProcessOf(options)
  const tasks = taskModule && { moduleUrl: inPackage(taskModule.href), job: options.job }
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
    lifeline: { ...place, ports, silentMs, watchesLinks: everywhere && options.survives === true, stays, tasks },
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
    ...{ mpirun, server, lifelines, place, hostNames, check, report, exits },
    run: firstRun,
    usesSlurm: usesSlurm(options),
    settings: worldSettings(options),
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

export function giveUpSoon(run: Run<unknown>): void {
  void run.endsWithin(patienceMs.aborted).then(() => run.giveUp())
}

/** Limits the wait for the processes of a failed run if they have nothing to save. Otherwise, each limits its own last save. */
export async function endFailed(run: Run<unknown>, mpirun: Mpirun): Promise<void> {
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
export async function failByHosts({ run, check, lifelines, usesSlurm }: World): Promise<void> {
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
