import { lstatSync } from 'node:fs'
import { addressText } from '../../base/files/local-path.ts'
import { isAddress, shownAddress } from '../../base/text/address.ts'
import { DataError } from '../../base/errors.ts'
import { shownText } from '../../base/text/fault-text.ts'

/** The parts of an error message about an invalid file. */
export interface FileFault {
  /** `csv`, `idx`, … */
  readonly area: string
  readonly path: string
  /** 1-based line of a text file. */
  readonly line?: number
  /** 0-based byte of the (uncompressed) content of a binary file. */
  readonly byte?: number
  readonly what: string
  readonly expected: string
  readonly got: string
  /** How to fix the problem. */
  readonly mend: string
  /** Columns of an unsupported type. The file can be read if they are left out. */
  readonly unreadable?: readonly (string | number)[]
}

/** Builds the error `area: file line n: what — expected …, got … (how to fix)`. The message is always one line. */
export function fileFault(fault: FileFault, cause?: unknown): DataError {
  const { area, path, line, byte, what, expected, got, mend } = fault
  if (isAddress(path)) return new DataError(addressText(area, path), { ...fault, path: shownAddress(path) })
  const where = line !== undefined ? ` line ${line}` : byte !== undefined ? ` byte ${byte}` : ''
  const message = `${area}: ${path}${where}: ${what} — expected ${expected}, got ${got} (${mend})`
  return new DataError(shownText(message.replaceAll(/\s*[\r\n]+\s*/g, ' ')), { ...fault }, cause)
}

/** The description and the fix for each system error code of a file that cannot be opened. */
const refusals: Readonly<Record<string, readonly [got: string, mend: string]>> = {
  ENOENT: ['no such file', 'check the path'],
  ENOTDIR: ['no such file', 'check the path'],
  ELOOP: ['a loop of symbolic links', 'name the file itself'],
  EACCES: ['no permission to read it', 'allow it with chmod, or copy the file'],
  EPERM: ['no permission to read it', 'allow it with chmod, or copy the file'],
  EISDIR: ['a folder', 'name a file in the folder'],
}

/** Converts a system error to a `DataError` about the file. Returns any other error unchanged. */
export function openFault(path: string, error: unknown): unknown {
  const { code, syscall } = (error ?? {}) as NodeJS.ErrnoException
  if (error instanceof DataError || typeof code !== 'string' || syscall === undefined) return error
  const isLink = code === 'ENOENT' && lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true
  const [got, mend] = isLink ? ['a link to a file that does not exist', 'fix the link'] : (refusals[code] ?? [code, 'check the path'])
  return fileFault({ area: 'data', path, what: 'cannot be opened', expected: 'a readable file', got, mend }, error)
}

/** Quotes text from a file for an error message: at most 40 characters, without control characters. */
export function excerpt(text: string): string {
  const clean = shownText(text)
  return `'${clean.length > 40 ? `${clean.slice(0, 37)}…` : clean}'`
}
