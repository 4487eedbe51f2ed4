import type { Assumption } from '../assumption.ts'
import type { Dataset } from '../dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { csvRecords } from './csv-records.ts'
import type { CsvOptions } from './csv.ts'
import { Table } from './table.ts'

/** The features of a table of text as data sets of consecutive rows: memory does not grow with the file. Each numbers its words for itself. The first one has what was assumed of the text. */
export async function* csvBlocks(path: string, options: CsvOptions, context: ReadContext = {}): AsyncGenerator<Dataset> {
  let assumed: readonly Assumption[] | undefined
  for await (const { path: file, layout, columns, parser, texts, first, end, at } of csvRecords(path, options, context, {
    keepsEmpty: true,
  })) {
    assumed ??= layout.assumed
    const roles = columns.roles.map((role) => (role === 'label' ? 'ignored' : role))
    const table = new Table({ ...columns, roles, path: file }, options, (number) => texts.at(number))
    table.add(parser.block, at, layout.width, end - first, (r) => parser.records[2 * (first + r) + 1])
    if (table.rows === 0) continue
    yield table.finish(assumed)
    assumed = []
  }
}

/** The columns of a table of text that are neither label nor left out: their numbers in the file, and their names where it has some. */
export async function csvColumns(
  path: string,
  options: CsvOptions,
): Promise<readonly { readonly column: number; readonly name?: string }[]> {
  // Whatever is not said to hold words is no question then.
  for await (const { columns } of csvRecords(path, { ...options, categorical: [], dates: [] }, {})) {
    const { names, roles } = columns
    return roles.flatMap((role, column) => (role === 'numeric' ? [{ column, ...(names ? { name: names[column] } : {}) }] : []))
  }
  return []
}
