import type { Dataset } from '../dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { csvRecords, type RecordBlock } from './csv-records.ts'
import type { CsvOptions } from './csv-options.ts'
import { Table } from './table.ts'

/** The users of a block have a fixed cost for each column, so the few wide rows that the parser gives at once are joined. */
const enough = { rows: 1000, cells: 2 ** 20 } as const

/**
 * Yields the features of a CSV file as datasets of consecutive rows, so memory use stays bounded. Each dataset has its own category codes.
 * Each assumption of the reader is in one of them.
 */
export async function* csvBlocks(path: string, options: CsvOptions, context: ReadContext = {}): AsyncGenerator<Dataset> {
  const noted = new Set<string>()
  let open: { readonly table: Table; last: RecordBlock } | undefined
  function* finish(): Generator<Dataset> {
    if (!open) return
    const { table, last } = open
    open = undefined
    if (table.rows === 0) return
    const notes = [...last.layout.assumed, ...last.assumed].filter(({ text }) => !noted.has(text))
    for (const { text } of notes) noted.add(text)
    yield table.finish(notes)
  }
  for await (const records of csvRecords(path, options, context, { keepsEmpty: true })) {
    const { layout, parser, first, end, at } = records
    if (open?.last.path !== records.path) yield* finish()
    open ??= { table: tableFor(records, options), last: records }
    open.last = records
    open.table.add(parser.block, at, layout.width, end - first, (r) => parser.records[2 * (first + r) + 1])
    if (open.table.rows >= Math.min(enough.rows, enough.cells / layout.width)) yield* finish()
  }
  yield* finish()
}

function tableFor({ path, columns, texts }: RecordBlock, options: CsvOptions): Table {
  const roles = columns.roles.map((role) => (role === 'label' ? 'ignored' : role))
  return new Table({ ...columns, roles, path }, options, (number) => texts.at(number))
}

/** Lists the feature columns of a CSV file, with their positions and, if the file has a header, their names. */
export async function csvColumns(
  path: string,
  options: CsvOptions,
): Promise<readonly { readonly column: number; readonly name?: string }[]> {
  // The empty lists turn off type detection, so every feature column gets the role `numeric`.
  for await (const { columns } of csvRecords(path, { ...options, categorical: [], dates: [], rows: 1 }, {})) {
    const { names, roles } = columns
    return roles.flatMap((role, column) => (role === 'numeric' ? [{ column, ...(names ? { name: names[column] } : {}) }] : []))
  }
  return []
}
