/** Finds the baskets in a text: lines of items, JSON lists, or a table with one column per item. */
import { parseRows } from '../../base/files/parse-json.ts'
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { excerpt, faultAt } from '../files/file-fault.ts'
import type { ItemLists } from '../convert/from-baskets.ts'
import { basketsOfFlags, type FoundBaskets } from './basket-flags.ts'
import { warnOfUnused } from './unused-options.ts'

/** The error for a table whose columns the user has not named. */
export function unnamedColumns(path: string, got: string): ConfigError {
  return new ConfigError(
    faultText(`baskets: ${path} is a table`, 'the names of two columns', got, 'name them with the options basket and item'),
  )
}

/** @throws {DataError} for invalid JSON; {@link ConfigError} for JSON objects, which are the rows of a table */
export function basketsOfText(path: string, text: string, delimiter: string | undefined): FoundBaskets {
  if (/^\s*(\[\s*)?\{\s*"/.test(text)) throw unnamedColumns(path, 'JSON objects')
  const lines = text.split(/\r\n?|\n/).filter((line) => line.trim() !== '' || line.includes('\t'))
  const lists = jsonLists(
    path,
    text,
    lines.filter((line) => line.trim() !== ''),
  )
  if (lists) {
    warnOfUnused('baskets', { delimiter }, ['delimiter'], `${path} is JSON`)
    return { baskets: lists }
  }
  // Excel reads the delimiter from such a first line.
  const declared = /^sep=(.)$/.exec(lines[0] ?? '')?.[1]
  const rows = splitLines(declared ? lines.slice(1) : lines, delimiter ?? declared)
  return basketsOfFlags(path, rows) ?? { baskets: rows.map(withoutEmpty).filter((items) => items.length > 0) }
}

const withoutEmpty = (cells: string[]): string[] => (cells.includes('') ? cells.filter((cell) => cell !== '') : cells)

function jsonLists(path: string, text: string, lines: readonly string[]): ItemLists | undefined {
  if (/^\s*\[\s*\[/.test(text)) return parsed(path, text) as ItemLists
  return /^\s*\[(\s*".*|[\d\s,.-]*)\]\s*$/.test(lines[0] ?? '') ? (lines.map((line) => parsed(path, line)) as ItemLists) : undefined
}

function parsed(path: string, text: string): unknown {
  try {
    return parseRows(text, String)
  } catch (error) {
    const got = error instanceof RangeError ? error.message : excerpt(text)
    const mend = 'write one list per line, or one list of all lists'
    throw faultAt({ area: 'baskets', path }, 'the JSON is invalid', 'lists of items', got, mend, error)
  }
}

/** Splits lines into cells, which may be empty. As in CSV, a cell in double quotes may contain the delimiter. */
function splitLines(lines: readonly string[], given: string | undefined): string[][] {
  const occurs = (each: string): boolean => lines.some((line) => line.trim().includes(each))
  const between = given ?? ['\t', ',', ';'].find(occurs) ?? ' '
  const mark = `\\u{${between.charCodeAt(0).toString(16)}}`
  const field = new RegExp(`${mark}(?: *"([^"]*(?:""[^"]*)*)" *?(?=${mark}|$)|([^${mark}]*))`, 'gu')
  const fieldsOf = (line: string): string[] =>
    line.includes('"')
      ? Array.from(`${between}${line}`.matchAll(field), ([, quoted, plain]) => quoted?.replaceAll('""', '"') ?? plain)
      : line.split(between)
  const rows = lines.map((line) => fieldsOf(line).map((text) => text.trim()))
  return between === ' ' ? rows.map(withoutEmpty) : rows
}
