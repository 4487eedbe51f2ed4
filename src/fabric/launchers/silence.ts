/** Interval between heartbeats, and between checks for them, in ms. */
export const beatMs = 250

/** Notices when the other end of a connection stops sending. */
export interface SilenceWatch {
  /** Call this whenever something has been received. */
  heard(): void
  end(): void
}

/**
 * Calls `onSilence` when nothing has been received for `ms`. It counts its own checks instead of reading a clock, so the time in which this
 * thread was busy or suspended (Ctrl-Z) does not count.
 */
export function watchSilence(ms: number, onSilence: () => void): SilenceWatch {
  let checks = 0
  const timer = setInterval(() => {
    if (++checks === Math.ceil(ms / beatMs)) onSilence()
  }, beatMs)
  return {
    heard() {
      checks = 0
    },
    end: () => clearInterval(timer),
  }
}
