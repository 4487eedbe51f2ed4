import type { Dataset } from '../../data/dataset.ts'
import { overSplits } from '../../data/splits/over-splits.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { shown } from '../../base/option-checks.ts'
import { findInvalidCode } from './invalid-values.ts'

/** Resolves a column name or number to its position. */
export function columnOf(who: string, name: number | string, data: Dataset): number {
  const d = widthOf(data)
  const column = typeof name === 'number' ? name : (data.featureNames?.indexOf(name) ?? -1)
  if (Number.isInteger(column) && column >= 0 && column < d) return column
  throw new ConfigError(
    `${who}: unknown column ${shown(name)} — expected ${data.featureNames?.join(', ') ?? `a number from 0 to ${d - 1}`}`,
  )
}

/** The positions of the named columns, or of the text columns. @throws {ConfigError} unless their values are codes from 0 to 254 */
export function categoriesOf(who: string, named: 'from_dtype' | readonly (number | string)[], data: Dataset): number[] {
  if (named === 'from_dtype') {
    // Automatic preprocessing declares its codes, which have no texts.
    if (!data.categories) return (data.declared ?? []).flatMap((type, column) => (type === 'categorical' ? [column] : []))
    return data.categories.flatMap((words, column) => (words && words.length > 0 && words.length <= 255 ? [column] : []))
  }
  const columns = Array.from(named, (name) => columnOf(who, name, data))
  for (const found of columns.length > 0 ? overSplits(data, findInvalidCode, columns) : [])
    if (found)
      throw new ConfigError(`${who}: column ${found.column} is not categorical — expected integers from 0 to 254, got ${found.value}`)
  return columns.sort((a, b) => a - b)
}
