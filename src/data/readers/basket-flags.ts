/** Recognises a table with one column per item, whose cells are flags or counts. */
import { listed } from '../../base/text/fault-text.ts'
import type { ItemLists } from '../convert/from-baskets.ts'
import { excerpt, fileFault } from '../files/file-fault.ts'
import { numberOf } from './number-text.ts'
import { missingWords } from './table-columns.ts'

/** The baskets of a file, and what the reader had to assume. */
export interface FoundBaskets {
  readonly baskets: ItemLists
  readonly notes?: readonly string[]
}

type Cells = readonly string[]

const yes = /^(1([.,]0+)?|t|true|y|yes|x|✓|✔|on|wahr|ja|vrai|oui|verdadero|s[ií])$/i
const no = /^(0([.,]0+)?|f|false|n|no|-|–|off|falsch|nein|faux|non|falso)$/i
const idName = /^(|unnamed: 0|index|t?id|.*[ _]id|(order|basket|transaction|invoice|receipt|customer|user)[ _]?(id|no|number)?)$/i
const missing = new Set(missingWords)

/** The most common cells, for which a look-up is faster than the patterns. */
const usual = new Map(Object.entries({ 0: 0, 1: 1, '': 0, False: 0, True: 1 }))

const flagOf = (cell: string): number | undefined =>
  usual.get(cell) ?? (missing.has(cell) || no.test(cell) ? 0 : yes.test(cell) ? 1 : undefined)
const isUnset = (cell: string): boolean => flagOf(cell) === 0
const isFlag = (cell: string): boolean => flagOf(cell) !== undefined
const countOf = (cell: string): number => flagOf(cell) ?? numberOf(cell.replace(',', '.'))
const isCount = (cell: string): boolean => !Number.isNaN(countOf(cell))
const isSmallCount = (cell: string): boolean => isFlag(cell) || /^1?\d([.,]0+)?$/.test(cell)
const hasRepeats = (cells: Cells): boolean => new Set(cells).size < cells.length
const filled = (cells: Cells): Cells => cells.filter((cell) => cell !== '')
const shareOf = <T>(all: readonly T[], fits: (each: T) => boolean): number => all.filter(fits).length / Math.max(1, all.length)

/**
 * Reads a header of items above rows of flags or counts. Other columns, such as ids, are left out.
 * @returns undefined if the lines are lists of items
 * @throws {DataError} if a cell or a row does not fit such a table
 */
export function basketsOfFlags(path: string, lines: readonly Cells[]): FoundBaskets | undefined {
  const start = lines.findIndex((line) => filled(line).length > 1)
  if (start < 0) return undefined
  const names = lines[start]
  const given = lines.slice(start + 1).filter((row) => !names.every((name, at) => name === row[at]))
  // R writes no name for its index, so the header is shorter.
  const header = given.every((row) => row.length === names.length + 1) && given.some((row) => row.at(-1) !== '') ? ['', ...names] : names
  if (arePaddedLists(header, given.slice(0, 1000))) return undefined
  const own = ownFlag(path, header, given.slice(0, 1000))
  const below = own ? given.map((row) => row.map((cell) => (cell === own.word ? own.flag : cell))) : given
  if (!looksLikeTable(header, below.slice(0, 1000))) return undefined
  // An empty row is a basket only if the table has no other mark for an absent item.
  const hasZeros = below.some((row) => filled(row.slice(1)).some(isUnset))
  const body = hasZeros ? below.filter((row) => row.some((cell) => cell !== '')) : below
  const last = body.at(-1)!
  const hasFooter = /^((grand )?total|sum|all)$/i.test(last[0]) || (last.length === 1 && !isCount(last[0]))
  const rows = hasFooter ? body.slice(0, -1) : body
  const irregular = new Set<number>()
  for (const row of rows) for (let at = 0; at < row.length; at++) if (!isFlag(row[at])) irregular.add(at)
  // Only the columns with other cells than flags need a closer look.
  const columns = header.map((name, at) => ({ name, at, cells: irregular.has(at) ? rows.map((row) => row[at] ?? '') : [] }))
  const items = columns.filter(({ name, cells, at }) => isItem(name, cells, at === 0))
  if (items.length < 2) return undefined

  const fault = (what: string, expected: string, got: string): Error =>
    fileFault({ area: 'baskets', path, what, expected, got: excerpt(got), mend: 'correct or remove the row' })
  const long = rows.find((row) => filled(row.slice(header.length)).length > 0)
  if (long) throw fault('a row is longer than the header', `${header.length} cells`, long.join())
  for (const { name, cells } of items) {
    const row = cells.findIndex((cell) => !isCount(cell))
    if (row >= 0) throw fault(`basket ${row + 1} has an invalid cell for ${name}`, 'a flag or a count, such as 0 or 1', cells[row])
  }
  const others = filled(columns.filter((column) => !items.includes(column)).map(({ name }) => name))
  const counts = items.filter(({ at }) => irregular.has(at)).map(({ name }) => name)
  const notes = [
    ...(own ? [`${excerpt(own.word)} is read as the flag ${own.flag}`] : []),
    ...(start > 0 ? ['the lines above the header are left out'] : []),
    ...(hasFooter ? [`the last line, ${excerpt(last[0])}, is left out`] : []),
    ...(others.length > 0 ? [`columns that do not look like flags or counts are left out: ${listed(others)}`] : []),
    ...(counts.length > 0 ? [`a number above 0 puts the item into the basket, in the columns ${listed(counts)}`] : []),
  ]
  return { baskets: rows.map((row) => items.filter(({ at }) => countOf(row[at] ?? '') > 0).map(({ name }) => name)), notes }
}

/** Whether the rows are lists of items that a mark such as `NA` or 0 fills up to one length. */
function arePaddedLists(header: Cells, rows: readonly Cells[]): boolean {
  const lists = rows.map((row) => row.slice(0, row.findLastIndex((cell) => !isUnset(cell)) + 1))
  if (shareOf(lists, (list) => list.some(isUnset) || hasRepeats(list)) >= 0.25) return false
  const names = new Set(header.filter((name) => !isFlag(name)))
  const items = lists.flat()
  // The first column may be an id.
  const later = lists.flatMap((list) => list.slice(1))
  const judged = later.length > 0 ? later : items
  if (judged.every(isFlag)) return false
  return items.some((item) => names.has(item)) || shareOf(judged, isSmallCount) < 0.25
}

/**
 * In a table of two words, such as `J` and `N`, an unknown word means the opposite of the known one.
 * @throws {DataError} if both words are unknown
 */
function ownFlag(path: string, header: Cells, rows: readonly Cells[]): { readonly word: string; readonly flag: string } | undefined {
  const words = [...new Set(rows.flatMap((row) => row.slice(1)))]
  const pair = words.length > 2 ? words.filter((word) => !missing.has(word)) : words
  const word = pair.find((each) => !isCount(each))
  if (pair.length !== 2 || word === undefined || header.includes(word)) return undefined
  if (rows.some((row) => row.length !== header.length) || !rows.some((row) => hasRepeats(filled(row)))) return undefined
  const known = pair.find(isCount)
  if (known !== undefined) return { word, flag: isUnset(known) ? '1' : '0' }
  const got = pair.map((each) => excerpt(each)).join(' and ')
  const mend = 'write 1 if the basket has the item, and 0 otherwise'
  throw fileFault({ area: 'baskets', path, what: 'the table has unknown flags', expected: 'flags such as yes and no', got, mend })
}

/** Lists of items may also be numbers or letters, and may be padded with empty cells. */
function looksLikeTable(header: Cells, rows: readonly Cells[]): boolean {
  // The first column may be an id.
  const names = filled(header.slice(1))
  const cells = rows.flatMap((row) => filled(row.slice(1)))
  if (shareOf(cells, isCount) < 1 / 3 || filled(header).every((name) => /^([01](\.0)?|true|false|yes|no)$/i.test(name))) return false
  const repeatsFlag = rows.map((row) => filled(row).filter(isFlag)).some(hasRepeats)
  const distinct = new Set(cells)
  const areLetters = [...names, ...distinct].every((cell) => /^[a-z]$/i.test(cell))
  if (areLetters && distinct.size > 2 && !repeatsFlag) return false
  const recurs = names.some((name) => distinct.has(name))
  const areFlags = cells.every(isFlag) && rows.every((row) => row.length >= header.length)
  if (areFlags && !recurs) return true
  const isRagged = rows.filter((row) => row.length !== header.length).length > Math.max(1, rows.length / 10)
  const areCodes = shareOf(names, (name) => /^\d+$/.test(name)) > 0.5
  if (isRagged || recurs || areCodes) return repeatsFlag && shareOf(cells, isFlag) > 0.75
  const hasGap = rows.some((row) => row.slice(0, filled(row).length).includes(''))
  return repeatsFlag || hasGap || cells.some(isUnset)
}

/** @param cells - Empty if the column has only flags */
function isItem(name: string, cells: Cells, isFirst: boolean): boolean {
  if (name === '') return false
  if (cells.length === 0) return true
  if (idName.test(name) || shareOf(filled(cells), isCount) <= 0.5) return false
  // Rare words are mistakes, which the caller reports. Frequent ones are categories.
  if (cells.filter((cell) => !isCount(cell)).length > Math.max(1, cells.length / 100)) return false
  const numbersRows = cells.every((cell, row) => Number(cell) === Number(cells[0]) + row)
  if (isFirst && (numbersRows || (cells.length > 5 && new Set(cells).size > 0.9 * cells.length))) return false
  if (cells.every(isSmallCount) && (!isFirst || hasRepeats(cells))) return true
  return shareOf(cells, isUnset) >= 0.02 || shareOf(cells, isFlag) >= 0.25
}
