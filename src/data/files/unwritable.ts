import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'

/** The variable that moves the cache. */
export const cacheVariable = 'XDG_CACHE_HOME'

/** The error for a file or folder of a download that the disk refuses. */
export function unwritable(path: string, verb: 'created' | 'written', error: NodeJS.ErrnoException, movedBy: string): DataError {
  const isFull = error.code === 'ENOSPC' || error.code === 'EDQUOT'
  const [expected, fix] = isFull ? ['enough disk space', `free some space, or set ${movedBy}`] : ['a writable folder', `set ${movedBy}`]
  return new DataError(faultText(`download: ${path} cannot be ${verb}`, expected, error.code, fix), {}, error)
}
