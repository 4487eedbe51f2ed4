/** Reads the cells of a table as they are in the file, unlike the readers of datasets, which convert them to numbers. */
import { ConfigError } from '../../base/errors.ts'
import { currentParts } from '../../data/files/part-files.ts'
import type { CsvOptions } from '../../data/readers/csv-options.ts'
import { csvRecords, type RecordSource } from '../../data/readers/csv-records.ts'
import { recordsOf } from '../../data/readers/json.ts'
import { folderValues } from '../../data/readers/folder-columns.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { emptyRowField, type SourceTypes } from '../../data/readers/source-types.ts'
import type { SelectingOptions } from '../../data/readers/table-options.ts'
import { readSheet, type XlsxOptions } from '../../data/readers/xlsx.ts'
import { blocks } from '../../data/rows/blocks.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { isSeparatedText } from '../../estimators/predict/row-blocks.ts'
import { commonType, typeOfField, typeOfValue } from './cell-types.ts'
import type { Column, Row } from './columns.ts'

export interface CellBlock {
  /** A function, because detecting the types takes time. */
  readonly typeAt: (column: number) => Omit<Column, 'name'>
  readonly names: readonly string[]
  readonly rows: readonly Row[]
  /** For each row, its line in a text file or its row in a sheet, from 1. */
  readonly lines?: readonly number[]
  /** The decimal separator, if all cells are fields of a text file. */
  readonly point?: string
  /** Present for the result of a query. */
  readonly declared?: SourceTypes | undefined
}

export type CellOptions = CsvOptions & XlsxOptions & Pick<RecordSource, 'keepsEmpty'>

const detecting =
  <Cell>(rows: readonly Cell[][], typeOf: (cell: Cell) => Column['type']) =>
  (at: number) => ({
    type: rows.reduce<Column['type']>((type, row) => (type === 'text' ? type : commonType(type, typeOf(row[at]!))), undefined),
  })

/**
 * @param folderKeys - Columns that Parquet and Arrow files may have only in the names of their folders
 * @throws {ConfigError} if the file is not a table
 */
export async function* cellBlocks(path: string, options: CellOptions, folderKeys: readonly string[] = []): AsyncGenerator<CellBlock> {
  if (await isSeparatedText(path)) return yield* textCells(path, options, { keepsEmpty: options.keepsEmpty ?? true })
  const { id } = await findReader(path)
  for (const file of (await currentParts(path)) ?? [path]) {
    if (id === 'csv' || id === 'tsv') yield* textCells(file, options, {})
    else if (id === 'xlsx') yield* sheetCells(file, options)
    else if (id === 'json') yield* jsonCells(file)
    else if (id === 'parquet') yield* withFolderCells((await import('./typed-cells.ts')).parquetCells(file), file, folderKeys)
    else if (id === 'arrow') yield* withFolderCells((await import('./typed-cells.ts')).arrowCells(file), file, folderKeys)
    else yield* arrayCells(file, id)
  }
}

async function* withFolderCells(blocks: AsyncIterable<CellBlock>, file: string, keys: readonly string[]): AsyncGenerator<CellBlock> {
  for await (const block of blocks) {
    const added = new Map([...folderValues(file)].filter(([key]) => keys.includes(key) && !block.names.includes(key)))
    yield {
      ...block,
      names: [...block.names, ...added.keys()],
      rows: added.size === 0 ? block.rows : block.rows.map((row) => [...row, ...added.values()]),
      typeAt: (at) => (at < block.names.length ? block.typeAt(at) : { type: 'text' }),
    }
  }
}

async function* textCells(path: string, options: CsvOptions, source: RecordSource): AsyncGenerator<Required<CellBlock>> {
  const all: SelectingOptions = { ...options, target: 'none', select: (width) => [...Array(width).keys()] }
  for await (const { layout, columns, parser, texts, first, end, at } of csvRecords(path, all, {}, { ...source, forgetsTexts: true })) {
    const { width, point, types: declared } = layout
    const names = columns.roles.map((_, place) => columns.names?.[place] ?? `column${place}`)
    const lines = Array.from({ length: end - first }, (_, row) => parser.records[2 * (first + row) + 1]!)
    const rows = lines.map((_, row) => names.map((_, place) => texts.unchanged(parser.block.words[2 * (at + row * width + place)]!)))
    if (declared) for (const row of rows) if (row[0] === emptyRowField) row[0] = ''
    const detected = detecting(rows, (field) => typeOfField(field, point))
    yield { names, rows, lines, point, declared, typeAt: (place) => (declared?.[place] === 'text' ? { type: 'text' } : detected(place)) }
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
    const lines = starts.map((start) => {
      while (line < start) line += fieldsAt(row++).join().split('\n').length
      return row + 1
    })
    const fields = lines.map((number) => fieldsAt(number - 1))
    yield { names, lines, rows: fields.map((each) => each.map(valueIn)), typeAt: detecting(fields, typeIn) }
  }
}

async function* jsonCells(path: string): AsyncGenerator<CellBlock> {
  for await (const block of recordsOf(path, {})) {
    const records = block.records.map((record) => Object(record) as Record<string, unknown>)
    const names = [...new Set(records.flatMap(Object.keys))]
    const rows = records.map((record) => names.map((name) => (Object.hasOwn(record, name) ? record[name] : null)))
    yield { names, rows, typeAt: detecting(rows, typeOfValue) }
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
    const rows = Array.from({ length }, (_, row) => names.map((_, at) => cellOf(features.values[row * names.length + at]!, at)))
    yield { names, rows, point: '.', typeAt: detecting(rows, (field) => typeOfField(field, '.')) }
  }
}
