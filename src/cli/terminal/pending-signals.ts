import { createRequire } from 'node:module'
import { constants } from 'node:os'
import type Koffi from 'koffi'

/** The values of `UV_SIGNAL` and `UV_RUN_NOWAIT`. */
const [signalHandle, withoutWaiting] = [16, 2]

export interface PendingSignals {
  /** The signals since the last call. */
  take(): NodeJS.Signals[]
  close(): void
}

/**
 * Collects Ctrl-C and SIGTERM while the event loop is blocked. libuv reports a signal to all its loops, so a second loop sees it, and Node's
 * listeners still get it later. Undefined if this build of Node does not export libuv.
 */
export function watchPendingSignals(): PendingSignals | undefined {
  try {
    // Most commands start faster without koffi.
    return onSecondLoop(createRequire(import.meta.url)('koffi') as typeof Koffi)
  } catch {
    return undefined
  }
}

function onSecondLoop(koffi: typeof Koffi): PendingSignals {
  const node = koffi.load(null)
  const run = node.func('int uv_run(void *loop, int mode)')
  const loop: unknown = node.func('void *uv_loop_new()')()
  const seen: NodeJS.Signals[] = []
  const note = (_: unknown, signal: number): void => void seen.push(signal === constants.signals.SIGINT ? 'SIGINT' : 'SIGTERM')
  const onSignal = koffi.register(note, koffi.pointer(koffi.proto('void', ['void *', 'int'])))
  const handles = [constants.signals.SIGINT, constants.signals.SIGTERM].map((signal) => {
    const handle: unknown = koffi.alloc('uint8', Number(node.func('size_t uv_handle_size(int type)')(signalHandle)))
    node.func('int uv_signal_init(void *loop, void *handle)')(loop, handle)
    node.func('int uv_signal_start(void *handle, void *callback, int signal)')(handle, onSignal, signal)
    return handle
  })
  return {
    take() {
      run(loop, withoutWaiting)
      return seen.splice(0)
    },
    close() {
      for (const handle of handles) node.func('void uv_close(void *handle, void *callback)')(handle, null)
      // The loop ends when it has closed its handles.
      run(loop, 0)
      node.func('int uv_loop_close(void *loop)')(loop)
      for (const memory of [...handles, loop]) koffi.free(memory)
      koffi.unregister(onSignal)
    },
  }
}
