/**
 * A group of ranks that exchanges the arrays of its devices with NCCL. A request completes when the work has started, because the device
 * waits for the result by itself. The fabric still carries all arrays of the host, such as the flags in the tail.
 */
import { BackendError } from '../../base/errors.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { plannedTraffic } from '../../fabric/collectives/costs.ts'
import type { Communicator, Operation, Request, StartOptions } from '../../fabric/communicator.ts'
import { completed } from '../../fabric/core/progress.ts'
import type { TrafficCounter } from '../../fabric/wrappers/counting.ts'
import type { Mirror } from '../../nn/runtime/device/mirror.ts'
import { idWords, type Lent, type Link, type Nccl } from '../../nn/runtime/device/nccl.ts'
import { tail, tailLength } from '../parameters/layout.ts'
import type { Group } from '../program/exchanges.ts'
import { type Collective, inPlace, typeOf } from './nccl-calls.ts'

type Send = Extract<Operation, { kind: 'send' }>
type Receive = Extract<Operation, { kind: 'recv' }>

/** The elements of a tail after the loss. They belong to the host. */
const numFlags = tailLength - tail.loss - 1
/** The tag of the fabric's messages that describe those of NCCL. Programs count their tags from 0. */
const headerTag = 2 ** 14
/** The relative difference that another order of a sum may cause. */
const tolerance = 1e-4

const done = completed('an exchange on the GPU')

export class DeviceGroup implements Group {
  readonly rank: number
  readonly size: number
  readonly #comm: Communicator
  readonly #members: readonly number[]
  readonly #mirror: Mirror
  readonly #nccl: Nccl
  #ofAll: Link | undefined
  /** A send blocks its stream until it is received, so each direction between two ranks has a link. */
  readonly #pairs = new Map<string, Link>()
  /** The messages that NCCL has delivered before the Program asked for them, by their senders and tags. */
  readonly #early = new Map<string, Lent[]>()
  readonly #compared = new Set<string>()

  /** @param members - The ranks of the group in the world */
  constructor(comm: Communicator, members: readonly number[], mirror: Mirror, nccl: Nccl) {
    this.rank = comm.rank
    this.size = comm.size
    this.#comm = comm
    this.#members = members
    this.#mirror = mirror
    this.#nccl = nccl
  }

  get hostOf(): readonly number[] {
    return this.#comm.hostOf
  }

  /** Lets one rank send to another. Both call it, and all ranks connect their pairs in the same order. */
  connect(from: number, to: number): void {
    const isSender = this.rank === from
    const id = isSender ? this.#nccl.newId() : new Int32Array(idWords)
    const tag = headerTag
    this.#comm.run(isSender ? { kind: 'send', data: id, to, tag } : { kind: 'recv', into: id, from, tag }, { phase: 'start' })
    this.#pairs.set(`${from} ${to}`, this.#nccl.connect(id, 2, isSender ? 0 : 1))
    // The first message of a link blocks its sender until the receiver arrives.
    this.#nccl.discard(this.#message(from, to, this.#blank(id, 1), 1, typeOf(id)))
  }

  start(operation: Operation, options: StartOptions = {}): Request {
    const whole = wholeOf(operation)
    if (whole === undefined || !this.#mirror.keeps(whole)) return this.#comm.start(operation, options)
    const hasFlags = whole.length > numFlags && !this.#mirror.keeps(whole.subarray(-numFlags))
    const onDevice = hasFlags ? partOf(operation, 0, -numFlags) : operation
    const kind = kindOf(operation)
    const isFirst = !this.#compared.has(kind)
    this.#compared.add(kind)

    if (onDevice.kind === 'send') {
      const header = this.#send(onDevice, options)
      if (isFirst) this.#mirror.show(whole)
      else this.#count(onDevice, options)
      if (!isFirst && !hasFlags) return header
      return both(header, this.#comm.start(isFirst ? operation : partOf(operation, -numFlags), options))
    }
    const { lent, length, written } = onDevice.kind === 'recv' ? this.#receive(onDevice, options) : this.#collect(onDevice as Collective)
    const { host, start } = written
    const incoming = { array: lent.array, length, start, view: () => this.#nccl.viewOf(lent, host, length) }
    if (host.length === 0) this.#nccl.discard(lent)
    if (isFirst) {
      const found = host instanceof Int32Array ? new Int32Array(host.length) : new Float32Array(host.length)
      if (host.length > 0) this.#mirror.expect(found, incoming, true)
      this.#onHost(operation, options)
      requireEqual(operation.kind, this.#mirror.takeBack(found), host)
      this.#mirror.forget([found])
      return done
    }
    if (host.length > 0) this.#mirror.expect(host, incoming, operation.kind !== 'recv')
    this.#count(onDevice, options)
    return hasFlags ? this.#comm.start(partOf(operation, -numFlags), options) : done
  }

  /** Repeats an exchange on the fabric. */
  #onHost(operation: Operation, options: StartOptions): void {
    if ('data' in operation && operation.data) this.#mirror.takeBack(operation.data)
    if ('into' in operation && operation.into) this.#mirror.takeBack(operation.into)
    this.#comm.run(operation, options)
  }

  #collect(operation: Collective) {
    const { length, read, written, callsAt } = inPlace(operation, this.rank)
    this.#ofAll ??= this.#connectAll()
    const lent = this.#nccl.start(this.#ofAll, this.#mirror.assemble(read.host, length, read.start), callsAt)
    // Threads share the locks of NVIDIA's driver. One that waits for its GPU there could keep another from starting its part.
    if (this.#comm.transport !== 'mpi') this.#comm.run({ kind: 'barrier' }, { phase: 'start' })
    return { lent, length, written }
  }

  #connectAll(): Link {
    const id = this.rank === 0 ? this.#nccl.newId() : new Int32Array(idWords)
    this.#comm.run({ kind: 'broadcast', data: id, root: 0 }, { phase: 'start' })
    return this.#nccl.connect(id, this.size, this.rank)
  }

  /** NCCL has no tags, so the fabric tells the receiver what comes next. */
  #send({ data, to, tag }: Send, options: StartOptions): Request {
    const header = Int32Array.of(tag, data.length, typeOf(data))
    this.#nccl.discard(this.#message(this.rank, to, this.#mirror.assemble(data), data.length, typeOf(data)))
    return this.#comm.start({ kind: 'send', data: header, to, tag: headerTag }, options)
  }

  #receive({ into, from, tag }: Receive, options: StartOptions) {
    const header = new Int32Array(3)
    const waiting = (key: ArrayLike<number>): Lent[] => this.#early.getOrInsert(`${from} ${Array.from(key).join()}`, [])
    const wanted = waiting([tag, into.length, typeOf(into)])
    while (wanted.length === 0) {
      this.#comm.run({ kind: 'recv', into: header, from, tag: headerTag }, options)
      const [, length = 0, type = 0] = header
      const like = type === typeOf(header) ? header : new Float32Array()
      waiting(header).push(this.#message(from, this.rank, this.#blank(like, length), length, type))
    }
    return { lent: wanted.shift()!, length: into.length, written: { host: into, start: 0 } }
  }

  #message(from: number, to: number, array: bigint, length: number, type: number): Lent {
    const [name, peer] = this.rank === from ? (['ncclSend', 1] as const) : (['ncclRecv', 0] as const)
    return this.#nccl.start(this.#pairs.get(`${from} ${to}`)!, array, (address) => [[name, address, length, type, peer]])
  }

  #blank(like: NumericArray, length: number): bigint {
    return this.#mirror.assemble(like.subarray(0, 0), length)
  }

  /** NCCL does not tell its routes, so the record gets the bytes that the fabric would send. */
  #count(operation: Operation, { phase = operation.kind }: StartOptions): void {
    if (operation.kind === 'recv') return
    const traffic = this.#comm.traffic as TrafficCounter
    const sends =
      operation.kind === 'send'
        ? [{ to: operation.to, bytes: operation.data.byteLength, messages: 1 }]
        : plannedTraffic(operation, this.rank, this.size, this.hostOf).sends
    for (const { to, bytes, messages } of sends) traffic.count(this.#members[this.rank]!, this.#members[to]!, phase, bytes, messages)
  }
}

/** The array that has the same length on all ranks. */
function wholeOf(operation: Operation): NumericArray | undefined {
  if (operation.kind === 'allGather' || operation.kind === 'recv') return operation.into
  return 'data' in operation ? operation.data : undefined
}

/** Both ends must agree on the first message of a kind, although the receiver may ask for messages in another order. */
function kindOf(operation: Operation): string {
  if (operation.kind === 'send') return `to ${operation.to} ${operation.tag} ${operation.data.length}`
  return operation.kind === 'recv' ? `from ${operation.from} ${operation.tag} ${operation.into.length}` : operation.kind
}

/** An operation with only one array, on a part of that. */
function partOf(operation: Operation, start: number, end?: number): Operation {
  const part = wholeOf(operation)!.subarray(start, end)
  return (operation.kind === 'recv' ? { ...operation, into: part } : { ...operation, data: part }) as Operation
}

function both(first: Request, second: Request): Request {
  return {
    label: second.label,
    test: () => first.test() && second.test(),
    wait(options) {
      first.wait(options)
      second.wait(options)
    },
  }
}

/** A run that diverges reports that itself, so numbers that are not finite on the host are left out. */
function requireEqual(kind: string, found: NumericArray, expected: NumericArray): void {
  let difference = 0
  let norm = 0
  for (let at = 0; at < expected.length; at++) {
    const value = expected[at]!
    if (!Number.isFinite(value)) continue
    difference += (found[at]! - value) ** 2
    norm += value ** 2
  }
  if (difference <= tolerance ** 2 * norm) return
  const got = `a relative difference of ${Math.sqrt(difference / norm).toPrecision(2)}`
  throw new BackendError(
    faultText(`gpu: the first ${kind} of NCCL is wrong`, 'the result of the hosts', got, 'use --exchange host, and tell us'),
  )
}
