import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

type Collector = (options?: { type: 'minor' }) => void

let gc: Collector | undefined

/** Frees the unused objects of this thread. That takes milliseconds for `all`, and far less for the `young` ones. */
export function collectGarbage(objects: 'young' | 'all'): void {
  gc ??= findCollector()
  if (objects === 'all') gc()
  else gc({ type: 'minor' })
}

/** V8 starts a full collection after two to three times as many bytes of new arrays. */
const garbageBytes = 2 ** 22
let leastArrayBytes = Infinity

/**
 * Frees the arrays of finished blocks, if there are many new ones. Call it for each block of a pass. Such arrays hardly fill the young
 * generation, so V8 would leave them to full collections, which would take a tenth of the time.
 */
export function collectBlocks(): void {
  const bytes = getHeapStatistics().external_memory
  leastArrayBytes = Math.min(leastArrayBytes, bytes)
  if (bytes < leastArrayBytes + garbageBytes) return
  collectGarbage('young')
  leastArrayBytes = bytes
}

/** The flag is reset, because V8 rejects all saved bytecode under other flags, and later threads would start slowly. */
function findCollector(): Collector {
  const exposed = () => runInNewContext('globalThis.gc') as Collector | undefined
  let found = exposed()
  // Another thread may reset the flag too early.
  while (found === undefined) {
    setFlagsFromString('--expose-gc')
    found = exposed()
    setFlagsFromString('--no-expose-gc')
  }
  return found
}
