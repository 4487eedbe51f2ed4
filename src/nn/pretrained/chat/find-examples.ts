/** Finds the prompts and the answers among the columns of a table. */
import { chatColumns, isChatCell } from '../../../data/conversation.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { promptText, type SideColumns, sideColumns } from '../../../data/prompt-text.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import { textsOf } from '../text-rows.ts'
import { chatOf } from './chat-template.ts'
import type { Example } from './example-tokens.ts'
import { generates } from '../../inference/generation/generates.ts'
import { areLabels, mayBeLabels } from './are-labels.ts'

/** Without `answerColumn`, the column has whole conversations. */
export interface ExampleColumns extends SideColumns {
  readonly column: string
  readonly answerColumn?: string
}

/** The names of the common tools: those of OpenAI, Alpaca and Dolly. */
const usualPairs: readonly Required<Pick<ExampleColumns, 'column' | 'answerColumn'>>[] = [
  { column: 'prompt', answerColumn: 'completion' },
  { column: 'instruction', answerColumn: 'output' },
  { column: 'instruction', answerColumn: 'response' },
]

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
  const usual = others.length === 1 ? others[0] : chatColumns.find(has)
  if (has(usual) && isChat(usual)) return { column: usual }
  return usualPairs.find((pair) => has(pair.column) && has(pair.answerColumn))
}

/** {@link exampleColumns} of a dataset. Its target counts as a column, because readers take the last one for it. */
export function columnsOfExamples(rows: Dataset, text: TextJSON): ExampleColumns | undefined {
  const names = [...(rows.featureNames ?? []), ...(rows.targetName === undefined ? [] : [rows.targetName])]
  const found = exampleColumns(names, text, (name) => isChatCell(columnTexts(rows, name)[0] ?? '', name))
  return found && { ...found, ...sideColumns(found.column, names, text) }
}

/** Whether the model writes text, and the rows have answers and no other target. */
export function learnsAnswers(trained: Parameters<typeof generates>[0], rows: Dataset): boolean {
  const columns = generates(trained) ? columnsOfExamples(rows, trained.table.text!) : undefined
  return columns !== undefined && (rows.target === undefined || Object.values(columns).includes(rows.targetName))
}

/** Whether the target of the rows needs a new head, although it has the usual name of answers. */
const hasLabels = (text: TextJSON, rows: Dataset): boolean =>
  mayBeLabels(text, rows.targetName) && areLabels(columnTexts(rows, rows.targetName!))

/** Whether a language model learns to write the answers of the rows, instead of getting a head for them. */
export function writesTarget(trained: Parameters<typeof generates>[0], rows: Dataset): boolean {
  return learnsAnswers(trained, rows) && !hasLabels(trained.table.text!, rows)
}

function columnTexts(rows: Dataset, name: string): readonly string[] {
  const { target, targetName, classes } = rows
  if (!target || name !== targetName) return textsOf(rows, name).texts
  // A float32 has seven reliable digits.
  const numberText = (value: number): string => String(target.dtype === 'float32' && value % 1 ? Number(value.toPrecision(7)) : value)
  return Array.from(target.values, (value) => (classes ? (classes[value] ?? '') : numberText(value)))
}

export function examplesOf(rows: Dataset, { column, answerColumn, inputColumn, systemColumn }: ExampleColumns): Example[] {
  const toolsColumn = rows.featureNames?.find((name) => name === 'tools')
  const [prompts, answers, tools, inputs, systems] = [column, answerColumn, toolsColumn, inputColumn, systemColumn].map((name) =>
    name === undefined ? undefined : columnTexts(rows, name),
  )
  return examplesIn(column, { prompts, answers, tools, inputs, systems })
}

/** The cells of each column that a language model learns from. */
export type ExampleCells = Partial<Record<'prompts' | 'answers' | 'tools' | 'inputs' | 'systems', readonly string[] | undefined>>

/** @param column - The name of the column of prompts */
export function examplesIn(column: string, { prompts = [], answers, tools, inputs, systems }: ExampleCells): Example[] {
  return prompts.map((cell, row) => {
    const side = { tools: tools?.[row], input: inputs?.[row], system: systems?.[row] }
    return { prompt: promptText(cell, column, side, row), answer: answers?.[row] }
  })
}

/** The settings of a model that learns from these columns. @param isChat - Whether they have messages, which need a template */
export function answeringText(text: TextJSON, columns: ExampleColumns, isChat = false): TextJSON {
  return { ...continuingText(text, undefined), ...columns, answers: true, ...(isChat && !text.source && { chat: chatOf(text) }) }
}

/** The settings of a model that learns running text. */
export function continuingText(given: TextJSON, column: string | undefined): TextJSON {
  const { answers: _answers, answerColumn: _answer, inputColumn: _input, systemColumn: _system, ...text } = given
  return { ...text, ...(column !== undefined && { column }) }
}
