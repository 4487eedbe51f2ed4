/** Tells whether a target named `completion` has answers to write, or labels for a new head. */
import { isNumber } from '../../../data/preprocessing/table.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import { isChatCell } from '../../../data/conversation.ts'

/** A model with an encoder can only write, and a model that has learned the answers of a column continues with them. */
export const mayBeLabels = ({ source, answerColumn }: Pick<TextJSON, 'source' | 'answerColumn'>, target: string | undefined): boolean =>
  target === 'completion' && source === undefined && answerColumn !== target

/** Up to this number, classes need two rows each on average. More classes need five. */
const fewClasses = 20

/** Whether the cells of a column are numbers, or a few texts that repeat. */
export function areLabels(cells: readonly string[]): boolean {
  if (isChatCell(cells[0] ?? '', 'completion')) return false
  const distinct = [...new Set(cells.map((cell) => cell.trim()))]
  const rowsOfClass = distinct.length <= fewClasses ? 2 : 5
  // Some cells of a column of numbers may mark missing values.
  return distinct.length * rowsOfClass <= cells.length || distinct.filter(isNumber).length >= 0.9 * distinct.length
}

export const labelsNote = 'completion has classes or numbers, so the model gets a new head (to let it write them, add --task text)'
