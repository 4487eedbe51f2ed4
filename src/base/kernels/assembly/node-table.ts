// Copies the rows of a node into a separate table. In a large table, each row of a deep node would cost a cache miss for each column
// and level. The rows keep their order, so the tree does not change.

import { setInt } from './basics'
import { classes, codes, columns, items, maxDepth, maxFeatures, order, rowsOfColumn, targets, useTable, weights } from './growth'

/** A table up to this size stays in the cache. */
const cachedBytes: usize = 1 << 19
const leastRows = 128
/** A node is copied if its table has at least this many times as many rows. */
const leastShrinking = 8

@inline
function rowBytes(): usize {
  return 16 + 2 * columns
}

/** The address for the table of a node, or 0 if a copy does not pay or fit. The node needs only the start of `items`, which is free up to `end`. */
export function placeOfTable(count: i32, depth: i32, end: usize): usize {
  if (count < leastRows || (count as usize) > rowsOfColumn / leastShrinking || rowsOfColumn * rowBytes() <= cachedBytes) return 0
  const levels = min(maxDepth - depth - 1, 28 - clz(count))
  if (levels * (maxFeatures + 3) < columns + 6) return 0
  const bytes = (rowBytes() * count + 15) & ~15
  return bytes + 24 * count <= end - items ? end - bytes : 0
}

function gather<T>(from: usize, rows: usize, count: i32, to: usize): void {
  for (const end = rows + (count << 2); rows < end; rows += 4, to += sizeof<T>()) store<T>(to, load<T>(from + sizeof<T>() * load<u32>(rows)))
}

/** Copies the rows of a node to `table`, gives them their new numbers, and lets the kernels read the copy. */
export function enterTable(start: i32, count: i32, table: usize): void {
  const rows = order + (start << 2)
  const itsTargets = table + (count << 3)
  const itsCodes = table + (count << 4)
  gather<u64>(weights, rows, count, table)
  if (classes > 0) gather<u32>(targets, rows, count, itsTargets)
  else gather<u64>(targets, rows, count, itsTargets)
  for (let f = 0; f < columns; f++) gather<u16>(codes + rowsOfColumn * 2 * f, rows, count, itsCodes + count * 2 * f)
  for (let row = 0; row < count; row++) setInt(rows, row, row)
  useTable(count, itsCodes, table, itsTargets)
}
