/** Tells Linux how memory will be used. On other systems, or without koffi, these functions do nothing. */
import type { Allocate } from './allocate.ts'
import { koffi } from './koffi.ts'

const advices = { dontNeed: 4, hugePage: 14, populate: 23 }
const leastHugeBytes = 2 ** 22
let madvise: ((address: number, bytes: number, advice: number) => number) | undefined

function advise(array: ArrayBufferView, advice: number): void {
  if (process.platform !== 'linux' || !('load' in koffi)) return
  madvise ??= koffi.load(null).func('int madvise(uintptr_t address, size_t bytes, int advice)')
  const address = Number(koffi.address(array))
  madvise(address - (address % 4096), array.byteLength, advice)
}

/** glibc keeps freed arrays of up to 32 MiB for later. This returns their pages. */
export function freeUnusedPages(): void {
  if (process.platform !== 'linux' || !('load' in koffi)) return
  try {
    koffi.load(null).func('int malloc_trim(size_t kept)')(0)
  } catch {
    // musl lacks this function, and returns such pages by itself.
  }
}

/** Frees the pages of a WebAssembly memory. They read as 0 afterwards. */
export const freePages = (buffer: ArrayBufferLike): void => advise(new Uint8Array(buffer), advices.dontNeed)

/**
 * Asks for pages of 2 MiB for a large new array, as NumPy does. Filling it then takes one page fault instead of 512. A smaller array gets
 * all its pages in one call.
 */
export function withHugePages<View extends ArrayBufferView>(array: View): View {
  if (array.byteLength >= leastHugeBytes) advise(array, advices.hugePage)
  else if (array.byteLength >= 2 ** 18) advise(array, advices.populate)
  return array
}

/** Gives large arrays pages of 2 MiB, so that the processor translates fewer addresses when it reads scattered rows. */
export function forScatteredReads(allocate: Allocate): Allocate {
  return (dtype, length, label) => {
    const array = allocate(dtype, length, label)
    return array.byteLength >= leastHugeBytes ? withHugePages(array) : array
  }
}
