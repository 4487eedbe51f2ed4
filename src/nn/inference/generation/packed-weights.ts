/** Shares the packed weights of a model between calls, because packing takes as long as dozens of tokens. */
import type { PackedMatrices } from '../../../base/kernels/packed-matrices.ts'
import type { Weighted } from '../../replace-head.ts'
import { isUnseen } from '../unseen-values.ts'

const copies = new WeakMap<Weighted, PackedWeights>()

/** The garbage collector does not know the size of a copy, so it may keep its memory for minutes. */
const unreachable = new FinalizationRegistry<PackedWeights>((copy) => copy.release())

/** One packed copy. Its users are the calls that run, and the model if it keeps the copy for later calls. */
export class PackedWeights {
  readonly matrices: PackedMatrices
  #users = 1

  private constructor(matrices: PackedMatrices) {
    this.matrices = matrices
  }

  /** Calls that overlap always share a copy. A later call packs again if the user may have changed the values. Release the result once. */
  static of(source: Weighted, pack: () => PackedMatrices | undefined): PackedWeights | undefined {
    if (!isUnseen(source)) PackedWeights.forget(source)
    const known = copies.get(source)
    if (known && known.#users > 0) return known.#share()
    const matrices = pack()
    if (matrices === undefined) return undefined
    const copy = new PackedWeights(matrices)
    copies.set(source, copy)
    if (isUnseen(source)) unreachable.register(source, copy.#share(), source)
    return copy
  }

  /** Frees the copy that a model keeps, as soon as no call uses it. */
  static forget(source: Weighted): void {
    if (unreachable.unregister(source)) copies.get(source)!.release()
  }

  release(): void {
    if (--this.#users === 0) this.matrices.release()
  }

  #share(): this {
    this.#users++
    return this
  }
}
