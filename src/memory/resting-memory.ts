/**
 * Memory of a run that has ended, for the next one: pages that were touched before take a tenth of the time of new ones. What no run takes is given back to
 * the system at once: the garbage collector does not see how much hangs on it, and may leave it there for minutes.
 * @packageDocumentation
 */
import { koffi } from './koffi.ts'
import { giveBackOnDemand } from './machine.ts'

/** How long it is kept, in ms. */
const restMs = 5000
/** Pages of 64 KiB: smaller memory is not worth keeping, and no more than the second number is kept in all. */
const [fewestPages, mostPages] = [2 ** 4, 2 ** 14]

const largePages = 2 ** 9

/** The oldest first. */
const resting = new Map<WebAssembly.Memory, NodeJS.Timeout>()

const pagesOf = (memory: WebAssembly.Memory): number => memory.buffer.byteLength / 2 ** 16

/** Keeps the memory for a while; what was kept before goes where there is no room for both. Nobody may use it any more. */
export function restMemory(memory: WebAssembly.Memory): void {
  let pages = pagesOf(memory)
  if (pages < fewestPages) return
  if (pages > mostPages) {
    giveBack(memory)
    return
  }
  for (const other of [...resting.keys()].reverse()) {
    pages += pagesOf(other)
    if (pages > mostPages) giveBack(other)
  }
  resting.set(memory, setTimeout(() => giveBack(memory), restMs).unref())
  giveBackOnDemand(giveBackAll)
}

/** Memory of so many pages or somewhat more, with whatever it holds. */
export function takeMemory(pages: number): WebAssembly.Memory | undefined {
  const memory = [...resting.keys()].find((each) => pagesOf(each) >= pages && pagesOf(each) <= 1.25 * pages)
  if (memory) wake(memory)
  // The rows of the last run must not lie beside those of a large new one.
  else if (pages > largePages) giveBackAll()
  return memory
}

function giveBackAll(): void {
  for (const memory of [...resting.keys()]) giveBack(memory)
}

function wake(memory: WebAssembly.Memory): void {
  clearTimeout(resting.get(memory))
  resting.delete(memory)
}

/** What `madvise` is told on Linux, so that pages go and read as 0 from then on. */
const dontNeed = 4
let advise: ((address: bigint, bytes: number, advice: number) => number) | undefined

function giveBack(memory: WebAssembly.Memory): void {
  wake(memory)
  if (process.platform !== 'linux') return
  advise ??= koffi.load(null).func('int madvise(uintptr_t address, size_t bytes, int advice)')
  advise(koffi.address(new Uint8Array(memory.buffer)), memory.buffer.byteLength, dontNeed)
}
