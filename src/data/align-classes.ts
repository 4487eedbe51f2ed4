import { DataError } from '../errors.ts'
import type { Dataset } from './dataset.ts'
import { faultText } from './fault-text.ts'
import { changeDataset } from './make-dataset.ts'
import { findSpelling } from './spellings.ts'

/**
 * Rows with the class numbers of other rows, by name: a set that lacks a class, or has them in another order, numbers them otherwise. Classes that have no
 * names but their numbers stay as they are.
 * @throws {DataError} DATA naming a class that the others do not have
 */
export function alignClasses(rows: Dataset, { name, classes }: Pick<Dataset, 'name' | 'classes'>): Dataset {
  const { target, classes: own } = rows
  if (!classes || !own || target?.dtype !== 'int32') return rows
  if (own.every((each, number) => each === classes[number]) || own.every((each, number) => each === String(number))) return rows
  const numbers = own.map((each) => classes.indexOf(findSpelling(each, (name) => classes.includes(name)) ?? each))
  const unknown = own[numbers.indexOf(-1)]
  if (unknown !== undefined) {
    const expected = `the classes of ${name}, ${classes.join(', ')}`
    throw new DataError(faultText(`data: ${rows.name} has a class that is not learned`, expected, unknown, 'leave its rows out'))
  }
  const values = target.values.map((number) => (number < 0 ? number : numbers[number]))
  return changeDataset(rows, { target: { ...target, values } as typeof target, classes, source: undefined })
}
