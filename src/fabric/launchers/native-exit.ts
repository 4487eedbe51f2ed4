import { koffi } from '../../base/memory/koffi.ts'
import { runCleanups } from '../../base/before-exit.ts'

/**
 * Ends the process at once with libc's `_exit`. This skips exit handlers, which would wait for threads that are stuck in native code.
 * Use it as a last resort, after all output is written.
 */
export function exitNow(code: number): never {
  runCleanups()
  try {
    const name = process.platform === 'darwin' ? 'libSystem.B.dylib' : 'libc.so.6'
    if (process.platform !== 'win32') koffi.load(name).func('_exit', 'void', ['int'])(code)
  } catch {
    // libc was not found. SIGKILL also ends the process, but loses the exit code.
    process.kill(process.pid, 'SIGKILL')
  }
  process.exit(code)
}
