import type { LazyRows } from '../disk/lazy-tensor.ts'

/** A strip has at most this many values, unless it has only one column. */
const stripValues = 2 ** 21

/**
 * Returns a function that reads one column of rows on the disk. It keeps the following columns, too, because a wide table would otherwise
 * be read once for each of them. The result is a view, which the caller must not change.
 */
export function columnStrip(
  lazy: Pick<LazyRows, 'blockRows' | 'read'>,
  width: number,
): (column: number, start: number, end: number) => Float64Array {
  let strip = { first: 0, count: 0, start: 0, rows: 0, values: new Float64Array(0) }
  const load = (first: number, start: number, rows: number): typeof strip => {
    const count = Math.min(width - first, Math.ceil(stripValues / rows))
    const values = new Float64Array(count * rows)
    for (let at = 0; at < rows; at += lazy.blockRows) {
      const next = Math.min(rows, at + lazy.blockRows)
      const block = lazy.read(start + at, start + next).values
      for (let row = at; row < next; row++) for (let j = 0; j < count; j++) values[j * rows + row] = block[(row - at) * width + first + j]
    }
    return { first, count, start, rows, values }
  }
  return (column, start, end) => {
    const hasColumn = column >= strip.first && column < strip.first + strip.count
    if (!hasColumn || start !== strip.start || end - start > strip.rows) strip = load(column, start, end - start)
    const offset = (column - strip.first) * strip.rows
    return strip.values.subarray(offset, offset + end - start)
  }
}
