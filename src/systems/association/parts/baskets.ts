import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { workbench } from '../../../data/metrics/workbench.ts'
import { cutRange } from '../../../data/disk/lazy-tensor.ts'
import { GrowableArray } from '../../../data/growable-array.ts'
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import type { Site } from '../../../engine/roles/role.ts'
import { smallBlocks } from '../../../engine/rows/split-reader.ts'
import { positiveEntries } from '../../shared/positive-entries.ts'

/** Baskets of item numbers. Basket b has the items from `starts[b]` to `starts[b + 1]`, in ascending order. */
export interface Baskets {
  readonly starts: Int32Array
  readonly items: Int32Array
}

/** Reads rows as baskets. A column is an item, and a value above 0 puts it into the basket. */
export function basketsOf(data: PlacedRows, range?: RowRange): Baskets {
  const { starts, columns } = positiveEntries(data, range)
  return { starts, items: columns }
}

/** Some of the baskets of a split. Small item numbers may take only two bytes. */
export type Block = Pick<Baskets, 'starts'> & { readonly items: Int32Array | Uint16Array }

/** Reads a split in blocks, and keeps only its items. Threads use the sparse rows that they share. */
export function basketsOfSplit({ data, readSplit, width }: Site, range: RowRange): Block[] {
  if (data.sparse?.columns.length) return [basketsOf(readSplit(range))]
  // Each read has a fixed cost, so short baskets get longer blocks.
  const areShort = data.sparse && readSplit({ ...range, end: Math.min(range.end, range.start + 256) }).sparse!.columns.length < 256 * 32
  return Array.from(areShort ? cutRange(range, 4096) : smallBlocks(data, range), (some) => {
    const { starts, items } = basketsOf(readSplit(some))
    return { starts, items: width > 2 ** 16 ? items : new Uint16Array(items) }
  })
}

/** The number of baskets that contain each item. */
export function countItems(blocks: readonly Block[], width: number): Int32Array<ArrayBuffer> {
  const { block, counts } = workbench((allocate) => ({
    block: allocate('int32', 2 ** 14, 'items'),
    counts: allocate('int32', width, 'counts').fill(0),
  }))
  for (const { items } of blocks)
    for (let first = 0; first < items.length; first += block.length) {
      const some = items.subarray(first, first + block.length)
      block.set(some)
      exportsOn(block).tallyItems(block.byteOffset, some.length, counts.byteOffset)
    }
  return counts.slice()
}

/** Keeps only the `wanted` items, and only the baskets that have at least `fewest` of them. */
export function narrowed({ starts, items }: Baskets, wanted: Int32Array, width: number, fewest: number): Baskets {
  const isWanted = new Uint8Array(width)
  for (const item of wanted) isWanted[item] = 1
  const keptStarts = new GrowableArray('int32')
  const kept = new Int32Array(items.length)
  let end = 0
  keptStarts.push(0)
  for (let basket = 0; basket < starts.length - 1; basket++) {
    const start = end
    for (let at = starts[basket]; at < starts[basket + 1]; at++) if (isWanted[items[at]] === 1) kept[end++] = items[at]
    if (end - start >= fewest) keptStarts.push(end)
    else end = start
  }
  return { starts: keptStarts.toArray(), items: kept.subarray(0, end) }
}
