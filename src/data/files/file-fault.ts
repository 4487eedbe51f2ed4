import { lstatSync } from 'node:fs'
import { mostColumns, mostRowBytes } from '../../base/files/limits.ts'
import { addressText } from '../../base/files/local-path.ts'
import { isAddress, shownAddress } from '../../base/text/address.ts'
import { DataError, TuttiError, messageOf } from '../../base/errors.ts'
import { brief, shownText } from '../../base/text/fault-text.ts'
import { placeInQuery } from './query-copies.ts'

/** The parts of an error message about an invalid file. */
export interface FileFault {
  /** `csv`, `idx`, … */
  readonly area: string
  readonly path: string
  /** 1-based line of a text file. */
  readonly line?: number | undefined
  /** 0-based byte of the (uncompressed) content of a binary file. */
  readonly byte?: number
  /** The column of a field that does not fit its type, from 0. */
  readonly column?: number
  readonly what: string
  readonly expected: string
  readonly got: string
  /** How to fix the problem. */
  readonly mend: string
  /** Columns of an unsupported type. The file can be read if they are left out. */
  readonly unreadable?: readonly (string | number)[]
}

/** Matches the messages of JavaScript itself, which a decoder causes on damaged bytes. They mean nothing to the user. */
const engineMessage = /^(Cannot (read|destructure|convert)|Invalid (typed )?array|Offset is outside)| is not (a function|iterable)/

/** Builds the error `area: file line n: what — expected …, got … (how to fix)`. The message is always one line. */
export function fileFault(fault: FileFault, cause?: unknown): DataError {
  const { area, path, line, byte, what, expected, got, mend } = fault
  if (isAddress(path)) return new DataError(addressText(area, path), { ...fault, path: shownAddress(path) })
  const where = line !== undefined ? ` line ${line}` : byte !== undefined ? ` byte ${byte}` : ''
  const found = cause !== undefined && engineMessage.test(got) ? 'damaged content' : brief(got)
  const inQuery = placeInQuery(path, line)
  const place = inQuery === undefined ? `${area}: ${path}${where}` : `postgres: ${inQuery}`
  const message = `${place}: ${brief(what)} — expected ${brief(expected)}, got ${found} (${brief(mend)})`
  return new DataError(shownText(message.replaceAll(/\s*[\r\n]+\s*/g, ' ')), { ...fault }, cause)
}

/** The file of a fault, and the position in it. */
type Place = Pick<FileFault, 'area' | 'path' | 'line' | 'byte'>

/** {@link fileFault} with the parts in the order of the message, as in `faultText`. */
export function faultAt(place: Place, what: string, expected: string, got: string, mend: string, cause?: unknown): DataError {
  return fileFault({ ...place, what, expected, got, mend }, cause)
}

/** The error for a file that gives no rows. */
export function noRows(place: Place, got: string, mend: string): DataError {
  return faultAt(place, 'there are no rows', 'at least one', got, mend)
}

/** Converts the error of a decoder to an error about its file. The errors of this package are returned unchanged. */
export function asFileFault(error: unknown, place: Place, what: string, expected: string, mend: string): Error {
  if (error instanceof TuttiError) return error
  return faultAt(place, what, expected, messageOf(error), mend, error)
}

/** The error for a line, or a CSV record, that does not end. */
export function rowTooLong(area: string, path: string, line?: number, mostBytes = mostRowBytes): DataError {
  const [expected, mend] = [`at most ${Math.round(mostBytes / 2 ** 20)} MiB`, 'write one row per line, and close every quote']
  return fileFault({ area, path, line, what: 'the line is too long', expected, got: 'more', mend })
}

/** The error for a table above {@link mostColumns}. */
export function tooManyColumns(area: string, path: string): DataError {
  const expected = `at most ${mostColumns.toLocaleString('en')}`
  return fileFault({ area, path, what: 'a row has too many columns', expected, got: 'more', mend: 'check that each row ends' })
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
  const clean = shownText(text.slice(0, 1000))
  return `'${clean.length > 40 ? `${clean.slice(0, 37)}…` : clean}'`
}
