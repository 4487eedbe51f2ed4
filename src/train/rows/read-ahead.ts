import { koffi } from '../../memory/koffi.ts'

/** `POSIX_FADV_WILLNEED` */
const willNeed = 3

let advise: ((fd: number, position: number, bytes: number, advice: number) => number) | undefined

/** Asks Linux to read a part of a file into its cache in the background. Does nothing on other systems. */
export function readAhead(fd: number, position: number, bytes: number): void {
  if (process.platform !== 'linux' || bytes === 0) return
  advise ??= koffi.load(null).func('int posix_fadvise(int fd, int64_t position, int64_t bytes, int advice)')
  advise(fd, position, bytes, willNeed)
}
