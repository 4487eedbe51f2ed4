import { ConfigError } from '../../base/errors.ts'
import { brief } from '../../base/text/fault-text.ts'

/** The public types import this file, and must compile without those of Node. */
type Environment = Readonly<Record<string, string | undefined>>

/** A host as `mpirun --host` takes it. */
export interface HostEntry {
  readonly name: string
  /** Maximum number of ranks (default: 1). `all`, written `name:*`, means as many as mpirun finds on the host. */
  readonly slots: number | 'all'
}

/** A host and a number of workers. */
export interface HostSlots {
  readonly name: string
  readonly slots: number
}

/**
 * Parses `name`, `name:8` and `name:*`.
 * @throws {ConfigError} for anything else, and for an empty list.
 */
export function parseHosts(hosts: readonly string[]): readonly HostEntry[] {
  if (hosts.length === 0)
    throw new ConfigError('hosts: empty list — expected names such as a:8, b:8, got none (leave it out for this machine)')
  return hosts.map((host) => {
    // ssh would take a name that starts with a dash for an option.
    const [, name, slots] = /^(?!-)([^\s,:]+)(?::(\*|[1-9]\d*))?$/.exec(host) ?? []
    if (name === undefined) throw new ConfigError(`hosts: not a host — expected name, name:8 or name:*, got ${JSON.stringify(host)}`)
    return { name, slots: slots === '*' ? 'all' : Number(slots ?? 1) }
  })
}

/** Like {@link parseHosts}, but a name without a number has `all` slots. The slots of a repeated name add up. */
export function parseOpenHosts(hosts: readonly string[] = []): HostEntry[] {
  const sums = new Map<string, number>()
  for (const host of hosts) {
    const { name, slots } = parseHosts([host])[0]!
    sums.set(name, (sums.get(name) ?? 0) + (slots === 'all' || name === host ? Infinity : slots))
  }
  return Array.from(sums, ([name, sum]) => ({ name, slots: sum === Infinity ? 'all' : sum }))
}

const hostLine = /^(\^?)(\w[\w.@-]*)(?::(\*|\d{1,5}))?((?:\s+[\w-]+=\S+)*)$/

/**
 * Parses entries such as `a:8` or `a slots=8`, on separate lines or between commas. As in Open MPI, the slots of a repeated host add up,
 * and `^a` excludes a host.
 * @param bare - The slots of a host that is listed once, without a number
 * @throws {Error} whose message is the faulty entry
 */
export function parseHostfile(text: string, bare: HostEntry['slots'] = 1): HostEntry[] {
  const counts = new Map<string, (string | undefined)[]>()
  const excluded = new Set<string>()
  for (const line of text.replaceAll(/#.*/g, '').split(/[\r\n,]|(?<=:\d+)\s+(?=\S+:)/)) {
    const entry = line.trim().replaceAll(/\s*=\s*/g, '=')
    if (entry === '') continue
    const [, caret, name, short, settings = ''] = hostLine.exec(entry) ?? []
    const count = short ?? (/\s(?:slots|cpu|count)=(\S+)/.exec(settings) ?? /\smax[-_]slots=(\S+)/.exec(settings))?.[1]
    if (name === undefined || !/^(\*|\d{0,5})$/.test(count ?? settings)) throw new Error(`'${brief(entry)}'`)
    if (caret) excluded.add(name)
    else counts.set(name, [...(counts.get(name) ?? []), count])
  }
  for (const name of excluded) counts.delete(name)
  return Array.from(counts, ([name, each]) => {
    if (each.length === 1 && each[0] === undefined) return { name, slots: bare }
    return { name, slots: each.includes('*') ? 'all' : each.reduce((sum, count) => sum + Number(count ?? 1), 0) }
  })
}

/**
 * Converts the host list of `hybrid`, which counts ranks, to one for mpirun, which counts processes.
 * If all hosts have equal slots, the processes are divided evenly, because mpirun would fill one host before it uses the next.
 */
export function processHosts(hosts: readonly string[], numProcesses: number, ranksPerProcess: number): readonly string[] {
  const entries = parseHosts(hosts)
  const fitting = entries.map(({ slots }) => (slots === 'all' ? slots : Math.max(1, Math.floor(slots / ranksPerProcess))))
  const even = fitting.every((slots) => slots === fitting[0])
  const share = Math.ceil(numProcesses / hosts.length)
  return entries.map(({ name }, index) => {
    const slots = fitting[index] as number | 'all'
    if (slots === 'all') return `${name}:*`
    return `${name}:${even ? Math.min(slots, share) : slots}`
  })
}

/** The workers that each host gets, because mpirun fills them in their order. Undefined if only mpirun knows. */
export function workersOnHosts(processSlots: readonly string[], numProcesses: number, ranksPerProcess: number): HostSlots[] | undefined {
  const shares = new Map<string, number>()
  let left = numProcesses
  for (const { name, slots } of parseHosts(processSlots)) {
    if (slots === 'all') return undefined
    const taken = Math.min(left, slots)
    if (taken > 0) shares.set(name, (shares.get(name) ?? 0) + taken * ranksPerProcess)
    left -= taken
  }
  return left > 0 ? undefined : Array.from(shares, ([name, slots]) => ({ name, slots }))
}

/** The default threads per process of `hybrid`: one process per host and at least two, or smaller ones if only those fit the slots. */
export function hybridThreads(workers: number, hosts: readonly string[]): number {
  const usual = Math.max(1, Math.ceil(workers / Math.max(numberOfHosts(hosts), 2)))
  const limits = new Map(parseOpenHosts(hosts).map(({ name, slots }) => [name, slots]))
  if (limits.size === 0 || [...limits.values()].includes('all')) return usual
  for (let threads = usual; threads >= 1; threads--) {
    if (workers % threads !== 0) continue
    const shares = workersOnHosts(processHosts(hosts, workers / threads, threads), workers / threads, threads)
    if (shares?.every(({ name, slots }) => slots <= Number(limits.get(name)))) return threads
  }
  return usual
}

/** @throws {ConfigError} if the hosts have fewer slots than processes, and mpirun is not told to start more. */
export function requireSlots(
  hosts: readonly string[],
  numProcesses: number,
  ranksPerProcess: number,
  mpirunArgs: readonly string[] = [],
): void {
  const slots = processHosts(hosts, numProcesses, ranksPerProcess).map((host) => Number(host.split(':')[1]))
  const sum = slots.reduce((all, each) => all + each, 0)
  // The slots of `a:*` are not known.
  if (!(sum < numProcesses) || [...mpirunArgs, ...Object.keys(process.env)].some((text) => /oversubscribe/i.test(text))) return
  const enough = `${hosts[0]?.split(':')[0]}:${Math.ceil(numProcesses / hosts.length) * ranksPerProcess}`
  throw new ConfigError(
    `hosts: not enough slots — expected one for each of the ${numProcesses} processes, got ${sum} (write how many workers a host gets, such as ${enough})`,
  )
}

/** The number of hosts in the list, or else in the current Slurm job, or else 1. */
export function numberOfHosts(hosts: readonly string[] | undefined, env: Environment = process.env): number {
  if (hosts !== undefined && hosts.length > 0) return hosts.length
  return env['SLURM_JOB_ID'] === undefined ? 1 : Number(env['SLURM_JOB_NUM_NODES'] ?? env['SLURM_NNODES'] ?? 1)
}

/** Options of mpirun that name other hosts. */
const hostOptions = /^-{1,2}(host|hostfile|machinefile|default-hostfile|app)$|^-H$/
const hostParameters = /^(orte_default_hostfile|rmaps_rank_file_path|orte_rankfile)$/

/**
 * Whether mpirun will start processes on other machines. It does so with a host list, with options that name hosts, or in an allocation
 * that it detects (Slurm, PBS, LSF, Grid Engine).
 */
export function leavesThisHost(
  hosts: readonly string[] | undefined,
  mpirunArgs: readonly string[] = [],
  env: Environment = process.env,
): boolean {
  if (hosts !== undefined) return true
  if (mpirunArgs.some((arg) => hostOptions.test(arg) || hostParameters.test(arg))) return true
  if (env['OMPI_MCA_orte_default_hostfile'] !== undefined) return true
  const nodes = env['SLURM_JOB_NUM_NODES'] ?? env['SLURM_NNODES']
  if (env['SLURM_JOB_ID'] !== undefined && nodes !== '1') return true
  return ['PBS_NODEFILE', 'LSB_DJOB_HOSTFILE', 'LSB_HOSTS', 'PE_HOSTFILE'].some((name) => env[name] !== undefined)
}
