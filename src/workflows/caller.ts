/** What a workflow needs of the command or the script that has started it. */

export interface Caller {
  readonly output: Reporter
  /** When the caller started, by `performance.now()`. */
  readonly startedMs?: number
  /** Handles Ctrl-C, for work that has something to save. */
  interrupts(): Interrupts
}

/** Receives all that a workflow says besides its result. */
export interface Reporter {
  note(text: string): void
  /** The addresses that are shown instead of the paths of their local copies. */
  readonly aliases: Map<string, string>
  /** Stops downloads and readers. A command needs none, because Ctrl-C then ends its process. */
  readonly signal?: AbortSignal
  progress(options: ProgressOptions): Progress
  /** Like `progress`, but shows nothing during the first second. Pass the total to `update`. */
  lateProgress(options: Pick<ProgressOptions, 'title' | 'unit'>): Progress
}

/** A progress display. Its output is throttled, so its methods may be called at any rate. */
export interface Progress {
  /** Shows `done` of `total` units, with an optional `text` such as the loss. A new total replaces the earlier one. */
  update(done: number, text?: string, total?: number): void
  /** Prints a line above the bar. */
  note(line: string): void
  /** Ends the display, and erases the bar. Idempotent. */
  close(): void
  [Symbol.dispose](): void
}

/** Options of a progress display. */
export interface ProgressOptions {
  readonly title: string
  /** The number of units: 0 if it is not known yet, Infinity if there is no limit. */
  readonly total: number
  /** The name of the unit, such as `steps`, `bytes` or `runs`. With `%`, only the share is shown. */
  readonly unit: string
  /** Formats the elapsed time, for work with its own clock (default: the time since the start). */
  readonly elapsed?: () => string
  /** Clock in ms, for tests. Default `performance.now`. */
  readonly now?: () => number
}

/**
 * Handles Ctrl-C, SIGTERM and SIGHUP. By default they end the process at once. A command listens to them only if it has something to save,
 * or processes to stop.
 */
export interface Interrupts {
  /** Aborted by the first interrupt after {@link listen}. */
  readonly signal: AbortSignal
  /**
   * After this call, the first interrupt only aborts `signal`. Call it again if there is more to save.
   * @param saving - What the command then saves, such as "a checkpoint". Without it, the process ends within a second
   */
  listen(saving?: string, verb?: 'saving' | 'finishing'): this
  /** Handles interrupts that arrived while this thread was busy. Later interrupts end the process at once. Idempotent. */
  close(): Promise<void>
  [Symbol.dispose](): void
}

/** Shows the progress of `work`, but only if it takes more than a second. */
export async function showLongWork<T>(
  output: Reporter,
  options: Pick<ProgressOptions, 'title' | 'unit'>,
  work: (onProgress: (event: { readonly done: number; readonly total: number }) => void) => Promise<T>,
): Promise<T> {
  using progress = output.lateProgress(options)
  return await work(({ done, total }) => progress.update(done, undefined, total))
}

/** Replaces the paths of local copies in a text with their addresses. */
export function aliased(text: string, aliases: Reporter['aliases']): string {
  return [...aliases].reduce((shown, [path, address]) => shown.replaceAll(path, () => address), text)
}
