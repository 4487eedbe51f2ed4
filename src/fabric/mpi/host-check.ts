import { type ChildProcess, spawn } from 'node:child_process'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { objectIn } from '../../base/files/object-in.ts'
import { within } from '../within.ts'
import { ownAddresses } from './driver-server.ts'
import type { ProbedHost, Reached } from './host-probe.ts'
import { type Network, networkOf } from './interfaces.ts'
import { availableCores } from '../../base/memory/machine.ts'

/** Maximum time for a probe to respond, in ms. ssh gives up earlier on a host that is down. */
const answerMs = 10_000
/** Maximum time for a probe to end leftover processes on its host, in ms. */
const leaveMs = 3000

/** How mpirun reaches other hosts. */
export interface HostCheckOptions {
  readonly names: readonly string[]
  readonly mpirunArgs: readonly string[]
  /** A token on the command line of this run's daemons. */
  readonly mark: string
  /** Ends the probes. */
  readonly signal?: AbortSignal
}

/** Starts a program on one node of the allocation, alongside the running jobs. */
const inSlurm = ['srun', '--overlap', '--nodes=1', '--ntasks=1', '--mpi=none', '--quiet', `--immediate=${answerMs / 2000}`] as const

interface Probe {
  readonly name: string
  readonly child: ChildProcess
  readonly lines: AsyncIterator<string>
  /** Text that it wrote to standard error. */
  complaint: string
}

/**
 * Finds out why a run on several hosts does not start. Like mpirun, it starts a small probe on each host, and the probes connect to each
 * other.
 */
export class HostCheck {
  readonly #options: HostCheckOptions
  readonly #probes: Probe[] = []
  #problem: Promise<string | undefined> | undefined

  constructor(options: HostCheckOptions) {
    this.#options = options
  }

  /** Checks that a host can start tutti and connect to this process. */
  static async ping(name: string, mpirunArgs: readonly string[], signal: AbortSignal): Promise<{ cores: number } | { problem: string }> {
    if (await isThisHost(name)) return { cores: availableCores() }
    const check = new HostCheck({ names: [name], mpirunArgs, mark: 'none', signal })
    const server = createServer((socket) => socket.destroy()).unref()
    const probe = await check.#start(name)
    try {
      await once(server.listen(0, '0.0.0.0'), 'listening')
      const found = (await answerOf(probe)) as ProbedHost | undefined
      if (found === undefined) return { problem: check.#unreachable(probe) }
      const driver = { port: (server.address() as AddressInfo).port, networks: ownAddresses(true).map((address) => ({ address })) }
      probe.child.stdin?.write(`${JSON.stringify([driver])}\n`)
      if (await Promise.race([once(server, 'connection'), answerOf(probe).then(() => false)])) return found
      return { problem: `hosts: ${name} cannot connect to ${hostname()} (check the network and the firewall)` }
    } catch (error) {
      return { problem: `hosts: ${name} cannot be checked — ${(error as Error).message}` }
    } finally {
      server.close()
      probe.child.kill()
      for (const stream of probe.child.stdio) stream?.destroy()
    }
  }

  /** Finds a blocked connection between some hosts. */
  static async blocked(names: readonly string[], mpirunArgs: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    const check = new HostCheck({ names, mpirunArgs, mark: 'none', signal })
    const problem = await check
      .problem()
      .finally(() => check.end())
      .catch(() => undefined)
    return problem?.includes('cannot connect') ? problem : undefined
  }

  /** Returns one line with the problem and its fix, or undefined if the hosts work. */
  problem(): Promise<string | undefined> {
    this.#problem ??= this.#look()
    return this.#problem
  }

  /** Ends the run's leftover daemons on the hosts that were probed. */
  async end(): Promise<void> {
    await Promise.all(
      this.#probes.map(async ({ child }) => {
        const late = setTimeout(() => child.kill('SIGKILL'), leaveMs)
        child.stdin?.end()
        if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
        clearTimeout(late)
      }),
    )
  }

  async #look(): Promise<string | undefined> {
    for (const name of this.#options.names) this.#probes.push(await this.#start(name))
    const found = await Promise.all(this.#probes.map(async (probe) => (await answerOf(probe)) as ProbedHost | undefined))
    const silent = this.#probes.find((_, host) => found[host] === undefined)
    // Slurm may also be too busy to start another program.
    if (silent !== undefined) return this.#usesSlurm ? undefined : this.#unreachable(silent)
    // Two names may refer to one machine. Equal addresses are not an error then.
    const machines = found.map((host) => JSON.stringify(host?.networks))
    const isFirst = (_: unknown, at: number): boolean => machines.indexOf(machines[at] as string) === at
    const probes = this.#probes.filter(isFirst)
    const hosts = (found as ProbedHost[])
      .filter(isFirst)
      .map((host) => ({ ...host, networks: host.networks.filter((one) => this.#isUsed(one)) }))
    const reached = await Promise.all(
      probes.map(async (probe, from) => {
        probe.child.stdin?.write(`${JSON.stringify(hosts.filter((_, to) => to !== from))}\n`)
        return ((await answerOf(probe)) as Reached[][] | undefined) ?? []
      }),
    )
    const distinct = probes.map(({ name }) => name)
    return sameAddress(distinct, hosts) ?? blocked(distinct, hosts, reached)
  }

  async #start(name: string): Promise<Probe> {
    const program = [process.execPath, fileURLToPath(new URL('./host-probe.js', import.meta.url)), this.#options.mark]
    const shell = this.#usesSlurm
      ? [...inSlurm, `--nodelist=${name}`, ...program]
      : [...this.#remoteShell(), name, program.map((word) => `'${word}'`).join(' ')]
    const [command, ...args] = (await isThisHost(name)) ? program : shell
    const child = spawn(command as string, args, { stdio: ['pipe', 'pipe', 'pipe'], signal: this.#options.signal })
    const probe: Probe = { name, child, lines: createInterface({ input: child.stdout })[Symbol.asyncIterator](), complaint: '' }
    child.on('error', ({ message }) => {
      probe.complaint += message
    })
    child.stdin.on('error', () => {})
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      probe.complaint += text
    })
    return probe
  }

  /** In a Slurm allocation, mpirun starts its daemons with srun, unless a remote shell is configured. */
  get #usesSlurm(): boolean {
    return (
      process.env['SLURM_JOB_ID'] !== undefined && this.#parameter('plm_rsh_agent') === undefined && this.#parameter('plm') === undefined
    )
  }

  #remoteShell(): string[] {
    const own = this.#parameter('plm_rsh_agent') ?? this.#parameter('plm_ssh_agent')
    return own?.split(':')[0]?.trim().split(/\s+/) ?? ['ssh', '-x', '-o', 'BatchMode=yes', '-o', `ConnectTimeout=${answerMs / 2000}`]
  }

  #parameter(name: string): string | undefined {
    const at = this.#options.mpirunArgs.indexOf(name)
    return at < 0 ? process.env[`OMPI_MCA_${name}`] : this.#options.mpirunArgs[at + 1]
  }

  /** Whether Open MPI uses this network, given the interfaces that the user has included or excluded. */
  #isUsed(network: Network): boolean {
    const included = this.#parameter('btl_tcp_if_include')
    const excluded = this.#parameter('btl_tcp_if_exclude')
    const isNamed = (list: string): boolean => list.split(',').some((each) => each === network.name || each === networkOf(network.cidr))
    return included === undefined ? excluded === undefined || !isNamed(excluded) : isNamed(included)
  }

  #unreachable({ name, complaint, child }: Probe): string {
    const said = complaint.split('\n').map((line) => line.trim())
    const why = said.find((line) => /error|denied|refused|not found|no such/i.test(line)) ?? said.findLast((line) => line !== '')
    const got = why ?? `no answer within ${answerMs / 1000} s`
    // ssh exits with 255 if it fails itself, and otherwise with the code of the remote program.
    const isMissing = child.exitCode !== null && child.exitCode !== 255
    return isMissing
      ? `hosts: ${name} cannot run tutti — expected Node and this package at the same paths as here, got: ${got} (install them there, or use a shared folder)`
      : `hosts: ${name} cannot be reached — expected ssh to work without a prompt, got: ${got} (try: ssh ${name} true)`
  }
}

/** Whether mpirun starts the processes of this host itself. */
async function isThisHost(name: string): Promise<boolean> {
  if (name === hostname()) return true
  const { address } = await lookup(name, 4).catch(() => ({ address: '' }))
  return Object.values(networkInterfaces()).some((entries) => entries?.some((entry) => entry.address === address))
}

/** The next line from a probe, or undefined if the probe has ended or timed out. */
async function answerOf(probe: Probe): Promise<unknown> {
  const line = await within(answerMs, probe.lines.next())
  if (line === undefined || line.done === true) return undefined
  // The login shell of a host may print a greeting first.
  return objectIn(line.value) ?? answerOf(probe)
}

function sameAddress(names: readonly string[], hosts: readonly ProbedHost[]): string | undefined {
  const all = hosts.flatMap(({ networks }, host) => networks.map((network) => ({ ...network, host: names[host] })))
  for (const { address, name, host } of all) {
    const other = all.find((each) => each.address === address && each.host !== host)
    if (other !== undefined)
      return `hosts: ${host} and ${other.host} have the same address ${address} (${name}) — expected a different address for each host (${choose(hosts, address) ?? 'change one of them'})`
  }
  return undefined
}

function blocked(names: readonly string[], hosts: readonly ProbedHost[], reached: readonly (readonly Reached[][])[]): string | undefined {
  for (const [from, ofOthers] of reached.entries()) {
    for (const [index, addresses] of ofOthers.entries()) {
      const to = index < from ? index : index + 1
      const shared = addresses.filter(({ isShared }) => isShared)
      // If the hosts share no network, one working address is enough.
      const failed = shared.length > 0 ? shared : addresses.every(({ fault }) => fault !== undefined) ? addresses : []
      const first = failed.find(({ fault }) => fault !== undefined)
      if (first === undefined) continue
      const advice = ['open these ports in the firewall', choose(hosts, first.address)].filter(Boolean).join(', or ')
      return `hosts: ${names[from]} cannot connect to ${names[to]} at ${first.address}, port ${hosts[to]?.port} — expected TCP between all hosts on all ports from 1024, got: ${first.fault} (${advice})`
    }
  }
  return undefined
}

/** Advice on choosing a network that all hosts share and that does not contain `address`. Undefined if there is none. */
function choose(hosts: readonly ProbedHost[], address: string): string | undefined {
  const common = hosts[0]?.networks
    .map(({ cidr }) => networkOf(cidr))
    .find(
      (network) =>
        hosts.every(({ networks }) => networks.some(({ cidr }) => networkOf(cidr) === network)) &&
        !hosts.some(({ networks }) => networks.some((one) => one.address === address && networkOf(one.cidr) === network)),
    )
  if (common === undefined) return undefined
  return `choose another network with ${['--mca', 'btl_tcp_if_include', common].map((arg) => `--mpirun-arg ${arg}`).join(' ')}`
}
