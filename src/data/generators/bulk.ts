/**
 * Generates many counter-based random numbers of one row at once: u(seed, stream, row, j) and z(seed, stream, row, j) for j = 0, 1, …. The
 * values equal those of `u` and `z` in rng.ts. This code is faster, because it uses all four words of each Philox block and computes four
 * blocks at once. A number depends only on its four indices, so any worker can generate rows in any order.
 */
import { BackendError } from '../../base/errors.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import { kernelsFor } from '../../base/kernels/load.ts'
import { fallbackKernels } from '../../base/kernels/fallback.ts'
import { allocationBytes } from '../../base/memory/handle.ts'
import { Segment } from '../../base/memory/segment.ts'

/** Maximum number of words per kernel call. The kernel is fastest for multiples of `stepWords`. */
const chunkWords = 4096
const stepWords = 16

const unit = 2 ** -32
const turn = 2 * Math.PI

/** into[j] = u(seed, stream, row, j) for j < count. */
export function fillUniforms(seed: number, stream: number, row: number, count: number, into: Float64Array): void {
  for (let start = 0; start < count; start += chunkWords) {
    const length = Math.min(chunkWords, count - start)
    const words = wordsOf(seed, stream, row, start, length)
    for (let i = 0; i < length; i++) into[start + i] = (words[i] + 0.5) * unit
  }
}

/** into[j] = z(seed, stream, row, j), standard normal, for j < count. */
export function fillNormals(seed: number, stream: number, row: number, count: number, into: Float64Array): void {
  for (let start = 0; start < count; start += chunkWords) {
    const length = Math.min(chunkWords, count - start)
    const words = wordsOf(seed, stream, row, start, length)
    for (let i = 0; i < length; i += 2) {
      const radius = Math.sqrt(-2 * Math.log((words[i] + 0.5) * unit))
      const angle = turn * ((words[i + 1] + 0.5) * unit)
      into[start + i] = radius * Math.cos(angle)
      if (i + 1 < length) into[start + i + 1] = radius * Math.sin(angle)
    }
  }
}

/**
 * Calls `use` with consecutive parts of word(seed, stream, row, j) for j < count. Each part is overwritten by the next.
 * @param first - The parts that end before this word are skipped
 */
export function forEachWords(
  seed: number,
  stream: number,
  row: number,
  count: number,
  use: (words: Uint32Array, start: number) => void,
  first = 0,
): void {
  for (let start = first - (first % chunkWords); start < count; start += chunkWords) {
    const length = Math.min(chunkWords, count - start)
    use(wordsOf(seed, stream, row, start, length).subarray(0, length), start)
  }
}

interface Scratch {
  readonly kernels: Pick<Kernels, 'philox'>
  readonly words: Uint32Array
  /** Views of `words` for the kernel. The view at index n has n·16 words. */
  readonly views: readonly Int32Array[]
}

/** Each thread allocates this once and keeps it. */
let scratch: Scratch | undefined

function makeScratch(): Scratch {
  const segment = Segment.create(allocationBytes('int32', chunkWords), 'random words')
  const whole = segment.allocate('int32', chunkWords)
  const views = Array.from({ length: chunkWords / stepWords + 1 }, (_, n) => whole.subarray(0, n * stepWords))
  return { kernels: kernelsOf(segment), words: new Uint32Array(whole.buffer, whole.byteOffset, chunkWords), views }
}

// kernels.wasm is missing if the sources were not built. The JavaScript kernels give the same words, but more slowly.
function kernelsOf(segment: Segment): Scratch['kernels'] {
  try {
    return kernelsFor(segment)
  } catch (error) {
    if (error instanceof BackendError) return fallbackKernels
    throw error
  }
}

/** Returns an array that starts with `count` words from word `first` on. The next call overwrites it. */
function wordsOf(seed: number, stream: number, row: number, first: number, count: number): Uint32Array {
  scratch ??= makeScratch()
  scratch.kernels.philox(seed, stream, row, first, scratch.views[Math.ceil(count / stepWords)])
  return scratch.words
}
