import { basename } from 'node:path'
import { blocks } from '../../data/rows/blocks.ts'
import type { Dataset } from '../../data/dataset.ts'
import { dateExample, type DateOrder, daysOfNumber } from '../../data/dates/date-text.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { firstBlurred } from '../../data/needs-float64.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { FileFault } from '../../data/files/file-fault.ts'
import { csvBlocks, csvColumns } from '../../data/readers/csv-blocks.ts'
import type { CsvOptions } from '../../data/readers/csv-options.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { readFile, readNeeded } from '../../data/readers/read-file.ts'
import { missingWords } from '../../data/readers/table-columns.ts'
import { widthOf } from '../../data/sparse.ts'
import { DataError, ShapeError } from '../../base/errors.ts'
import { uniqueNames } from '../../data/preprocessing/column-names.ts'
import { type ColumnInfo, matchColumns, missingTexts, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import type { SelectingOptions } from '../../data/readers/table-options.ts'
import { columnNeeds } from './column-needs.ts'
import { commandFault } from './command-fault.ts'
import { readForModel } from './read-libsvm.ts'
import type { RowOptions } from './row-blocks.ts'
import { blockRowsFor, type FileContext } from './file-reading.ts'
import type { ColumnInputs, NumberInputs } from '../../nn/inference/answerer.ts'
import { isDated, orderOfNew, noteUtc } from '../../data/preprocessing/cell-formats.ts'
import { usedColumns } from '../../data/preprocessing/column-block.ts'
import type { ReadingNotes } from '../../data/preprocessing/checked-rows.ts'
import { haveOtherRules, isLocal, plainOrder, withRules } from '../../data/dates/date-order.ts'
import { isSeparatedText } from '../../data/tables/is-separated-text.ts'
import { present } from '../../base/present.ts'
import { sourceBytes } from '../../data/files/part-files.ts'

/** The options with which a reader parses each column as in training. */
export type TableReading = CsvOptions & Pick<RowOptions, 'indexBase'>

const usedBy = (inputs: ColumnInputs | NumberInputs): ReadonlySet<number> | undefined =>
  inputs.kind === 'columns' && (inputs.like.parts ?? inputs.takesCodes) ? usedColumns(inputs.like) : undefined

/**
 * Finds the columns of a model in a file.
 * The columns of `ignore` are left out only if the file has no header and that many columns more than the training data.
 * @throws {DataError} naming a missing column
 */
export async function tableReading(
  path: string,
  inputs: ColumnInputs | NumberInputs,
  { scale: _, shift: __, indexBase, missingValues = [], ignore: kept = [], ...given }: RowOptions & Pick<CsvOptions, 'missingValues'>,
  notes: ReadingNotes,
): Promise<TableReading> {
  const like = inputs.kind === 'columns' ? inputs.like : undefined
  const isText = await isSeparatedText(path)
  const options: CsvOptions = {
    ...given,
    target: given.target ?? 'none',
    dtype: inputs.dtype,
    ...(!inputs.acceptsMissing && { missing: 'error' }),
    ...(like ? { missingValues: [...missingTexts(like.columns), ...missingValues] } : {}),
    ...(isText && like?.isNamed && { folderColumns: like.columns.map(({ name }) => name) }),
    ...(isText && like?.columns.some(({ decimal }) => decimal) ? { usualDecimal: ',' } : {}),
  }
  return { ...options, ...(isText ? await columnOptions(path, like, options, usedBy(inputs), kept, notes) : present({ indexBase })) }
}

/** Reads a file in blocks. @throws {DataError} naming a missing column, or the column, text and line of an invalid value */
export async function* tableBlocks(
  path: string,
  inputs: ColumnInputs | NumberInputs,
  { indexBase, ...options }: TableReading,
  { notes, onProgress, ...context }: FileContext,
): AsyncGenerator<Dataset> {
  const like = inputs.kind === 'columns' ? inputs.like : undefined
  const isText = await isSeparatedText(path, context)
  const used = usedBy(inputs)
  const libsvm = { dims: inputs.width, ...(indexBase !== undefined && { indexBase }) }
  const datasets = isText
    ? csvBlocks(path, options, { ...context, ...present({ onProgress }) })
    : [
        await ((await findReader(path, context)).id === 'libsvm'
          ? readForModel(path, libsvm, context)
          : readWhole(path, like, used, options, context)),
      ]
  try {
    for await (const dataset of datasets) {
      if (like && !isText) noteTextsInUtc(dataset, like.columns, notes)
      const rows = blockRowsFor(widthOf(dataset))
      const pieces = dataset.rows <= rows ? [dataset] : blocks(dataset, { rows })
      yield* isText || !onProgress ? pieces : counting(pieces, dataset.rows, path, onProgress)
    }
  } catch (error) {
    throw commandFault(error)
  }
}

/** A file that is read at once would show 100 % before its first prediction, so the progress follows its rows. */
function* counting(
  pieces: Iterable<Dataset>,
  rows: number,
  path: string,
  onProgress: NonNullable<ReadContext['onProgress']>,
): Generator<Dataset> {
  const total = sourceBytes(path)
  let done = 0
  for (const piece of pieces) {
    yield piece
    done += piece.rows
    onProgress({ phase: 'read', name: basename(path), done: Math.round((total * done) / rows), total, unit: 'bytes' })
  }
}

function noteTextsInUtc({ featureNames = [], categories = [] }: Dataset, trained: readonly ColumnInfo[], notes: ReadingNotes): void {
  for (const column of trained.filter(({ date }) => isLocal(date)))
    for (const text of categories[featureNames.indexOf(column.name)] ?? []) noteUtc(column, text, notes)
}

/** Reads a file that cannot be read line by line. If it is large, its rows go to a scratch file. */
async function readWhole(
  path: string,
  like: Pick<Table, 'columns' | 'isNamed'> | undefined,
  used: ReadonlySet<number> | undefined,
  options: CsvOptions,
  context: ReadContext,
): Promise<Dataset> {
  if (!('dates' in (await findReader(path, context)).options)) return readFile(path, {}, context)
  // The types of training count, so a column of numbers may now be stored as text.
  const inner = {
    guessTypes: true,
    ...(like && { needs: columnNeeds(like, used), folderColumns: like.columns.map(({ name }) => name), markers: markersOf(like) }),
  }
  const asText = (columns: readonly (string | number)[]): Promise<Dataset> =>
    readWhole(path, like, used, { ...options, text: [...(options.text ?? []), ...columns] }, context)
  const dataset = await readNeeded(path, options, inner, context).catch((error: unknown) => {
    // A column that is read as text is converted later, as in training, or not used.
    const column = like && error instanceof DataError ? (error.details as Partial<FileFault>).column : undefined
    if (typeof column === 'number' && !options.text?.includes(column)) return asText([column])
    // Tries again without the columns of lists and objects, unless the model uses them.
    const unreadable = error instanceof DataError ? (error.details as Partial<FileFault>).unreadable : undefined
    const isAsked = like?.columns.some(({ name }, at) => used?.has(at) !== false && unreadable?.includes(name)) !== false
    if (!unreadable || isAsked) throw error
    return readWhole(path, like, used, { ...options, ignore: [...(options.ignore ?? []), ...unreadable] }, context)
  })
  const table = tableOf(dataset)
  const places = columnPlaces(table.columns, like?.columns ?? [])
  for (const [i, { name, date, words }] of like?.columns.entries() ?? []) {
    const at = places[i]!
    const own = table.columns[at]
    // Texts are converted later, with the century and the time zones of training.
    const hasUsualOrder = [plainOrder(date), 'year'].includes(plainOrder(own?.date))
    if (hasUsualOrder && haveOtherRules(own?.date, date) && !own?.declared) return asText([dataset.columnNumbers?.[at] ?? own!.name])
    if (!own || own.date || own.words) continue
    const hasLostZeros = dataset.assumed?.some(({ text }) => text.includes(`(${own.name}) has numbers with leading zeros`))
    const ranges = [...cutRange({ start: 0, end: table.rows }, blockRowsFor(1))]
    const has = (fits: (value: number) => boolean): boolean => ranges.some(({ start, end }) => table.read(at, start, end).some(fits))
    const areCodes = words && (hasLostZeros || has((value) => Math.abs(value) >= firstBlurred))
    const areDigitDates = date && has((value) => !Object.is(daysOfNumber(value), value))
    if ((areCodes || areDigitDates) && !own.declared) return asText([dataset.columnNumbers?.[at] ?? own.name])
    if (!date || !has((value) => !Number.isNaN(value))) continue
    const what = `predict: column ${name} of ${basename(path)} does not fit`
    throw new DataError(faultText(what, `${dateExample(date!)}, as in training`, 'numbers', 'save the column as dates'))
  }
  return dataset
}

/** The texts that are missing among numbers and dates, even if another column has them as a category. */
function markersOf({ columns }: Pick<Table, 'columns'>): string[] {
  return [...new Set([...missingWords, ...columns.flatMap(({ missing = [] }) => missing)])]
}

/** The order of day and month in some columns: that of `--dates`, or else that of the first rows that decide it. */
async function dateOrders(
  path: string,
  options: CsvOptions,
  columns: readonly number[],
  trained: readonly (ColumnInfo | undefined)[],
  notes: ReadingNotes,
): Promise<(DateOrder | undefined)[]> {
  const { dates: order } = options
  const orders = trained.map((column) => (typeof order === 'string' ? withRules(column!.date!, { order }) : undefined))
  if (!orders.includes(undefined)) return orders
  const selecting: SelectingOptions = { ...options, missing: 'nan', select: () => columns }
  for await (const { categories = [] } of csvBlocks(path, selecting)) {
    for (const [at, words] of categories.entries()) {
      orders[at] ??= orderOfNew(words!, trained[at]!.date!)
      for (const word of words!) noteUtc(trained[at]!, word, notes)
    }
    if (!orders.includes(undefined)) break
  }
  return orders
}

/** The reader options that select the model's columns, and parse each as in training. */
async function columnOptions(
  path: string,
  like: Pick<Table, 'columns' | 'isNamed'> | undefined,
  options: CsvOptions,
  used: ReadonlySet<number> | undefined,
  kept: NonNullable<RowOptions['ignore']>,
  notes: ReadingNotes,
): Promise<CsvOptions & SelectingOptions> {
  if (!like) return { categorical: [] }
  const found = await csvColumns(path, options)
  const names = uniqueNames(found.map(({ name = '' }) => name))
  const there = found.map(({ column }, at) => ({ column, name: names[at]! }))
  const isNamed = found.some(({ name }) => name !== undefined) && like.isNamed
  const spare = isNamed ? [] : there.map(({ column }) => column).filter((column) => kept.map(String).includes(String(column)))
  if (spare.length > 0 && there.length - spare.length === like.columns.length)
    return { ...(await columnOptions(path, like, { ...options, ignore: spare }, used, [], notes)), ignore: spare }
  if (!isNamed && there.length === like.columns.length + 1) {
    const what = `predict: ${basename(path)} has one more column than the training data`
    const fix = 'if one is the target, ignore it with --target: last, first, or its number from 0'
    throw new ShapeError(faultText(what, like.columns.length, there.length, fix))
  }
  const table = { name: basename(path), rows: 0, isNamed, dtype: 'float32', columns: there } as const
  const asked = like.columns.map((column, at) => (used?.has(at) === false ? undefined : column))
  const places = columnPlaces(there, like.columns)
  matchColumns({ ...table, read: () => new Float64Array(0) }, like, used)
  const known = there.map((_, at) => asked[isNamed ? places.indexOf(at) : at])
  const columnsOf = (fits: (column: ColumnInfo | undefined) => boolean): number[] =>
    there.flatMap(({ column }, at) => (fits(known[at]) ? [column] : []))
  const features = isNamed ? known.filter((column) => column !== undefined) : known
  const words = features.map((column) => column?.words ?? null)
  const dated = features.filter(isDated)
  const orders = await dateOrders(path, options, columnsOf(isDated), dated, notes)
  return {
    markers: markersOf(like),
    numberColumns: columnsOf((column) => column !== undefined && !column.words && !column.date && !column.unit),
    // The model checks the unit of each text.
    categorical: columnsOf((column) => (column?.words ?? column?.unit) !== undefined),
    // Without names, columns are matched by position, so none may be ignored.
    ...(isNamed ? { ignore: columnsOf((column) => column === undefined) } : {}),
    numeric: columnsOf((column) => column?.isAmount === true && !column.unit),
    dates: features.map((column) => orders[dated.indexOf(column)] ?? column?.date ?? null),
    // Without names and preprocessing, the model sees only the code of a category, so the codes must be those of training.
    ...(used || isNamed || words.every((each) => each === null) ? {} : { categories: words }),
  }
}
