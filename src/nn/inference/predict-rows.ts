import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError, ShapeError } from '../../base/errors.ts'
import { type KnownOptions, kinds, requireOptions, shown } from '../../base/option-checks.ts'
import { isDataset } from '../../data/dataset.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { type Answerer, answerBlock, answerer, type Block, type Inputs, notesFor, requireFitsModel } from './answerer.ts'
import { type Prediction, type PredictOptions, predictionsOf, type RowsToPredict } from './prediction.ts'
import { isNumberList, readRows } from './read-rows.ts'
import { isConversation } from '../../data/conversation.ts'
import { deviceOptions } from '../device-choice.ts'

/** Implements `predictRows` for every model. @param known - The options that the model accepts in addition to those of all models */
export async function predictRowsOf(
  owner: { [answerer](): Answerer },
  rows: RowsToPredict,
  options: PredictOptions,
  known: KnownOptions = {},
): Promise<Prediction[]> {
  requireOptions('predictRows', options, { ...known, ...deviceOptions, signal: kinds.signal, onNote: kinds.callback })
  if (typeof rows !== 'string' && (typeof rows !== 'object' || rows === null || rows instanceof Promise))
    throw new ConfigError(`predictRows: the rows cannot be read — expected a list of rows or a dataset, got ${shown(rows)}`)
  const { onNote, minScore, ...network } = options
  throwIfAborted(options.signal)
  const model = owner[answerer]()
  requireFitsModel('predictRows', model, options)
  const isSeries = model.inputs.kind === 'series'
  const list = (model.task === 'texts' && isConversation(rows) ? [rows] : listOfRows(rows)) as readonly unknown[]
  const count = isDataset(list) ? list.rows : list.length
  if (count === 0 && !isSeries) return []
  const notes = notesFor(model)
  const answers = await answerBlock(model, blockOf(model.inputs, list, notes), { network, minScore, form: 'detailed' }, notes)
  throwIfAborted(options.signal)
  // A network joins its rows into one array, so it would divide rows of a wrong length differently.
  if (answers.rows !== count && !isSeries && (isDataset(list) || kinds.array.fits(list[0])))
    throw new ShapeError(`predictRows: the rows have the wrong length — expected values for ${count} rows, got ${answers.rows}`)
  await giveNotes(notes, model, onNote)
  return predictionsOf(answers)
}

/** Without `onNote`, the notes become warnings of the model. */
export async function giveNotes(notes: RowNotes, model: Answerer, onNote?: PredictOptions['onNote']): Promise<void> {
  if (onNote) for (const line of notes.lines()) await onNote(line)
  else notes.warn(model.inputs.kind === 'columns' ? model.inputs.like : model)
}

function blockOf(inputs: Inputs, given: object, notes: RowNotes): Block {
  if (isDataset(given)) return given
  if (inputs.kind === 'files' || inputs.kind === 'other' || !Array.isArray(given) || isOwnForm(inputs, given)) return { rows: 0, given }
  return readRows(inputs, given, notes)
}

/** A script may give the input of the model itself: a flat list, tokens, or features that it has encoded and scaled. */
function isOwnForm(inputs: Inputs, rows: readonly unknown[]): boolean {
  if (typeof rows[0] === 'number') return true
  const isBareNetwork = inputs.kind === 'columns' && !inputs.like.parts && !inputs.takesCodes
  return (inputs.kind === 'texts' || isBareNetwork) && rows.every(isNumberList)
}

export const listOfRows = (rows: RowsToPredict): RowsToPredict => (isOneRow(rows) ? [rows] : rows)

/** A row is a text or an object with cells, whereas named inputs contain only arrays. */
function isOneRow(rows: RowsToPredict): boolean {
  if (typeof rows === 'string') return true
  const isCell = (cell: unknown): boolean => typeof cell !== 'object' || cell === null || cell instanceof Date
  if (kinds.array.fits(rows) || isDataset(rows) || ('rows' in rows && 'values' in rows && !isCell(rows.values))) return false
  const cells = Object.values(rows)
  return cells.length === 0 || cells.some(isCell)
}
