/** Exchanges bytes between all workers, with one message for each pair and direction. */
import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import type { U8 } from '../../../base/memory/dtype.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'

const exchangeTag = 1

/**
 * Copies the start of `sent[r]` to worker r, and fills the start of `received[r]` from it. The arrays of a worker's own rank are ignored.
 * @param length - The number of bytes, which all workers must agree on. Arrays may be shorter.
 */
export function allToAll(site: Site, sent: readonly Uint8Array[], received: readonly Uint8Array[], length: number): Task {
  const { rank, worldSize } = site
  return worldSize === 2 ? site.swap(sent[1 - rank], received[1 - rank], length) : post(site, sent, received, length)
}

function* post(site: Site, sent: readonly Uint8Array[], received: readonly Uint8Array[], length: number): Task {
  const { rank, worldSize: p, send, receive } = site
  if (length === 0) return
  for (let to = (rank + 1) % p; to !== rank; to = (to + 1) % p) yield* send(to, exchangeTag, sent[to].subarray(0, length))
  for (let from = 0; from < p; from++)
    if (from !== rank) received[from].set((yield* receive(exchangeTag, from)).bytes.subarray(0, received[from].length))
}

/**
 * Returns a task that fills `all` with the rows of all workers. Both arrays are in `site.memory`. Threads read in place, so `own` must stay
 * unchanged until their next exchange.
 */
export function joinRows(site: Site, own: ArrayBufferView, all: ArrayBufferView, rowBytes: number): () => Task {
  const { rank, worldSize, inPlace, blocks, ownRows } = site
  const { copyBytes } = exportsOn(all)
  const parts = blocks.map(({ start, end }) => bytesOf(all).subarray(start * rowBytes, end * rowBytes))
  return function* () {
    inPlace?.meet(ownRows * rowBytes, 1)
    for (let from = 0; from < worldSize; from++)
      if (inPlace || from === rank)
        copyBytes(own.byteOffset + (from - rank) * (inPlace?.stride ?? 0), parts[from].byteOffset, parts[from].length)
    if (!inPlace) yield* allToAll(site, Array(worldSize).fill(parts[rank]), parts, ownRows * rowBytes)
  }
}

/** Like `site.gather`, but with code that boosting runs anyway. Compiling another collective takes a large part of a short fit. */
export function* gatherBytes(site: Site, bytes: Uint8Array): Task<readonly U8[]> {
  const { rank, worldSize, sum } = site
  const lengths = new Float64Array(worldSize)
  lengths[rank] = bytes.length
  yield* sum(lengths)
  const parts = Array.from(lengths, (length) => new Uint8Array(length))
  parts[rank].set(bytes)
  yield* allToAll(site, Array(worldSize).fill(bytes), parts, Math.max(...lengths))
  return parts
}
