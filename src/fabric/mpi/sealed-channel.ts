/**
 * Encrypts every message to another host. MPI cannot add encrypted numbers. So collectives run as schedules, unless they are short enough to
 * gather. The headers that ranks compare stay plain: they have only the kind and the length of an operation.
 */
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { sharesHosts } from '../collectives/route.ts'
import type { Arrival, CollectiveKind, Operation } from '../communicator.ts'
import { type Channel, linkOf } from '../core/channel.ts'
import type { CollectiveOperation } from '../core/header.ts'
import { LaneChannel } from '../core/lane-channel.ts'
import type { Steps } from '../core/progress.ts'
import { free, seal, sealBytes, unseal } from './sealing.ts'
import { scheduleFor } from '../collectives/schedule-for.ts'
import { isShortGather, type SealedGather, sealedGather } from './sealed-gather.ts'
import { tagLimit } from '../core/operation.ts'

type Inner = Channel & LaneChannel

/** Below this size, the rounds of a ring cost more than its bytes. */
const ringBytes = 2 ** 16

const gatheredKinds: ReadonlySet<CollectiveKind> = new Set(['allReduce', 'allGather'])

/** A group on one host keeps its channel, and so does every group without a key. */
export function sealed(channel: Inner, key: Uint8Array | undefined): Inner {
  return key === undefined || new Set(channel.hostOf).size === 1 ? channel : new SealedChannel(channel, key)
}

class SealedChannel extends LaneChannel implements Channel {
  readonly transport: string
  readonly polled = true
  readonly natives: ReadonlySet<CollectiveKind>
  readonly #inner: Inner
  readonly #key: Uint8Array
  readonly #sharesHosts = sharesHosts(this.hostOf)

  constructor(inner: Inner, key: Uint8Array) {
    super(inner.workspace, inner.rank, inner)
    this.transport = inner.transport
    this.#inner = inner
    this.#key = key
    this.natives = inner.natives?.has('allGather') ? gatheredKinds : new Set()
  }

  *send(data: NumericArray, to: number, tag: number): Steps {
    if (this.#isNear(to)) return yield* this.#inner.send(data, to, tag)
    const packet = seal(this.#key, this.#address(this.rank, to, tag), bytesOf(data))
    yield* this.#inner.send(packet, to, tag)
    free(packet)
  }

  *recv(into: NumericArray, from: number, tag: number): Steps {
    if (this.#isNear(from)) return yield* this.#inner.recv(into, from, tag)
    const packet = Buffer.allocUnsafe(into.byteLength + sealBytes)
    yield* this.#inner.recv(packet, from, tag)
    unseal(this.#key, this.#address(from, this.rank, tag), packet, bytesOf(into))
    free(packet)
  }

  probe(tag: number): Arrival | undefined {
    const found = this.#inner.probe(tag)
    return found === undefined || this.#isNear(found.from) ? found : { ...found, length: found.length - sealBytes }
  }

  withAlgorithm(operation: CollectiveOperation): CollectiveOperation {
    if (operation.kind !== 'allReduce' || (operation.algorithm ?? 'native') !== 'native') return operation
    if (this.#sharesHosts) return { ...operation, algorithm: 'hierarchical' }
    if (this.natives.size > 0 && isShortGather(operation, this.size)) return operation
    return { ...operation, algorithm: operation.data.byteLength < ringBytes ? 'halving-doubling' : 'ring' }
  }

  *collective(operation: CollectiveOperation, number: number): Steps {
    const gathered = this.#gathered(operation, number)
    if (gathered) {
      yield* this.#inner.collective!(gathered.ofPackets, number)
      return gathered.finish()
    }
    yield* this.check(operation, number) ?? []
    yield* scheduleFor(operation, linkOf(this, tagLimit + (number % tagLimit)))
  }

  runAtOnce(operation: Operation, number: number): boolean {
    if (this.engine.stays) return false
    const gathered = this.#gathered(operation, number)
    if (!gathered || !this.#inner.runAtOnce?.(gathered.ofPackets, number)) return false
    gathered.finish()
    return true
  }

  #gathered(operation: Operation, number: number): SealedGather | undefined {
    return isShortGather(operation, this.size) ? sealedGather(this, this.#key, operation, number) : undefined
  }

  check(operation: CollectiveOperation, number: number): Steps | undefined {
    return this.#inner.check?.(operation, number)
  }

  agree(fingerprint: string, number: number): Steps {
    return this.#inner.agree(fingerprint, number)
  }

  *split(color: number, key: number, number: number): Steps<Channel> {
    return sealed((yield* this.#inner.split(color, key, number)) as Inner, this.#key)
  }

  close(): void {
    this.#inner.close?.()
  }

  #isNear(other: number): boolean {
    return this.hostOf[other] === this.hostOf[this.rank]
  }

  #address(from: number, to: number, tag: number): string {
    return `${this.worldRank(from)} ${this.worldRank(to)} ${tag}`
  }
}
