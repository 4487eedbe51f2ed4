/** Work that must happen even if the process ends at once, without its exit handlers. */
const cleanups = new Set<() => void>()

/** Makes `exitNow` call `cleanup` first. @returns a function that cancels this */
export function beforeExitNow(cleanup: () => void): () => void {
  cleanups.add(cleanup)
  return () => cleanups.delete(cleanup)
}

export function runCleanups(): void {
  for (const cleanup of cleanups) cleanup()
}
