/** Decides the task and the columns of a stream from its first rows. */
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { dateColumn } from '../../../data/readers/date-column.ts'
import type { CsvOptions } from '../../../data/readers/csv-options.ts'
import { numberOf } from '../../../data/readers/number-text.ts'
import { infinities, isTemporal } from '../../../data/readers/source-types.ts'
import { columnIndex, declaredTypes, findColumns, missingLabels, missingWords, nameOfColumn } from '../../../data/readers/table-columns.ts'
import { placeholderFault, placeholderIn } from '../../../data/placeholders.ts'
import { fewRows, isRowId } from '../../../data/row-id.ts'
import { DataError } from '../../../base/errors.ts'
import { isSupervised, type StreamTask } from '../../../systems/streams/parts/block.ts'
import { mostCategories, type StreamTakes } from '../../../systems/streams/parts/running-preparation.ts'
import { columnKinds } from '../../../data/preprocessing/column-kinds.ts'
import { uniqueNames } from '../../../data/preprocessing/column-names.ts'
import { tableOf } from '../../../data/preprocessing/table.ts'
import { upTo } from '../../../base/up-to.ts'
import { chooseDerived } from './derived-features.ts'
import type { Sample } from './first-rows.ts'
import type { StreamColumn, StreamTable } from './stream-table.ts'
import { personKindOf } from '../../../data/preprocessing/persons.ts'
import { requireCertain } from '../../../data/assumption.ts'
import { isWord } from '../../../data/readers/field-forms.ts'
import { excerpt } from '../../../data/files/file-fault.ts'

/** Integer targets are classes if they have at most this many values. Among few rows, they must also be at most this large. */
const mostGuessedClasses = 20

/** A column with more than `manyWords` texts in its first rows gets as many codes as possible. */
const [usualCodes, manyWords] = [50, 40]

/** The options that decide the table. */
export interface TableChoices extends CsvOptions {
  /** The tasks among which the target chooses. */
  readonly tasks: readonly StreamTask[]
  readonly keep: readonly (string | number)[]
  /** The number of codes of a text column (default: chosen for each column). */
  readonly maxCategories: number | undefined
  /** The input of the learner, if it gets derived features. */
  readonly derivesFor?: StreamTakes | undefined
}

/**
 * @returns the table, and notes about what was assumed
 * @throws {ConfigError} for an unknown column; {@link DataError} if a column is ambiguous, or if none is left
 */
export function findTable(source: string, given: Sample, choices: TableChoices): { table: StreamTable; notes: string[] } {
  const { tasks, keep, maxCategories, derivesFor, ...options } = choices
  const sample = withTarget(given, choices)
  const { names, width, rows, nested, csv } = sample
  const point = csv?.point === ',' ? ',' : '.'
  const kept = keep.map((column) => columnIndex('stream', column, width, names))
  const task = tasks.length === 1 && isSupervised(tasks[0]!) ? (tasks[0] as 'classification' | 'regression') : 'auto'
  const lastPlain = upTo(width).findLast((field) => !nested.includes(field)) ?? 'none'
  const isLastNested = options.target === undefined && nested.includes(width - 1)
  const found = findColumns(
    { area: 'stream', path: source, width, names, rows, point, types: csv?.types, lineOf: (row) => sample.skipLines + row + 1 },
    { ...options, ...(isLastNested && { target: lastPlain }), task, ignore: [...(options.ignore ?? []), ...nested] },
  )
  requireCertain([...sample.assumed, ...found.assumed], options)
  const notes = [...sample.assumed, ...found.assumed].map(({ text }) => text)
  for (const field of nested) notes.push(`${nameOfColumn(names, field)} has lists or objects: it is left out`)
  const marksOf = (field: number): readonly string[] | undefined => {
    if (isTemporal(csv?.types?.[field])) return [...(options.missingValues ?? missingWords), ...infinities]
    return options.missingValues ?? (found.literals.has(field) ? [''] : undefined)
  }
  const presentIn = (field: number, gaps = marksOf(field) ?? missingWords): string[] =>
    rows.map((row) => row[field] ?? '').filter((text) => !gaps.includes(text))
  const unique = names ? uniqueNames(names) : upTo(width).map((field) => `column ${field}`)

  const columnOf = (field: number, isText: boolean): StreamColumn => {
    const { order, note } = found.perhapsDates.has(field)
      ? dateColumn(presentIn(field), { ...options, zones: 'utc' }, sample.names?.[field])
      : { order: found.dates.get(field), note: '' }
    if (note !== '') notes.push(`${nameOfColumn(names, field)} ${note}`)
    const type = order ? { date: order } : isText ? { words: [] } : point === ',' ? ({ decimal: point } as const) : {}
    const strays = found.strays.get(field) === 'missing' && !order && !isText ? [...new Set(presentIn(field).filter(isWord))] : []
    if (strays.length > 0) notes.push(`${nameOfColumn(names, field)} has ${listed(strays.map(excerpt))}: such fields count as missing`)
    const missing = strays.length > 0 ? [...(marksOf(field) ?? missingWords), ...strays] : marksOf(field)
    const unit = found.units.get(field)
    return {
      field,
      name: unique[field]!,
      ...type,
      ...(found.amounts.has(field) && { isAmount: true }),
      ...(unit && { unit }),
      ...(missing && { missing }),
    }
  }
  const isId = ({ field, name, words, date }: StreamColumn): boolean => {
    const texts = presentIn(field)
    const column = { name, date, words: words && [...new Set(texts)] }
    return texts.length === rows.length && isRowId(column, rows.length, (row) => (words ? row : numberOf(texts[row]!, point)))
  }
  const isPerson = ({ field, name, words, date }: StreamColumn): boolean => {
    const texts = [...new Set(presentIn(field))]
    return !!personKindOf({ name, ...(date && { date }), ...(words && { words: texts }) }, () =>
      texts.map((text, code) => (words ? code : numberOf(text, point))),
    )
  }

  const columns = found.roles.flatMap((role, field) =>
    (role === 'numeric' || role === 'categorical') && !kept.includes(field) ? [columnOf(field, role === 'categorical')] : [],
  )
  const declared = declaredTypes({ area: 'stream', width, names }, options)
  const isText = ({ field, words }: StreamColumn): boolean => {
    if (declared.has(field)) return declared.get(field) === 'text'
    const texts = derivesFor && words ? presentIn(field) : []
    return texts.length > 0 && columnKinds(tableOf(texts))[0]!.kind === 'text'
  }
  if (!derivesFor && options.text?.length) notes.push('text columns are read as categories, because this system does not learn from words')
  const ids = new Set(columns.length > 1 ? columns.filter((column) => !declared.has(column.field) && isId(column) && !isText(column)) : [])
  const persons = columns.filter((column) => !declared.has(column.field) && !ids.has(column) && !isText(column) && isPerson(column))
  const others = columns.filter((column) => !ids.has(column) && !persons.includes(column))
  const used = others.length > 0 ? others : columns
  if (others.length > 0) {
    for (const { field } of ids) notes.push(`${nameOfColumn(names, field)} is different in every row, like an id: it is left out`)
    for (const { field } of persons)
      notes.push(`${nameOfColumn(names, field)} identifies persons: it is left out (to use it, list it in categorical)`)
  }
  for (const { field } of used.filter((column) => !column.words && presentIn(column.field).length === 0))
    notes.push(`${nameOfColumn(names, field)} is empty in the first rows, so it is read as numbers; categorical lists the text columns`)
  if (used.length === 0)
    throw new DataError(
      `stream: ${source} has no column to learn from — expected CSV or one JSON object per line, with numbers or text besides the target`,
    )

  const field = found.roles.indexOf('label')
  const isMeasure = found.dates.has(field) || found.amounts.has(field)
  const numbers = presentIn(field, options.missingValues ?? missingLabels).map((text) => numberOf(text, point))
  const isLiteral = found.literals.has(field)
  const guess = field < 0 ? 'clustering' : isMeasure || (!isLiteral && areValues(numbers)) ? 'regression' : 'classification'
  const chosen = tasks.includes(guess) ? guess : tasks[0]!
  if (chosen === 'regression' && !isMeasure && numbers.length > 0 && !numbers.some(Number.isFinite))
    throw new DataError(
      faultText(
        `stream: ${nameOfColumn(names, field)} cannot be a target of values`,
        'numbers',
        'text',
        'leave out task, or choose another target',
      ),
    )
  const hasWholeClasses = chosen === 'classification' && tasks.length > 1 && !isLiteral && numbers.every(Number.isInteger)
  if (hasWholeClasses && numbers.length < fewRows)
    notes.push(`${nameOfColumn(names, field)} is read as classes; task: 'values' reads numbers`)
  if (chosen === 'classification' && guess === 'regression')
    notes.push(`${nameOfColumn(names, field)} looks like values, but each different number is read as a class`)
  const target = field < 0 || chosen === 'clustering' ? undefined : columnOf(field, chosen !== 'regression')
  for (const column of target && !options.missingValues ? [target, ...used] : used) {
    if (column.words || column.date || declared.has(column.field)) continue
    const value = placeholderIn(Float64Array.from(presentIn(column.field), (text) => numberOf(text, point)))
    if (value !== undefined) throw placeholderFault(column.name, value, column === target)
  }
  const withCodes = (column: StreamColumn): StreamColumn => {
    const hasMany = maxCategories === undefined && column.words && new Set(presentIn(column.field)).size > manyWords && !isText(column)
    return hasMany ? { ...column, codes: mostCategories } : column
  }
  const sampled = (column: StreamColumn) => ({ ...column, present: presentIn(column.field), isText: isText(column) })
  const derived = derivesFor ? chooseDerived(used.map(sampled), rows.length, derivesFor === 'codes and gaps') : []
  const table = {
    task: chosen,
    names: unique,
    isNamed: names !== undefined,
    features: used.map(withCodes),
    target,
    hasWholeClasses,
    person: persons[0]?.field,
    kept,
    maxCategories: maxCategories ?? usualCodes,
    hashesOthers: true as const,
    csv,
  }
  return { table: derived.length > 0 ? { ...table, derived } : table, notes }
}

/** A few targets that are not numbers are bad rows, and not classes. */
function areValues(targets: readonly number[]): boolean {
  const numbers = targets.filter(Number.isFinite)
  if (numbers.length === 0 || numbers.length < 0.9 * targets.length) return false
  if (!numbers.every(Number.isInteger) || new Set(numbers).size > mostGuessedClasses) return true
  return (
    numbers.length < 10 * mostGuessedClasses &&
    new Set(numbers).size > numbers.length / 2 &&
    numbers.some((value) => Math.abs(value) > mostGuessedClasses)
  )
}

/** The first objects may all lack the target. If the user has stated the task too, its name is not a typing error. */
function withTarget(sample: Sample, { target, tasks }: TableChoices): Sample {
  const { names, csv, width } = sample
  const isAbsent = !csv && typeof target === 'string' && !/^(first|last|none|-?\d+)$/.test(target) && names?.includes(target) === false
  return isAbsent && tasks.length === 1 ? { ...sample, names: [...names, target], width: width + 1 } : sample
}
