import { type DType, dtypeOf, type NumericArray } from '../../base/memory/dtype.ts'
import type { ControlBlock } from './control-block.ts'
import { copyBytes, numCopies } from './control-layout.ts'

/** Reports whether all ranks have finished the collective with a given number. */
export interface Reader {
  hasEnded(number: number): boolean
}

/**
 * Copies of the small arrays that a thread passes to collectives. The other ranks read the copy, so this rank does not have to wait for them before
 * its program may change the array. There are two places. A place is used again once all ranks are done with the collective that used it.
 *
 * Collectives get the places in the order of their start. If later ones could overtake, two ranks might fill their places with different
 * collectives, and wait for each other for ever.
 */
export class Copies {
  readonly #control: ControlBlock
  readonly #at: number
  readonly #readers: (Reader | undefined)[] = []
  readonly #numbers: number[] = []
  /** Kept by dtype and length, because a training step passes the same lengths each time. */
  readonly #views: Partial<Record<DType, Map<number, NumericArray>>> = {}
  #added = 0
  #nextTurn = 0

  constructor(control: ControlBlock, lane: number) {
    this.#control = control
    this.#at = control.byteOffset + control.layout.copies(lane)
  }

  /** Joins the queue for a place. The caller must call `add` once {@link isFreeFor} its turn. */
  takeTurn(): number {
    return this.#nextTurn++
  }

  /** Without a turn, a place is free only if the queue is empty. */
  isFreeFor(turn = this.#nextTurn): boolean {
    if (turn !== this.#added) return false
    const place = turn % numCopies
    return this.#readers[place]?.hasEnded(this.#numbers[place] as number) ?? true
  }

  /** Copies `data` for the collective `number` of `reader`. @returns the byte offset of the copy in the segment */
  add(data: NumericArray, reader: Reader, number: number): number {
    const place = this.#added++ % numCopies
    this.#nextTurn = Math.max(this.#nextTurn, this.#added)
    this.#readers[place] = reader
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
