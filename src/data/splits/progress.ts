/** How many splits of a pass are done. `task` is the name of its task. */
export interface PassProgress {
  readonly task: string
  readonly done: number
  readonly total: number
}

const listeners = new Set<(progress: PassProgress) => void>()

/** Calls `listener` at the start of every pass and after each split, until the result is disposed. The event loop may be blocked then. */
export function watchPasses(listener: (progress: PassProgress) => void): Disposable {
  listeners.add(listener)
  return { [Symbol.dispose]: () => void listeners.delete(listener) }
}

/** Returns the function that a pass calls after each split. */
export function splitCounter(task: string, total: number): () => void {
  let done = 0
  const report = (): void => {
    for (const listener of listeners) listener({ task, done, total })
    done++
  }
  report()
  return report
}
