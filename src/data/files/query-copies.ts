/** The user never sees the local copy of a query's result, so errors name the address and the row instead. */
import { closeSync, openSync, readSync } from 'node:fs'

/** The address of each existing copy, without secrets, by its path. */
export const queryCopies = new Map<string, string>()

/** The types and the names come before the rows. */
const headLines = 2
const [lineFeed, quote] = [10, 34]

/** Describes a line of a copy. Returns undefined for any other file. */
export function placeInQuery(path: string, line = 0): string | undefined {
  const address = queryCopies.get(path)
  if (address === undefined) return undefined
  return line > headLines ? `${address} row ${recordAt(path, line) - headLines}` : address
}

/** Both numbers count from 1. A quoted text may have several lines. */
function recordAt(path: string, line: number): number {
  const [file, bytes] = [openSync(path, 'r'), new Uint8Array(2 ** 16)]
  let [lines, records, isQuoted] = [1, 1, false]
  try {
    for (let size = readSync(file, bytes); size > 0 && lines < line; size = readSync(file, bytes))
      for (let at = 0; at < size && lines < line; at++) {
        if (bytes[at] === quote) isQuoted = !isQuoted
        if (bytes[at] !== lineFeed) continue
        lines++
        if (!isQuoted) records++
      }
    return records
  } finally {
    closeSync(file)
  }
}
