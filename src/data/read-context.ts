import { moveSignal, throwIfAborted } from '../base/abort.ts'
import type { OpenSplit } from './readers/splits/file-split.ts'
import type { TableWorkers } from './readers/splits/table-plan.ts'

/** The progress of a long operation. */
export interface DataProgress {
  readonly phase: 'download' | 'verify' | 'read' | 'generate'
  /** File name or dataset id. */
  readonly name: string
  readonly done: number
  /** Absent if it is not known in advance, such as the unpacked size of a gzip file. */
  readonly total?: number
  readonly unit: 'bytes' | 'rows'
}

/** The abort signal and the progress listener of one call. They are never sent to another process. */
export interface ReadContext {
  readonly signal?: AbortSignal
  readonly onProgress?: (progress: DataProgress) => void
  /** Makes a reader read only these rows of its table. @internal */
  readonly split?: OpenSplit
  /** Lets these workers read a large table. @internal */
  readonly tableWorkers?: TableWorkers
  /** Set if a command or a script reads the user's table. @internal */
  readonly isForUser?: true
  /** Lets those workers drop the texts of ids and keep free texts, except in the named columns. @internal */
  readonly dropsIds?: { readonly except: readonly string[] } | undefined
}

/**
 * Separates the options of a call from its context, which may be among them or in a separate argument.
 * @throws {AbortError} if the signal is already aborted
 */
export function splitContext<O>(where: string, given: O & ReadContext, outer: ReadContext = {}): [O, ReadContext] {
  const [options, context] = moveSignal(where, given, outer)
  throwIfAborted(context?.signal, `${where}: the call`)
  if (typeof options !== 'object' || options === null || !('onProgress' in options)) return [options, context]
  const { onProgress, ...plain } = options as ReadContext
  return [plain as O, { ...context, ...(onProgress && { onProgress }) }]
}
