import { type FileFault, fileFault } from '../../../data/files/file-fault.ts'
import { DataError } from '../../../errors.ts'

/** A fault in a line of a file, for users of the command line: the readers advise options of the library. */
export function commandFault(error: unknown): unknown {
  const fault = error instanceof DataError && 'line' in error.details ? (error.details as unknown as FileFault) : undefined
  if (!fault) return error
  const mend = fault.expected === 'a number' ? 'mend the line, or list the text in --missing-values' : 'mend the line'
  return fileFault({ ...fault, mend }, error)
}
