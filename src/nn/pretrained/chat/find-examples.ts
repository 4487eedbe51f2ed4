/** Finds the prompts and the answers among the columns of a table. */
import { isChatCell, promptText } from '../../../data/conversation.ts'
import type { Dataset } from '../../../data/dataset.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import { textsOf } from '../text-rows.ts'
import { chatOf } from './chat-template.ts'
import type { Example } from './example-tokens.ts'
import { generates } from '../../inference/generation/generates.ts'
import { areLabels, mayBeLabels } from './are-labels.ts'

/** Without `answerColumn`, the column has whole conversations. */
export interface ExampleColumns {
  readonly column: string
  readonly answerColumn?: string
}

/**
 * The columns that a model has learned from, or else those with the usual names.
 * @param isChat - Whether a column has conversations
 * @returns undefined if the table has only running text
 */
export function exampleColumns(
  names: readonly string[],
  { column, answerColumn }: Pick<TextJSON, 'column' | 'answerColumn'>,
  isChat: (name: string) => boolean,
): ExampleColumns | undefined {
  const has = (name: string | undefined): name is string => name !== undefined && names.includes(name)
  if (has(column) && has(answerColumn)) return { column, answerColumn }
  if (has(column) && answerColumn === undefined) return isChat(column) ? { column } : undefined
  const others = names.filter((name) => name !== 'tools')
  const usual = others.length === 1 ? others[0] : 'messages'
  if (has(usual) && isChat(usual)) return { column: usual }
  return has('prompt') && has('completion') ? { column: 'prompt', answerColumn: 'completion' } : undefined
}

/** {@link exampleColumns} of a dataset. Its target counts as a column, because readers take the last one for it. */
export function columnsOfExamples(rows: Dataset, text: TextJSON): ExampleColumns | undefined {
  const names = [...(rows.featureNames ?? []), ...(rows.targetName === undefined ? [] : [rows.targetName])]
  return exampleColumns(names, text, (name) => isChatCell(columnTexts(rows, name)[0] ?? '', name))
}

/** Whether the model writes text, and the rows have answers and no other target. */
export function learnsAnswers(trained: Parameters<typeof generates>[0], rows: Dataset): boolean {
  const columns = generates(trained) ? columnsOfExamples(rows, trained.table.text!) : undefined
  return columns !== undefined && (rows.target === undefined || Object.values(columns).includes(rows.targetName))
}

/** Whether the target of the rows needs a new head, although it has the usual name of answers. */
export const hasLabels = (text: TextJSON, rows: Dataset): boolean =>
  mayBeLabels(text, rows.targetName) && areLabels(columnTexts(rows, rows.targetName!))

function columnTexts(rows: Dataset, name: string): readonly string[] {
  const { target, targetName, classes } = rows
  if (!target || name !== targetName) return textsOf(rows, name).texts
  // A float32 has seven reliable digits.
  const numberText = (value: number): string => String(target.dtype === 'float32' && value % 1 ? Number(value.toPrecision(7)) : value)
  return Array.from(target.values, (value) => (classes ? (classes[value] ?? '') : numberText(value)))
}

export function examplesOf(rows: Dataset, { column, answerColumn }: ExampleColumns): Example[] {
  const answers = answerColumn === undefined ? undefined : columnTexts(rows, answerColumn)
  const tools = rows.featureNames?.includes('tools') ? columnTexts(rows, 'tools') : undefined
  return examplesIn(column, { prompts: columnTexts(rows, column), answers, tools })
}

/** The cells of each column that a language model learns from. */
export type ExampleCells = Partial<Record<'prompts' | 'answers' | 'tools', readonly string[] | undefined>>

/** @param column - The name of the column of prompts */
export const examplesIn = (column: string, { prompts = [], answers, tools }: ExampleCells): Example[] =>
  prompts.map((cell, row) => ({ prompt: promptText(cell, column, tools?.[row], row), answer: answers?.[row] }))

/** The settings of a model that learns from these columns. @param isChat - Whether they have messages, which need a template */
export function answeringText(text: TextJSON, columns: ExampleColumns, isChat = false): TextJSON {
  return { ...continuingText(text, undefined), ...columns, answers: true, ...(isChat && !text.source && { chat: chatOf(text) }) }
}

/** The settings of a model that learns running text. */
export function continuingText({ answers: _, answerColumn: __, ...text }: TextJSON, column: string | undefined): TextJSON {
  return { ...text, ...(column !== undefined && { column }) }
}
