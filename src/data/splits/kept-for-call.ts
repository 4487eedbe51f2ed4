/** An item may have two readers: one for the features, and one for the columns beside them. */
const mostKept = 2

/** The resources that an item of a call leaves for the next item on its worker. They are released when the call ends. */
export class KeptForCall implements Disposable {
  readonly #kept = new Map<string, Disposable>()

  /** The caller owns the result, so two items never use it at once. @param key - Identifies the kind and the content of the resource */
  take<Resource extends Disposable>(key: string): Resource | undefined {
    const resource = this.#kept.get(key)
    this.#kept.delete(key)
    if (!resource) this.#keepAtMost(mostKept - 1)
    return resource as Resource | undefined
  }

  leave(key: string, resource: Disposable): void {
    this.#kept.get(key)?.[Symbol.dispose]()
    this.#kept.set(key, resource)
    this.#keepAtMost(mostKept)
  }

  [Symbol.dispose](): void {
    this.#keepAtMost(0)
  }

  #keepAtMost(count: number): void {
    for (const [key, resource] of this.#kept) {
      if (this.#kept.size <= count) return
      this.#kept.delete(key)
      resource[Symbol.dispose]()
    }
  }
}
