// Parses delimited text into float64 cells. A number is stored as itself. Any other cell is interned as a text, and stored as a NaN whose
// low word is the id of that text.

import { nanBits, Pass, TextTable } from './cell-pass'
import { decimalValue, readDecimal } from './decimal'
import { readKnownTexts, shortHash, textsEnd } from './known-texts'
import { readShortNumbers, runEnd } from './short-numbers'

/** The results of a call: all complete records are read; the block is full; a quote is not closed; there is no room. */
const needsBytes: i32 = 0
const isFull: i32 = 1
const isOpen: i32 = 2
const noRoom: i32 = 3

const tab: u32 = 9
const blank: u32 = 32

/** The number of line ends in the text that was copied last. */
let textLines: u32 = 0
/** The length of that text in bytes. */
let textLength: u32 = 0

/** Reads as many complete records as fit. */
export function readCells(pass: Pass): i32 {
  const delimiter = pass.delimiter
  const newline = pass.newline
  const quote = pass.quote
  const point = pass.point
  const powers = pass.powers as usize
  const kinds = pass.kinds as usize
  const numKinds = pass.numKinds
  const end = pass.end as usize
  const isLast = pass.isLast != 0
  const byBlanks = delimiter == blank
  let line = pass.line
  let cells = (pass.cells + (pass.numCells << 3)) as usize
  const enough = (pass.cells + (pass.enoughCells << 3)) as usize
  const full = (pass.cells + (pass.maxCells << 3)) as usize
  let at = pass.at as usize
  while (true) {
    if (at >= end) return stop(pass, at, line, cells, needsBytes)
    if (cells >= enough || pass.numRecords >= pass.maxRecords) return stop(pass, at, line, cells, isFull)
    const start = at
    const firstCell = cells
    const firstLine = line
    at = skipBlanks(at, delimiter, newline)
    if (load<u8>(at) == newline) {
      if (at >= end && !isLast) return stop(pass, start, line, cells, needsBytes)
      at++
      line++
      continue
    }
    if (!byBlanks) at = start
    let isEmpty = true
    for (let column: u32 = 0; ; column++) {
      if (!byBlanks && column < numKinds) {
        let isEnd = false
        do {
          const isNumber = load<u8>(kinds + column) == 0
          const count = isNumber
            ? readShortNumbers(at, cells, kinds + column, delimiter, newline, point)
            : readKnownTexts(pass, at, cells, kinds + column)
          if (count == 0) break
          isEmpty = false
          cells += count << 3
          column += count
          at = isNumber ? runEnd : textsEnd
          // A line end right after a delimiter means one more, empty cell.
          isEnd = load<u8>(at) == newline && load<u8>(at - 1) != delimiter
          // A run that ends within its kind of columns has met a cell that it cannot read.
          if ((load<u8>(kinds + column) == 0) == isNumber) break
        } while (!isEnd && column < numKinds)
        if (isEnd) break
      }
      if (cells >= full) return stop(pass, start, firstLine, firstCell, noRoom)
      const kind: u32 = column < numKinds ? load<u8>(kinds + column) : 1
      at = skipBlanks(at, delimiter, newline)
      let c = load<u8>(at) as u32
      let next: usize = 0
      if (c == delimiter || c == newline) {
        store<u64>(cells, nanBits)
        next = at
      } else {
        if (kind == 0) {
          const isQuoted = c == quote
          next = readDecimal(isQuoted ? at + 1 : at, point, powers)
          if (next != 0) {
            if (isQuoted) next = load<u8>(next) == quote ? next + 1 : 0
            if (next != 0) {
              c = load<u8>(next)
              if (c != delimiter && c != newline) {
                next = skipBlanks(next, delimiter, newline)
                c = load<u8>(next)
                if (c != delimiter && c != newline && !(byBlanks && next > at && isBlankBefore(next))) next = 0
              }
            }
          }
          if (next != 0) store<f64>(cells, decimalValue)
        }
        if (next == 0) {
          const room = pass.textBytes + 16
          if (room > pass.maxTextBytes) return stop(pass, start, firstLine, firstCell, noRoom)
          next = copyText(at, pass.texts + pass.textBytes, pass.maxTextBytes - room, delimiter, newline, quote, end)
          if (next == 0) return stop(pass, start, firstLine, firstCell, noRoom)
          if (next > end) return stop(pass, start, firstLine, firstCell, isLast ? isOpen : needsBytes)
          // A text that reaches `end` may continue in the next block.
          if (next == end && !isLast) return stop(pass, start, firstLine, firstCell, needsBytes)
          line += textLines
          let id: u32 = 0
          if (kind != 2 && textLength > 0) {
            const copy = pass.texts + pass.textBytes
            id = textNumber(pass, copy, textLength, textHash(copy, textLength))
            if (id == 0) return stop(pass, start, firstLine, firstCell, noRoom)
          }
          store<u64>(cells, nanBits | id)
          if (textLength > 0) isEmpty = false
        } else isEmpty = false
      }
      cells += 8
      at = next
      if (byBlanks) at = skipBlanks(at, delimiter, newline)
      if (load<u8>(at) == newline) break
      if (!byBlanks) at++
    }
    if (at >= end && !isLast) return stop(pass, start, firstLine, firstCell, needsBytes)
    at++
    line++
    if (pass.fullRecords != 0) {
      if (isEmpty) {
        cells = firstCell
        continue
      }
      if (pass.fullRecords != u32.MAX_VALUE) pass.fullRecords--
    }
    const record = (pass.records + (pass.numRecords << 3)) as usize
    store<u32>(record, ((cells as u32) - pass.cells) >> 3)
    store<u32>(record, firstLine, 4)
    pass.numRecords++
  }
}

function stop(pass: Pass, at: usize, line: u32, cells: usize, why: i32): i32 {
  pass.at = at as u32
  pass.line = line
  pass.numCells = ((cells as u32) - pass.cells) >> 3
  return why
}

/** Skips spaces, tabs and the CR of CR LF, unless they end a cell or a record. If the delimiter is a space, several count as one. */
@inline
function skipBlanks(at: usize, delimiter: u32, newline: u32): usize {
  for (let c = load<u8>(at) as u32; c <= blank; c = load<u8>(++at)) {
    if (c == newline || (c == tab && delimiter == tab) || (c != blank && c != tab && c != 13)) break
  }
  return at
}

@inline
function isBlankBefore(at: usize): bool {
  return load<u8>(at - 1) <= blank
}

/**
 * Copies the text at `at` to `into`, without its quotes and surrounding spaces. Returns the address of its delimiter or line end, `end` + 1
 * if a quote is not closed, or 0 if there is no room.
 */
function copyText(at: usize, into: usize, room: u32, delimiter: u32, newline: u32, quote: u32, end: usize): usize {
  const from = into
  const limit = into + room
  const byBlanks = delimiter == blank
  textLines = 0
  let c = load<u8>(at) as u32
  let kept = into
  if (c != quote && !byBlanks) {
    // Fast path for short texts.
    const bytes = v128.load(at)
    const ends = v128.or(i8x16.eq(bytes, i8x16.splat(delimiter as i8)), i8x16.eq(bytes, i8x16.splat(newline as i8)))
    const length = ctz(i8x16.bitmask(ends)) as u32
    if (length < 16 && load<u8>(at + length - 1) > (blank as u8)) {
      const places = i8x16(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15)
      v128.store(into, v128.and(bytes, i8x16.lt_u(places, i8x16.splat(length as i8))))
      textLength = length
      return at + length
    }
  }
  if (c == quote) {
    at++
    while (true) {
      c = load<u8>(at)
      if (c == quote) {
        if (at >= end) return end + 1
        if (load<u8>(at + 1) != quote) break
        at++
      } else if (c == newline) {
        if (at >= end) return end + 1
        textLines++
      }
      if (into >= limit) return 0
      store<u8>(into++, c)
      at++
    }
    // Anything between the closing quote and the delimiter belongs to the text.
    c = load<u8>(++at)
    kept = into
  }
  while (c != delimiter && c != newline && !(byBlanks && c == tab)) {
    if (into >= limit) return 0
    store<u8>(into++, c)
    if (c > blank) kept = into
    c = load<u8>(++at)
  }
  textLength = (kept - from) as u32
  store<u64>(kept, 0)
  return at
}

/**
 * Interns a text. Returns its id, from 1, or 0 if there is no room. New texts are copied, and zero-padded to multiples of 8 bytes.
 * Equal texts with different hashes get different ids.
 */
export function textNumber(pass: TextTable, from: usize, length: u32, hash: u32): u32 {
  let place = placeOf(pass, hash, hash)
  for (; idAt(pass, place) != 0; place = placeOf(pass, hash, place + 1))
    if (isText(pass, idAt(pass, place), from, length, hash)) return idAt(pass, place)
  const id = pass.numEntries + 1
  if (id >= pass.maxEntries) return 0
  const entry = (pass.entries + id * 12) as usize
  const copy = pass.texts + pass.textBytes
  for (let i: u32 = 0; i < length; i += 8) store<u64>(copy + i, firstBytes(from + i, length - i))
  store<u32>(entry, copy)
  store<u32>(entry, length, 4)
  store<u32>(entry, hash, 8)
  store<u32>(pass.table + (place << 2), id | (hash & ~pass.mask))
  pass.numEntries = id
  pass.textBytes += (length + 7) & ~7
  if (id * 2 > pass.mask) widen(pass)
  return id
}

/** The next place whose slot is empty or may have this hash. Above its id, a slot has the bits of the hash that are outside the mask. */
@inline
export function placeOf(pass: TextTable, hash: u32, place: u32): u32 {
  for (const mask = pass.mask; ; place++) {
    const slot = load<u32>(pass.table + ((place & mask) << 2))
    if (slot == 0 || (slot ^ hash) <= mask) break
  }
  return place & pass.mask
}

@inline
export function idAt(pass: TextTable, place: u32): u32 {
  return load<u32>(pass.table + (place << 2)) & pass.mask
}

/** The hash of a text, whatever bytes follow it. */
@inline
export function textHash(from: usize, length: u32): u32 {
  let high: u64 = 0
  for (let i: u32 = 8; i < length; i += 8) high = (high ^ (high >> 32)) * 0x9e3779b97f4a7c15 + firstBytes(from + i, length - i)
  return shortHash(firstBytes(from, length), high)
}

@inline
function firstBytes(at: usize, count: u32): u64 {
  return count >= 8 ? load<u64>(at) : load<u64>(at) & (((1 as u64) << (count << 3)) - 1)
}

@inline
export function isText(pass: TextTable, id: u32, text: usize, length: u32, hash: u32): bool {
  const entry = (pass.entries + id * 12) as usize
  if (load<u32>(entry, 8) != hash || load<u32>(entry, 4) != length) return false
  const padded = load<u32>(entry)
  for (let i: u32 = 0; i < length; i += 8) if (load<u64>(padded + i) != firstBytes(text + i, length - i)) return false
  return true
}

/** Doubles the size of the hash table. */
function widen(pass: TextTable): void {
  const mask = pass.mask * 2 + 1
  memory.fill(pass.table, 0, ((mask as usize) + 1) << 2)
  for (let id: u32 = 1; id <= pass.numEntries; id++) {
    const hash = load<u32>(pass.entries + id * 12, 8)
    let place = hash & mask
    while (load<u32>(pass.table + (place << 2)) != 0) place = (place + 1) & mask
    store<u32>(pass.table + (place << 2), id | (hash & ~mask))
  }
  pass.mask = mask
}
