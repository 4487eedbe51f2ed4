/**
 * Creates two network interfaces, and passes the packets between them after a delay. Many kernels lack `netem`, which would do the same.
 *
 *   node delay-line.js MILLISECONDS NAME NAME
 */
import { constants, openSync, readSync, writeSync } from 'node:fs'
import { koffi } from '../../base/memory/koffi.ts'

const libc = koffi.load(null)
const ioctl = libc.func('int ioctl(int file, unsigned long request, void *argument)')
const ppoll = libc.func('int ppoll(void *files, unsigned long count, void *timeout, void *signals)')

/** `TUNSETIFF`, `IFF_TAP | IFF_NO_PI` and `POLLIN` of Linux. */
const [setInterface, plainFrames, readable] = [0x400454ca, 0x1002, 1]

function openTap(name: string): number {
  const file = openSync('/dev/net/tun', constants.O_RDWR)
  const request = Buffer.alloc(40)
  request.write(name)
  request.writeUInt16LE(plainFrames, 16)
  if (ioctl(file, setInterface, request) !== 0) throw new Error(`hosts: the interface ${name} cannot be created (run as root)`)
  return file
}

/** Waits until one of some files is readable or closed, and says which are. */
function waitFor(files: readonly number[], ms: number): boolean[] {
  const entries = Int32Array.from(files.flatMap((file) => [file, readable]))
  ppoll(entries, files.length, BigInt64Array.of(0n, BigInt(Math.ceil(1e6 * Math.max(0, Math.min(500, ms))))), null)
  return files.map((_, at) => entries[2 * at + 1] !== readable)
}

const [delayMs, ...names] = process.argv.slice(2)
const taps = names.map(openTap)
const room = Buffer.alloc(2 ** 16)
const queue: { readonly dueMs: number; readonly to: number; readonly packet: Buffer }[] = []
for (;;) {
  const [isOrphan, ...ready] = waitFor([0, ...taps], (queue[0]?.dueMs ?? Infinity) - performance.now())
  if (isOrphan) break
  for (const [at, tap] of taps.entries()) {
    if (!ready[at]) continue
    const packet = Buffer.from(room.subarray(0, readSync(tap, room)))
    queue.push({ dueMs: performance.now() + Number(delayMs), to: taps[1 - at]!, packet })
  }
  while (queue[0] && queue[0].dueMs <= performance.now()) {
    const { to, packet } = queue.shift()!
    try {
      writeSync(to, packet)
    } catch {
      // An interface that is down drops its packets.
    }
  }
}
