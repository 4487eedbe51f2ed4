import { type FileFault, fileFault } from '../../data/files/file-fault.ts'
import { isDate } from '../../data/dates/date-text.ts'
import { oneSeparator } from '../../data/readers/strays.ts'
import { DataError } from '../../base/errors.ts'

/** Rewrites the advice in an error about a line of a file, because the readers suggest library options instead of flags. */
export function commandFault(error: unknown): unknown {
  const fault = error instanceof DataError && 'line' in error.details ? (error.details as unknown as FileFault) : undefined
  if (!fault) return error
  if (fault.mend.endsWith(oneSeparator)) return fileFault({ ...fault, mend: `fix the line, or set --decimal; ${oneSeparator}` }, error)
  const mend = fault.expected === 'a number' ? 'fix the line, or list the text in --missing-values' : 'fix the line'
  const order = fault.expected.startsWith('a date') && isDate(fault.got.slice(1, -1)) ? ', or set --dates day or month' : ''
  return fileFault({ ...fault, mend: mend + order }, error)
}
