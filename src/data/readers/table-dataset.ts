import { basename } from 'node:path'
import { shownText } from '../../base/text/fault-text.ts'
import type { Assumption } from '../assumption.ts'
import type { Dataset } from '../dataset.ts'
import { faultAt } from '../files/file-fault.ts'
import { imputeMean } from '../impute-mean.ts'
import { ifAny, makeDataset } from '../make-dataset.ts'
import { fewRows, isRowId } from '../row-id.ts'
import type { PlainColumns } from './detected.ts'
import type { MergedTexts } from './merged-texts.ts'
import type { Strays } from './strays.ts'
import { declaredTypes, idNote, missingWords, named, nameOfColumn, type TableColumns } from './table-columns.ts'
import { type Feature, type FeatureFacts, roundingNotes, unusedOrder } from './table-feature.ts'
import type { SelectingOptions } from './table-options.ts'
import { DataError } from '../../base/errors.ts'

/** The facts about the rows of a table, whether one thread has read them or several workers. */
export interface TableFindings {
  readonly columns: TableColumns
  readonly options: SelectingOptions
  readonly features: readonly Feature[]
  readonly strays: Strays
  readonly merged: MergedTexts | undefined
  missingCount: number
  unlabelledCount: number
}

/** The rows with their final codes. */
interface TableRows extends Pick<Dataset, 'features' | 'target' | 'classes'> {
  readonly facts: readonly FeatureFacts[]
  /** The spellings of classes that have become one. */
  readonly merged?: string | undefined
  /** Reads one of the first values of a feature. */
  readonly valueAt: (row: number, feature: number) => number
}

/** Whether the target has regression values, even if they are a few integers. */
export const hasGrades = ({ roles, amounts, dates }: TableColumns): boolean =>
  amounts.has(roles.indexOf('label')) || dates.has(roles.indexOf('label'))

/** Describes the rows of a table. @throws {DataError} if some columns must be read again; see {@link Strays.notes} */
export function tableDataset(found: TableFindings, rows: TableRows, assumed: readonly Assumption[]): Dataset {
  const { columns, options, missingCount } = found
  const { path, names, roles, amounts, units, point } = columns
  const { facts, features, target, classes } = rows
  const places = found.features.map(({ column }) => column)
  const types = declaredTypes({ ...columns, width: roles.length }, options)
  if (!options.lenient) found.strays.requireOneTable(columns)
  const markers = found.strays.texts
  const notes = [...assumed, ...notesOf(found, rows), ...idNotes(found, rows, types), ...roundingNotes(found.features, columns)]
  const dataset = makeDataset({
    name: options.name ?? basename(path),
    features,
    target,
    targetName: target && names?.[roles.indexOf('label')],
    classes,
    featureNames: names && places.map((column, at) => names[column] ?? `x${at}`),
    columnNumbers: names ? undefined : places,
    categories: ifAny(facts.map(({ words }) => words ?? null)),
    dates: ifAny(facts.map(({ date }) => date ?? null)),
    amounts: ifAny(places.map((column) => units.get(column) ?? amounts.has(column))),
    declared: ifAny(places.map((column, at) => facts[at].unique ?? types.get(column) ?? null)),
    missingTexts: markers.length > 0 ? [...new Set([...(options.missingValues ?? missingWords), ...markers])] : options.missingValues,
    decimal: point === ',' ? point : undefined,
    missingValues: missingCount > 0 ? missingCount : undefined,
    normalize: options.normalize,
    assumed: notes.length > 0 ? notes.map((note) => ({ ...note, text: shownText(note.text) })) : undefined,
  })
  return options.missing === 'mean' && missingCount > 0 ? imputeMean(dataset) : dataset
}

/** The final column types, as plain data. */
export function plainColumns({ columns, features, strays: found }: TableFindings, dataset: Dataset): PlainColumns {
  const { names, point, amounts, percents, units, readsBounds, strays, literals, dtype } = columns
  const dates = new Map(columns.dates)
  for (const [i, order] of (dataset.dates ?? []).entries()) if (order) dates.set(features[i].column, order)
  const roles = columns.roles.map((role, column) => (role === 'categorical' && dates.has(column) ? 'numeric' : role))
  const lenient = found.texts.length > 0 && { strays: [...strays] }
  const rare = {
    ...lenient,
    ...(literals.size > 0 && { literals: [...literals] }),
    ...(dtype && { dtype }),
    ...(units.size > 0 && { units: [...units] }),
    ...(readsBounds && { readsBounds }),
  }
  return { ...rare, names, point, roles, amounts: [...amounts], percents: [...percents], dates: [...dates] }
}

function notesOf(found: TableFindings, { facts, classes, merged: alike }: TableRows): Assumption[] {
  const { columns, options, features, strays, merged } = found
  const label = columns.roles.indexOf('label')
  const textColumns = features.flatMap(({ column }, i) => (facts[i].words ? column : []))
  const keepsApart = `categorical: [${named(columns.names, label)}] keeps them apart`
  return [
    ...unlabelledNotes(found, label, classes),
    ...(alike === undefined ? [] : [{ kind: 'numbers', column: label, text: `${alike} are read as one class; ${keepsApart}` } as const]),
    ...strays.notes(columns, textColumns),
    ...blankNotes(found),
    ...(merged?.notes ?? []),
    ...facts.flatMap((each) => each.notes),
    ...unusedOrder(options, [...facts.map(({ date }) => date), columns.dates.get(label)]),
  ]
}

/** @throws {DataError} if some columns must be read again to keep their empty texts apart from NULL; `details.blanks` lists them */
function blankNotes({ columns, options, merged }: TableFindings): Assumption[] {
  const blanks = [...(merged?.blanks ?? [])]
  // The result of a query is copied as CSV, whose parser cannot tell them apart.
  const isPossible = columns.area !== 'csv'
  if (isPossible && options.blanks?.length === 0 && !options.categories && blanks.length > 0)
    throw new DataError('data: a column has both empty texts and NULL', { blanks })
  const areApart = isPossible && (options.blanks ?? options.markers) !== undefined
  const fate = areApart ? 'only NULL is a missing value' : 'they are read as one value; to keep them apart, replace one in the source'
  return blanks.map((column) => ({
    kind: 'encoding',
    column,
    text: `${nameOfColumn(columns.names, column)} has both "" and NULL: ${fate}`,
  }))
}

function idNotes(found: TableFindings, { facts, features, valueAt }: TableRows, declared: ReadonlyMap<number, unknown>): Assumption[] {
  const { names } = found.columns
  const [rows] = features.shape
  const isWhole = found.options.missing !== 'drop' && found.unlabelledCount === 0
  const ids = found.features.filter(({ column, isClosed }, i) => {
    if (declared.has(column)) return false
    if (facts[i].unique) return facts[i].unique === 'id'
    // If every category comes from a row, their number shows whether the rows differ.
    if (facts[i].words && isWhole && !isClosed) return rows >= fewRows && facts[i].words.length === rows
    return isRowId({ ...facts[i], name: names?.[column] }, rows, (row) => valueAt(row, i))
  })
  return ids.map(({ column }) => idNote(names, column))
}

/** A note about dropped rows. @throws {DataError} if the rows were kept, but the target has no classes */
function unlabelledNotes({ columns, options, unlabelledCount: count }: TableFindings, column: number, classes: unknown): Assumption[] {
  const areKept = options.unlabelled === 'keep'
  if (count === 0 || (areKept && classes)) return []
  const { area, path, names } = columns
  const name = nameOfColumn(names, column)
  if (areKept) {
    const mend = "task: 'classification' reads the numbers as classes"
    throw faultAt({ area, path }, `${name} has unlabelled rows`, 'classes in the other rows', 'regression values', mend)
  }
  const rows = count === 1 ? '1 row was' : `${count.toLocaleString('en')} rows were`
  return [{ kind: 'unlabelled', column, text: `${rows} left out: the target, ${name}, has no value there` }]
}
