/** Resident memory of this process at its highest, as Linux counts it. */
import { readFileSync, writeFileSync } from 'node:fs'

/** The peak resident memory in bytes, or undefined if the operating system does not report it. */
export function peakBytes(): number | undefined {
  try {
    const line = /^VmHWM:\s+(\d+) kB/m.exec(readFileSync('/proc/self/status', 'utf8'))
    return line === null ? undefined : Number(line[1]) * 1024
  } catch {
    return undefined
  }
}

/** Resets the peak to the current resident memory, if the operating system allows it. */
export function forgetPeak(): void {
  try {
    writeFileSync('/proc/self/clear_refs', '5')
  } catch {
    // The measurement is then relative to the peak of the imports.
  }
}
