import { ConfigError, DataError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import type { Dataset } from '../dataset.ts'
import { storedValues } from '../disk/blocks.ts'
import { changeDataset } from '../make-dataset.ts'
import { mapped } from '../rows/views.ts'
import { withoutColumn } from '../rows/without-column.ts'
import { flagOf } from '../spellings.ts'
import { didYouMean } from '../../base/nearest-name.ts'

/**
 * Turns some features of a table into its target. Booleans, `no` and `yes` become 0 and 1.
 * @param asked - The names of the columns, or their numbers in a file without a header
 * @throws {ConfigError} {@link DataError} if a column does not exist, or has text or a missing value
 */
export function withTargetColumns(table: Dataset, asked: readonly string[]): Dataset {
  const { name, rows, features, categories } = table
  const columns = placesOf(table, asked)
  const shape = [rows, columns.length]
  const numbers = columns.map((column) => categories?.[column]?.map(numberOfWord))
  const values = new Float32Array(rows * columns.length)
  let at = 0
  for (const cells of storedValues(mapped({ dtype: features.dtype, shape }, { kind: 'columns', columns }, features)))
    for (const cell of cells) {
      const place = at % columns.length
      const value = numbers[place]?.[cell] ?? cell
      if (Number.isNaN(value)) {
        const word = categories?.[columns[place]]?.[cell]
        const got = `${word === undefined ? 'a missing value' : `'${word}'`} in row ${Math.floor(at / columns.length)}`
        throw new DataError(
          faultText(
            `data: column ${asked[place]} of ${name} cannot be a target`,
            'a number, true or false',
            got,
            'write 0 or 1 for a label',
          ),
        )
      }
      values[at++] = value
    }
  const others = columns.toSorted((a, b) => b - a).reduce(withoutColumn, table)
  return changeDataset(others, { target: { dtype: 'float32', shape, values }, targetNames: asked })
}

function placesOf({ name, featureNames, columnNumbers = [] }: Dataset, asked: readonly string[]): number[] {
  const names = featureNames ?? columnNumbers.map(String)
  const unknown = asked.find((column) => !names.includes(column))
  if (unknown !== undefined)
    throw new ConfigError(`data: unknown column '${unknown}' of ${name} — expected one of ${listed(names)}${didYouMean(unknown, names)}`)
  if (asked.length > 0 && asked.length < names.length && new Set(asked).size === asked.length)
    return asked.map((column) => names.indexOf(column))
  const [expected, fix] = ['some of its columns, each once', 'leave at least one feature']
  throw new ConfigError(faultText(`data: these cannot be the targets of ${name}`, expected, listed(asked) || 'none', fix))
}

function numberOfWord(word: string): number {
  return /^(no|yes)$/i.test(word) ? Number(word.toLowerCase() === 'yes') : Number(flagOf(word) ?? word)
}
