import { DataError } from '../../base/errors.ts'
import { shownAddress } from '../../base/text/address.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { rulesOf, usualFirstYear } from '../../data/dates/date-order.ts'
import { datePart } from '../../data/dates/date-parts.ts'
import { type Column, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { localCopy, requireQuery } from '../../data/remote/local-copy.ts'
import { remoteKind } from '../../data/remote/remote-source.ts'
import { cellRecords } from '../../data/tables/cell-records.ts'
import { rowOptions } from '../../workflows/predict/file-reading.ts'

export interface TableSource {
  /** A path or an address. An address may contain a password. */
  readonly file: string
  readonly query?: string | undefined
  /** Options of the reader. */
  readonly read?: object
}

interface Reading {
  readonly query?: string | undefined
  readonly encoding?: string
  readonly lenient?: boolean
}

/** The options of the reader for a table that is offered for the first time. */
export const usualReading = { guessTypes: false, lenient: false }

/** Reads all columns of a file as features. @throws {DataError} if they have no names, by which sites could match them */
export const readTable = (source: TableSource, signal?: AbortSignal): Promise<Table> => withTable(source, signal, (table) => table)

/** Reads a table, and from the same copy of its file the unchanged cells of some columns. */
export function readCells(source: TableSource, needed: readonly string[], signal: AbortSignal) {
  return withTable(source, signal, async (table, path, lenient) => {
    const options = { ...rowOptions(source.read ?? {}), header: true, keepsEmpty: false, lenient }
    const records: Record<string, unknown>[] = []
    for await (const record of cellRecords(path, options, { needed, signal })) records.push(record)
    return { table, records }
  })
}

async function withTable<Result>(
  { file, read, ...source }: TableSource,
  signal: AbortSignal | undefined,
  use: (table: Table, path: string, lenient: boolean) => Result | Promise<Result>,
): Promise<Result> {
  const { query = source.query, lenient = true, ...options }: Reading = read ?? {}
  requireQuery([file], query, 'query')
  using copy = remoteKind(file) && (await localCopy(file, { query, encoding: options.encoding, ...(signal && { signal }) }))
  const path = copy?.path ?? file
  const reader = await findReader(path)
  // These defaults decide the ids of the rows, and thus which rows are held out. So they must never change.
  // A century that depends on the rows could differ between sites and between exports.
  const full = 'detect' in reader.options && reader.id !== 'numpy' && { detect: 'full', firstYear: usualFirstYear, findsMonths: false }
  const guessing = ['parquet', 'arrow'].includes(reader.id) && { guessTypes: true }
  const reading = { ...full, ...guessing, ...options, ...('lenient' in reader.options && { lenient }), target: 'none' }
  const table = tableOf(await readFile(path, reading as object, { isForUser: true }))
  requireUsualCentury(table)
  if (table.isNamed) return await use(table, path, lenient)
  throw new DataError(shownText(`sites: ${shownAddress(file)} has no header — expected the names of the columns in its first line`))
}

const centuryRule = `a site reads two-digit years as ${usualFirstYear} to ${usualFirstYear + 99}`

/** The rules may name another century. */
function requireUsualCentury({ columns }: Table): void {
  const odd = columns.find(({ date }) => date && rulesOf(date).firstYear !== usualFirstYear)
  if (!odd) return
  const fix = 'write its years with four digits, or remove firstYear from the rules'
  throw new DataError(shownText(`sites: the column ${odd.name} may need another century, but ${centuryRule} (${fix})`))
}

/** Warnings for the owner about dates more than ten years ahead, which may be a century too late. */
export function centuryWarnings(columns: readonly Column[]): string[] {
  return columns.flatMap(({ name, date, values }) => {
    if (!date || date === 'time') return []
    const latest = values.reduce((most, days) => (days > most ? days : most), 0)
    const year = datePart(latest, 'year')
    if (year <= new Date().getUTCFullYear() + 10 || year > usualFirstYear + 99) return []
    return `the column ${name} has dates in ${year}; if you mean ${year - 100}, write four digits, because ${centuryRule}`
  })
}

/** A column with the values of all rows. */
export const columnAt = ({ columns, rows, read }: Table, at: number): Column => ({ ...columns[at]!, values: read(at, 0, rows) })
