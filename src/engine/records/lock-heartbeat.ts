/** The thread that refreshes a folder's lock (folder-lock.ts), also while the driver computes or waits for the disk. */
import { readFileSync, writeFileSync } from 'node:fs'
import { workerData } from 'node:worker_threads'

const { path, own, everyMs } = workerData as { path: string; own: string; everyMs: number }
setInterval(() => {
  try {
    // A write sets the time by the clock of the file server. Every lock starts with this character, so none can be damaged.
    if (readFileSync(path, 'utf8') === own) writeFileSync(path, '{', { flag: 'r+' })
  } catch {
    // The file server may respond again in time.
  }
}, everyMs)
