import { DataError } from '../../base/errors.ts'
import type { Dataset } from '../dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { changeDataset } from '../make-dataset.ts'
import { anyCaseFinder, findSpelling } from '../spellings.ts'
import { mapped } from './views.ts'

/**
 * Renumbers the classes of `rows` by name, so that they match those of another dataset. The numbers differ if a dataset lacks a class or
 * lists the classes in another order. Classes whose names are only their numbers are not changed.
 * @throws {DataError} if `rows` has a class that the other dataset lacks
 */
export function alignClasses(rows: Dataset, { name, classes }: Pick<Dataset, 'name' | 'classes'>): Dataset {
  const { target, classes: own } = rows
  if (!classes || !own || target?.dtype !== 'int32') return rows
  if (own.every((each, number) => each === classes[number]) || own.every((each, number) => each === String(number))) return rows
  const numbers = own.map((each) => classes.indexOf(findSpelling(each, (name) => classes.includes(name)) ?? each))
  const unknown = own[numbers.indexOf(-1)]
  if (unknown !== undefined) {
    const expected = `the classes of ${name}, ${classes.join(', ')}`
    throw new DataError(
      faultText(`data: ${rows.name} has a class that is not in the training rows`, expected, unknown, 'remove the rows of that class'),
    )
  }
  const aligned = mapped<typeof target>(target, { kind: 'lookup', table: numbers }, target)
  return changeDataset(rows, { target: aligned, classes, source: undefined })
}

/** Gives the classes of `rows` the case that they have in `known`. Several may then have the same name. */
export function withCaseOf(rows: Dataset, known: readonly string[]): Dataset {
  const find = anyCaseFinder(known)
  return changeDataset(rows, { classes: rows.classes?.map((name) => known[find(name)] ?? name) })
}
