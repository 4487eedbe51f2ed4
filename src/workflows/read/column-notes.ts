/** The notes about the columns of a table that has been read. */
import type { Dataset } from '../../data/dataset.ts'
import { alikeClasses } from '../../data/readers/alike-classes.ts'
import { groupBy } from '../../base/group-by.ts'
import { hidesRowsOf } from '../../data/preprocessing/private-values.ts'
import { idColumns } from '../../data/preprocessing/column-kinds.ts'
import { isNumber, namesInFile, tableOf } from '../../data/preprocessing/table.ts'
import { looseName } from '../../data/preprocessing/column-places.ts'
import { fileColumns, filesAdvice } from '../../data/preprocessing/file-columns.ts'
import { personColumns } from '../../data/preprocessing/persons.ts'
import { usualRowRules } from '../../data/row-rules.ts'
import { withTableFlags } from './table-flags.ts'

/** The assumptions of a reader, with flags instead of library options. {@link leftOut} reports ID columns separately. */
export function assumptions({ assumed = [] }: Dataset): string[] {
  return assumed
    .filter(({ kind }) => kind !== 'id')
    .map(({ text }) =>
      withTableFlags(text).replace('; header: false reads it as a row', ' (if it is a row, put a line of column names above it)'),
    )
}

const manyRows = 100_000

/** The note about the ID columns, which are not used as features. It names the flags that keep them. */
export function leftOut(names: readonly string[], dataset: Dataset): string[] {
  if (names.length === 0) return []
  const ids = tableOf(dataset).columns.filter(({ name }) => names.includes(name))
  const flags = [...new Set(ids.map(({ words }) => (words ? '--categorical or --text' : '--numeric')))].join(' or ')
  const reason = names.length === 1 ? 'a feature, because it only identifies' : 'features, because they only identify'
  const ignore = dataset.rows > manyRows ? '; --ignore saves the time and memory of reading it' : ''
  return [`not used as ${reason} the rows: ${names.map(namesInFile(dataset)).join(', ')} (${flags} keeps such a column${ignore})`]
}

/** The note about the columns that the automatic preprocessing drops. @param kept - The positions of ids that are used anyway */
export function droppedIds(dataset: Dataset, kept: readonly number[] = [], rules = usualRowRules): string[] {
  const table = tableOf(dataset)
  const ids = idColumns(table, kept)
  const persons = hidesRowsOf(table, rules) ? personColumns(table).filter((at) => !kept.includes(at)) : []
  const names = persons.map((at) => table.columns[at]!.name).filter((name) => !ids.includes(name))
  const ofPersons = `not learned, so that the model names no persons: ${names.map(namesInFile(dataset)).join(', ')} (this may cost accuracy; --categorical keeps such a column)`
  const paths = rules.dropsPaths ? fileColumns(table).map((at) => table.columns[at]!.name) : []
  const ofPaths = `not learned, because a path may give the target away: ${paths.map(namesInFile(dataset)).join(', ')} (${filesAdvice})`
  const others = ids.filter((name) => !paths.includes(name))
  return [...leftOut(others, dataset), ...(names.length > 0 ? [ofPersons] : []), ...(paths.length > 0 ? [ofPaths] : [])]
}

/** The note about classes that seem to mean the same, unless the reader has already made it. */
export function classesAlike({ classes, assumed = [] }: Dataset): string[] {
  return alikeClasses(classes).filter((note) => !assumed.some(({ text }) => text === note))
}

/** The note about columns whose names differ only in case, as when the parts of a JSON table spell a key differently. */
export function columnsAlike({ featureNames = [] }: Dataset): string[] {
  // Single letters, such as t and T, usually mean different things.
  const names = [...new Set(featureNames)].filter((name) => name.length > 1)
  const alike = groupBy(names, looseName).find(({ length }) => length > 1)
  return alike ? [`'${alike[0]}' and '${alike[1]}' are separate columns (if they mean the same, use one spelling in all rows)`] : []
}

/** With more numeric classes than this, the user may have meant regression, and gets a note. */
const mostExpected = 10

/** Warns if many numbers in the target are treated as classes, unless `--task` was given. */
export function numbersAsClasses(
  { features, classes = [], targetName = 'the target' }: Dataset,
  task: 'classes' | 'values' | undefined,
): string[] {
  if (task !== undefined || features.shape.length > 2 || classes.length <= mostExpected || !classes.every(isNumber)) return []
  return [`the ${classes.length} numbers of ${targetName} are learned as classes (--task values learns them as numbers)`]
}
