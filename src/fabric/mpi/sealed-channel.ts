/**
 * Encrypts every message to another host. Collectives run as schedules, because those of MPI would have to add encrypted numbers. The headers
 * that ranks compare stay plain: they have only the kind and the length of an operation.
 */
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { sharesHosts } from '../collectives/route.ts'
import type { Arrival } from '../communicator.ts'
import type { Channel } from '../core/channel.ts'
import type { CollectiveOperation } from '../core/header.ts'
import { LaneChannel } from '../core/lane-channel.ts'
import type { Steps } from '../core/progress.ts'
import { seal, sealBytes, unseal } from './sealing.ts'

type Inner = Channel & LaneChannel

/** Below this size, the rounds of a ring cost more than its bytes. */
const ringBytes = 2 ** 16

/** A group on one host keeps its channel, and so does every group without a key. */
export function sealed(channel: Inner, key: Uint8Array | undefined): Inner {
  return key === undefined || new Set(channel.hostOf).size === 1 ? channel : new SealedChannel(channel, key)
}

class SealedChannel extends LaneChannel implements Channel {
  readonly transport: string
  readonly polled = true
  readonly #inner: Inner
  readonly #key: Uint8Array
  readonly #sharesHosts = sharesHosts(this.hostOf)

  constructor(inner: Inner, key: Uint8Array) {
    super(inner.workspace, inner.rank, inner)
    this.transport = inner.transport
    this.#inner = inner
    this.#key = key
  }

  *send(data: NumericArray, to: number, tag: number): Steps {
    const packet = this.#isNear(to) ? data : seal(this.#key, this.#address(this.rank, to, tag), bytesOf(data))
    yield* this.#inner.send(packet, to, tag)
  }

  *recv(into: NumericArray, from: number, tag: number): Steps {
    if (this.#isNear(from)) return yield* this.#inner.recv(into, from, tag)
    const packet = Buffer.allocUnsafe(into.byteLength + sealBytes)
    yield* this.#inner.recv(packet, from, tag)
    unseal(this.#key, this.#address(from, this.rank, tag), packet, bytesOf(into))
  }

  probe(tag: number): Arrival | undefined {
    const found = this.#inner.probe(tag)
    return found === undefined || this.#isNear(found.from) ? found : { ...found, length: found.length - sealBytes }
  }

  withAlgorithm(operation: CollectiveOperation): CollectiveOperation {
    if (operation.kind !== 'allReduce' || (operation.algorithm ?? 'native') !== 'native') return operation
    if (this.#sharesHosts) return { ...operation, algorithm: 'hierarchical' }
    return { ...operation, algorithm: operation.data.byteLength < ringBytes ? 'halving-doubling' : 'ring' }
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
