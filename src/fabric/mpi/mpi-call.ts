/** Translates an operation into an MPI call. */
import { dtypeOf, type NumericArray } from '../../base/memory/dtype.ts'
import { blockOf } from '../collectives/blocks.ts'
import type { BlockLengths } from '../communicator.ts'
import { copy } from '../core/fold.ts'
import type { CollectiveOperation } from '../core/header.ts'
import { part } from '../collectives/link.ts'
import { type CallName, countOf, type Memory, type Mpi, type Pointer } from './bindings.ts'

/** An MPI function and its arguments. */
export interface PreparedCall {
  readonly name: CallName
  readonly args: readonly (Memory | number)[]
  /** Runs after the call has completed. */
  readonly after?: () => void
}

/** The call for `operation` on `comm`. */
export function mpiCall(mpi: Mpi, comm: Pointer, operation: CollectiveOperation, rank: number, size: number): PreparedCall {
  const type = (array: NumericArray): Pointer => mpi.datatypes[dtypeOf(array)]
  switch (operation.kind) {
    case 'barrier':
      return { name: 'MPI_Barrier', args: [comm] }
    case 'broadcast': {
      const { data, root } = operation
      return { name: 'MPI_Bcast', args: [data, countOf(data), type(data), root, comm] }
    }
    case 'reduce': {
      const { data, op, root } = operation
      const [from, into]: [Memory, Memory] = rank === root ? [mpi.inPlace, data] : [data, null]
      return { name: 'MPI_Reduce', args: [from, into, countOf(data), type(data), mpi.ops[op], root, comm] }
    }
    case 'allReduce': {
      const { data, op } = operation
      return { name: 'MPI_Allreduce', args: [mpi.inPlace, data, countOf(data), type(data), mpi.ops[op], comm] }
    }
    case 'reduceScatter':
      return reduceScatter(mpi, comm, operation, size, type(operation.data))
    case 'allGather': {
      const { data, into, lengths } = operation
      const { counts, starts } = blocksOf(into.length, size, lengths)
      const start = starts[rank] as number
      if (overlap(data, into)) copy(data, part(into, start, start + data.length))
      const from: readonly (Memory | number)[] = overlap(data, into) ? [mpi.inPlace, 0, type(into)] : [data, countOf(data), type(data)]
      return { name: 'MPI_Allgatherv', args: [...from, into, counts, starts, type(into), comm] }
    }
    case 'gather': {
      const { data, into, root } = operation
      const { counts, starts } = blocksOf(into?.length ?? 0, size)
      const inPlace = rank === root && into !== undefined && overlap(data, into)
      if (inPlace) copy(data, part(into, starts[rank] as number, (starts[rank] as number) + data.length))
      const from: readonly (Memory | number)[] = inPlace ? [mpi.inPlace, 0, type(data)] : [data, countOf(data), type(data)]
      return { name: 'MPI_Gatherv', args: [...from, into ?? null, counts, starts, type(data), root, comm] }
    }
    case 'scatter': {
      const { data, into, root } = operation
      const { counts, starts } = blocksOf(data?.length ?? 0, size)
      const inPlace = rank === root && data !== undefined && overlap(data, into)
      const to: readonly (Memory | number)[] = inPlace ? [mpi.inPlace, 0, type(into)] : [into, countOf(into), type(into)]
      const args = [data ?? null, counts, starts, type(into), ...to, root, comm]
      const own = (starts[rank] as number) ?? 0
      return { name: 'MPI_Scatterv', args, ...(inPlace ? { after: () => copy(part(data, own, own + into.length), into) } : {}) }
    }
    case 'allToAll': {
      const { data, into } = operation
      const block = data.length / size
      const from: readonly (Memory | number)[] =
        data.byteOffset === into.byteOffset && overlap(data, into) ? [mpi.inPlace, 0, type(data)] : [data, block, type(data)]
      return { name: 'MPI_Alltoall', args: [...from, into, block, type(into), comm] }
    }
  }
}

function reduceScatter(
  mpi: Mpi,
  comm: Pointer,
  operation: CollectiveOperation & { kind: 'reduceScatter' },
  size: number,
  type: Pointer,
): PreparedCall {
  const { data, into, op, lengths } = operation
  const { counts } = blocksOf(data.length, size, lengths)
  // `data` may be overwritten, but MPI still rejects an output that overlaps it.
  const inside = overlap(data, into)
  const target = inside ? new (into.constructor as new (length: number) => NumericArray)(into.length) : into
  const args = [data, target, counts, type, mpi.ops[op], comm]
  return { name: 'MPI_Reduce_scatter', args, ...(inside ? { after: () => copy(target, into) } : {}) }
}

/** Lengths and starts of all ranks' blocks of `length` elements. */
function blocksOf(length: number, size: number, lengths?: BlockLengths): { counts: Int32Array; starts: Int32Array } {
  const counts = new Int32Array(size)
  const starts = new Int32Array(size)
  for (let rank = 0; rank < size; rank++) {
    const { start, end } = blockOf(length, size, rank, lengths)
    starts[rank] = start
    counts[rank] = end - start
  }
  return { counts, starts }
}

/** Whether two arrays share bytes. MPI forbids that for its two buffers, and requires MPI_IN_PLACE instead. */
function overlap(a: NumericArray, b: NumericArray): boolean {
  if (a.buffer !== b.buffer) return false
  return a.byteOffset < b.byteOffset + b.byteLength && b.byteOffset < a.byteOffset + a.byteLength
}
