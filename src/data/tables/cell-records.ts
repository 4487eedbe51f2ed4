import { type CellContext, type CellOptions, cellBlocks } from './cell-blocks.ts'
import { cellAt } from './cells.ts'

/** Reads the rows of a table as objects. Texts keep their spaces, and lists stay lists. */
export async function* cellRecords(path: string, options: CellOptions, context: CellContext = {}): AsyncGenerator<Record<string, unknown>> {
  for await (const { names, rows, cellsAt } of cellBlocks(path, options, context)) {
    const columns = names.flatMap((name, at) => (context.needed?.includes(name) === false ? [] : { name, cells: cellsAt(at) }))
    for (let row = 0; row < rows; row++) yield Object.fromEntries(columns.map(({ name, cells }) => [name, cellAt(cells, row)]))
  }
}
