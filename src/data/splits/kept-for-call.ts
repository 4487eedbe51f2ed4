/** One resource that an item of a call leaves for the next item on its worker. It is released when the call ends. */
export class KeptForCall implements Disposable {
  #last: { readonly key: string; readonly resource: Disposable } | undefined

  /** The caller owns the result, so two items never use it at once. @param key - Identifies the kind and the content of the resource */
  take<Resource extends Disposable>(key: string): Resource | undefined {
    if (this.#last?.key !== key) this[Symbol.dispose]()
    const resource = this.#last?.resource
    this.#last = undefined
    return resource as Resource | undefined
  }

  leave(key: string, resource: Disposable): void {
    this[Symbol.dispose]()
    this.#last = { key, resource }
  }

  [Symbol.dispose](): void {
    this.#last?.resource[Symbol.dispose]()
    this.#last = undefined
  }
}
