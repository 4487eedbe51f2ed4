/**
 * Test hosts with a real sshd. Each has its own root folder, processes and network, and the ordinary accounts `user` and `other`. Their
 * switch has no link to this machine or beyond. They need root, and end with the process that started them.
 *
 *     describe.skipIf(skipsWithout('test hosts', hasSshHosts))('…', () => {
 *       let hosts: SshHosts
 *       beforeAll(async () => {
 *         hosts = await SshHosts.start({ a: prepared, b: bare })
 *         return () => hosts.close()
 *       })
 *       it('…', async () => expect(await hosts.output('a', 'tutti doctor --hosts other@b')).toContain('…'))
 *     })
 *
 * The first host is the driver's. Only its `user` has the private key, which opens both accounts on all hosts, at the ports 22 and 2222.
 * All hosts have one host key, which that user trusts for every name. Host b is also `b.lab.test`. Each has `eth0`, and an idle `docker0`.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { shellWord } from '../../src/base/text/shell-word.ts'
import { type CommandOptions, HostCommand, type Outcome, systemPath } from './host-command.ts'
import { keepArchives, lendArchives } from './kit-archives.ts'
import { awaitNodes, slurmDaemons } from './slurm-daemons.ts'

export interface HostSpec {
  /**
   * `bare` has sshd, nft and tcsh, and `mpi` adds Open MPI and oneDNN. `slurm` adds a running Slurm. The first such host is its
   * controller and login node, and the others are nodes with four CPUs.
   */
  readonly kind: 'bare' | 'mpi' | 'slurm'
  /** Mounts this build read-only at /opt/tutti, and puts `tutti` and `node` into /usr/local/bin. Scripts can import 'tutti'. */
  readonly tutti?: boolean
  /** For each path on the host, a file or folder of this machine. It is read-only, and keeps its owner and mode. */
  readonly mounts?: Readonly<Record<string, string>>
}

export interface SshHostOptions {
  /** Limits what each host sends, such as `1gbit` (default: no limit). */
  readonly rate?: string
  /** Makes the driver pack its own kit. Set it if a test damages the archive (default: false, so test files share the archive). */
  readonly freshKit?: boolean
}

export const bare: HostSpec = { kind: 'bare' }
export const prepared: HostSpec = { kind: 'mpi', tutti: true }
export const withSlurm: HostSpec = { kind: 'slurm', tutti: true }

/** Variables with which a run notices new hosts at once, and its waiting workers leave the shared cores to the others. */
export const shortWaits = { TUTTI_HOSTS_POLL_MS: '500', TUTTI_HOSTS_STABLE_MS: '0', OMPI_MCA_mpi_yield_when_idle: '1' }

const inClone = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url))
const images = inClone('.build/host-images')

export const hasSshHosts = process.getuid?.() === 0 && existsSync(images)

/** Gives a host the Node of this process. The whole installation is mounted, because that of conda needs the libraries in it. */
export const nodeMount = { '/opt/node': join(process.execPath, '../..') }

const linkNode = '[ ! -d /opt/node ] || ln -s /opt/node/bin/node /usr/local/bin'

const tuttiMounts = {
  ...nodeMount,
  ...Object.fromEntries(['package.json', 'dist', 'node_modules', 'LICENSE', 'NOTICE'].map((name) => [`/opt/tutti/${name}`, inClone(name)])),
}

const installTutti = `printf '#!/bin/sh\\nexec node /opt/tutti/dist/cli/main.js "$@"\\n' >/usr/local/bin/tutti
chmod +x /usr/local/bin/tutti
mkdir /node_modules
ln -s /opt/tutti /node_modules`

const sshdConfig = `HostKey /etc/ssh/host-key
Port 22
Port 2222
PasswordAuthentication no
KbdInteractiveAuthentication no
# The default method takes longer than the rest of a login.
KexAlgorithms curve25519-sha256
Subsystem sftp internal-sftp`

export class SshHosts implements AsyncDisposable {
  readonly names: readonly string[]
  readonly #folder = mkdtempSync(join(tmpdir(), 'ssh-hosts-'))
  /** The folder of this machine that all hosts have at /shared. Every account may write to it. */
  readonly shared = join(this.#folder, 'shared')
  readonly #specs: Readonly<Record<string, HostSpec>>
  readonly #options: SshHostOptions
  readonly #running = new Map<string, Namespaces>()
  #switch: Namespaces | undefined

  private constructor(specs: Readonly<Record<string, HostSpec>>, options: SshHostOptions) {
    this.names = Object.keys(specs)
    this.#specs = specs
    this.#options = options
  }

  static async start(specs: Readonly<Record<string, HostSpec>>, options: SshHostOptions = {}): Promise<SshHosts> {
    const hosts = new SshHosts(specs, options)
    try {
      await hosts.#start()
      return hosts
    } catch (error) {
      await hosts.close()
      throw error
    }
  }

  /** 10.77.0.1 for the first host, and so on. */
  address(host: string): string {
    return `10.77.0.${this.names.indexOf(host) + 1}`
  }

  /** The id of a host's first process on this machine. */
  pid(host: string): number {
    const running = this.#running.get(host)
    if (running === undefined) throw new Error(`test hosts: ${host} is not running`)
    return running.pid
  }

  /** Starts a command of bash in the home folder. */
  spawn(host: string, command: string, options?: CommandOptions): HostCommand {
    return new HostCommand(this.pid(host), command, options)
  }

  /** Runs a command that may fail. */
  run(host: string, command: string, options?: CommandOptions): Promise<Outcome> {
    return this.spawn(host, command, options).ended
  }

  /** Runs a command that must succeed. @returns its standard output */
  async output(host: string, command: string, options?: CommandOptions): Promise<string> {
    const { code, stdout, stderr } = await this.run(host, command, options)
    if (code !== 0) throw new Error(`${host}: exit code ${code} from ${command}\n${stdout}${stderr}`)
    return stdout
  }

  /** Runs commands as root, which must all succeed. A mount lasts until the host loses power. */
  root(host: string, commands: string): Promise<string> {
    return this.output(host, `set -e; umask 022; ${commands}`, { as: 'root' })
  }

  /** Writes a file, and creates its folder. A relative path is below the home folder. */
  async write(host: string, path: string, input: string | Uint8Array, options?: Pick<CommandOptions, 'as'>): Promise<void> {
    await this.output(host, `mkdir -p "$(dirname ${shellWord(path)})" && cat >${shellWord(path)}`, { ...options, input })
  }

  read(host: string, path: string): Promise<string> {
    return this.output(host, `cat ${shellWord(path)}`)
  }

  /** The processes of the two accounts on all running hosts, as `HOST PID COMMAND`. Use `expect.poll`, because logins end a moment late. */
  async left(): Promise<string[]> {
    const lists = [...this.#running.keys()].map(async (host) => {
      const { stdout } = await this.run(host, 'ps -ww -u user,other -o pid=,args=', { as: 'root' })
      return (stdout.match(/\d.*/g) ?? []).map((line) => `${host} ${line}`)
    })
    return (await Promise.all(lists)).flat()
  }

  /** Cuts the power. The link goes first, so that the other hosts get no reset. */
  async powerOff(host: string): Promise<void> {
    this.#onSwitch(`link delete port${this.names.indexOf(host)}`)
    const running = this.#running.get(host)
    this.#running.delete(host)
    await end(running)
  }

  /** Starts a host after {@link powerOff}, with the same disk. A node returns to Slurm. */
  async boot(host: string): Promise<void> {
    if (this.#running.has(host)) return
    const { kind, tutti, mounts } = this.#specs[host]!
    const disk = this.#diskOf(host)
    const isNew = !existsSync(disk)
    const pairs = Object.entries({ ...(tutti && tuttiMounts), ...mounts }).flatMap(([to, from]) => [from, to])
    const script = [inClone('tests/ssh/boot-host.sh'), host, realpathSync(join(images, kind)), disk, this.shared, ...pairs]
    this.#running.set(host, await unshare('--mount', '--uts', '--ipc', '--net', '--pid', '--kill-child', 'bash', ...script))
    if (isNew) await this.#configure(host)
    await this.#connect(host)
    await this.root(host, '/usr/sbin/sshd -E /var/log/sshd.log')
    if (kind === 'slurm') await this.root(host, slurmDaemons(host, this.#slurmHosts, isNew))
  }

  /** Ends all hosts, and deletes their disks. Idempotent. */
  async close(): Promise<void> {
    await Promise.all([...this.#running.values(), this.#switch].map(end))
    this.#running.clear()
    if (!this.#options.freshKit) keepArchives(join(this.#diskOf(this.names[0]!), 'changes', driverKits))
    rmSync(this.#folder, { recursive: true, force: true })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #start(): Promise<void> {
    mkdirSync(this.shared)
    chmodSync(this.shared, 0o1777)
    for (const key of ['key', 'host-key']) execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(this.#folder, key)])
    this.#switch = await unshare('--net', 'sh', '-c', 'ip link add lan up type bridge && echo $$ && exec cat')
    for (const host of this.names) await this.boot(host)
    const driver = this.names[0]!
    if (!this.#options.freshKit) {
      await this.output(driver, `mkdir -p ${driverKits}`)
      lendArchives(`/proc/${this.pid(driver)}/root${driverKits}`)
    }
    const [controller, ...nodes] = this.#slurmHosts
    if (controller !== undefined) await this.root(controller, awaitNodes(nodes.length))
  }

  get #slurmHosts(): string[] {
    return this.names.filter((name) => this.#specs[name]!.kind === 'slurm')
  }

  #diskOf(host: string): string {
    return join(this.#folder, `disk-${host}`)
  }

  async #configure(host: string): Promise<void> {
    const key = (name: string): string => shellWord(readFileSync(join(this.#folder, name), 'utf8').trim())
    const names = ['127.0.0.1 localhost', ...this.names.map((name) => `${this.address(name)} ${name} ${name}.lab.test`)]
    const asDriver = [`echo ${key('key')} >/home/user/.ssh/id_ed25519`, `echo '*' ${key('host-key.pub')} >/home/user/.ssh/known_hosts`]
    const commands = [
      `echo ${shellWord(names.join('\n'))} >/etc/hosts`,
      `echo ${shellWord(sshdConfig)} >/etc/ssh/sshd_config`,
      linkNode,
      ...(this.#specs[host]!.tutti ? [installTutti] : []),
      'umask 077',
      `echo ${key('host-key')} >/etc/ssh/host-key`,
      'mkdir /home/{user,other}/.ssh',
      `echo ${key('key.pub')} | tee /home/{user,other}/.ssh/authorized_keys`,
      ...(host === this.names[0] ? asDriver : []),
      'for name in user other; do chown -R $name: /home/$name/.ssh; done',
    ]
    await this.root(host, commands.join('\n'))
  }

  async #connect(host: string): Promise<void> {
    const at = this.names.indexOf(host)
    // The other hosts remember this address while the host is off.
    const mac = `02:00:00:00:01:${at.toString(16)}`
    this.#onSwitch(`link add port${at} up master lan type veth peer name eth0 address ${mac} netns ${this.pid(host)}`)
    await this.root(host, `ip address add ${this.address(host)}/24 dev eth0; ip link set eth0 up`)
    const { rate } = this.#options
    if (rate) await this.root(host, `tc qdisc add dev eth0 root tbf rate ${rate} burst 128kb latency 50ms`)
  }

  #onSwitch(ipCommand: string): void {
    execFileSync('nsenter', [`--target=${this.#switch!.pid}`, '--net', 'ip', ...ipCommand.split(' ')])
  }
}

const driverKits = '/home/user/.cache/tutti/kits'

interface Namespaces {
  readonly pid: number
  readonly child: ChildProcess
  readonly ended: Promise<unknown>
}

/** Starts a program in new namespaces. It must print its id when it is ready, and end with its input. */
async function unshare(...args: string[]): Promise<Namespaces> {
  const child = spawn('unshare', args, { env: { PATH: systemPath }, stdio: ['pipe', 'pipe', 'inherit'], detached: true })
  const ended = once(child, 'exit').then(() => [])
  const [line] = await Promise.race([once(child.stdout, 'data'), ended])
  if (line === undefined) throw new Error(`test hosts: unshare ${args.join(' ')} failed`)
  return { pid: Number(line), child, ended }
}

async function end(namespaces: Namespaces | undefined): Promise<void> {
  namespaces?.child.stdin?.destroy()
  await namespaces?.ended
}
