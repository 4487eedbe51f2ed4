import type { WorkerOptions } from '../../run/options/spec.ts'
import type { Method } from '../../estimators/explain/split-rows.ts'
import type { FileReading } from '../predict/file-reading.ts'

/** The options of `tutti explain`. */
export interface ExplainFlags extends FileReading, WorkerOptions {
  readonly output?: string
  readonly class?: string
  readonly background?: string
  readonly method?: Method
  readonly rows?: number
  readonly exact?: boolean
  readonly top: number
  /** Whether the result lists all rows by default, instead of the first few. */
  readonly listsAll?: boolean
}

/** The number of columns that are shown by default. */
export const usualTop = 8
