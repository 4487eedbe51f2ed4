/** The shortest time between two batches, in ms. */
const pauseMs = 100

/** Delivers frequent items in batches, so that their system calls take no core from the workers. An item after a pause leaves at once. */
export class Batcher<Item> {
  readonly #deliver: (items: readonly Item[]) => void
  #items: Item[] = []
  #dueAt = 0
  #timer: NodeJS.Timeout | undefined

  constructor(deliver: (items: readonly Item[]) => void) {
    this.#deliver = deliver
  }

  add(item: Item): void {
    this.#items.push(item)
    const leftMs = this.#dueAt - performance.now()
    // The timer alone would not do, because virtual workers block the event loop.
    if (leftMs <= 0) this.flush()
    else this.#timer ??= setTimeout(() => this.flush(), leftMs).unref()
  }

  /** Delivers the waiting items now. */
  flush(): void {
    const items = this.#items
    if (items.length === 0) return
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#items = []
    this.#dueAt = performance.now() + pauseMs
    this.#deliver(items)
  }
}
