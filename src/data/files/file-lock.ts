/**
 * A lock that names its owner, so the next command takes over at once after a kill. `proper-lockfile` knows only the age of a lock: it
 * waits for 10 s after a kill, and takes the lock from a living owner that pauses for as long.
 */
import { open, readFile, rm, stat, utimes } from 'node:fs/promises'
import { hostname } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'

const pollMs = 100
/** The owner renews its lock at this interval. */
const renewMs = 5000
/** A lock that was not renewed for this long is stale. This detects owners that are suspended, or that ended on another machine. */
const staleMs = 120_000

/**
 * Runs `work` while this process holds the lock file. Other processes wait, and take over the lock if its owner has ended. If the lock file
 * cannot be created, `work` runs without a lock. `onWait` is called regularly while another process holds the lock.
 */
export async function withFileLock<R>(
  path: string,
  signal: AbortSignal | undefined,
  work: () => Promise<R>,
  onWait?: () => void,
): Promise<R> {
  for (;;) {
    throwIfAborted(signal, `data: waiting for ${path}`)
    try {
      const file = await open(path, 'wx')
      await file.writeFile(`${hostname()} ${process.pid}`)
      await file.close()
      break
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') return work()
    }
    if (await isLeftBehind(path)) await rm(path, { force: true })
    else await pause(pollMs).then(onWait)
  }
  const renewing = setInterval(() => {
    const seconds = (performance.timeOrigin + performance.now()) / 1000
    utimes(path, seconds, seconds).catch(() => undefined)
  }, renewMs).unref()
  try {
    return await work()
  } finally {
    clearInterval(renewing)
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
