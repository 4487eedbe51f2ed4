/** Reads the cells of a table as they are in the file, unlike the readers of datasets, which convert them to numbers. */
import { ConfigError } from '../../base/errors.ts'
import { currentParts } from '../files/part-files.ts'
import { respelled } from '../preprocessing/column-places.ts'
import type { CsvOptions } from '../readers/csv-options.ts'
import { csvRecords, type RecordBlock, type RecordSource } from '../readers/csv-records.ts'
import { recordsOf } from '../readers/json.ts'
import { findReader } from '../readers/find-reader.ts'
import { readFile } from '../readers/read-file.ts'
import { emptyRowField, type SourceTypes } from '../readers/source-types.ts'
import type { SelectingOptions } from '../readers/table-options.ts'
import { readSheet, type XlsxOptions } from '../readers/xlsx.ts'
import { blocks } from '../rows/blocks.ts'
import { isSparse, widthOf } from '../sparse.ts'
import { commonType, typeOfField, typeOfValue } from './cell-types.ts'
import type { Column } from './columns.ts'
import { isSeparatedText } from './is-separated-text.ts'
import type { ReadContext } from '../read-context.ts'
import { type Cells, renumber } from './cells.ts'
import { withFolderCells } from './folder-cells.ts'
import { filesOf, pieceOf } from '../readers/splits/file-split.ts'
import { cachedByValue } from '../readers/cached-by-value.ts'

/** Its functions do the work for one column, and are valid until the next block is read. */
export interface CellBlock {
  readonly typeAt: (column: number) => Omit<Column, 'name'>
  readonly cellsAt: (column: number) => Cells
  readonly names: readonly string[]
  readonly rows: number
  /** For each row, its line in a text file or its row in a sheet, from 1. */
  readonly lines?: () => readonly number[]
  /** The decimal separator, if all cells are fields of a text file. */
  readonly point?: string
  /** Present for the result of a query. */
  readonly declared?: SourceTypes | undefined
}

export type CellOptions = CsvOptions & XlsxOptions & Pick<RecordSource, 'keepsEmpty'>

export interface CellContext extends ReadContext {
  /** Columns that the files may have only in the names of their folders. */
  readonly folderKeys?: readonly string[] | undefined
  /** The only columns whose cells are needed (default: all). */
  readonly needed?: readonly string[] | undefined
  /** The columns of a model. A JSON record may have them in another letter case, and its cell is undefined if it lacks one. */
  readonly known?: readonly string[] | undefined
}

const commonTypeOf = <Cell>(cells: readonly Cell[], typeOf: (cell: Cell) => Column['type']) => ({
  type: cells.reduce<Column['type']>((type, cell) => (type === 'text' ? type : commonType(type, typeOf(cell))), undefined),
})

/** A block whose types are detected from its cells. */
function detecting<Cell>(
  names: readonly string[],
  rows: number,
  valuesAt: (at: number) => Cell[],
  typeOf: (cell: Cell) => Column['type'],
): CellBlock {
  return { names, rows, cellsAt: (at) => ({ values: valuesAt(at) }), typeAt: (at) => commonTypeOf(valuesAt(at), typeOf) }
}

/** @throws {ConfigError} if the file is not a table */
export async function* cellBlocks(path: string, options: CellOptions, context: CellContext = {}): AsyncGenerator<CellBlock> {
  const { folderKeys = [], split } = context
  if (await isSeparatedText(path, context)) {
    for await (const block of textCells(path, options, { keepsEmpty: options.keepsEmpty ?? true }, context))
      yield withFolderCells(block, block.file, folderKeys)
    return
  }
  const { id } = await findReader(path, context)
  for (const file of filesOf(split) ?? (await currentParts(path)) ?? [path])
    for await (const block of fileCells(file, id, options, context)) yield withFolderCells(block, file, folderKeys)
}

async function* fileCells(file: string, format: string, options: CellOptions, context: CellContext): AsyncGenerator<CellBlock> {
  const typed = () => import('./typed-cells.ts')
  if (format === 'csv' || format === 'tsv') yield* textCells(file, options, {})
  else if (format === 'xlsx') yield* sheetCells(file, options)
  else if (format === 'json') yield* jsonCells(file, context)
  else if (format === 'parquet') yield* (await typed()).parquetCells(file, context.needed, pieceOf(context.split))
  else if (format === 'arrow') yield* (await typed()).arrowCells(file)
  else yield* arrayCells(file, format)
}

/** One column that the parser has read as text. @param textOf - Decodes the number of a text */
export function fieldCells({ layout, parser, first, end, at }: RecordBlock, place: number, textOf: (number: number) => string) {
  const { words } = parser.block
  const { width } = layout
  const codes = new Int32Array(end - first)
  for (let row = 0; row < codes.length; row++) codes[row] = words[2 * (at + row * width + place)]
  return { values: renumber(codes).map(textOf), codes }
}

async function* textCells(
  path: string,
  options: CsvOptions,
  source: RecordSource,
  context: ReadContext = {},
): AsyncGenerator<Required<CellBlock> & { readonly file: string }> {
  const all: SelectingOptions = { ...options, target: 'none', select: (width) => [...Array(width).keys()] }
  for await (const block of csvRecords(path, all, context, { ...source, forgetsTexts: true })) {
    const { layout, columns, parser, texts, first, end } = block
    const { point, types: declared } = layout
    const cellsAt = cachedByValue((place: number) =>
      fieldCells(block, place, (number) => {
        const text = texts.unchanged(number)
        return declared && place === 0 && text === emptyRowField ? '' : text
      }),
    )
    yield {
      file: block.path,
      names: columns.roles.map((_, place) => columns.names?.[place] ?? `column${place}`),
      rows: end - first,
      lines: () => Array.from({ length: end - first }, (_, row) => parser.records[2 * (first + row) + 1]),
      point,
      declared,
      cellsAt,
      typeAt: (at) => (declared?.[at] === 'text' ? { type: 'text' } : commonTypeOf(cellsAt(at).values, (text) => typeOfField(text, point))),
    }
  }
}

/** The CSV parser finds the table in the sheet. The values come from the fields of the sheet, in which only texts have quotes. */
async function* sheetCells(path: string, options: XlsxOptions): AsyncGenerator<CellBlock> {
  const { text, fieldsAt } = await readSheet(path, options.sheet, {})
  const valueIn = (field: string): unknown => {
    if (field.startsWith('"')) return field.slice(1, -1).replaceAll('""', '"')
    if (field === 'true' || field === 'false') return field === 'true'
    const number = Number(field.replace('%', 'e-2'))
    if (Number.isNaN(number)) return field.replace(/(\.000)?Z$/, '')
    return field === '' ? null : /^-?\d{16,}$/.test(field) ? BigInt(field) : number
  }
  const typeIn = (field: string) => (/^\d{4}-/.test(field) ? typeOfField(field.replace('Z', ''), '.') : typeOfValue(valueIn(field)))
  const syntax = { ...options, delimiter: ',', decimal: '.', encoding: 'utf-8' } as const
  let [row, line] = [0, 1]
  for await (const { names, lines: starts } of textCells(path, syntax, { content: Buffer.from(text) })) {
    const lines = starts().map((start) => {
      while (line < start) line += fieldsAt(row++).join().split('\n').length
      return row + 1
    })
    const fields = lines.map((number) => fieldsAt(number - 1))
    const block = detecting(names, fields.length, (at) => fields.map((each) => each[at] ?? ''), typeIn)
    yield { ...block, lines: () => lines, cellsAt: (at) => ({ values: fields.map((each) => valueIn(each[at] ?? '')) }) }
  }
}

async function* jsonCells(path: string, context: CellContext): AsyncGenerator<CellBlock> {
  const { known = [] } = context
  const cellOf = (record: Record<string, unknown>, name: string): unknown =>
    Object.hasOwn(record, name) ? record[name] : known.includes(name) ? undefined : null
  for await (const block of recordsOf(path, context, { takesColumns: (keys) => new Set(keys).isSupersetOf(new Set(known)) })) {
    const { byKey } = block
    if (byKey) {
      const columns = [...byKey.values()]
      yield detecting([...byKey.keys()], columns[0].length, (at) => [...columns[at]], typeOfValue)
      continue
    }
    const records = block.records.map((record) => respelled(Object(record) as Record<string, unknown>, known))
    const keys = new Set<string>()
    for (const record of records) for (const key in record) keys.add(key)
    const names = [...keys]
    const valuesAt = (at: number): unknown[] => records.map((record) => cellOf(record, names[at]))
    yield detecting(names, records.length, valuesAt, typeOfValue)
  }
}

async function* arrayCells(path: string, format: string): AsyncGenerator<CellBlock> {
  const data = format === 'numpy' ? await readFile(path, { target: 'none', rows: 1 }) : undefined
  if (!data || isSparse(data.features))
    throw new ConfigError(`predict: ${path} has no columns to keep — expected a table (leave out --keep and --keep-all)`)
  const names = data.featureNames ?? Array.from({ length: widthOf(data) }, (_, at) => `column${at}`)
  // The fields of a structured array are read as texts, so that long integers keep their digits.
  const all = await readFile(path, {
    target: 'none',
    dtype: 'float64',
    ...(data.featureNames && { categorical: names, missingValues: [] }),
  })
  const cellOf = (value: number, at: number): string => all.categories?.[at]?.[value] ?? String(value)
  for (const { rows: length, features } of blocks(all, { rows: 1024 })) {
    const valuesAt = (at: number): string[] => Array.from({ length }, (_, row) => cellOf(features.values[row * names.length + at], at))
    yield { ...detecting(names, length, valuesAt, (field) => typeOfField(field, '.')), point: '.' }
  }
}
