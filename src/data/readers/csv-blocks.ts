import type { Dataset } from '../dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { csvRecords } from './csv-records.ts'
import type { CsvOptions } from './csv-options.ts'
import { Table } from './table.ts'

/**
 * Yields the features of a CSV file as datasets of consecutive rows, so memory use stays bounded. Each dataset has its own category codes.
 * Each assumption of the reader is in one of them.
 */
export async function* csvBlocks(path: string, options: CsvOptions, context: ReadContext = {}): AsyncGenerator<Dataset> {
  const noted = new Set<string>()
  for await (const { path: file, layout, columns, parser, texts, first, end, at, assumed } of csvRecords(path, options, context, {
    keepsEmpty: true,
  })) {
    const roles = columns.roles.map((role) => (role === 'label' ? 'ignored' : role))
    const table = new Table({ ...columns, roles, path: file }, options, (number) => texts.at(number))
    table.add(parser.block, at, layout.width, end - first, (r) => parser.records[2 * (first + r) + 1])
    if (table.rows === 0) continue
    const notes = [...layout.assumed, ...assumed].filter(({ text }) => !noted.has(text))
    for (const { text } of notes) noted.add(text)
    yield table.finish(notes)
  }
}

/** Lists the feature columns of a CSV file, with their positions and, if the file has a header, their names. */
export async function csvColumns(
  path: string,
  options: CsvOptions,
): Promise<readonly { readonly column: number; readonly name?: string }[]> {
  // The empty lists turn off type detection, so every feature column gets the role `numeric`.
  for await (const { columns } of csvRecords(path, { ...options, categorical: [], dates: [] }, {})) {
    const { names, roles } = columns
    return roles.flatMap((role, column) => (role === 'numeric' ? [{ column, ...(names ? { name: names[column] } : {}) }] : []))
  }
  return []
}
