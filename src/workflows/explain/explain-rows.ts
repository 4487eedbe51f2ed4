/** Explains the rows of a file, block by block. */
import { resolve } from 'node:path'
import type { Dataset } from '../../data/dataset.ts'
import { take } from '../../data/rows/take.ts'
import { type Explanation, explain, type RowExplanation } from '../../estimators/explain/explain.ts'
import type { Column } from '../../data/tables/columns.ts'
import type { TableFile } from '../../data/tables/table-file.ts'
import { type KeptRow, keptRows, nextRows } from '../predict/kept-columns.ts'
import type { Explaining } from './explaining.ts'
import { rowPictures } from './pictures.ts'
import { noteRowsRead } from '../read/local-copies.ts'
import { readBlocks } from './read-blocks.ts'
import { rowOptions } from '../predict/file-reading.ts'
import { notesFor } from '../../nn/inference/answerer.ts'
import { printNotes } from '../predict/print-notes.ts'
import { withTableFlags } from '../read/table-flags.ts'
import { inWhole } from '../../nn/inference/read-rows.ts'
import { showLongWork } from '../caller.ts'

/** An explained row of a file. `row` counts from 0, and `kept` has the columns of `--keep`. */
export type FileRow = RowExplanation & { readonly row: number; readonly kept?: KeptRow }

/** The number of rows that are printed or drawn by default. */
const firstRows = 5

export async function explainRows(explaining: Explaining, file: string) {
  const { flags, output, opened, background, options, target, table } = explaining
  const limit = flags.rows ?? (table || (flags.listsAll && !target) ? Number.POSITIVE_INFINITY : firstRows)
  // The first pass is much faster than the explanations. It reads the whole file early, and gives the progress bar its end.
  const notes = notesFor(opened.answerer)
  let total = 0
  let hasMore = false
  for await (const block of readBlocks(explaining, file, { notes, onGuess: (line) => output.note(withTableFlags(line)) })) {
    hasMore = total + block.rows > limit
    if (total < limit) notes.add(firstOf(block, limit - total))
    total = Math.min(limit, total + block.rows)
    if (hasMore) break
  }
  if (!hasMore) noteRowsRead(file, total, output)

  const kept = flags.keep && keptRows(file, flags.keep, rowOptions(flags), {})
  const rows: FileRow[] = []
  const { method, unit, backgroundRows } = await showLongWork(output, { title: 'explain', unit: 'rows' }, async (report) => {
    let done = 0
    let found: Explanation | undefined
    for await (const whole of readBlocks(explaining, file)) {
      const block = firstOf(whole, total - done)
      const first = done
      const ids = kept && (await nextRows(kept, block.rows))
      const onProgress = (step: { done: number; total: number }): void =>
        report({ done: first + Math.round((block.rows * step.done) / step.total), total })
      const how = { ...options, background: background.sample, onProgress, ...(flags.method && { method: flags.method }) }
      found = await explain(opened.model, block, how).catch((error: unknown) => {
        throw inWhole(error, first, file)
      })
      const numbered = found.rows.map((row, i): FileRow => ({ row: first + i, ...(ids && { kept: ids[i]! }), ...row }))
      if (table) await writeRows(table, numbered, found.unit)
      else for (const row of numbered) rows.push(row)
      done += block.rows
      if (done === total) break
    }
    return found!
  })
  await kept?.return(undefined)

  const said = printNotes(notes, opened.answerer, output)
  const facts = { model: opened.answerer.name, method, unit, backgroundRows, rows: total, ...said }
  await target?.sink.write(rowPictures(rows, unit, explaining, target.format))
  await (table ?? target?.sink)?.finish()
  const listed = flags.output === undefined ? { explanations: rows } : { file: resolve(flags.output) }
  return { kind: 'rows', facts: { ...facts, ...listed }, rows, isCut: hasMore && flags.rows === undefined } as const
}

const firstOf = (block: Dataset, most: number): Dataset => (block.rows > most ? take(block, most) : block)

/** One line per row, with a column `NAME_contribution` for each column of the table. */
function writeRows(table: TableFile, rows: readonly FileRow[], unit: string): Promise<void> {
  const short = (value: number): number => Number(value.toPrecision(9))
  const cellsOf = (row: FileRow): (readonly [string, string | number])[] => [
    ...Object.entries(row.kept ?? {}),
    ...(row.class === undefined
      ? []
      : ([
          ['predicted_class', row.predictedClass!],
          ['explained_class', row.class],
        ] as const)),
    ...(row.probability === undefined ? [] : [['probability', short(row.probability)] as const]),
    ['unit', unit],
    ['prediction', short(row.prediction)],
    ['base', short(row.base)],
    ...row.contributions.map(({ column, contribution }) => [`${column}_contribution`, short(contribution)] as const),
  ]
  const columns = cellsOf(rows[0]!).map(([name, cell]): Column => ({ name, type: typeof cell === 'number' ? 'number' : 'text' }))
  return table.write(
    columns,
    rows.map((row) => cellsOf(row).map(([, cell]) => cell)),
  )
}
