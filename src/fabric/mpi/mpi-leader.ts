/**
 * The duties of the first rank thread of an MPI process. It initialises and finalises MPI, broadcasts the job, and creates the
 * communicators for all threads of its process.
 */
import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'
import { hostname } from 'node:os'
import { ProtocolError } from '../../base/errors.ts'
import { minority } from '../core/header.ts'
import type { CommsMessage, FromThread, JoinMessage, MpiComms, MpiPair, MpiWorld } from '../launchers/messages.ts'
import { loadMpi, type Mpi, type Pointer } from './bindings.ts'
import { unlinkOwnSegment } from './leftovers.ts'

/** Interval between polls for a job, in ms. An idle process must not occupy a core. */
const napMs = 2
const identityBytes = 256
const maxChunk = 2 ** 30

let mpi: Mpi | undefined
let world: MpiWorld | undefined
let restoreSegment: (() => void) | undefined
/** The communicators of the current run. */
const made: Pointer[] = []

/** Joins the world, or makes the communicators of a run. */
export async function mpiLeader(message: JoinMessage | CommsMessage, post: (message: FromThread) => void): Promise<void> {
  if (message.type === 'join') {
    if (mpi === undefined) {
      mpi = loadMpi()
      mpi.init()
      world = lookAround(mpi)
      restoreSegment = unlinkOwnSegment()
    }
    post({ type: 'joined', world: world as MpiWorld, job: await bringJob(mpi, message.job) })
    return
  }
  const native = mpi as Mpi
  const here = world as MpiWorld
  const earlier = made.splice(0)
  let base = native.world
  if (message.numProcesses < here.numProcesses) {
    base = native.split(native.world, here.process < message.numProcesses ? 0 : 1, here.process)
    made.push(base)
  }
  if (here.process < message.numProcesses) {
    // Other processes may still load their data.
    await napUntil(native, native.start('MPI_Barrier', base))
    compareIdentities(native, base, message)
    post({ type: 'comms', comms: makeComms(native, base, message) })
  } else post({ type: 'comms', comms: { main: { data: 0n, headers: 0n }, service: undefined, lanes: [], serviceLanes: [], mailbox: [] } })
  // MPI reuses the ids of freed communicators. So these go last, or a late message of the earlier run could arrive in this one.
  for (const comm of earlier) native.free(comm)
}

/** Finalises MPI if this thread initialised it. All processes must call this together. */
export function leaveMpi(): void {
  if (mpi === undefined) return
  for (const comm of made.splice(0)) mpi.free(comm)
  restoreSegment?.()
  mpi.finalize()
  mpi = undefined
}

function lookAround(native: Mpi): MpiWorld {
  const process = native.rank(native.world)
  const numProcesses = native.size(native.world)
  const own = createHash('sha256').update(machineIdentity()).digest().subarray(0, 32)
  const every = new Uint8Array(own.length * numProcesses)
  native.call('MPI_Allgather', own, own.length, native.datatypes.uint8, every, own.length, native.datatypes.uint8, native.world)
  const identities = Array.from({ length: numProcesses }, (_, each) =>
    Buffer.from(every.subarray(each * own.length, (each + 1) * own.length)).toString('hex'),
  )
  const hosts = [...new Set(identities)]
  return { process, numProcesses, hostOf: identities.map((identity) => hosts.indexOf(identity)) }
}

/**
 * Identifies a machine by its name, its running kernel and its network namespace. `MPI_Comm_split_type` uses host names only, and gives ranks inconsistent
 * results if hosts (containers, namespaces) share a name.
 */
function machineIdentity(): string {
  try {
    return `${hostname()} ${readFileSync('/proc/sys/kernel/random/boot_id')} ${readlinkSync('/proc/self/ns/net')}`
  } catch {
    return hostname()
  }
}

/** Sleeps between polls, because a wait inside MPI occupies a core. */
async function napUntil(native: Mpi, request: BigUint64Array): Promise<void> {
  const status = new Int32Array(6)
  while (!native.test(request, status)) await new Promise((resolve) => setTimeout(resolve, napMs))
}

/** Broadcasts the job from the first process. */
async function bringJob(native: Mpi, job: Uint8Array | undefined): Promise<Uint8Array> {
  const length = Float64Array.of(job?.length ?? 0)
  await napUntil(native, native.start('MPI_Bcast', length, 1, native.datatypes.float64, 0, native.world))
  const bytes = job ?? new Uint8Array(new SharedArrayBuffer(length[0] as number))
  for (let start = 0; start < bytes.length; start += maxChunk) {
    const chunk = bytes.subarray(start, start + maxChunk)
    native.call('MPI_Bcast', chunk, chunk.length, native.datatypes.uint8, 0, native.world)
  }
  return bytes
}

function compareIdentities(native: Mpi, base: Pointer, message: CommsMessage): void {
  const { numProcesses } = message
  const own = new Uint8Array(identityBytes)
  own.set(Buffer.from(`${message.identity}\0${hostname()}`).subarray(0, identityBytes))
  const every = new Uint8Array(identityBytes * numProcesses)
  native.call('MPI_Allgather', own, identityBytes, native.datatypes.uint8, every, identityBytes, native.datatypes.uint8, base)
  const processes = Array.from({ length: numProcesses }, (_, process) => {
    const bytes = every.subarray(process * identityBytes, (process + 1) * identityBytes)
    const [identity = '', host = ''] = Buffer.from(bytes).toString().split('\0')
    return { identity, host }
  })
  const texts = processes.map(({ identity }) => identity)
  const odd = minority(texts)
  if (odd.length === 0) return
  const ranks = odd.flatMap((process) =>
    Array.from({ length: message.ranksPerProcess }, (_, local) => process * message.ranksPerProcess + local),
  )
  const common = texts.findIndex((_, process) => !odd.includes(process))
  const parts = texts.map((text) => text.split(', '))
  const differs = (part: number): boolean => new Set(parts.map((each) => each[part])).size > 1
  const shown = (process: number): string => (parts[process] ?? []).filter((_, part) => differs(part)).join(', ')
  const others = new Set(odd.map((process) => `${shown(process)} on host ${processes[process]?.host}`))
  throw new ProtocolError(
    `launch: hosts run different software — expected ${shown(common)} everywhere, got ${[...others].join('; ')} (install the same version on every host)`,
    { ranks },
  )
}

function makeComms(native: Mpi, base: Pointer, { ranksPerProcess, service, hybrid, hasCompanion }: CommsMessage): MpiComms {
  const make = (): Pointer => {
    const comm = native.duplicate(base)
    made.push(comm)
    return comm
  }
  const pair = (): MpiPair => ({ data: make(), headers: make() })
  const length = ranksPerProcess + Number(hasCompanion)
  const lanes = (): Pointer[][] => Array.from({ length }, () => Array.from({ length }, make))
  const none: Pointer[][] = []
  return {
    main: pair(),
    service: service ? pair() : undefined,
    lanes: hybrid || hasCompanion ? lanes() : none,
    serviceLanes: hybrid && service ? lanes() : none,
    mailbox: lanes(),
  }
}
