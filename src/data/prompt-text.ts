/** Joins the cells of a row that belong to its prompt: the text or the messages, an input, a system message and tools. */
import { DataError } from '../base/errors.ts'
import { objectIn } from '../base/files/object-in.ts'
import { keepDigits } from '../base/files/parse-json.ts'
import { kinds } from '../base/option-checks.ts'
import { present } from '../base/present.ts'
import { faultText } from '../base/text/fault-text.ts'
import { chatColumns, conversationIn, startsAsMessages, unreadableMessages } from './conversation.ts'
import { excerpt } from './files/file-fault.ts'
import { jsonOf, textOf } from './tables/columns.ts'

/** The columns that complete a prompt. */
export interface SideColumns {
  /** The text that an instruction refers to, as in Alpaca. */
  readonly inputColumn?: string
  readonly systemColumn?: string
}

/** The columns from which a model has learned its prompts. */
export interface PromptColumns extends SideColumns {
  readonly column?: string | undefined
}

export type SideCells = Readonly<Partial<Record<'input' | 'system' | 'tools', unknown>>>

/** A column of prompts keeps the side columns that the model has learned. Otherwise the usual names decide. */
export function sideColumns(column: string | undefined, names: readonly string[], learned: PromptColumns = {}): SideColumns {
  const first = (...wanted: (string | undefined)[]) => wanted.find((name) => name !== undefined && names.includes(name))
  if (column === learned.column) return present({ inputColumn: first(learned.inputColumn), systemColumn: first(learned.systemColumn) })
  if (!['prompt', 'instruction', ...chatColumns].includes(column)) return {}
  const inputColumn = column === 'instruction' ? first('input', 'context') : undefined
  return present({ inputColumn, systemColumn: first('system', 'system_prompt') })
}

/** @param cellOf - Gives undefined for a column that does not exist */
export function sideCells({ inputColumn, systemColumn }: SideColumns, cellOf: (name: string) => unknown): SideCells {
  return { input: inputColumn && cellOf(inputColumn), system: systemColumn && cellOf(systemColumn), tools: cellOf('tools') }
}

/** The prompt of a row that is an object. */
export function promptOfRecord(record: Readonly<Record<string, unknown>>, column: string, learned: PromptColumns | undefined, row: number) {
  const side = sideCells(sideColumns(column, Object.keys(record), learned), (name) => record[name])
  return promptText(record[column], column, side, row)
}

const sideText = (cell: unknown): string => (Number.isNaN(cell) || textOf(cell).trim() === '' ? '' : textOf(cell))

/**
 * The cell of a prompt as a text. With a system message, it becomes a conversation. The tools apply only to one.
 * @throws {DataError} for a list or an object that is no conversation
 */
export function promptText(cell: unknown, column: string | undefined, side: SideCells, row: number): string {
  const [text, input, system] = [textOf(cell), sideText(side.input), sideText(side.system)]
  const conversation = conversationIn(text, row)
  const isNested = Array.isArray(cell) || (kinds.object.fits(cell) && !ArrayBuffer.isView(cell))
  if (!conversation && (isNested || (chatColumns.includes(column) && startsAsMessages(text)))) throw unreadableMessages(text, row)
  const plain = input ? `${text}\n\n${input}` : text
  if (!conversation && !(system && plain)) return plain
  if (!system && !side.tools) return text
  const own = conversation?.messages ?? [{ role: 'user', content: plain }]
  const messages = system && own[0].role !== 'system' ? [{ role: 'system', content: system }, ...own] : own
  return jsonOf({ messages, tools: side.tools ? toolsIn(side.tools, row) : conversation?.tools })
}

function toolsIn(cell: unknown, row: number): unknown {
  const tools = typeof cell === 'string' ? objectIn(cell, keepDigits) : cell
  if (Array.isArray(tools)) return tools
  const got = `${excerpt(textOf(cell))} in row ${row}`
  throw new DataError(faultText('text: the tools cannot be read', 'a list in JSON', got, 'correct or remove that column'), { row })
}
