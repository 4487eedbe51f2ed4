/** The thread that refreshes the locks of folders (folder-lock.ts), also while the driver computes or waits for the disk. */
import { readFileSync, writeFileSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import type { HeldLock } from './keep-fresh.ts'

let held = new Set<HeldLock>()
parentPort?.on('message', (locks: Set<HeldLock>) => {
  held = locks
})
setInterval(() => held.forEach(refresh), workerData as number)

function refresh({ path, own }: HeldLock): void {
  try {
    // A write sets the time by the clock of the file server. Every lock starts with this character, so none can be damaged.
    if (readFileSync(path, 'utf8') === own) writeFileSync(path, '{', { flag: 'r+' })
  } catch {
    // The file server may respond again in time.
  }
}
