import { type BlockLengths, blockRange } from '../communicator.ts'

/** The block `[start, end)` of `rank` when `length` elements are divided among `size` ranks, by `lengths` or else by `blockRange`. */
export function blockOf(length: number, size: number, rank: number, lengths?: BlockLengths): { start: number; end: number } {
  if (lengths === undefined) return blockRange(length, size, rank)
  let start = 0
  for (let before = 0; before < rank; before++) start += lengths[before] as number
  return { start, end: start + (lengths[rank] as number) }
}

/** The start of every block, and then the end of the last. */
export function edgesOf(length: number, size: number, lengths?: BlockLengths): number[] {
  const edges = [0]
  for (let rank = 0; rank < size; rank++)
    edges.push(lengths ? (edges[rank] as number) + (lengths[rank] as number) : blockRange(length, size, rank).end)
  return edges
}

/** Slices begin at multiples of this many elements, so that no two ranks write the same cache line. */
const sliceStep = 16

/** The elements `[start, end)` that `rank` processes when all ranks write to the same memory. */
export function sliceOf(length: number, size: number, rank: number): { start: number; end: number } {
  const steps = blockRange(Math.ceil(length / sliceStep), size, rank)
  return { start: Math.min(length, steps.start * sliceStep), end: Math.min(length, steps.end * sliceStep) }
}
