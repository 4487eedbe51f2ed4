import { koffi } from './koffi.ts'

/** Keeps a native library that has been loaded until the process ends: threads that outlive it would still call it, at the latest when they end. */
export function keepLoaded(file: string): void {
  const nowAndNeverDelete: Partial<Record<NodeJS.Platform, number>> = { linux: 0x1002, darwin: 0x82 }
  const flags = nowAndNeverDelete[process.platform]
  if (flags === undefined) return
  koffi.load(null).func('void *dlopen(const char *file, int flags)')(file, flags)
}
