import { exportsFor } from '../../base/kernels/load.ts'
import { reduceAt, reduceBothAt } from '../../base/kernels/reduce-both.ts'
import { bytesPerElement, type DType, dtypeOf, type NumericArray } from '../../base/memory/dtype.ts'
import type { ReduceOp } from '../communicator.ts'
import { blockOf } from '../collectives/blocks.ts'
import type { Passed } from '../collectives/direct.ts'
import type { ControlBlock } from '../control/control-block.ts'
import { slot } from '../control/control-layout.ts'
import { copy, fold } from '../core/fold.ts'
import type { CollectiveOperation } from '../core/header.ts'

/** The arrays that the ranks of a group have passed to a collective, located by the offsets that they published. */
export class PeerArrays {
  readonly #control: ControlBlock
  readonly #size: number
  readonly #views = new Map<number, NumericArray>()

  /** @param size - Number of ranks in the group */
  constructor(control: ControlBlock, size: number) {
    this.#control = control
    this.#size = size
  }

  /** @param slotOf - First word of a rank's slot */
  passedTo(operation: CollectiveOperation, slotOf: (rank: number) => number): Passed {
    const { words, segment } = this.#control
    const dtype = dtypeOf(operation.kind === 'scatter' ? operation.into : ((operation as { data: NumericArray }).data ?? nothing))
    const offset = (rank: number): number => (words[slotOf(rank) + slot.dataOffset] as number) >>> 0
    return {
      data: (rank) => this.#view(dtype, offset(rank), this.#lengthOf(operation, rank, slotOf)),
      foldBoth: (op, start, end) => {
        const from = start * bytesPerElement(dtype)
        reduceBothAt(exportsFor(segment), op, dtype, offset(0) + from, offset(1) + from, end - start)
      },
    }
  }

  /** Reduces the arrays of all ranks into `into`, in rank order. */
  reduceInto(into: NumericArray, op: ReduceOp, slotOf: (rank: number) => number): void {
    const { words, segment } = this.#control
    const dtype = dtypeOf(into)
    const offset = (rank: number): number => (words[slotOf(rank) + slot.dataOffset] as number) >>> 0
    if (into.buffer === segment.buffer) {
      const kernels = exportsFor(segment)
      const at = into.byteOffset
      reduceAt(kernels, op, dtype, offset(0), offset(1), at, into.length)
      for (let rank = 2; rank < this.#size; rank++) reduceAt(kernels, op, dtype, at, offset(rank), at, into.length)
      return
    }
    copy(this.#view(dtype, offset(0), into.length), into)
    for (let rank = 1; rank < this.#size; rank++) fold(op, into, this.#view(dtype, offset(rank), into.length), into)
  }

  #lengthOf(operation: CollectiveOperation, rank: number, slotOf: (rank: number) => number): number {
    if (operation.kind === 'allGather' || operation.kind === 'gather') {
      const lengths = operation.kind === 'allGather' ? operation.lengths : undefined
      const { start, end } = blockOf((operation.into as NumericArray).length, this.#size, rank, lengths)
      return end - start
    }
    if (operation.kind === 'scatter') return this.#control.words[slotOf(rank) + slot.header + 5] as number
    return operation.kind === 'barrier' ? 0 : operation.data.length
  }

  /** Views are cached, because a training step passes the same arrays each time. */
  #view(dtype: DType, byteOffset: number, length: number): NumericArray {
    const known = this.#views.get(byteOffset)
    if (known !== undefined && known.length === length && dtypeOf(known) === dtype) return known
    if (this.#views.size > 1024) this.#views.clear()
    const { segment } = this.#control
    const view = segment.view({ segment: segment.id, byteOffset, length, dtype })
    this.#views.set(byteOffset, view)
    return view
  }
}

const nothing = new Uint8Array(0)
