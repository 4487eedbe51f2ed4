import type { Dataset, Tensor } from '../../data/dataset.ts'
import { tensorBlocks } from '../../data/disk/blocks.ts'
import { isSparse, sparseOf } from '../../data/sparse.ts'
import { textOfDays } from '../../data/dates/day-count.ts'
import { type ColumnKind, columnKinds } from '../../data/preprocessing/column-kinds.ts'
import { formatCount } from '../../base/text/format.ts'
import { type ColumnInfo, namesInFile, tableOf } from '../../data/preprocessing/table.ts'
import { formatTable } from '../terminal/table.ts'

/** A summary of one column of a table. */
export interface ColumnFacts {
  readonly name: string
  /** `words` are categories. An `id` column only identifies rows, so it is not a feature. */
  readonly kind: 'numbers' | 'words' | 'id' | 'target'
  /** The finer kind of a feature, by which the automatic preprocessing treats it. */
  readonly holds?: ColumnKind
  /** The earliest and the latest date or time. */
  readonly period?: readonly string[]
  readonly missing: number
  /** Smallest, mean and largest number. */
  readonly range?: readonly [least: number, mean: number, most: number]
  /** The number of categories, and the most frequent ones with their row counts. */
  readonly words?: number
  readonly frequent?: readonly (readonly [word: string, rows: number])[]
}

/** The number of categories that are shown per column. */
const shownWords = 4
/** The maximum number of columns in the printed table. */
const shownColumns = 60

/** Columns of a table, the target last. */
export function columnFacts(dataset: Dataset): readonly ColumnFacts[] {
  const table = tableOf(dataset)
  const kinds = isSparse(dataset.features) ? [] : columnKinds(table)
  const facts = factsOf(dataset.features, table.columns, dataset.normalize)
  const columns = table.columns.map(({ name, words, date }, at): ColumnFacts => {
    const [holds, { range }] = [kinds[at]?.kind ?? 'number', facts[at]!]
    const period = date && range && [range[0], range[2]].map((days) => textOfDays(Math.round(days * 86_400) / 86_400, date === 'time'))
    return { name, kind: holds === 'id' ? 'id' : words ? 'words' : 'numbers', holds, ...facts[at]!, ...(period && { period }) }
  })
  const { target, targetName: name = 'target', classes } = dataset
  if (target === undefined || target.shape.length > 1) return columns
  return [...columns, { name, kind: 'target', ...factsOf(target, [{ name, ...(classes && { words: classes }) }])[0]! }]
}

/** Reads the rows once, block by block. */
function factsOf(
  tensor: Tensor,
  columns: readonly ColumnInfo[],
  { scale, shift } = { scale: 1, shift: 0 },
): Omit<ColumnFacts, 'name' | 'kind'>[] {
  const [rows, width] = [tensor.shape[0]!, columns.length]
  const least = new Float64Array(width).fill(Number.POSITIVE_INFINITY)
  const most = new Float64Array(width).fill(Number.NEGATIVE_INFINITY)
  const [sums, missing, stored] = [new Float64Array(width), new Int32Array(width), new Int32Array(width)]
  const counts = columns.map(({ words }) => words && new Int32Array(words.length))
  const add = (column: number, element: number, times: number): void => {
    const value = element * scale + shift
    stored[column]! += times
    if (Number.isNaN(element)) missing[column]! += times
    else if (counts[column]) counts[column][element]! += times
    else {
      if (value < least[column]!) least[column] = value
      if (value > most[column]!) most[column] = value
      sums[column]! += times * value
    }
  }
  for (const { block } of tensorBlocks(tensor)) {
    const sparse = sparseOf(block as Dataset['features'])
    const { values } = sparse ?? block
    if (sparse) for (let at = 0; at < values.length; at++) add(sparse.columns[at]!, values[at]!, 1)
    else for (let at = 0; at < values.length;) for (let column = 0; column < width; column++) add(column, values[at++]!, 1)
  }
  return columns.map(({ words }, at) => {
    // Sparse rows do not store their zeros.
    if (stored[at]! < rows) add(at, 0, rows - stored[at]!)
    const present = rows - missing[at]!
    if (words) return { missing: missing[at]!, ...wordFacts(words, counts[at]!) }
    return { missing: missing[at]!, ...(present > 0 && { range: [least[at]!, sums[at]! / present, most[at]!] as const }) }
  })
}

function wordFacts(words: readonly string[], counts: Int32Array): Pick<ColumnFacts, 'words' | 'frequent'> {
  const codes = [...counts.keys()].filter((code) => counts[code]! > 0).sort((a, b) => counts[b]! - counts[a]!)
  return { words: codes.length, frequent: codes.slice(0, shownWords).map((code) => [words[code]!, counts[code]!]) }
}

/** Formats the columns of a dataset as a table. */
export function formatColumns(columns: readonly ColumnFacts[], dataset: Dataset): string {
  const shown = columns.length > shownColumns ? [...columns.slice(0, shownColumns - 1), columns.at(-1)!] : columns
  const more = columns.length > shown.length ? `\n… and ${formatCount(columns.length - shown.length)} more columns (--json has all)` : ''
  const nameOf = namesInFile(dataset)
  const table = formatTable(shown, [
    { title: 'column', value: ({ name }) => cut(nameOf(name)) },
    { title: 'holds', value: kindText },
    { title: 'missing', value: ({ missing }) => (missing === 0 ? undefined : formatCount(missing)), align: 'right' },
    { title: 'values', value: (column) => valuesText(column, dataset.rows) },
  ])
  return `${table}${more}`
}

const finerKinds: Partial<Record<ColumnKind, string>> = { date: 'dates', text: 'text', code: 'codes' }

function kindText({ kind, holds, words }: ColumnFacts): string {
  return holds ? (finerKinds[holds] ?? kind) : `target: ${words === undefined ? 'numbers' : 'classes'}`
}

function valuesText({ period, range, words, frequent = [] }: ColumnFacts, rows: number): string | undefined {
  const plain = (value: number): string =>
    String(Math.abs(value) >= 1e6 && Math.abs(value) < 2 ** 53 ? Math.round(value) : Number(value.toPrecision(6)))
  if (period) return period.join(' … ')
  if (range) return `${plain(range[0])} … ${plain(range[2])}, mean ${plain(range[1])}`
  if (words === undefined) return undefined
  const some = frequent.map(([word, count]) => `${cut(word)} ${((100 * count) / rows).toFixed(count * 100 < rows ? 1 : 0)} %`)
  const others = words - frequent.length
  return others > 0 ? `${some.join(', ')}, ${formatCount(others)} more` : some.join(', ')
}

function cut(text: string): string {
  const plain = text.replaceAll(/\s+/g, ' ')
  return plain.length > 30 ? `${plain.slice(0, 29)}…` : plain
}
