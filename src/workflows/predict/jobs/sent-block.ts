/** Converts a block of rows to plain data for another thread, and back. */
import { type Dataset, isDataset } from '../../../data/dataset.ts'
import { changeDataset, makeDataset } from '../../../data/make-dataset.ts'
import { type ColumnBlock, isColumnBlock, type TrainedColumns } from '../../../data/preprocessing/column-block.ts'
import { type PlainRows, plainRows, tensorOf } from '../../../data/splits/plain-rows.ts'
import type { Block, ColumnInputs, Inputs } from '../../../nn/inference/answerer.ts'

interface SentDataset {
  readonly rows: number
  readonly parts: Omit<Dataset, 'features'>
  readonly plain: PlainRows
}

/** The worker knows the categories of training, so each column lists only the new ones that these rows have. */
interface SentColumns {
  readonly rows: number
  readonly withNewWords: ColumnBlock
}

export type SentBlock = Block | SentDataset | SentColumns

export function sentBlock(block: Block, inputs: Inputs): SentBlock {
  const { rows } = block
  if (isColumnBlock(block)) return { rows, withNewWords: withNewWords(block, (inputs as ColumnInputs).like) }
  // A reader may reuse its array before the block is sent.
  if (!isDataset(block)) return 'values' in block ? { rows, values: (block.values as Float32Array).slice() } : block
  const { features, ...parts } = changeDataset(block, { source: undefined, target: undefined, test: undefined }, '')
  return { rows, parts, plain: plainRows(features, { start: 0, end: rows }) }
}

export function receivedBlock(sent: SentBlock, inputs: Inputs): Block {
  if ('parts' in sent) return makeDataset({ ...sent.parts, features: tensorOf(sent.plain) as Dataset['features'] })
  if (!('withNewWords' in sent)) return sent
  const columns = sent.withNewWords.columns.map((column, at) => {
    const known = (inputs as ColumnInputs).like.columns[at].words ?? []
    return column.words ? { ...column, words: column.words.length === 0 ? known : [...known, ...column.words] } : column
  })
  return { ...sent.withNewWords, columns }
}

function withNewWords(block: ColumnBlock, like: TrainedColumns): ColumnBlock {
  const byColumn = block.byColumn.slice()
  const columns = block.columns.map((column, at) => {
    const { words } = column
    if (!words) return column
    const known = like.columns[at].words?.length ?? 0
    const codes = new Map<number, number>()
    for (let cell = at * block.rows; cell < (at + 1) * block.rows; cell++) {
      const code = byColumn[cell]
      if (!(code >= known)) continue
      if (!codes.has(code)) codes.set(code, known + codes.size)
      byColumn[cell] = codes.get(code)!
    }
    return { ...column, words: Array.from(codes.keys(), (code) => words[code]) }
  })
  return { ...block, columns, byColumn }
}
