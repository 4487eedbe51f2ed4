import type { FileFault } from '../../data/files/file-fault.ts'
import { csvColumns } from '../../data/readers/csv-blocks.ts'
import { csvRecords } from '../../data/readers/csv-records.ts'
import type { CsvOptions } from '../../data/readers/csv-options.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { onlyInFolders } from '../../data/readers/folder-columns.ts'
import { readFile, readNeeded } from '../../data/readers/read-file.ts'
import { columnIndex } from '../../data/readers/table-columns.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { isSeparatedText, type RowOptions } from './row-blocks.ts'
import { type TrainedColumns, usedColumns } from '../../data/preprocessing/column-block.ts'
import { hasRecords, mapRecords } from './record-blocks.ts'
import { sampledRows } from '../../data/readers/column-table.ts'

/** The number of rows whose texts are in memory at once. */
const usualWindow = 2 ** 19

/** The unchanged text of the kept columns of one row: `{ customer_id: '0017' }`. */
export type KeptRow = Readonly<Record<string, string>>

/**
 * Reads the columns of `--keep`, separately from the features.
 * @param keep - Column names, or numbers from 0
 * @throws {ConfigError} for an unknown column, or a file without columns
 */
export async function* keptRows(
  path: string,
  keep: readonly string[],
  given: RowOptions,
  context: ReadContext,
  windowRows = usualWindow,
): AsyncGenerator<KeptRow> {
  if (!(await isSeparatedText(path))) return yield* keptOfFile(path, keep, given, context, windowRows)
  const { header, delimiter, headerRow, encoding } = given
  const options = { target: 'none', categorical: keep, ...present({ header, delimiter, headerRow, encoding }) }
  const records = csvRecords(path, options, context, { keepsEmpty: true, forgetsTexts: true })
  for await (const { layout, columns, parser, texts, first, end, at } of records) {
    const { names, roles } = columns
    const places = keep.map((column) => columnIndex('--keep', column, roles.length, names))
    for (let row = at; row < at + (end - first) * layout.width; row += layout.width)
      yield Object.fromEntries(
        places.map((place) => [names?.[place] ?? `column${place}`, texts.at(parser.block.words[2 * (row + place)]!)]),
      )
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
  if (!(await isSeparatedText(path))) return undefined
  const used = usedColumns(like)
  const unused = new Set(like.columns.flatMap(({ name }, at) => (used.has(at) ? [] : [name])))
  return (await csvColumns(path, { ...options, target: 'none' })).find(({ name }) => name !== undefined && unused.has(name))?.name
}

/** The options that read all columns of a file. */
async function allColumns(path: string, { sheet, headerRow, header, encoding }: RowOptions): Promise<CsvOptions> {
  const { options } = await findReader(path)
  const layout = Object.entries(present({ sheet, headerRow, header, encoding })).filter(([name]) => name in options)
  return { ...Object.fromEntries(layout), target: 'none', dtype: 'float64' }
}

/** The columns of a table that is not separated text. Those of lists and objects, which cannot be read, come last. */
export async function columnNames(path: string, given: RowOptions, ignore: readonly string[] = []): Promise<readonly string[]> {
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

async function* keptOfFile(
  path: string,
  keep: readonly string[],
  given: RowOptions,
  context: ReadContext,
  windowRows: number,
): AsyncGenerator<KeptRow> {
  const { options } = await findReader(path)
  if (!('ignore' in options)) throw new ConfigError(`--keep: ${path} has no columns — expected a table, or no --keep`)
  const stored = await columnNames(path, given)
  const names = [...stored, ...onlyInFolders(path, stored, keep)]
  const all = await allColumns(path, given)
  const kept = new Set(keep.map((column) => names[columnIndex('--keep', column, names.length, names)]!))
  const asText = { ...all, keys: [...kept], ignore: names.filter((name) => !kept.has(name)) }
  for (let skipRows = 0; ; skipRows += windowRows) {
    const { rows, features, featureNames = [], categories = [] } = await readFile(path, { ...asText, skipRows, rows: windowRows }, context)
    const { values } = features
    const places = Array.from(kept, (name) => [name, featureNames.indexOf(name)] as const)
    for (let row = 0; row < rows; row++)
      yield Object.fromEntries(places.map(([name, at]) => [name, categories[at]![values[row * featureNames.length + at]!] ?? '']))
    if (rows < windowRows) return
  }
}
