/** Shares a copy of a model's weights between calls, because packing or uploading them takes as long as dozens of tokens. */
import type { Weighted } from '../../replace-head.ts'
import { isUnseen } from '../unseen-values.ts'

interface Releasable {
  release(): void
}

/** The copies of each model, by their kind. */
const copies = new WeakMap<Weighted, Map<string, SharedWeights<Releasable>>>()

/** The garbage collector does not know the size of a copy, so it may keep its memory for minutes. */
const unreachable = new FinalizationRegistry<Releasable>((shared) => shared.release())

/** One copy. Its users are the calls that run, and the model if it keeps the copy for later calls. */
export class SharedWeights<Copy extends Releasable> {
  readonly copy: Copy
  #users = 1

  private constructor(copy: Copy) {
    this.copy = copy
  }

  /** Calls that overlap always share a copy. A later call makes a new one if the user may have changed the values. Release the result once. */
  static of<Copy extends Releasable>(source: Weighted, kind: string, make: () => Copy | undefined): SharedWeights<Copy> | undefined {
    if (!isUnseen(source)) SharedWeights.forget(source)
    const own = copies.getOrInsertComputed(source, () => new Map())
    const known = own.get(kind) as SharedWeights<Copy> | undefined
    if (known && known.#users > 0) return known.#share()
    const copy = make()
    if (copy === undefined) return undefined
    const shared = new SharedWeights(copy)
    own.set(kind, shared)
    if (isUnseen(source)) unreachable.register(source, shared.#share(), shared)
    return shared
  }

  /** Frees the copies that a model keeps, as soon as no call uses them. */
  static forget(source: Weighted): void {
    for (const shared of copies.get(source)?.values() ?? []) if (unreachable.unregister(shared)) shared.release()
  }

  release(): void {
    if (--this.#users === 0) this.copy.release()
  }

  #share(): this {
    this.#users++
    return this
  }
}
