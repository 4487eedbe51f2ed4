/** Reads the texts of a file: the lines of a .txt file, or one column of a table. */
import { basename } from 'node:path'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { readHead } from '../../data/files/byte-stream.ts'
import { partFiles } from '../../data/files/part-files.ts'
import { markedEncoding } from '../../data/files/text-bytes.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { csvColumns } from '../../data/readers/csv-blocks.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { columnIndex } from '../../data/readers/table-columns.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { isTextFile, linesOf } from '../../data/files/text-file.ts'
import { columnNames, type KeptRow, keptRows } from './kept-columns.ts'
import { optionsFor, type RowOptions } from './row-blocks.ts'
import { type FileBlock, type FileReading, rowOptions } from './file-reading.ts'
import type { TextInputs, ValueBlock } from '../../nn/inference/answerer.ts'
import { inWhole, readTexts } from '../../nn/inference/read-rows.ts'
import { hasRecords, mapRecords } from './record-blocks.ts'
import { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { isSeparatedText } from '../../data/tables/is-separated-text.ts'
import { cellRecords } from '../../data/tables/cell-records.ts'
import { textOf } from '../../data/tables/columns.ts'
import { chatColumns } from '../../data/conversation.ts'
import { sideColumns } from '../../data/prompt-text.ts'
import { askedTextColumns, promptColumns, usualTextColumn } from '../../data/text-column.ts'

/** How the texts of a file are found and grouped. */
export interface TextReading extends FileReading, Omit<TextInputs, 'kind' | 'column'> {
  /** The column that the model was trained on. */
  readonly trainedOn: string | undefined
  readonly blockRows: number
  /** Tells the user about a guess. */
  note(line: string): void
  readonly notes?: RowNotes
}

interface TextRow {
  readonly text: string
  readonly kept?: KeptRow
}

/**
 * Reads a file twice. The first pass counts the rows for the progress, and finds a damaged line before the model has worked for hours.
 * @throws {DataError} if the file has no texts {@link ConfigError} if it is not clear which column has them
 */
export async function* textBlocks(
  path: string,
  reading: TextReading,
  context: ReadContext,
): AsyncGenerator<FileBlock<ValueBlock<readonly string[]>>> {
  const { onProgress, ...silent } = context
  await optionsFor(path, rowOptions(reading))
  const rowsOf = await openTexts(path, reading)
  let [done, total] = [0, 0]
  for await (const _ of rowsOf(silent)) total++
  const report = (): void => onProgress?.({ phase: 'read', name: basename(path), done, total, unit: 'rows' })
  const block: TextRow[] = []
  for await (const row of rowsOf(silent, reading.notes)) {
    if (block.length === 0) report()
    block.push(row)
    if (++done < total && block.length < reading.blockRows) continue
    const rows = block.splice(0)
    yield {
      block: { rows: rows.length, values: rows.map(({ text }) => text) },
      ...(reading.keep && row.kept && { kept: rows.map(({ kept }) => kept!) }),
    }
  }
  report()
}

async function openTexts(path: string, reading: TextReading): Promise<(context: ReadContext, notes?: RowNotes) => AsyncGenerator<TextRow>> {
  const { text, keep, delimiter } = reading
  if (isTextFile(path) && delimiter === undefined) {
    if ((text ?? keep) === undefined) {
      if (await hasTabs(path))
        reading.note(`${basename(path)}: each line is read as one text, with its tabs; a table needs the ending .tsv`)
      // An empty line is a text too, so that the predictions match the lines.
      return async function* (context) {
        for await (const line of linesOf(path, 'predict', context)) yield { text: line }
      }
    }
    const fix = 'leave out --text and --keep, or read it as a table with --delimiter'
    throw new ConfigError(faultText(`predict: ${basename(path)} has no columns`, 'a table', 'one text per line', fix))
  }
  const { names, options } = await openTable(path, reading)
  const nameOf = (flag: string, column: string): string => names[columnIndex(flag, column, names.length, names)]!
  const keptNames = keep?.map((column) => nameOf('--keep', column)) ?? []
  if (reading.secondColumn !== undefined && text !== undefined && !text.includes(','))
    throw new ConfigError(faultText('--text: the model reads two texts', 'two columns', text, 'separate their names with a comma'))
  const asked = reading.secondColumn === undefined ? [text] : [reading.trainedOn, reading.secondColumn]
  const [name, secondColumn] = asked.map((column) => (column === undefined ? usualColumn(path, names, reading) : nameOf('--text', column)))
  const inputs = { ...reading, column: name, secondColumn }
  if (await hasRecords(path))
    return async function* (context, notes = new RowNotes()) {
      for await (const { values } of mapRecords(path, windowRows, context, (records) =>
        readTexts(inputs, records, notes, !reading.isExact || text !== undefined),
      ))
        for (const each of values) yield { text: each }
    }
  const needsRecords = chatColumns.includes(name) || Object.keys(sideColumns(name, names, reading.learned)).length > 0
  if (secondColumn !== undefined || reading.isExact || (reading.isPrompt && needsRecords))
    return async function* (context, notes = new RowNotes()) {
      let row = 0
      for await (const record of cellRecords(path, options, context)) {
        const kept = Object.fromEntries(keptNames.map((each) => [each, textOf(record[each])]))
        try {
          yield { text: readTexts(inputs, [record], notes, true).values[0], kept }
        } catch (error) {
          throw inWhole(error, row, path)
        }
        row++
      }
    }
  const read = [...new Set([name, ...keptNames])].map((each) => (options.header === false ? String(names.indexOf(each)) : each))
  return async function* (context) {
    for await (const row of keptRows(path, read, options, context, windowRows))
      yield { text: row[name] ?? '', kept: Object.fromEntries(keptNames.map((each) => [each, row[each] ?? ''])) }
  }
}

/** Whether the first line has a tab between two texts. Excel saves such tables as .txt. */
async function hasTabs(path: string): Promise<boolean> {
  for await (const line of linesOf(path, 'predict')) return line.trim().includes('\t')
  return false
}

/** The number of rows of a Parquet or JSON file whose texts are in memory at once. */
const windowRows = 2 ** 16

/** The names of the columns, and the options with which every pass finds the same ones. */
export async function openTable(
  path: string,
  reading: Omit<TextReading, 'blockRows'>,
): Promise<{ names: readonly string[]; options: RowOptions }> {
  if (!(await isSeparatedText(path))) {
    const { id, options } = await findReader(path)
    if ('ignore' in options) return { names: await columnNames(path, rowOptions(reading)), options: rowOptions(reading) }
    throw new DataError(faultText(`predict: ${basename(path)} has no texts`, 'a table or a .txt file', id, 'this model reads texts'))
  }
  const head = await readHead(partFiles(path)?.[0] ?? path, 2 ** 16)
  const start = new TextDecoder(markedEncoding(head) ?? 'utf-8').decode(head)
  const line = start.split(/\r\n?|\n/)[(reading.headerRow ?? 1) - 1] ?? ''
  // Under a header with one name, commas and spaces belong to the texts. Detection could take them for delimiters.
  const isSingle = !/[,;\t|]/.test(line.replaceAll(/"[^"]*"/g, '')) && reading.delimiter === undefined
  const expected = reading.isPrompt ? promptColumns(reading.trainedOn) : [reading.secondColumn]
  const hasExpected = line.split(/[,;\t|"]/).some((field) => /\D/.test(field) && expected.includes(field))
  const isNamed = isSingle || hasExpected || (reading.text !== undefined && !/^(-?\d+(,\d+)?|first|last)$/.test(reading.text))
  const given = { ...(isSingle && { delimiter: '\t' }), ...(isNamed && { header: true }), ...rowOptions(reading), target: 'none' }
  const columns = await csvColumns(path, given)
  const header = columns.some(({ name }) => name !== undefined)
  const names = columns.map(({ column, name }) => name ?? `column${column}`)
  if (header && reading.text === undefined && names.some((name) => (isSingle ? /\s/ : /\s.*\s/).test(name)))
    reading.note(`${basename(path)}: the first line is read as the header; --no-header reads it as a text`)
  if (isSingle && /\n\r?\n\r?./.test(start.replaceAll(/"[^"]*"/g, 'x')))
    reading.note(`${basename(path)}: empty lines are no rows of a table, so they get no prediction; in a .txt file they do`)
  return { names, options: { ...given, header } }
}

function usualColumn(path: string, names: readonly string[], { trainedOn, isPrompt }: TextReading): string {
  const found = names.length === 1 ? names[0] : usualTextColumn(names, trainedOn, isPrompt)
  if (found !== undefined) return found
  const expected = trainedOn === undefined ? 'one column' : `the column ${trainedOn}, as in training`
  throw new ConfigError(
    faultText(`predict: cannot tell where the texts of ${basename(path)} are`, expected, listed(names), 'name it with --text'),
  )
}

/** The two columns that `text` names, as in `query,passage`. Undefined for one column, whose name in `path` may contain a comma. */
export async function textPairOf(reading: FileReading, path: string | undefined): Promise<readonly [string, string] | undefined> {
  if (!reading.text?.includes(',')) return undefined
  const table = path === undefined ? undefined : await openTable(path, { ...reading, trainedOn: undefined, note() {} })
  const columns = askedTextColumns(reading.text, table?.names ?? [])
  return columns.length === 2 ? columns : undefined
}
