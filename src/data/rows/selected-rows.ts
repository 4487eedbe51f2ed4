/** Lazy rows that pass a filter. Each split finds its own when it is first read, so no thread has a list of all. */
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { denseRows, type LazyRows, lazyOf, lazyTensor, rowLength, type TensorType } from '../disk/lazy-tensor.ts'
import type { RowSet } from '../disk/row-set.ts'
import { joinSparse, type SparseRows, sparseFeatures, sparseOf } from '../sparse.ts'
import { rangeOf } from '../splits/range-of.ts'
import { countOf, type RowRange } from './row-numbers.ts'
import { passingRows, type RowFilter } from './row-filter.ts'

export interface Selection {
  readonly kind: 'selection'
  /** Identifies the filter and its table in all threads. */
  readonly id: string
  readonly filter: RowFilter
  /** Whether the rows that fail the filter are selected instead. */
  readonly isRest: boolean
  /** The starts of the splits among all rows, and among the selected ones. */
  readonly from: readonly number[]
  readonly starts: readonly number[]
}

/** The sets of the latest splits, because features, targets and later passes need the same ones. */
const recent = new Map<string, RowSet>()
const mostRecent = 256

const splitAt = ({ starts }: Selection, row: number): number => starts.findLastIndex((start, at) => start <= row && at < starts.length - 1)

/** The whole splits that contain a range of selected rows. */
export function rangeAround(selection: Selection, { start, end }: RowRange): RowRange {
  return { start: selection.from[splitAt(selection, start)], end: selection.from[splitAt(selection, Math.max(start, end - 1)) + 1] }
}

function rowsOfSplit({ id, filter, isRest, from }: Selection, index: number, all: LazyRows, by: LazyRows | undefined): LazyRows {
  const [key, range] = [`${id} ${index}`, { start: from[index], end: from[index + 1] }]
  const set = recent.get(key) ?? passingRows(filter, by && lazyTensor(by), range)
  recent.set(key, set)
  if (recent.size > mostRecent) recent.delete(recent.keys().next().value!)
  return (isRest ? set.complement(countOf(range)) : set).of(lazyOf(rangeOf(lazyTensor(all), range))!)
}

/** @param by - The label or group of each row of `all` */
export function selectedRows({ dtype, shape }: TensorType, selection: Selection, all: LazyRows, by?: LazyRows): LazyRows {
  const { starts } = selection
  const width = rowLength({ shape })
  let open: (RowRange & { readonly rows: LazyRows }) | undefined
  const openAt = (row: number) => {
    if (open && row >= open.start && row < open.end) return open
    const index = splitAt(selection, row)
    open = { start: starts[index], end: starts[index + 1], rows: rowsOfSplit(selection, index, all, by) }
    return open
  }
  /** Reads up to the end of the split. */
  const readSome = (start: number, end: number): Tensor => {
    const split = openAt(start)
    return split.rows.read(start - split.start, Math.min(end, split.end) - split.start)
  }
  function* sparsePieces(start: number, end: number): Generator<SparseRows> {
    for (let at = start; at < end; at = open!.end) yield sparseOf(readSome(at, end) as Dataset['features'])!
  }
  const dense = denseRows({ dtype, shape }, (start, end, into) => {
    for (let at = start; at < end; at = open!.end) into.set(readSome(at, end).values, (at - start) * width)
  })
  const read = (start: number, end: number): Tensor => {
    if (end > start && end <= openAt(start).end) return readSome(start, end)
    return all.isSparse
      ? sparseFeatures(joinSparse(sparsePieces(start, end), dtype as 'float32'), width, 'these rows')
      : dense.read(start, end)
  }
  const copyFew = (numbers: Int32Array, into: NumericArray): void => {
    for (let done = 0; done < numbers.length;) {
      const { start, end, rows } = openAt(numbers[done])
      const own = numbers.subarray(done, numbers.findLastIndex((row) => row < end) + 1).map((row) => row - start)
      rows.copyFew!(own, into.subarray(done * width, (done + own.length) * width))
      done += own.length
    }
  }
  return all.isSparse ? { dtype, shape, blockRows: all.blockRows, isSparse: true, read } : { ...dense, read, copyFew }
}
