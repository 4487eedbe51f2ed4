import { open, readFile, rm, stat } from 'node:fs/promises'
import { hostname } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { AbortError } from '../../errors.ts'

const pollMs = 100
/** A lock of this age is stale, regardless of its owner. */
const staleMs = 3_600_000

/**
 * Runs `work` while this process holds the lock file. Other processes wait, and take over the lock if its owner has ended. If the lock file
 * cannot be created, `work` runs without a lock.
 */
export async function withFileLock<R>(path: string, signal: AbortSignal | undefined, work: () => Promise<R>): Promise<R> {
  for (;;) {
    if (signal?.aborted) throw new AbortError(`data: waiting for ${path} was stopped`)
    try {
      const file = await open(path, 'wx')
      await file.writeFile(`${hostname()} ${process.pid}`)
      await file.close()
      break
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') return work()
    }
    if (await isLeftBehind(path)) await rm(path, { force: true })
    else await pause(pollMs)
  }
  try {
    return await work()
  } finally {
    await rm(path, { force: true })
  }
}

async function isLeftBehind(path: string): Promise<boolean> {
  try {
    const [host, pid] = (await readFile(path, 'utf8')).split(' ')
    const age = performance.timeOrigin + performance.now() - (await stat(path)).mtimeMs
    // The lock may be so new that its owner has not yet written its name.
    if (host === '' || pid === undefined) return age > 10_000
    if (age > staleMs) return true
    if (host !== hostname() || Number(pid) === process.pid) return false
    process.kill(Number(pid), 0)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH'
  }
}
