/**
 * Keeps the memory of a finished run for the next run, because used pages are ten times as fast to access as new ones.
 * Memory that is not reused is returned to the operating system explicitly. The garbage collector does not know its size, and may keep it
 * for minutes.
 */
import { giveBackOnDemand } from './machine.ts'
import { freePages } from './pages.ts'

/** How long memory is kept, in ms. */
const restMs = 5000
/** In pages of 64 KiB: the smallest memory that is worth keeping, and the limit for all kept memory together. */
const [fewestPages, mostPages] = [2 ** 4, 2 ** 14]

const largePages = 2 ** 9

/** The kept memories, oldest first. */
const resting = new Map<WebAssembly.Memory, NodeJS.Timeout>()

const pagesOf = (memory: WebAssembly.Memory): number => memory.buffer.byteLength / 2 ** 16

/** Keeps `memory` for a while, and releases older memory if the limit is exceeded. The caller must not use it any more. */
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

/** Returns a kept memory of `pages` pages or up to 25% more. It still has its old contents. */
export function takeMemory(pages: number): WebAssembly.Memory | undefined {
  const memory = [...resting.keys()].find((each) => pagesOf(each) >= pages && pagesOf(each) <= 1.25 * pages)
  if (memory) wake(memory)
  // Release the rows of the last run before a large new run allocates its own.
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

function giveBack(memory: WebAssembly.Memory): void {
  wake(memory)
  freePages(memory.buffer)
}
