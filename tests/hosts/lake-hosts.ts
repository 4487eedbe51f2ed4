/** A driver, three small hosts for workers, and a host with an S3 store. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, type Server } from 'node:net'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { readText } from '../../src/base/memory/machine.ts'
import { type StartedCommand, startCommand } from '../cli/start-command.ts'
import { yielding } from './cluster-run.ts'
import { SimulatedHosts } from './simulated-hosts.ts'

export const driver = 0
export const workerHosts = [1, 2, 3]
const store = { host: 4, port: 9000 }

export class LakeHosts extends SimulatedHosts {
  /** The most memory that the processes of each host have used together, in samples during the commands. */
  readonly peakBytes = [driver, ...workerHosts].map(() => 0)
  /** All command lines in those samples. */
  readonly commandLines = new Set<string>()
  /** Is called before the store sends bytes to a host. */
  onSend: ((host: number, bytes: number) => void) | undefined
  readonly #scratch = join(this.local, 'scratch')
  #server: Server | undefined

  constructor() {
    super(store.host + 1)
  }

  /** Gives a host a file system of this size for its scratch files and its cache. */
  limitScratch(host: number, bytes: number): void {
    execFileSync(...this.command(host, 'sh', '-c', `mkdir ${this.#scratch} && mount -t tmpfs -o size=${bytes} scratch ${this.#scratch}`))
  }

  /** Makes a store on the loopback answer in the network of the hosts. A socket stays in its network when another process gets it. */
  async connectStore(port: number): Promise<void> {
    const script = `const server = net.createServer().listen(${store.port}, () => process.send('', server, () => process.exit()))`
    const child = spawn(...this.command(store.host, process.execPath, '-e', script), { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
    const [, server] = (await once(child, 'message')) as [string, Server]
    this.#server = server.on('connection', (client) => {
      const host = this.addresses.findIndex((address) => client.remoteAddress?.endsWith(address))
      const other = connect(port, '127.0.0.1').on('data', ({ length }: Buffer) => this.onSend?.(host, length))
      client.setNoDelay().on('error', () => other.destroy())
      other.setNoDelay().on('error', () => client.destroy())
      client.pipe(other).pipe(client)
    })
  }

  /** Everything that a host has received over the network, with the headers of the packets. */
  receivedBytes(host: number): number {
    return Number(execFileSync(...this.command(host, 'cat', `/sys/class/net/${this.link}/statistics/rx_bytes`)))
  }

  /** Starts a command with one worker on each of the three hosts. Only the driver has the variables for S3. */
  tutti(...args: string[]): StartedCommand {
    const spread = ['--fabric', 'mpi', '--hosts', workerHosts.map((host) => `${this.addresses[host]}:1`).join(), ...this.flags]
    const endpoint = `AWS_ENDPOINT_URL=http://${this.addresses[store.host]}:${store.port}`
    const variables = [endpoint, `TUTTI_SCRATCH=${this.#scratch}`, `XDG_CACHE_HOME=${this.#scratch}`, ...yielding]
    const timer = setInterval(() => this.#sample(), 250)
    onTestFinished(() => clearInterval(timer))
    return startCommand([...args, ...spread], undefined, (...words) => this.command(driver, ...variables, ...words))
  }

  override close(): void {
    this.#server?.close()
    super.close()
  }

  #sample(): void {
    for (const [host, peak] of this.peakBytes.entries()) {
      const processes = this.processes(host)
      for (const { command } of processes) this.commandLines.add(command)
      const statuses = processes.map(({ pid }) => readText(`/proc/${pid}/status`) ?? '')
      const bytesOf = (name: string) => statuses.map((text) => 1024 * Number(new RegExp(`${name}:\\s*(\\d+)`).exec(text)?.[1] ?? 0))
      // The processes share the pages of Node and its libraries.
      const parts = [...bytesOf('RssAnon'), ...bytesOf('RssShmem'), Math.max(0, ...bytesOf('RssFile'))]
      this.peakBytes[host] = Math.max(
        peak,
        parts.reduce((sum, bytes) => sum + bytes),
      )
    }
  }
}
