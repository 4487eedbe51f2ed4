/**
 * The free texts of a large table stay in the scratch files of its splits. Their column has an empty list of categories, which says where
 * they are, and its cells number the texts of all splits. A caller fetches only the texts of the rows that it needs.
 */
import type { Dataset, DatasetParts } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { sortByKey } from '../rows/order.ts'
import { isSparse } from '../sparse.ts'
import { afterMoves, batchNamed, type WithMoves, withMoves } from './batches.ts'
import type { SplitReader } from './filed-rows.ts'
import type { KeptSplit } from './kept-split.ts'
import { type PackedColumn, unpackTexts } from './packed-texts.ts'
import type { ItemTask } from './task.ts'
import { numberOfText } from './text-cells.ts'
import { thisWorker } from './this-worker.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'

/** The texts of a column in one split. `first` is the number of the first one. */
export interface TextPiece extends PackedColumn {
  readonly split: KeptSplit
  readonly first: number
}

interface KeptTexts {
  readonly pieces: readonly TextPiece[]
  /** Replaces the store of this thread. */
  readonly readerOf?: (split: KeptSplit) => SplitReader | undefined
}

type Words = readonly string[] & { readonly kept?: KeptTexts }

/** The categories of such a column. A structured clone keeps their extra field, and JSON leaves it out. */
export const keptWords = (kept: KeptTexts): Words => Object.assign([], { kept })

export const keptTextsOf = (words: Words | null | undefined): KeptTexts | undefined => words?.kept

/** The size of a sample of all texts of a table, including its held-out rows. */
const sampled = { texts: 250_000, bytes: 2 ** 26 } as const

/** The fraction of the rows from which an encoder learns. Undefined unless the texts are kept. */
export function sampledShare(words: Words | undefined): number | undefined {
  const pieces = words?.kept?.pieces
  if (!pieces) return undefined
  const total = (key: 'count' | 'sizeBytes'): number => pieces.reduce((sum, piece) => sum + piece[key], 0)
  return Math.min(1, sampled.texts / total('count'), sampled.bytes / total('sizeBytes'))
}

interface WantedTexts {
  readonly piece: TextPiece
  readonly codes: Int32Array
}

export const sendTexts: ItemTask<undefined, WantedTexts, WithMoves<string[]>> = {
  module: import.meta.url,
  name: 'sendTexts',
  start:
    () =>
    async ({ piece, codes }) => {
      const read = thisWorker.store.reader(piece.split, 'texts') ?? (await thisWorker.store.readAgain(piece.split, 'texts'))
      return withMoves(unpackTexts(read, piece, codes))
    },
}

/** The texts with these ascending numbers. Only the driver asks for splits that are out of its reach. */
function fetchTexts({ pieces, readerOf = (split) => thisWorker.store.reader(split, 'texts') }: KeptTexts, rising: Int32Array): string[] {
  let to = 0
  const wanted = pieces.flatMap((piece) => {
    const from = to
    while (to < rising.length && rising[to] < piece.first + piece.count) to++
    return to > from ? { piece, codes: rising.subarray(from, to).map((number) => number - piece.first) } : []
  })
  const joined = (lists: string[][]): string[] => ([] as string[]).concat(...lists)
  const readers = wanted.map(({ piece }) => readerOf(piece.split))
  if (readers.every(Boolean)) return joined(wanted.map(({ piece, codes }, at) => unpackTexts(readers[at]!, piece, codes)))
  const places = wanted.map(({ piece }) => piece.split.place.worker)
  const { workers } = batchNamed(pieces[0].split.batch.id)
  return joined(Array.from(workers.runBlocking(sendTexts, undefined, wanted, { places }), (sent) => afterMoves(sent)))
}

interface Cells {
  readonly words?: Words
  readonly values: Float64Array
}

/** The encoders of a column ask for the same rows one after the other. */
const lastListed = new WeakMap<object, { readonly cells: Uint8Array; readonly listed: Required<Cells> }>()

/** If the texts of a column are kept, this lists those of its values, and gives it their codes. A text may have several codes. */
export function withTexts<Column extends Cells>(column: Column): Column {
  const kept = column.words?.kept
  if (!kept) return column
  const last = lastListed.get(kept.pieces)
  if (last && Buffer.compare(last.cells, bytesOf(column.values)) === 0) return { ...column, ...last.listed }
  const listed = listTexts(kept, column.values)
  lastListed.set(kept.pieces, { cells: bytesOf(column.values.slice()), listed })
  return { ...column, ...listed }
}

function listTexts(kept: KeptTexts, cells: Float64Array): Required<Cells> {
  const values = cells.map(numberOfText)
  const rising = new Int32Array(values.length)
  let count = 0
  for (const row of rowsByValue(values)) {
    if (count === 0 || rising[count - 1] !== values[row]) rising[count++] = values[row]
    values[row] = count - 1
  }
  return { values, words: fetchTexts(kept, rising.subarray(0, count)) }
}

/** The rows that have a number, in the order of those numbers. */
function rowsByValue(values: Float64Array): Int32Array {
  const [keys, rows] = [new Uint32Array(values.length), new Int32Array(values.length)]
  let [count, isSorted] = [0, true]
  for (let row = 0; row < values.length; row++) {
    if (Number.isNaN(values[row])) continue
    if (count > 0 && keys[count - 1] > values[row]) isSorted = false
    keys[count] = values[row]
    rows[count++] = row
  }
  if (!isSorted) sortByKey(keys.subarray(0, count), rows.subarray(0, count))
  return rows.subarray(0, count)
}

/** Rows in memory, such as a sample or a block, get their kept texts as ordinary categories. Other rows are returned unchanged. */
export function withListedTexts(parts: DatasetParts): DatasetParts {
  const { features, categories: given } = parts
  if (!given?.some(keptTextsOf) || lazyOf(features) || isSparse(features) || features.shape[1] !== given.length) return parts
  const [rows, width] = features.shape
  const values = features.values.slice()
  const categories = given.map((words, at) => {
    if (!words || !keptTextsOf(words)) return words
    const own = withTexts({ words, values: new Float64Array(rows).map((_, row) => values[row * width + at]) })
    const distinct = new Map<string, number>()
    const codes = own.words.map((text) => distinct.get(text) ?? distinct.set(text, distinct.size).size - 1)
    for (let row = 0; row < rows; row++) if (own.values[row] >= 0) values[row * width + at] = codes[own.values[row]]
    return [...distinct.keys()]
  })
  return { ...parts, categories, features: { ...features, values } as Dataset['features'] }
}
