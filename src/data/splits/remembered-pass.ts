import type { Tensor } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'

/** The results of one kind of pass. Lazy rows cannot change, so only their results are remembered. */
export class RememberedPass<Result> {
  readonly #known = new WeakMap<Tensor, Result>()

  get(tensor: Tensor): Result | undefined {
    return lazyOf(tensor) && this.#known.get(tensor)
  }

  /** @returns the same result */
  set(tensor: Tensor, result: Result): Result {
    if (lazyOf(tensor)) this.#known.set(tensor, result)
    return result
  }
}
