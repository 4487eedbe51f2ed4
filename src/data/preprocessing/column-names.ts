/** Handles names of columns that repeat, or that a table lacks. */
import { DataError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { remembered } from './remembered.ts'

/** Makes column names unique: the second `a` becomes `a.1`. */
export const uniqueNames = remembered((names: readonly string[]): readonly string[] => {
  const taken = new Set<string>()
  const next = new Map<string, number>()
  return names.map((name) => {
    let unique = name
    let i = next.get(name) ?? 1
    for (; taken.has(unique); i++) unique = `${name}.${i}`
    taken.add(unique)
    next.set(name, i)
    return unique
  })
})

export function lackingColumns(table: string, absent: readonly string[], expected: readonly string[], got: readonly string[]): DataError {
  const which = `${absent.length === 1 ? 'column' : 'columns'} ${listed(absent)}`
  const known = new Set(expected)
  const unused = got.filter((name) => !known.has(name))
  const nearest = nearestName(absent[0], unused)
  const fix = nearest === undefined ? 'name the columns as in training' : `rename ${nearest} to ${absent[0]}`
  return new DataError(faultText(`data: ${table} lacks ${which}`, listed(expected), listed(got), fix))
}
