// Sorts the rows of a node by the codes of a feature. Forests grow down to leaves of one or two rows, so the cost must depend on the rows
// of the node, not on the number of codes. So rows go into one list per code, with a bit set of the non-empty lists. A histogram is used
// only if there are more rows than codes.

import { classes, codes, items, links, lists, missing, numCodes, order, records, rowsOfColumn, spare } from './growth'
import { blockBytes, count } from './impurity'
/** Writes one row as an item. */
@inline
function put(item: usize, code: i32, i: usize): void {
  const record = records + (i << 4)
  store<i32>(item, code)
  store<i32>(item, 1, 4)
  store<f64>(item, load<f64>(record), 8)
  store<u64>(item, load<u64>(record, 8), 16)
}

/**
 * Writes items of 24 bytes in ascending order of code: code, row count, weight, and class (times 8) or weighted sum. Returns their end, or
 * 0 if all rows have the same code. Few rows are sorted by comparing all pairs, many by a histogram, and the rest by lists.
 */
export function arrange(feature: i32, start: i32): usize {
  const column = codes + (((feature as usize) * rowsOfColumn) << 1)
  const rows = order + ((start as usize) << 2)
  const kinds = max(classes, 1) as usize
  const cells = (load<i32>(numCodes + ((feature as usize) << 2)) as usize) + 1
  if (count > 32 && cells * kinds * 2 <= (count as usize)) return isConstant(column, rows) ? 0 : tally(column, rows, cells, kinds)
  const first = load<u16>(column + ((load<u32>(rows) as usize) << 1)) as i32
  let differs = 0
  for (let i: usize = 0; i < (count as usize); i++) {
    const code = load<u16>(column + ((load<u32>(rows + (i << 2)) as usize) << 1)) as i32
    differs |= code ^ first
    store<i32>(links + (i << 2), code)
  }
  if (differs == 0) return 0
  if (count <= 32) return rank()
  let words: u64 = 0
  const bits = lists + 16384
  for (let i: usize = 0; i < (count as usize); i++) {
    const code = load<i32>(links + (i << 2)) as usize
    const list = lists + (code << 2)
    store<i32>(links + (i << 2), load<i32>(list))
    store<i32>(list, (i as i32) + 1)
    const word = bits + ((code >> 6) << 3)
    store<u64>(word, load<u64>(word) | ((1 as u64) << (code & 63)))
    words |= (1 as u64) << (code >> 6)
  }
  let item = items
  for (; words != 0; words &= words - 1) {
    const high = ctz(words) as usize
    const word = bits + (high << 3)
    for (let some = load<u64>(word); some != 0; some &= some - 1) {
      const code = (high << 6) + (ctz(some) as usize)
      const list = lists + (code << 2)
      for (let next = load<i32>(list); next != 0; item += 24) {
        const i = (next - 1) as usize
        put(item, code as i32, i)
        next = load<i32>(links + (i << 2))
      }
      store<i32>(list, 0)
    }
    store<u64>(word, 0)
  }
  return item
}

/** Sorts at most 32 rows. The position of a row is the number of smaller rows, so no branch depends on the values. */
function rank(): usize {
  const n = count as usize
  const end = links + (n << 2)
  // Combine code and row index in one word, so that no two are equal. The array has room for loads past the end.
  for (let i: usize = 0; i < n; i++) store<i32>(links + (i << 2), (load<i32>(links + (i << 2)) << 5) | (i as i32))
  for (let four = links; four < end; four += 16) {
    const own = v128.load(four)
    let places = i32x4.splat(0)
    for (let other = links; other < end; other += 4) places = i32x4.sub(places, i32x4.gt_s(own, v128.load32_splat(other)))
    v128.store(spare + (four - links), places)
  }
  for (let i: usize = 0; i < n; i++) {
    const code = load<i32>(links + (i << 2)) >> 5
    put(items + (load<i32>(spare + (i << 2)) as usize) * 24, code, i)
  }
  return items + n * 24
}

function isConstant(column: usize, rows: usize): bool {
  const first = load<u16>(column + (load<u32>(rows) << 1))
  for (const end = rows + (count << 2); rows < end; rows += 4) if (load<u16>(column + (load<u32>(rows) << 1)) != first) return false
  return true
}

@inline
function addRecord(isOfClasses: bool, cell: usize, record: usize): void {
  store<i32>(cell, load<i32>(cell, 4) + 1, 4)
  if (isOfClasses) store<f64>(cell, load<f64>(cell, 8) + load<f64>(record), 8)
  else v128.store(cell, f64x2.add(v128.load(cell, 8), v128.load(record)), 8)
}

/** Adds a block of records to the histogram. Their cells are listed first, because an addition waits for the addresses of the earlier ones. */
@inline
function addRecords(isOfClasses: bool, column: usize, rows: usize, first: usize, end: usize, lastCode: u32, codeBytes: u32): void {
  const histogram = items
  let cells = links
  for (let record = first, to = cells; record < end; record += 16, rows += 4, to += 4) {
    const code = min<u32>(load<u16>(column + (load<u32>(rows) << 1)), lastCode)
    store<usize>(to, histogram + code * codeBytes + (isOfClasses ? 3 * load<u32>(record, 8) : 0))
  }
  for (; first + 64 <= end; first += 64, cells += 16) {
    const low = load<u64>(cells)
    const high = load<u64>(cells, 8)
    addRecord(isOfClasses, low as usize, first)
    addRecord(isOfClasses, (low >> 32) as usize, first + 16)
    addRecord(isOfClasses, high as usize, first + 32)
    addRecord(isOfClasses, (high >> 32) as usize, first + 48)
  }
  for (; first < end; first += 16, cells += 4) addRecord(isOfClasses, load<usize>(cells), first)
}

/** Builds the items from a histogram, whose last cells are for missing values. */
function tally(column: usize, rows: usize, cells: usize, kinds: usize): usize {
  memory.fill(items, 0, cells * kinds * 24)
  const isOfClasses = classes > 0
  for (let first = records, end = first + (count << 4); first < end; first += blockBytes, rows += blockBytes >> 2) {
    const stop = min(end, first + blockBytes)
    if (isOfClasses) addRecords(true, column, rows, first, stop, (cells - 1) as u32, 24 * (kinds as u32))
    else addRecords(false, column, rows, first, stop, (cells - 1) as u32, 24)
  }
  let item = items
  for (let code: usize = 0, cell = items; code < cells; code++) {
    for (let label: usize = 0; label < kinds; label++, cell += 24) {
      if (load<i32>(cell, 4) == 0) continue
      store<i32>(item, code == cells - 1 ? missing : (code as i32))
      store<i32>(item, load<i32>(cell, 4), 4)
      store<f64>(item, load<f64>(cell, 8), 8)
      if (isOfClasses) store<u64>(item, label << 3, 16)
      else store<f64>(item, load<f64>(cell, 16), 16)
      item += 24
    }
  }
  return item
}
