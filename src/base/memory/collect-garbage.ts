import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

type Collector = (options?: { type: 'minor' }) => void

let gc: Collector | undefined

/** Frees the unused objects of this thread. That takes milliseconds for `all`, and far less for the `young` ones. */
export function collectGarbage(objects: 'young' | 'all'): void {
  gc ??= findCollector()
  if (objects === 'all') gc()
  else gc({ type: 'minor' })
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
