import { DataError } from '../../base/errors.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { exampleRows, runningRows, type TokenRow } from '../../nn/pretrained/chat/example-rows.ts'
import type { Selection } from '../shared/selection.ts'
import { Refusal, refuseUnless } from './rules.ts'
import type { Task } from './task.ts'

/** The rows of a site for a language model. Two columns are prompts and answers. One has running text, unless it is `messages`. */
export function tokenRowsAt(
  { columns, epsilon, table: name }: Selection,
  network: TrainedModel,
  task: Task,
  numbers: Int32Array,
): TokenRow[] {
  // A refusal of one row would leave without noise.
  refuseUnless(epsilon === undefined, 'it uses no language model with differential privacy')
  const [prompts = [], answers] = columns.slice(0, 2).map((column) => task.table.textsOf(column.name, numbers))
  const [{ model }, text] = [network, network.table.text!]
  if (!answers && columns[0]?.name !== 'messages') return runningRows(model, text, prompts)
  const examples = prompts.map((prompt, row) => ({ prompt, answer: answers?.[row] }))
  try {
    return exampleRows(model, text, examples, name)
  } catch (error) {
    if (!(error instanceof DataError)) throw error
    // The message may quote a row, so only the owner gets it.
    task.note(error.message.replace(/ in row \d+/, ` in row ${numbers[Number(error.details['row'])]} of ${name}`))
    throw new Refusal('one of its rows has no answer that the model can learn (its owner has been told which)')
  }
}
