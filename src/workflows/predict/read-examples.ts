/** Reads prompts and answers from a file. The readers of datasets would trim them, and take an answer such as `None` for a missing value. */
import { basename } from 'node:path'
import { DataError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { faultText, shownText } from '../../base/text/fault-text.ts'
import { counted, joinWords } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isTextFile } from '../../data/files/text-file.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { looseName } from '../../data/preprocessing/column-places.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { columnIndex } from '../../data/readers/table-columns.ts'
import { cellRecords } from '../../data/tables/cell-records.ts'
import { textOf } from '../../data/tables/columns.ts'
import { firstNamed } from '../../data/text-column.ts'
import { conversationIn, isAnswer, isChatCell, unreadableMessages } from '../../data/conversation.ts'
import { promptOfRecord, type SideColumns, sideColumns } from '../../data/prompt-text.ts'
import { inWhole } from '../../nn/inference/read-rows.ts'
import type { TextJSON } from '../../nn/onnx/metadata.ts'
import { chooseColumns } from '../../nn/pretrained/chat/choose-columns.ts'
import { noAnswer } from '../../nn/pretrained/chat/example-tokens.ts'
import type { ExampleColumns } from '../../nn/pretrained/chat/find-examples.ts'
import type { FileReading } from './file-reading.ts'
import { openTable } from './text-blocks.ts'
import { areLabels, labelsNote, mayBeLabels } from '../../nn/pretrained/chat/are-labels.ts'

type Fields = Readonly<Record<string, unknown>>

export interface ExampleReading extends FileReading {
  /** Whether a file without answers is an error. */
  readonly isRequired: boolean
  readonly ignore?: readonly (string | number)[] | undefined
  /** Whether a prompt has only its own column (default: false). */
  readonly isLenient?: boolean
  /** Read only the first rows. */
  readonly rows?: number | undefined
  readonly note: (line: string) => void
  /** Counts the rows that lack their prompt. */
  readonly notes?: RowNotes
}

/**
 * @param trained - The columns that the model has learned from
 * @returns the rows that have an answer, with all columns as categories. Undefined if the file has no prompts and answers
 * @throws {DataError} naming a row that cannot be read
 */
export async function readExamples(
  path: string,
  trained: Pick<TextJSON, 'column' | 'answerColumn'> & SideColumns,
  reading: ExampleReading,
): Promise<{ readonly rows: Dataset; readonly columns: ExampleColumns } | undefined> {
  const { isRequired, ignore = [], rows: most = Number.POSITIVE_INFINITY, note, notes } = reading
  if (!isRequired && (isTextFile(path) || !tableFormats.includes((await findReader(path)).id))) return undefined
  // Only columns that are given by number may lack a header.
  const text = reading.text ?? (isRequired ? (reading.target ?? 'prompt') : undefined)
  const { names: all, options } = await openTable(path, { ...reading, text, trainedOn: trained.column, isPrompt: true, note() {} })
  const ignored = ignore.map((column) => all[columnIndex('--ignore', column, all.length, all)])
  const names = all.filter((name) => !ignored.includes(name))
  const [column, answerColumn] = [trained.column, trained.answerColumn].map((name) => name && (firstNamed(all, [name]) ?? name))
  const known = present({ column, answerColumn })

  function columnsOf(first: Fields): ExampleColumns | undefined {
    const found = chooseColumns(all, reading, known, (name) => isChatCell(textOf(first[name]), name))
    const others = reading.isLenient ? [] : names.filter((name) => name !== found?.answerColumn)
    return found && { ...found, ...sideColumns(found.column, others, { ...trained, column }) }
  }

  let columns: ExampleColumns | undefined
  const cells: string[][] = []
  let row = 0
  for await (const record of cellRecords(path, options, { needed: names, known: Object.values(known) })) {
    columns ??= columnsOf(record)
    if (!columns || (!isRequired && Object.values(columns).some((name) => ignored.includes(name)))) return undefined
    notes?.checked(1)
    if (record[columns.column] === undefined) notes?.lacks(columns.column, undefined)
    try {
      if (!reading.isLenient) requireNothingLost(record, names, columns, row)
      if (hasAnswer(record, columns, row)) cells.push(names.map((name) => cellText(record[name])))
    } catch (error) {
      throw inWhole(error, 0, path)
    }
    if (++row >= most) break
  }
  const file = basename(path)
  if (!columns || cells.length === 0)
    throw new DataError(faultText(`text: ${file} has no answers`, 'at least one', 'none', 'check --target and --ignore'))
  const answerAt = names.indexOf(columns.answerColumn!)
  if (!isRequired && mayBeLabels(known, reading.target)) {
    const hasLabels = areLabels(cells.map((each) => each[answerAt]))
    note(
      hasLabels
        ? labelsNote
        : 'completion has many different texts, so the model learns to write them (for a classifier, add --task classes)',
    )
    if (hasLabels) return undefined
  }
  const used = Object.values(columns)
  if (cells.length < row) note(shownText(`${file}: leaving out ${counted(row - cells.length, 'row')} without an answer`))
  const isUnused = (name: string): boolean => !used.map(looseName).includes(looseName(name)) && name !== 'tools'
  if (names.some(isUnused)) note(shownText(`the model reads only ${joinWords(used)} of ${file}`))
  return { rows: asCategories(file, names, cells), columns }
}

const tableFormats = ['csv', 'tsv', 'xlsx', 'json', 'parquet', 'arrow']

export const cellText = (cell: unknown): string => (Number.isNaN(cell) ? '' : textOf(cell))

/** Without these columns, a model would learn the answers that people have rejected, or answers without their earlier turns. */
function requireNothingLost(record: Fields, names: readonly string[], columns: ExampleColumns, row: number): void {
  const unused = (name: string): string => (names.includes(name) && !Object.values(columns).includes(name) ? cellText(record[name]) : '')
  if (/^false$/i.test(unused('label'))) {
    const fix = 'remove such rows, or learn them too with --ignore label'
    throw new DataError(faultText('text: an answer is marked as bad', 'only good answers', `the label false in row ${row}`, fix), { row })
  }
  if (/^\[\s*[[{]/.test(unused('history'))) {
    const fix = 'write all turns as messages, or add --ignore history'
    throw new DataError(faultText('text: the earlier turns would be lost', 'a column messages', `a history in row ${row}`, fix), { row })
  }
}

/** The rows are checked here, because they have other numbers once some are held out. */
function hasAnswer(record: Fields, columns: ExampleColumns, row: number): boolean {
  const { column, answerColumn } = columns
  const prompt = promptOfRecord(record, column, columns, row)
  if (answerColumn !== undefined) return cellText(record[answerColumn]).trim() !== ''
  if (prompt === '') return false
  const messages = conversationIn(prompt, row)?.messages
  if (!messages) throw unreadableMessages(prompt, row)
  if (messages.slice(1).some(isAnswer)) return true
  const unknown = messages.map(({ role }) => role).filter((role) => !['system', 'user', 'assistant'].includes(role))
  if (unknown.length > 0) throw noAnswer(`the role ${unknown.at(-1)}`, row)
  return false
}

function asCategories(name: string, featureNames: readonly string[], rows: readonly (readonly string[])[]): Dataset {
  const codes = featureNames.map(() => new Map<string, number>())
  const values = Float32Array.from(rows.flatMap((row) => row.map((text, at) => codes[at].getOrInsertComputed(text, () => codes[at].size))))
  const features = { dtype: 'float32', shape: [rows.length, featureNames.length], values } as const
  return makeDataset({ name, features, featureNames, categories: codes.map((known) => [...known.keys()]) })
}
