import { koffi } from '../../memory/koffi.ts'

const cleanups = new Set<() => void>()

/** Has {@link exitNow} call `cleanup` first. @returns what takes that back */
export function beforeExitNow(cleanup: () => void): () => void {
  cleanups.add(cleanup)
  return () => cleanups.delete(cleanup)
}

/**
 * Ends the process at once with libc's `_exit`: no exit handlers, which would wait for threads that are stuck in native code. The last resort,
 * after everything has been said.
 */
export function exitNow(code: number): never {
  for (const cleanup of cleanups) cleanup()
  try {
    const name = process.platform === 'darwin' ? 'libSystem.B.dylib' : 'libc.so.6'
    if (process.platform !== 'win32') koffi.load(name).func('_exit', 'void', ['int'])(code)
  } catch {
    // No such library: SIGKILL loses the code but ends the process all the same.
    process.kill(process.pid, 'SIGKILL')
  }
  process.exit(code)
}
