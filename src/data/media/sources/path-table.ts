/** A table with a column of paths. */
import { basename } from 'node:path'
import { ConfigError, DataError } from '../../../base/errors.ts'
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { counted } from '../../../base/text/format.ts'
import { upTo } from '../../../base/up-to.ts'
import { excerpt } from '../../files/file-fault.ts'
import { missingWords } from '../../readers/table-columns.ts'
import { type Collection, evenSample, type Example, fileNouns, type InputName, inputNameOf, type TargetName } from '../collection.ts'
import { boxesOfTable } from './box-table.ts'
import { isFile, pathRule, type ReadSource, type SourceOptions } from './source.ts'
import { filesWithSpans } from './spans.ts'
import { address, columnNamed, fileIn, filledCells, numberIn, readTable, type Table } from './text-table.ts'

/** The kind of the files that most cells of a column name. */
function kindOfColumn(table: Table, name: string): InputName | undefined {
  const kinds = evenSample(filledCells(table, name), 20).map(inputNameOf)
  return kinds.find((kind) => kind && 2 * kinds.filter((other) => other === kind).length > kinds.length)
}

/** Browsers record sound into the containers of clips. */
const inputOf = (kind: InputName, { known, task }: SourceOptions): InputName =>
  kind === 'video' && (known?.input === 'audio' || task === 'text') ? 'audio' : kind

const looksLikeMasks = (name: string): boolean => /mask|label|annot|seg|truth/i.test(name)

/** The columns that may have the inputs, with the most likely one first. */
function inputColumns(table: Table, options: SourceOptions): string[] {
  const { ignore = [], target, known } = options
  const others = [...ignore.map((each) => columnNamed(table, 'ignore', each)), target !== undefined && columnNamed(table, 'target', target)]
  const fits = (kind: InputName | undefined): boolean => kind !== undefined && (!known || inputOf(kind, options) === known.input)
  const rank = (name: string): number => (name === known?.column ? -1 : Number(looksLikeMasks(name)))
  return [...table.columns.keys()]
    .filter((name) => !others.includes(name) && fits(kindOfColumn(table, name)))
    .sort((a, b) => rank(a) - rank(b))
}

function hasFiles(table: Table, column: string): boolean {
  const cells = filledCells(table, column)
  try {
    return evenSample(cells, 20).map(pathRule(table.path, cells)).some(isFile)
  } catch (error) {
    // If several folders have the files, the reading reports that.
    if (error instanceof DataError) return error.details['path'] === table.path
    throw error
  }
}

/** Undefined for an ordinary table. Names of files that are not there stay texts, unless the table has nothing else to learn from. */
export async function findPathTable(path: string, options: SourceOptions, isRequired: boolean): Promise<ReadSource | undefined> {
  const start = await readTable(path, options, 1)
  const candidates = inputColumns(start, options)
  const hasAddresses = candidates.some((name) => address.test(filledCells(start, name)[0]))
  // A list of recordings often has a speaker, whereas the third column beside a photo is often its text.
  const mostColumns = candidates.some((name) => kindOfColumn(start, name) !== 'image') ? 3 : 2
  const isCertain = isRequired || (start.columns.size <= mostColumns && !hasAddresses)
  const column = candidates.find((name) => hasFiles(start, name)) ?? (isCertain ? candidates[0] : undefined)
  if (column === undefined) return undefined
  return async () => {
    const table = await readTable(path, options)
    return (kindOfColumn(table, column) === 'image' && boxesOfTable(table, column, options)) || collectionOf(table, column, options)
  }
}

/** The files of a table without labels. @throws {ConfigError} if no column has files that the model reads */
export async function filesOfTable(path: string, options: SourceOptions & Required<Pick<SourceOptions, 'known'>>) {
  const table = await readTable(path, options)
  const [column] = inputColumns(table, options)
  if (column !== undefined) return upTo(table.places.length).map(filesWithSpans(table, column, options.known.input, options).fileAt)
  const what = `predict: ${basename(path)} names no ${fileNouns[options.known.input]}s`
  throw new ConfigError(faultText(what, 'a column of paths', listed([...table.columns.keys()]), 'write each path with its ending'))
}

/** Roboflow gives each class a column of 0 and 1. @throws {DataError} if a row does not have exactly one class */
function withClassColumn(table: Table, column: string, { target, note }: SourceOptions): Table {
  const others = [...table.columns].filter(([name]) => name !== column)
  const areFlags = others.length > 1 && others.every(([, cells]) => cells.every((cell) => cell === '0' || cell === '1'))
  if (target !== undefined || !areFlags || !table.hasHeader) return table
  const classes = table.places.map((place, row) => {
    const own = others.flatMap(([name, cells]) => (cells[row] === '1' ? name.trim() : []))
    if (own.length === 1) return own[0]
    const fix = 'a model of files learns one target, so name its column'
    throw new DataError(faultText(`data: ${place}: the class is not clear`, 'one column with a 1', listed(own) || 'none', fix))
  })
  note(`${basename(table.path)}: each column of 0 and 1 is one class`)
  return {
    ...table,
    columns: new Map([
      [column, table.columns.get(column)!],
      ['class', classes],
    ]),
  }
}

function collectionOf(given: Table, column: string, options: SourceOptions): Collection {
  const { group, note } = options
  const table = withClassColumn(given, column, options)
  const name = basename(table.path)
  const input = inputOf(kindOfColumn(table, column) ?? inputNameOf(filledCells(table, column).find(inputNameOf)!)!, options)
  const { fileAt, times } = filesWithSpans(table, column, input, options)
  const targetColumn = targetColumnOf(table, [column, ...times], options)
  const cells = table.columns.get(targetColumn)!
  // A transcript may be a word such as None, so the task is guessed before the missing labels.
  const isText = !options.task && taskOf(cells.filter(Boolean), input) === 'text'
  const labels = labelsOf(cells, isText ? { ...options, task: 'text' } : options)
  const rows = upTo(table.places.length).filter((row) => labels[row])
  if (rows.length === 0) throw new DataError(faultText(`data: ${name} has no labels`, `some in ${targetColumn}`, 'none', 'name the target'))
  if (rows.length < table.places.length) note(`${name}: leaving out ${counted(table.places.length - rows.length, 'row')} without a target`)
  const hasMasks = kindOfColumn(table, targetColumn) === 'image'
  const target = hasMasks ? 'mask' : (options.task ?? taskOf(labels.filter(Boolean), input))
  if (target === 'boxes' || (target === 'mask' && !hasMasks)) {
    const expected = target === 'mask' ? 'a column with their paths' : 'the columns xmin, ymin, xmax and ymax'
    throw new ConfigError(
      faultText(`data: ${name} has no ${target === 'mask' ? 'masks' : target}`, expected, targetColumn, 'check the file'),
    )
  }
  const fix = table.columns.size > 2 ? ` (to learn from the other columns instead, ignore ${column})` : ''
  if (!options.known)
    note(`${name}: the model reads only the files in the column ${column}, and learns the column ${targetColumn} as ${target}${fix}`)
  const groups = group === undefined ? undefined : table.columns.get(columnNamed(table, 'split', group))
  const maskAt = hasMasks && fileIn(table, targetColumn)
  const others = [...table.columns].filter(([other]) => ![column, targetColumn, ...times].includes(other))
  const examples = rows.map(
    (row): Example => ({
      ...fileAt(row),
      ...(maskAt ? { mask: maskAt(row) } : { label: target === 'values' ? numberText(labels[row], table.places[row]) : labels[row] }),
      ...(groups && { group: groups[row] ?? '' }),
      ...(others.length > 0 && { cells: Object.fromEntries(others.map(([other, own]) => [other, own[row] ?? ''])) }),
    }),
  )
  return { name, input, target, column, targetColumn, examples }
}

const usualTarget = /^(label|class|sentence|transcript|transcription|text)$/i

function targetColumnOf(table: Table, ofFiles: readonly string[], { target, known, group, ignore = [] }: SourceOptions): string {
  const named = target ?? (table.hasHeader && table.columns.size > 2 ? known?.targetColumn : undefined)
  if (named !== undefined) return columnNamed(table, 'target', named)
  const taken = [...ofFiles, group, ...ignore.map((each) => columnNamed(table, 'ignore', each))]
  const others = [...table.columns.keys()].filter((name) => !taken.includes(name))
  const last = others.at(-1)
  // Common Voice ends with an empty column.
  if (last !== undefined) return filledCells(table, last).length > 0 ? last : (others.find((name) => usualTarget.test(name)) ?? last)
  throw new ConfigError(faultText(`data: ${basename(table.path)} has no target`, 'a column of labels', 'only paths', 'add one'))
}

/** A missing label is empty. A column of integers with a gap becomes one of floats in pandas, so `7.0` is the class `7`. */
function labelsOf(cells: readonly string[], { task, known, missingValues, note }: SourceOptions): string[] {
  const missing = missingValues ?? missingWords.filter((word) => task !== 'text' && !known?.classes?.includes(word))
  const guessed = missingValues || known ? [] : missing.filter((word) => word && cells.includes(word))
  if (guessed.length > 0) note(`these labels count as missing: ${listed(guessed)} (to keep one, name the missing values yourself)`)
  return cells.map((cell) => (missing.includes(cell) ? '' : task === 'text' ? cell : cell.normalize().replace(/^(-?\d+)\.0$/, '$1')))
}

function numberText(cell: string, place: string): string {
  if (Number.isFinite(numberIn(cell))) return String(numberIn(cell))
  throw new DataError(faultText(`data: ${place}: the target cannot be read`, 'a number', excerpt(cell), 'correct it, or empty the cell'))
}

/** Integers are classes if they are few, or count from 0 or 1 without a gap. Texts of recordings are transcripts unless they repeat. */
function taskOf(labels: readonly string[], input: InputName): TargetName {
  const numbers = [...new Set(labels)].map(numberIn)
  const doRepeat = numbers.length <= labels.length / 4
  if (!numbers.every(Number.isFinite)) return input === 'audio' && !doRepeat && labels.some((text) => /\s/.test(text)) ? 'text' : 'classes'
  const areCodes = numbers.length <= 20 || (doRepeat && numbers.every((number) => number >= 0 && number <= numbers.length))
  return numbers.every(Number.isInteger) && areCodes ? 'classes' : 'values'
}
