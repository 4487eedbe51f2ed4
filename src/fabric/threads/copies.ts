import { type DType, dtypeOf, type NumericArray } from '../../base/memory/dtype.ts'
import type { ControlBlock } from '../control/control-block.ts'
import { copyBytes, numCopies } from '../control/control-layout.ts'
import type { Lane } from '../control/lane.ts'

/**
 * Copies of the small arrays that a thread passes to the collectives of one group. The other ranks read the copy, so this rank does not have to
 * wait for them before its program may change the array. There are two places. A place is used again once all ranks are done with it.
 *
 * Two ranks that filled their places with different collectives would wait for each other for ever. So the collectives get the places in the
 * order of their start. Each group has its own places, because ranks may start those of different groups in any order.
 */
export class Copies {
  readonly #control: ControlBlock
  readonly #at: number
  readonly #hasEnded: (number: number) => boolean
  /** The collective that used each place last. */
  readonly #numbers: number[] = []
  /** Kept by dtype and length, because a training step passes the same lengths each time. */
  readonly #views: Partial<Record<DType, Map<number, NumericArray>>> = {}
  #added = 0
  #nextTurn = 0

  /** @param hasEnded - Whether all ranks have finished the collective with a given number */
  constructor({ control, index }: Lane, group: number, hasEnded: (number: number) => boolean) {
    this.#control = control
    this.#at = control.byteOffset + control.layout.copies(index, group)
    this.#hasEnded = hasEnded
  }

  /** Joins the queue for a place. The caller must call `add` once {@link isFreeFor} its turn. */
  takeTurn(): number {
    return this.#nextTurn++
  }

  /** Without a turn, a place is free only if the queue is empty. */
  isFreeFor(turn = this.#nextTurn): boolean {
    if (turn !== this.#added) return false
    const last = this.#numbers[turn % numCopies]
    return last === undefined || this.#hasEnded(last)
  }

  /** Copies `data` for the collective `number`. @returns the byte offset of the copy in the segment */
  add(data: NumericArray, number: number): number {
    const place = this.#added++ % numCopies
    this.#nextTurn = Math.max(this.#nextTurn, this.#added)
    this.#numbers[place] = number
    const view = this.#view(dtypeOf(data), data.length, place)
    view.set(data as never)
    return view.byteOffset
  }

  #view(dtype: DType, length: number, place: number): NumericArray {
    this.#views[dtype] ??= new Map()
    const views = this.#views[dtype]
    const key = length * numCopies + place
    const known = views.get(key)
    if (known !== undefined) return known
    const { segment } = this.#control
    const view = segment.view({ segment: segment.id, byteOffset: this.#at + place * copyBytes, length, dtype })
    views.set(key, view)
    return view
  }
}
