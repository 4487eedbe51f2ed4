import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import type { AddressInfo, Server, Socket } from 'node:net'
import { hostname } from 'node:os'
import { ranksText } from '../core/progress.ts'
import { listenWithin } from '../hosts/ports.ts'
import { frame, FrameReader } from '../launchers/frames.ts'
import type { UpMessage } from '../launchers/messages.ts'
import type { ProcessLink, Run } from '../launchers/run.ts'
import { type SilenceWatch, watchSilence } from '../launchers/silence.ts'
import { createDriverServer } from './driver-link.ts'
import { ownNetworks } from './interfaces.ts'
import type { KeyRequest } from './job-frame.ts'
import type { LifelineHello, Lifelines } from './lifelines.ts'
import { newKey } from './sealing.ts'

/** Maximum bytes that a connection may send before it has presented the token. */
const helloBytes = 65_536
/** All processes must have connected within this time, in ms. */
const startMs = 90_000
/**
 * A process whose control thread sends nothing for this long is lost, in ms. The thread may block while it loads its data, so until then
 * only TCP keepalive applies. A lifeline notices all losses but a stuck control thread, so it leaves time for a slow save.
 */
const silenceMs = { withLifeline: 300_000, without: 30_000 } as const
/** Interval between heartbeats to each process that has loaded its data, in ms. */
const aliveEveryMs = 5000

/** The server that control threads connect to, with one connection per process of the run. */
export class DriverServer {
  /** Proves to the driver that a connection belongs to this run. */
  readonly token = randomBytes(32).toString('hex')
  /** Encrypts what MPI carries. Each run has its own, which travels only over the connections to this server. */
  key = newKey()
  /** Processes that have connected so far. */
  connected = 0
  #run: Run<unknown>
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  readonly #late: NodeJS.Timeout
  readonly #alive: NodeJS.Timeout
  readonly #links = new Set<ProcessLink>()
  readonly #lifelines: Lifelines | undefined

  private constructor(run: Run<unknown>, everywhere: boolean, lifelines: Lifelines | undefined) {
    this.#lifelines = lifelines
    this.#run = run
    this.#late = setTimeout(() => this.#notStarted(), startMs)
    this.#alive = setInterval(() => {
      for (const link of this.#links) link.send({ type: 'alive' })
    }, aliveEveryMs)
    this.#server = createDriverServer(this.token, everywhere, (socket) => this.#accept(socket))
  }

  /** @param everywhere - Listen on all addresses, for ranks on other hosts; otherwise on the loopback only. */
  static async open(run: Run<unknown>, everywhere: boolean, ports: string | undefined, lifelines?: Lifelines): Promise<DriverServer> {
    const driver = new DriverServer(run, everywhere, lifelines)
    try {
      await listenWithin(ports, (port) => driver.#server.listen(port, everywhere ? '0.0.0.0' : '127.0.0.1'))
    } catch (error) {
      driver.close()
      throw error
    }
    return driver
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** Accepts the same processes for another run. */
  serve(run: Run<unknown>): void {
    this.#run = run
    this.key = newKey()
    this.#lifelines?.serve(run)
    this.#late.refresh()
  }

  close(): void {
    clearTimeout(this.#late)
    clearInterval(this.#alive)
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #notStarted(): void {
    const ranks = this.#run.unattached
    if (ranks.length === 0) return
    const started = this.#lifelines?.all.flatMap((line) => line.ranks) ?? []
    const frozen = ranks.filter((rank) => !started.includes(rank))
    if (started.length > 0 && frozen.length > 0) this.#run.lost(frozen, `no response for ${startMs / 1000} s after the start`)
    this.#run.fail({
      code: 'COLLECTIVE_TIMEOUT',
      message: `launch: ${ranksText(ranks)} did not start — expected a connection within ${startMs / 1000} s, got none (check that the hosts are reachable and the port is open)`,
      details: { ranks },
    })
  }

  #accept(socket: Socket): void {
    const run = this.#run
    if (!this.#server.listening) return void socket.destroy()
    this.#sockets.add(socket)
    socket.ref().setNoDelay(true)
    const silentMs = this.#lifelines ? silenceMs.withLifeline : silenceMs.without
    socket.setKeepAlive(true, silentMs)
    let link: ProcessLink | undefined
    let silence: SilenceWatch | undefined
    const silent = (): void => {
      if (link !== undefined)
        run.gone(link, `no response ${link.host === undefined ? '' : `from host ${link.host} `}for ${silentMs / 1000} s`)
      socket.destroy()
    }
    let reader = new FrameReader((value) => {
      const hello = value as UpMessage | LifelineHello | KeyRequest
      const rest = reader.stop()
      if (hello.type === 'key' && sameToken(hello.token, this.token)) return void socket.end(this.key)
      if (hello.type === 'lifeline' && this.#lifelines && sameToken(hello.token, this.token)) {
        reader = new FrameReader(this.#lifelines.accept(socket, hello))
        reader.push(rest)
        return
      }
      if (hello.type !== 'hello' || !sameToken(hello.token, this.token)) {
        socket.destroy()
        return
      }
      this.connected++
      const made: ProcessLink = {
        ranks: hello.ranks,
        host: hello.host === hostname() ? undefined : hello.host,
        send: (message) => void socket.write(frame(message)),
      }
      link = made
      reader = new FrameReader((value) => {
        const message = value as UpMessage
        if (message.type === 'prepared') {
          this.#links.add(made)
          silence = watchSilence(silentMs, silent)
        }
        run.receive(made, message)
      })
      run.attach(made)
      reader.push(rest)
    }, helloBytes)
    socket.on('data', (chunk: Buffer) => {
      silence?.heard()
      try {
        reader.push(chunk)
      } catch {
        socket.destroy()
      }
    })
    // These two errors mean that the network path to the worker is lost.
    socket.on('error', ({ code }: NodeJS.ErrnoException) => (code === 'ETIMEDOUT' || code === 'EHOSTUNREACH' ? silent() : socket.destroy()))
    socket.on('close', () => {
      this.#sockets.delete(socket)
      silence?.end()
      if (link === undefined) return
      this.#links.delete(link)
      run.gone(link, link.host === undefined ? 'its process ended' : `its process on host ${link.host} ended`)
    })
  }
}

function sameToken(a: string, b: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(a), digest(b))
}

/** The addresses at which other hosts can reach this one. The loopback comes last, for ranks on this host. */
export function ownAddresses(everywhere: boolean): string[] {
  if (!everywhere) return ['127.0.0.1']
  const { outside, bridges } = ownNetworks()
  return [...[...outside, ...bridges].map(({ address }) => address), '127.0.0.1']
}
