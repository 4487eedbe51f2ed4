/**
 * Collectives for ranks that can access all buffers (threads, virtual). Each rank copies and reduces directly, without messages.
 *
 *   allReduce, p = 3: rank r reduces slice r of all buffers in rank order and writes it back to all of them
 *
 *              slice 0   slice 1   slice 2
 *   rank 0     ███████   .......   .......        Σ = ((x₀ + x₁) + x₂): the same order for every element,
 *   rank 1     .......   ███████   .......        so the result does not depend on which rank computes it
 *   rank 2     .......   .......   ███████
 *
 * Each rank writes only its own slice or its own array, so all ranks can work at the same time.
 */
import type { NumericArray } from '../../base/memory/dtype.ts'
import { type BlockLengths, blockRange, type ReduceOp } from '../communicator.ts'
import { copy, fold } from '../core/fold.ts'
import type { CollectiveOperation } from '../core/header.ts'
import { blockOf, sliceOf } from './blocks.ts'
import { part } from './link.ts'

/** The arrays that the ranks passed. */
export interface Passed {
  data(rank: number): NumericArray
  /** Reduces elements `[start, end)` of two ranks and writes the result to both, if one kernel can do that. */
  foldBoth?(op: ReduceOp, start: number, end: number): void
}

/** Elements to reduce at a time over all ranks (32 KiB of float32), so that the partial result stays in the cache. */
const tileLength = 8192

/** Does the work of `rank` in a collective. All ranks must have arrived, and none may continue until all have done their work. */
export function directShare(operation: CollectiveOperation, rank: number, size: number, passed: Passed): void {
  switch (operation.kind) {
    case 'barrier':
      return
    case 'broadcast':
      if (rank !== operation.root) copy(passed.data(operation.root), operation.data)
      return
    case 'reduce':
      foldRange(operation.op, sliceOf(operation.data.length, size, rank), size, passed, operation.root)
      return
    case 'allReduce': {
      const { op, data, slicedLength = 0 } = operation
      if (slicedLength > 0) foldRange(op, sliceOf(slicedLength, size, rank), size, passed, rank)
      const { start, end } = sliceOf(data.length - slicedLength, size, rank)
      foldRange(op, { start: slicedLength + start, end: slicedLength + end }, size, passed)
      return
    }
    case 'reduceScatter': {
      const block = blockOf(operation.data.length, size, rank, operation.lengths)
      foldRange(operation.op, block, size, passed, rank)
      copy(part(operation.data, block.start, block.end), operation.into)
      return
    }
    case 'allGather':
      gatherBlocks(operation.into, size, passed, operation.lengths)
      return
    case 'gather':
      if (rank === operation.root) gatherBlocks(operation.into as NumericArray, size, passed)
      return
    case 'scatter': {
      const data = passed.data(operation.root)
      const { start, end } = blockRange(data.length, size, rank)
      copy(part(data, start, end), operation.into)
      return
    }
    case 'allToAll': {
      const block = operation.data.length / size
      for (let peer = 0; peer < size; peer++) {
        copy(part(passed.data(peer), rank * block, (rank + 1) * block), part(operation.into, peer * block, (peer + 1) * block))
      }
      return
    }
  }
}

function gatherBlocks(into: NumericArray, size: number, passed: Passed, lengths?: BlockLengths): void {
  for (let peer = 0; peer < size; peer++) {
    const { start, end } = blockOf(into.length, size, peer, lengths)
    copy(passed.data(peer), part(into, start, end))
  }
}

/** Reduces a range of all buffers in rank order, and writes it to the buffer of `target` (default: to all buffers). */
function foldRange(op: ReduceOp, { start, end }: { start: number; end: number }, size: number, passed: Passed, target?: number): void {
  if (start === end || size === 1) return
  if (size === 2 && target === undefined && passed.foldBoth !== undefined) {
    passed.foldBoth(op, start, end)
    return
  }
  const step = size === 2 ? end - start : tileLength
  for (let tile = start; tile < end; tile += step) {
    const stop = Math.min(end, tile + step)
    const first = part(passed.data(0), tile, stop)
    const result = part(passed.data(target ?? 0), tile, stop)
    let sum = first
    for (let peer = 1; peer < size; peer++) {
      // The target's buffer can hold the partial result only after its own term was added.
      const into = peer < (target ?? 0) ? first : result
      fold(op, sum, part(passed.data(peer), tile, stop), into)
      sum = into
    }
    if (target === undefined) for (let peer = 1; peer < size; peer++) copy(result, part(passed.data(peer), tile, stop))
  }
}
