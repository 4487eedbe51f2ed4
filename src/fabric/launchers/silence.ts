/** Extra time to read pending data before silence is reported, in ms. */
const secondLookMs = 1000

/** Notices when the other end of a connection stops sending. */
export interface SilenceWatch {
  /** Call this whenever something has been received. */
  heard(): void
  end(): void
}

/**
 * Calls `onSilence` when nothing has been received for `ms`. Data that this process sends does not count, because the system accepts it although the other
 * host is gone. The process itself may have been stopped (Ctrl-Z) or busy, so it first gets the time to read what has arrived meanwhile.
 */
export function watchSilence(ms: number, onSilence: () => void): SilenceWatch {
  let second: NodeJS.Timeout | undefined
  const first = setTimeout(() => {
    second = setTimeout(onSilence, secondLookMs)
  }, ms)
  return {
    heard() {
      clearTimeout(second)
      first.refresh()
    },
    end() {
      clearTimeout(first)
      clearTimeout(second)
    },
  }
}
