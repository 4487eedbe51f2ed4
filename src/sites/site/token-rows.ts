/** The rows of a site for a language model. */
import { DataError } from '../../base/errors.ts'
import { cellText } from '../../workflows/predict/read-examples.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { exampleRows, runningRows, type TokenRow } from '../../nn/pretrained/chat/example-rows.ts'
import { hasMessages } from '../../nn/pretrained/chat/example-tokens.ts'
import { type ExampleCells, examplesIn } from '../../nn/pretrained/chat/find-examples.ts'
import type { Selection } from '../shared/selection.ts'
import { readCells } from './read-table.ts'
import { rowIds } from './row-hashes.ts'
import { Refusal, refuseUnless } from './rules.ts'
import { cellOf } from './table-csv.ts'
import type { Task } from './task.ts'

export async function tokenRowsAt(selection: Selection, network: TrainedModel, task: Task, numbers: Int32Array): Promise<TokenRow[]> {
  const { columns, epsilon, table: name } = selection
  // A refusal of one row would leave without noise.
  refuseUnless(epsilon === undefined, 'it uses no language model with differential privacy')
  const [{ model }, text] = [network, network.table.text!]
  const ofPrompts = columns.find(({ holds }) => holds === 'prompts')
  if (!ofPrompts) return runningRows(model, text, task.table.textsOf(columns[0]?.name ?? '', numbers))
  const cells = await exampleCells(selection, task, numbers)
  try {
    const examples = examplesIn(ofPrompts.name, cells)
    if (!cells.tools && task.table.file.columns.some((column) => column.name === 'tools') && examples.some(hasMessages))
      task.note(`warning: the model does not get the column tools of ${name} (to use it, all owners must offer it)`)
    return exampleRows(model, text, examples, name)
  } catch (error) {
    if (!(error instanceof DataError)) throw error
    // The message may quote a row, so only the owner gets it.
    task.note(error.message.replace(/ in row \d+/, ` in row ${numbers[Number(error.details['row'])]} of ${name}`))
    throw new Refusal('one of its rows has no answer that the model can learn (its owner has been told which)')
  }
}

/** Reads the file again, because the table of a site trims its texts, and takes an answer such as `None` for a missing value. */
async function exampleCells(
  { columns, table: name }: Selection,
  { table, rules, attempt, note }: Task,
  numbers: Int32Array,
): Promise<ExampleCells> {
  const source = rules.tables[name]!
  const needed = columns.flatMap((column) => table.column(column.name).unchangedFrom ?? [])
  const { table: again, records } = await readCells(source, needed, attempt.signal)
  refuseUnless(
    again.rows === table.ids.length && rowIds(again).every((id, row) => id === table.ids[row]),
    'its table has changed (start again)',
  )
  // The owner may withhold rows or cells with the options of the reader.
  const isExact = records.length === again.rows && !('missingValues' in source.read)
  if (!isExact) note(`warning: the texts of ${name} are trimmed, because the reader leaves out rows or cells (check read in the rules)`)
  const cells: ExampleCells = {}
  for (const { name: wanted, holds } of columns) {
    const column = table.column(wanted)
    const key = isExact ? column.unchangedFrom : undefined
    const exact = (row: number): unknown => (key === undefined ? undefined : records[row]![key])
    if (holds) cells[holds] = Array.from(numbers, (row) => cellText(exact(row) ?? cellOf(column, row)))
  }
  return cells
}
