import type { FileFault } from '../../data/files/file-fault.ts'
import { csvColumns } from '../../data/readers/csv-blocks.ts'
import { csvRecords } from '../../data/readers/csv-records.ts'
import type { CsvOptions } from '../../data/readers/csv-options.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { onlyInFolders } from '../../data/readers/folder-columns.ts'
import { parquetNames } from '../../data/readers/parquet.ts'
import { readNeeded } from '../../data/readers/read-file.ts'
import { columnIndex } from '../../data/readers/table-columns.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import type { RowOptions } from './row-blocks.ts'
import { type TrainedColumns, usedColumns } from '../../data/preprocessing/column-block.ts'
import { respelled } from '../../data/preprocessing/column-places.ts'
import { type FromColumns, hasRecords, mapRecords } from './record-blocks.ts'
import { sampledRows } from '../../data/readers/column-table.ts'
import { isSeparatedText } from '../../data/tables/is-separated-text.ts'
import { cellAt, type Cells, rowCount } from '../../data/tables/cells.ts'
import { fieldCells } from '../../data/tables/cell-blocks.ts'
import { textOf } from '../../data/tables/columns.ts'
import type { Dataset } from '../../data/dataset.ts'

/** The number of rows whose texts are in memory at once. */
const usualWindow = 2 ** 19

/** The unchanged text of the kept columns of one row: `{ customer_id: '0017' }`. */
export type KeptRow = Readonly<Record<string, string>>

/** The kept columns of some rows, by name. */
export type KeptTexts = Readonly<Record<string, Cells<string>>>

/** Says how the texts of some columns are read. Plain data. */
export interface KeptPlan {
  readonly path: string
  /** Column names. For separated text, they may also be numbers from 0. */
  readonly keep: readonly string[]
  readonly options: CsvOptions
}

/**
 * Finds the columns of `--keep`, which are read separately from the features.
 * @param keep - Column names, or numbers from 0
 * @param known - The result of {@link columnNames}, if the caller has it
 * @throws {ConfigError} for an unknown column, or a file without columns
 */
export async function planKept(path: string, keep: readonly string[], given: RowOptions, known?: readonly string[]): Promise<KeptPlan> {
  if (await isSeparatedText(path)) return { path, keep, options: given }
  const { options } = await findReader(path)
  if (!('ignore' in options)) throw new ConfigError(`--keep: ${path} has no columns — expected a table, or no --keep`)
  const stored = known ?? (await columnNames(path, given))
  const names = [...stored, ...onlyInFolders(path, stored, keep)]
  const keys = [...new Set(keep.map((column) => names[columnIndex('--keep', column, names.length, names)]))]
  return { path, keep: keys, options: { ...(await allColumns(path, given)), keys, ignore: names.filter((name) => !keys.includes(name)) } }
}

/** Reads the kept columns in blocks. */
export async function* keptTexts(plan: KeptPlan, context: ReadContext, windowRows = usualWindow): AsyncGenerator<KeptTexts> {
  if (await isSeparatedText(plan.path, context)) yield* keptFields(plan, context)
  else if ((await findReader(plan.path, context)).id === 'json') yield* keptOfRecords(plan, context, windowRows)
  else yield* keptOfFile(plan, context, context.split ? undefined : windowRows)
}

/** Reads the kept columns row by row. */
export async function* keptRows(
  path: string,
  keep: readonly string[],
  given: RowOptions,
  context: ReadContext,
  windowRows?: number,
): AsyncGenerator<KeptRow> {
  for await (const block of keptTexts(await planKept(path, keep, given), context, windowRows)) {
    const columns = Object.entries(block)
    for (let row = 0; row < rowCount(columns[0][1]); row++)
      yield Object.fromEntries(columns.map(([name, cells]) => [name, cellAt(cells, row)]))
  }
}

/** A key may have another letter case, and a split may lack it in all its records. The reader of tables accepts neither. */
function keptOfRecords({ path, keep }: KeptPlan, context: ReadContext, windowRows: number): AsyncGenerator<KeptTexts> {
  const textIn = (record: Readonly<Record<string, unknown>>, name: string): string => {
    const value = Object.hasOwn(record, name) ? record[name] : undefined
    return Number.isNaN(value) ? '' : textOf(value).trim().normalize('NFC')
  }
  const onlyKept: FromColumns = {
    needs: keep,
    records: (byKey, length) => Array.from({ length }, (_, row) => Object.fromEntries(keep.map((name) => [name, byKey.get(name)![row]]))),
  }
  const keptOf = (given: readonly unknown[]): KeptTexts => {
    const records = given.map((record) => respelled(Object(record) as Record<string, unknown>, keep))
    return Object.fromEntries(keep.map((name) => [name, { values: records.map((record) => textIn(record, name)) }]))
  }
  return mapRecords(path, windowRows, context, keptOf, onlyKept)
}

async function* keptFields({ path, keep, options: given }: KeptPlan, context: ReadContext): AsyncGenerator<KeptTexts> {
  const { header, delimiter, headerRow, encoding } = given
  const select = (width: number, names: readonly string[] | undefined): number[] =>
    keep.map((column) => columnIndex('--keep', column, width, names))
  const options = { target: 'none', select, categorical: [], ...present({ header, delimiter, headerRow, encoding }) }
  const records = csvRecords(path, options, context, { keepsEmpty: true, forgetsTexts: true })
  for await (const block of records) {
    const { names, roles } = block.columns
    const places = select(roles.length, names)
    const textAt = (number: number): string => block.texts.at(number)
    yield Object.fromEntries(places.map((place) => [names?.[place] ?? `column${place}`, fieldCells(block, place, textAt)]))
  }
}

/** Takes the next `count` rows. */
export async function nextRows(rows: AsyncGenerator<KeptRow>, count: number): Promise<readonly KeptRow[]> {
  const next: KeptRow[] = []
  while (next.length < count) next.push((await rows.next()).value as KeptRow)
  return next
}

/** Finds a likely ID column: the first column of the file that was present in training, but that the model does not use. */
export async function idColumn(path: string, like: TrainedColumns, { target, ...options }: RowOptions): Promise<string | undefined> {
  const used = usedColumns(like)
  const unused = new Set(like.columns.flatMap(({ name }, at) => (used.has(at) ? [] : [name])))
  if (unused.size === 0 || !(await isSeparatedText(path))) return undefined
  return (await csvColumns(path, { ...options, target: 'none' })).find(({ name }) => name !== undefined && unused.has(name))?.name
}

/** The options that read all columns of a file. */
async function allColumns(path: string, { sheet, headerRow, header, encoding }: RowOptions): Promise<CsvOptions> {
  const { options } = await findReader(path)
  const layout = Object.entries(present({ sheet, headerRow, header, encoding })).filter(([name]) => name in options)
  return { ...Object.fromEntries(layout), target: 'none', dtype: 'float64' }
}

/** The columns of a table that is not separated text. Without a list of them in the file, those of lists and objects come last. */
export async function columnNames(path: string, given: RowOptions, ignore: readonly string[] = []): Promise<readonly string[]> {
  if ((await findReader(path)).id === 'parquet') return await parquetNames(path)
  try {
    const options = { ...(await allColumns(path, given)), rows: 1, ignore }
    const { featureNames = [] } = await readNeeded(path, options, { needs: (names) => names.map(() => 'text') })
    return [...featureNames, ...ignore]
  } catch (error) {
    if (!(error instanceof DataError)) throw error
    const unreadable = (error.details as Partial<FileFault>).unreadable?.map(String)
    if (unreadable?.some((name) => !ignore.includes(name))) return columnNames(path, given, [...ignore, ...unreadable])
    // A model reads each record by the rules of training, so it may accept records that the reader of tables refuses.
    if (await hasRecords(path)) for await (const keys of mapRecords(path, sampledRows, {}, keysOf)) return keys
    throw error
  }
}

const keysOf = (records: readonly unknown[]): string[] => [...new Set(records.flatMap((record) => Object.keys(record ?? {})))]

/** The columns that a file of any format names. */
export async function headerOf(path: string, given: RowOptions): Promise<readonly { readonly name: string }[]> {
  if (await isSeparatedText(path))
    return (await csvColumns(path, { ...given, target: 'none' })).flatMap(({ name }) => (name === undefined ? [] : [{ name }]))
  return 'dates' in (await findReader(path)).options ? (await columnNames(path, given)).map((name) => ({ name })) : []
}

async function* keptOfFile({ path, keep, options }: KeptPlan, context: ReadContext, windowRows?: number): AsyncGenerator<KeptTexts> {
  for (let skipRows = 0; ; skipRows += windowRows) {
    // One more row shows whether another window follows.
    const table = await readNeeded(path, { ...options, ...(windowRows && { skipRows, rows: windowRows + 1 }) }, {}, context)
    const rows = Math.min(table.rows, windowRows ?? table.rows)
    yield Object.fromEntries(keep.map((name) => [name, textsOf(table, name, rows)]))
    if (windowRows === undefined || table.rows === rows) return
  }
}

function textsOf({ features: { values }, featureNames = [], categories = [] }: Dataset, name: string, rows: number): Cells<string> {
  const at = featureNames.indexOf(name)
  const words = categories[at]!
  const codes = new Int32Array(rows)
  for (let row = 0; row < rows; row++) {
    const code = values[row * featureNames.length + at]
    codes[row] = code >= 0 ? code : words.length
  }
  return { values: [...words, ''], codes }
}
