/**
 * Checks the network of a host: `node host-probe.js MARK PORTS`. It exchanges lines of JSON with the driver (host-check.ts).
 *
 *   probe ── its networks and its port ──▶ driver
 *         ◀── the other hosts ────────────
 *         ── which of them it reaches ───▶
 *         ◀── end of the input ───────────  ends what mpirun has left on this host
 */
import { createInterface } from 'node:readline'
import { endMarked } from '../mpi/leftovers.ts'
import { openProbe, type ProbedHost, reachProbes } from './network-probe.ts'

const [mark, ports] = process.argv.slice(2)
const say = (value: unknown): void => void process.stdout.write(`tutti-says probe ${JSON.stringify(value)}\n`)
process.on('uncaughtException', ({ message }) => {
  process.stderr.write(`${message}\n`)
  process.exit(1)
})

say(await openProbe(ports || undefined))
for await (const line of createInterface({ input: process.stdin })) say(await reachProbes(JSON.parse(line) as ProbedHost[]))
if (mark) endMarked(mark)
process.exit(0)
