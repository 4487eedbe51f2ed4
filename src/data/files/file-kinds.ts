import { excerpt, fileFault } from './file-fault.ts'

/** The start of the text that Git LFS leaves instead of a large file. */
export const lfsPointer = 'version https://git-lfs'

/** Binary formats: their magic bytes, their name and advice for the user. */
const kinds: readonly (readonly [magic: string, name: string, mend: string])[] = [
  [lfsPointer, 'a pointer of Git LFS', 'fetch the file itself with git lfs pull'],
  ['BZh', 'a file compressed with bzip2', 'unpack it with bunzip2, or save it as gzip'],
  ['\xFD7zXZ', 'a file compressed with xz', 'unpack it with unxz, or save it as gzip'],
  ['7z\xBC\xAF', 'a 7z archive', 'unpack it first'],
  ['PK\x03\x04', 'a zip archive of several files, or a spreadsheet (ods)', 'unpack it, or save the sheet as CSV'],
  ['\xD0\xCF\x11\xE0', 'an Excel file that is old (xls) or has a password', 'save the sheet as CSV'],
  ['FEA1', 'a Feather file of version 1', 'save it as version 2, Parquet or CSV'],
  ['ORC', 'an ORC file', 'save the table as Parquet or CSV'],
  ['Obj\x01', 'an Avro file', 'save the table as Parquet or CSV'],
  ['$FL2', 'an SPSS file', 'save the table as CSV'],
  ['<stata_dta>', 'a Stata file', 'save the table as CSV'],
  ['MATLAB 5.0', 'a MATLAB file', 'save the table as CSV'],
  ['RDX', 'an R workspace', 'save the table with write.csv'],
  ['X\n\0\0\0', 'an R object (rds)', 'save the table with write.csv'],
  ['%PDF', 'a PDF file', 'save the table as CSV'],
  ['SQLite format 3', 'an SQLite database', 'export the table as CSV'],
  ['\x89HDF', 'an HDF5 file', 'save the table as CSV, Parquet or .npy'],
  ['\x80\x02', 'a Python pickle', 'save the table as CSV, Parquet or .npy'],
  ['\x80\x03', 'a Python pickle', 'save the table as CSV, Parquet or .npy'],
  ['\x80\x04', 'a Python pickle', 'save the table as CSV, Parquet or .npy'],
  ['\x80\x05', 'a Python pickle', 'save the table as CSV, Parquet or .npy'],
  ['PAR1', 'a Parquet file', 'read it with data.readFile'],
  ['\x93NUMPY', 'a NumPy array', 'read it with data.readFile'],
  ['ARROW1', 'an Arrow file', 'read it with data.readFile'],
  ['\x89PNG', 'a PNG image', 'name a table'],
  ['\xFF\xD8\xFF', 'a JPEG image', 'name a table'],
  ['RIFF', 'a recording, an image or a clip', 'name a table'],
]

/** @throws {DataError} if the first bytes of a file are not text; the message names the format */
export function requireText(area: string, path: string, head: Uint8Array): void {
  const start = Buffer.from(head.subarray(0, 1024)).toString('latin1')
  const known = knownKind(head)
  const isPage = /^\s*<(!doctype html|html)/i.test(start)
  if (!known && !isPage && !start.includes('\0')) return
  const [, name, mend] =
    known ?? (isPage ? ['', 'a web page', 'download the file itself'] : ['', `binary content ${excerpt(start)}`, 'check the path'])
  const [what, expected] = start.startsWith(lfsPointer) ? ['the content is missing', 'rows'] : ['the file is not text', 'text']
  throw fileFault({ area, path, byte: 0, what, expected, got: name, mend })
}

/** Finds the binary format that starts with these bytes. */
function knownKind(head: Uint8Array): (typeof kinds)[number] | undefined {
  return kinds.find(([magic]) => hasMagic(head, magic))
}

/** Whether a file starts with the mark of a format. A word such as `ORC` may also begin a header, so it counts only before binary content. */
export function hasMagic(head: Uint8Array, magic: string): boolean {
  if (Buffer.from(head.subarray(0, magic.length)).toString('latin1') !== magic) return false
  return !/^\w+$/.test(magic) || head.subarray(0, 1024).some(isControlByte)
}

/** Text has no bytes below the space, except those from the tab to the carriage return. */
const isControlByte = (byte: number): boolean => byte < 9 || (byte > 13 && byte < 32)

/** @throws {DataError} if the file has a known binary format; the message names it and says how to convert it */
export function refuseKnownKind(path: string, head: Uint8Array): void {
  const [, got, mend] = knownKind(head) ?? []
  if (got !== undefined)
    throw fileFault({ area: 'data', path, byte: 0, what: 'the format cannot be read', expected: 'a table', got, mend: mend! })
}
