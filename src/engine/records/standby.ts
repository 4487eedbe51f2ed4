import { setTimeout as sleep } from 'node:timers/promises'
import { lockExpiresMs, readLock } from './folder-lock.ts'
import type { RunSummary } from './record.ts'
import { readConfig, readSummary } from './run-folder.ts'

const lookEveryMs = 500

/**
 * Waits until the run in a folder has ended, or its driver is lost. The run need not have started yet.
 * Only the clock of this process is used to see that a lock stays unchanged. That also gives the surviving workers time to save.
 */
export async function standBy(dir: string): Promise<RunSummary['status'] | 'lost'> {
  let last = { state: '', since: 0 }
  for (; ; await sleep(lookEveryMs)) {
    const hasBegun = readConfig(dir) !== undefined
    const lock = readLock(dir)
    const state = `${hasBegun} ${lock?.refreshedAt}`
    if (state !== last.state) last = { state, since: performance.now() }
    // A driver that was ended by a second Ctrl-C leaves neither a lock nor a summary.
    else if (hasBegun && !lock) return readSummary(dir)?.status ?? 'interrupted'
    else if (lock && !lock.isHeld && performance.now() - last.since >= lockExpiresMs) return 'lost'
  }
}
