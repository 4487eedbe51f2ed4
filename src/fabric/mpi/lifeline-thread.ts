/** The thread that keeps the lifeline of an MPI process (lifelines.ts). It does nothing else, so it responds while the others are busy. */
import { hash } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { hostname } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { listenWithin } from '../hosts/ports.ts'
import { frame, FrameReader } from '../launchers/frames.ts'
import { beatMs, watchSilence } from '../launchers/silence.ts'
import { whileWriting } from '../launchers/while-writing.ts'
import { connectToDriver } from './driver-link.ts'
import { ownNetworks } from './interfaces.ts'
import { endDaemon } from './leftovers.ts'
import type { LifelineHello, LifelineSpec, Peer, QuietPeer } from './lifelines.ts'

const spec = workerData as LifelineSpec
const { token, ranksPerProcess } = spec
const index = Number(process.env['OMPI_COMM_WORLD_RANK'])
const peers: Peer[] = []
/** By sender and network. A path that has never worked is not listed, because a firewall may block UDP. */
const paths = new Map<string, QuietPeer>()
let hasState = false
parentPort?.on('message', () => {
  hasState = true
})

const udp = spec.watchesLinks && process.env['OMPI_COMM_WORLD_LOCAL_RANK'] === '0' ? createSocket('udp4') : undefined
if (udp !== undefined) await listenWithin(spec.ports, (port) => udp.bind(port))
/** Tells the datagrams of this run from those of an earlier one. */
const mark = hash('sha256', token).slice(0, 8)
udp?.on('error', () => {})
udp?.on('message', (bytes) => {
  const [run, sender] = String(bytes).split(' ')
  if (run === mark) paths.set(String(bytes), { index: Number(sender), quietMs: 0 })
})

const socket = await connectToDriver(spec)
const ranks = Array.from({ length: ranksPerProcess }, (_, local) => index * ranksPerProcess + local)
const own = { addresses: ownNetworks().outside.map(({ address }) => address), port: udp?.address().port }
socket.write(frame({ type: 'lifeline', token, index, ranks, host: hostname(), own } satisfies LifelineHello))
parentPort?.postMessage((socket as unknown as { _handle: { fd: number } })._handle.fd)

// If only the shell of this process is killed (shield.ts), mpirun does not react, so the process reports itself as lost.
const shell = process.ppid
const orphaned = watchSilence(spec.silentMs, () => process.kill(process.pid, 'SIGTERM'))
const beats = setInterval(() => {
  if (process.ppid === shell) orphaned.heard()
  for (const { addresses, port } of peers) for (const address of addresses) udp?.send(`${mark} ${index} ${address}`, port, address)
  for (const path of paths.values()) path.quietMs += beatMs
  socket.write(frame([...paths.values()].filter(({ quietMs }) => quietMs > spec.silentMs / 2)))
}, beatMs)

const reader = new FrameReader((message) => {
  if (message === 'end') end(false)
  else if (message instanceof Uint8Array) parentPort?.postMessage(message)
  else peers.push(message as Peer)
})
socket.on('data', (chunk: Buffer) => reader.push(chunk))
socket.on('close', async () => {
  clearInterval(beats)
  parentPort?.postMessage('lost')
  // The control thread saves and exits, unless it is stuck.
  if (hasState) await whileWriting(new Promise(() => {}))
  setTimeout(end, beatMs, true)
})

function end(isDriverLost: boolean): void {
  endDaemon(isDriverLost)
  process.kill(process.pid, 'SIGKILL')
}
