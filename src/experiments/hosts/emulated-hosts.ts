import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { readText } from '../../base/memory/machine.ts'

export interface HostOptions {
  /** Limits each link in each direction, such as `100mbit` (default: no limit). */
  readonly rate?: string
  /** The delay of a packet between two hosts, in ms. It needs `/dev/net/tun` (default: none). */
  readonly latencyMs?: number
  /** The `PATH` of all hosts, which selects their Open MPI (default: that of this process). */
  readonly path?: string | undefined
}

const remoteShell = fileURLToPath(new URL('./remote-shell.js', import.meta.url))
const delayLine = fileURLToPath(new URL('./delay-line.js', import.meta.url))
const run = (program: string, ...args: string[]): string => execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' })
let clusters = 0

export const addressesOf = (count: number): string[] => Array.from({ length: count }, (_, host) => `10.77.0.${host + 1}`)

/** Commands for the file `before` of a host, after which its logins read this limit from their control group. Nothing enforces it. */
export const reportedMemory = (bytes: number): string =>
  `mount -t tmpfs limits /sys/fs/cgroup && echo ${bytes} >/sys/fs/cgroup/memory.max && echo 0 >/sys/fs/cgroup/memory.current`

/**
 * Hosts on one switch, emulated with namespaces. Each has its own name, address, process ids, shared memory and {@link local} folder. All
 * have a bridge with the same address, as with Docker. They need root and iproute2. Methods take the index of a host.
 */
export class EmulatedHosts implements Disposable {
  readonly addresses: readonly string[]
  /** The name of each host, and of its network namespace. */
  readonly names: readonly string[]
  /** The name of the network interface on every host. */
  readonly link = 'wire'
  /** A folder that all hosts share. */
  readonly shared = mkdtempSync(join(tmpdir(), 'hosts-'))
  /** A folder with different contents on each host, which also contains its `TMPDIR`. Read it through {@link localOf}. */
  readonly local = join(this.shared, 'own')
  /** Makes mpirun use the replacement of ssh. */
  readonly mpirunArgs = ['--mca', 'plm_rsh_agent', join(this.shared, 'agent.sh')] as const
  readonly #switch = `tutti-${process.pid}${clusters++}`
  readonly #servers: ChildProcess[] = []
  readonly #delayLines: ChildProcess[] = []
  readonly #variables: readonly string[]

  constructor(count: number, { rate, latencyMs, path = process.env['PATH'] }: HostOptions = {}) {
    this.addresses = addressesOf(count)
    this.names = this.addresses.map((_, host) => `${this.#switch}-${host + 1}`)
    this.#variables = [`PATH=${path}`, `HOME=${process.env['HOME']}`, `TMPDIR=${this.local}/tmp`]
    try {
      mkdirSync(this.local)
      writeFileSync(this.mpirunArgs[2], `#!/bin/sh\nexec '${process.execPath}' '${remoteShell}' "$@"\n`, { mode: 0o755 })
      run('ip', 'netns', 'add', this.#switch)
      run('ip', '-n', this.#switch, 'link', 'add', 'switch', 'up', 'type', 'bridge')
      for (const host of this.names.keys()) {
        this.#connect(host, rate, latencyMs)
        this.#boot(host)
      }
    } catch (error) {
      this.close()
      throw error
    }
  }

  /** The path at which this process finds a file of a host's {@link local} folder. */
  localOf(host: number, ...names: string[]): string {
    return join(this.shared, String(host), ...names)
  }

  /** The arguments of `spawn` or `execFile` that run a program on a host. The program is the child of the spawned process. */
  command(host: number, ...words: readonly string[]): [string, string[]] {
    const pid = this.#servers[host]?.pid
    const namespaces = [`--target=${pid}`, '--net', '--uts', '--mount', `--pid=/proc/${pid}/ns/pid_for_children`]
    return ['nsenter', [...namespaces, 'env', `--chdir=${this.local}`, ...this.#variables, ...words]]
  }

  /** Runs `ip` on a host. */
  ip(host: number, ...args: readonly string[]): void {
    run('ip', '-n', this.names[host] as string, ...args)
  }

  /** The ids of a host's processes, without those that emulate it. */
  pids(host: number): number[] {
    const pids = run('ip', 'netns', 'pids', this.names[host] as string).match(/\d+/g) ?? []
    return pids.map(Number).filter((pid) => !/^$|^nsenter |remote-shell.js --serve/.test(commandOf(pid)))
  }

  /** Kills all processes of a host, which then refuses logins. To emulate a power failure, {@link cut} its link first. */
  kill(host: number): void {
    writeFileSync(this.localOf(host, 'down'), '')
    for (const pid of this.pids(host)) {
      try {
        process.kill(pid, 'SIGKILL')
      } catch {
        // It has ended since it was listed.
      }
    }
  }

  /** Drops all packets from and to a host. Its processes continue. */
  cut(host: number): void {
    run('ip', '-n', this.#switch, 'link', 'set', `port${host}`, 'nomaster')
  }

  /** Brings a host back after {@link kill} or {@link cut}. */
  restore(host: number): void {
    rmSync(this.localOf(host, 'down'), { force: true })
    run('ip', '-n', this.#switch, 'link', 'set', `port${host}`, 'master', 'switch', 'up')
  }

  close(): void {
    // The end of a host's first process ends all its others.
    for (const child of [...this.#servers, ...this.#delayLines]) child.kill('SIGKILL')
    for (const name of [...this.names, this.#switch]) spawnSync('ip', ['netns', 'delete', name])
    rmSync(this.shared, { recursive: true, force: true, maxRetries: 5 })
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #connect(host: number, rate: string | undefined, latencyMs: number | undefined): void {
    const name = this.names[host] as string
    run('ip', 'netns', 'add', name)
    if (latencyMs) this.#addDelayedLink(host, latencyMs / 2)
    else this.ip(host, 'link', 'add', this.link, 'type', 'veth', 'peer', 'name', `port${host}`, 'netns', this.#switch)
    this.ip(host, 'addr', 'add', `${this.addresses[host]}/24`, 'dev', this.link)
    this.ip(host, 'link', 'add', 'docker0', 'type', 'bridge')
    this.ip(host, 'addr', 'add', '172.17.0.1/16', 'dev', 'docker0')
    for (const link of [this.link, 'lo', 'docker0']) this.ip(host, 'link', 'set', link, 'up')
    this.restore(host)
    if (!rate) return
    // The bucket would cut larger segments into single packets, and then the cores could not fill a fast link.
    this.ip(host, 'link', 'set', this.link, 'gso_max_size', '24000')
    // A token bucket. Its `latency` is the longest time that a packet may wait in it, not a delay.
    run('tc', '-n', name, 'qdisc', 'add', 'dev', this.link, 'root', 'tbf', 'rate', rate, 'burst', '32kb', 'latency', '50ms')
  }

  #addDelayedLink(host: number, delayMs: number): void {
    const [name, port] = [this.names[host] as string, `port${host}`]
    const line = [process.execPath, delayLine, String(delayMs), this.link, port]
    this.#delayLines.push(spawn('ip', ['netns', 'exec', name, ...line], { stdio: ['pipe', 'ignore', 'inherit'] }))
    run('timeout', '60', 'sh', '-c', `until ip -n ${name} link show ${port}; do sleep 0.05; done`)
    // A process copies each packet, so large ones save much time.
    for (const link of [this.link, port]) this.ip(host, 'link', 'set', link, 'mtu', '24000')
    this.ip(host, 'link', 'set', port, 'netns', this.#switch)
  }

  #boot(host: number): void {
    const [name, folder] = [this.names[host] as string, this.localOf(host)]
    mkdirSync(join(folder, 'tmp'), { recursive: true })
    writeFileSync(join(folder, 'before'), '')
    // The shell stays as the first process, because that process must collect orphans.
    const script = `hostname ${name} && mount --bind ${folder} ${this.local} && mount -t tmpfs shm /dev/shm && "$@"; exit`
    const server = [process.execPath, remoteShell, '--serve', this.addresses[host] as string, folder]
    const isolated = ['unshare', '--uts', '--pid', '--mount-proc', '--kill-child', 'env', '-i', ...this.#variables]
    const args = ['netns', 'exec', name, ...isolated, '/bin/sh', '-c', script, 'sh', ...server]
    this.#servers.push(spawn('ip', args, { stdio: ['pipe', 'ignore', 'inherit'] }))
    run('timeout', '60', 'sh', '-c', `until [ -f ${folder}/ready ]; do sleep 0.02; done`)
  }
}

/** It is empty if the process has ended. */
const commandOf = (pid: number): string => readText(`/proc/${pid}/cmdline`)?.replaceAll('\0', ' ') ?? ''
