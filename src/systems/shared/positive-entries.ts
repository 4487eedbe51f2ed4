import { exportsOn } from '../../base/kernels/kernel-memory.ts'
import { Segment } from '../../base/memory/segment.ts'
import { GrowableArray } from '../../data/growable-array.ts'
import { workbench } from '../../data/metrics/workbench.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'
import { fromZero, type SparseRows } from '../../data/sparse.ts'
import type { PlacedRows } from '../../engine/rows/batch-source.ts'

/** The values above 0 of a range of dense or sparse rows. The result may share memory with the rows. */
export function positiveEntries(data: PlacedRows, { start, end }: RowRange = { start: 0, end: data.rows }): SparseRows {
  const { sparse, features, width, scale, shift } = data
  if (sparse && scale === 1 && shift === 0) {
    const [first, last] = [sparse.starts[start], sparse.starts[end]]
    const starts = fromZero(sparse.starts.subarray(start, end + 1))
    if (arePositive(sparse.values.subarray(first, last)))
      return { starts, columns: sparse.columns.subarray(first, last), values: sparse.values.subarray(first, last) }
  }
  const starts = new Int32Array(end - start + 1)
  const [columns, values] = [new GrowableArray('int32'), new GrowableArray('float64')]
  const stored = sparse?.values ?? features
  for (let row = start; row < end; row++) {
    const first = sparse ? sparse.starts[row] : row * width
    const last = sparse ? sparse.starts[row + 1] : first + width
    for (let at = first; at < last; at++) {
      const value = stored[at] * scale + shift
      if (!(value > 0)) continue
      columns.push(sparse ? sparse.columns[at] : at - first)
      values.push(value)
    }
    starts[row - start + 1] = columns.length
  }
  return { starts, columns: columns.toArray(), values: values.toArray() }
}

function arePositive(values: ArrayLike<number>): boolean {
  if (values instanceof Float32Array && (Segment.of(values) || values.length <= 2 ** 18)) {
    const placed = Segment.of(values) ? values : workbench((allocate) => allocate('float32', values.length, 'values'))
    if (placed !== values) placed.set(values)
    return exportsOn(placed).arePositive(placed.byteOffset, placed.length) === 1
  }
  let at = 0
  while (at < values.length && values[at] > 0) at++
  return at === values.length
}
