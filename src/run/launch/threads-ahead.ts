import { startThreadsAhead } from '../../fabric/launchers/resting-threads.ts'
import type { SpreadOptions } from '../options/spec.ts'

/** Starts the threads of a run before its options are checked. Planning and loading the rows then hide their start. */
export function threadsAhead(options: SpreadOptions | undefined): AsyncDisposable | undefined {
  const { fabric = 'threads', workers = 1, memory } = options ?? {}
  // The memory plan would count the threads twice: as workers, and as a part of this process.
  return fabric === 'threads' && memory === undefined && Number.isInteger(workers) ? startThreadsAhead(workers) : undefined
}
