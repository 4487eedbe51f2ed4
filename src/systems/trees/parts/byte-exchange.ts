/** Exchanges bytes between all workers, in a number of messages that grows with the logarithm of their number. */
import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import type { U8 } from '../../../base/memory/dtype.ts'
import { sumOf } from '../../../base/sums.ts'
import { upTo } from '../../../base/up-to.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'

/** One message in each direction. The `parts` are copied to `outgoing` first. */
interface Round {
  readonly distance: number
  readonly parts: readonly Uint8Array[]
  readonly outgoing: Uint8Array
  readonly incoming: Uint8Array
}

/**
 * Returns a task that copies the start of `sent[r]` to worker r, and fills the start of `received[r]` from it. The arrays of a worker's own
 * rank are ignored. A part for the worker j ranks ahead is passed on once for each bit of j.
 * @param lengthOf - The number of bytes between any two workers
 * @see Bruck et al., Efficient algorithms for all-to-all communications in multiport message-passing systems, 1997
 */
export function allToAll(
  { rank, worldSize: p, shift }: Site,
  sent: readonly Uint8Array[],
  received: readonly Uint8Array[],
  lengthOf: (from: number, to: number) => number,
): () => Task {
  const ahead = (ranks: number): number => (rank + ranks + p) % p
  /** For each j, the part that this worker has at present. */
  const held = upTo(p).map((j) => sent[ahead(j)].subarray(0, lengthOf(rank, ahead(j))))
  if (p === 2) {
    const incoming = received[1 - rank].subarray(0, lengthOf(1 - rank, rank))
    return () => shift(1, held[1], incoming)
  }
  const rounds: Round[] = []
  for (let distance = 1; distance < p; distance *= 2) {
    const moved = upTo(p).filter((j) => (j & distance) !== 0)
    const parts = moved.map((j) => held[j])
    const lengths = moved.map((j) => {
      const covered = j % (2 * distance)
      return lengthOf(ahead(-covered), ahead(j - covered))
    })
    const incoming = new Uint8Array(sumOf(lengths))
    for (let i = 0, at = 0; i < moved.length; at += lengths[i++]) held[moved[i]] = incoming.subarray(at, at + lengths[i])
    rounds.push({ distance, parts, incoming, outgoing: new Uint8Array(sumOf(parts.map((part) => part.length))) })
  }
  return function* () {
    for (const { distance, parts, outgoing, incoming } of rounds) {
      for (let i = 0, at = 0; i < parts.length; at += parts[i++].length) outgoing.set(parts[i], at)
      yield* shift(distance, outgoing, incoming)
    }
    for (let j = 1; j < p; j++) received[ahead(-j)].set(held[j])
  }
}

/**
 * Returns a task that fills `all` with the rows of all workers. Both arrays are in `site.memory`. Threads read in place, so `own` must stay
 * unchanged until their next exchange.
 */
export function joinRows(site: Site, own: ArrayBufferView, all: ArrayBufferView, rowBytes: number): () => Task {
  const { rank, worldSize, inPlace, blocks, ownRows } = site
  const { copyBytes } = exportsOn(all)
  const parts = blocks.map(({ start, end }) => bytesOf(all).subarray(start * rowBytes, end * rowBytes))
  const lengths = parts.map((part) => part.length)
  const joined = bytesOf(all).subarray(0, sumOf(lengths)) as U8
  return function* () {
    inPlace?.meet(ownRows * rowBytes, 1)
    for (let from = 0; from < worldSize; from++)
      if (inPlace || from === rank)
        copyBytes(own.byteOffset + (from - rank) * (inPlace?.stride ?? 0), parts[from].byteOffset, parts[from].length)
    // A shift does not copy this worker's own rows back.
    if (!inPlace) yield* worldSize === 2 ? site.shift(1, parts[rank], parts[1 - rank]) : site.gatherBlocks(joined, lengths)
  }
}

/** Like `site.gather`, but few workers use code that boosting runs anyway. Compiling another collective takes a large part of a short fit. */
export function* gatherBytes(site: Site, bytes: Uint8Array): Task<readonly U8[]> {
  const { rank, worldSize, sum } = site
  if (worldSize > 2) return yield* site.gather(bytes)
  const lengths = new Float64Array(worldSize)
  lengths[rank] = bytes.length
  yield* sum(lengths)
  const parts = Array.from(lengths, (length) => new Uint8Array(length))
  parts[rank].set(bytes)
  if (worldSize === 2) yield* site.swap(bytes, parts[1 - rank], Math.max(...lengths))
  return parts
}
