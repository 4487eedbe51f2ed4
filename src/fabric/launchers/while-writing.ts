import { existsSync, readFileSync } from 'node:fs'
import { within } from '../within.ts'

/** A process is stuck if it writes fewer bytes than this to files and sockets in this time. */
const least = { bytes: 1e6, ms: 60_000 } as const

/** Waits for `work` for as long as this process keeps writing. Only Linux counts the bytes; other systems wait for a minute. */
export async function whileWriting(work: Promise<unknown> | undefined): Promise<void> {
  const done = Promise.resolve(work).then(() => true)
  for (;;) {
    const before = writtenBytes()
    if ((await within(least.ms, done)) || writtenBytes() - before < least.bytes) return
  }
}

function writtenBytes(): number {
  return existsSync('/proc/self/io') ? Number(/wchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))?.[1] ?? 0) : 0
}
